/** A restore from the bar: the question, the outcome, "Try again" after a failure, and "Undo" after a success. */
import { digestIfAt, type Effects, effectsOf } from '../../versions/effects.js'
import { button, element, fill } from '../bar/dom.js'
import { notice } from '../bar/notice.js'
import { type Context, explain, remark } from './context.js'
import { questionOf } from './question.js'

/** A panel that opens again offers "Undo" for this long, ms. */
const undoFor = 600_000

interface Restore {
  readonly id: string
  /** The version's time in words. An "Undo" has none. */
  readonly time: string | undefined
  /** The users whose edits the person has agreed to end. */
  readonly holders: readonly string[]
  /** Of an "Undo" that has not asked yet: resolves with true if the room has not changed since the restore. */
  readonly isUntouched?: () => Promise<boolean>
}

export class Restorer {
  /** Tells of the last restore. It outlasts a closed panel, so that "Undo" is still there. */
  readonly outcome: HTMLElement = element('div')
  isRestoring = false
  /** The version that the last restore has replaced, until that is undone. */
  undoId: string | undefined
  readonly #context: Context
  readonly #changed: () => void
  readonly #isNotice: boolean
  /** When the outcome was told, ms since 1970. */
  #toldAt = 0

  /**
   * `changed` is called when a restore begins, when it ends, and when its outcome is taken back. `isNotice`: the outcome
   * lies over the app, so it has "OK".
   */
  constructor(context: Context, changed: () => void, isNotice = false) {
    this.#isNotice = isNotice
    this.#context = context
    this.#changed = changed
  }

  /** Tells of another page's restore, which has replaced the version `id`. Its "Undo" always asks. */
  tellOf(id: string, text: string): void {
    if (this.isRestoring) return
    const { words, barWords } = this.#context
    const undo = (): void => void this.#run({ id, time: undefined, holders: [], isUntouched: async () => false })
    const choices = [[words.ok, () => fill(this.outcome)] as const, [words.undo, undo] as const]
    this.#tell(notice(barWords, { text, details: [element('p', '', words.replaced)], choices }))
  }

  /** For a panel that opens again. An outcome stays only while it is recent, and has a button. */
  dropOldOutcome(): void {
    if (this.isRestoring) return
    if (Date.now() - this.#toldAt > undoFor || !this.outcome.querySelector('button')) fill(this.outcome)
  }

  /** Resolves when `parent` shows the question, or why it cannot be asked. The caller may empty `parent` at any time. */
  async ask(parent: HTMLElement, id: string, time: string, cancel: () => void): Promise<void> {
    const context = this.#context
    const { words, barWords } = context
    const toCancel = [barWords.cancel, cancel] as const
    const waiting = notice(barWords, { text: words.loading, choices: [toCancel] })
    fill(parent, waiting)
    const next = await this.#effectsOf(id).then(
      (effects) => questionOf(context, effects, false, () => this.#run({ id, time, holders: effects.holders }), cancel),
      (error: unknown) => {
        const retry = [words.retry, () => this.ask(parent, id, time, cancel)] as const
        return notice(barWords, { text: explain(context, error), choices: [retry, toCancel] })
      },
    )
    if (waiting.parentNode) fill(parent, next)
  }

  async #run(restore: Restore): Promise<void> {
    const { words } = this.#context
    if (this.isRestoring) return
    const before = [...this.outcome.childNodes]
    this.isRestoring = true
    this.#tell(remark(words.restoring))
    Object.assign(this.outcome, { tabIndex: -1 }).focus()
    this.#changed()
    try {
      this.#tell(await this.#attempt(restore, before))
    } catch (error) {
      const retry = button(words.retry, () => this.#run(restore))
      this.#tell(remark(explain(this.#context, error), retry))
    }
    this.isRestoring = false
    this.#changed()
  }

  /**
   * Resolves with the outcome. That is the question if a further colleague edits by now, or if an "Undo" would take
   * back later work. "Cancel" then brings `before` back.
   */
  async #attempt({ id, time, holders, isUntouched }: Restore, before: readonly Node[]): Promise<HTMLElement> {
    const { room, words, versions } = this.#context
    const effects = await this.#effectsOf(id)
    if (effects.holders.some((user) => !holders.includes(user)) || (isUntouched && !(await isUntouched()))) {
      const confirm = (): void => void this.#run({ id, time, holders: effects.holders })
      return questionOf(this.#context, effects, time === undefined, confirm, () => this.#cancel(before))
    }
    const replaced = await versions.restore(id)
    this.undoId = time === undefined ? undefined : replaced
    const ok = this.#isNotice ? [[words.ok, () => fill(this.outcome)] as const] : undefined
    if (time === undefined)
      return ok ? notice(this.#context.barWords, { text: words.undone, choices: ok }) : remark(words.undone)
    // Without a digest "Undo" asks.
    const digestNow = (): Promise<string | undefined> => digestIfAt(room, versions, id).catch(() => undefined)
    const digest = digestNow()
    const isSame = async (): Promise<boolean> => (await digest) !== undefined && (await digest) === (await digestNow())
    const undo = button(words.undo, () =>
      this.#run({ id: replaced, time: undefined, holders: [], isUntouched: isSame }),
    )
    return remark(words.restored(time), undo)
  }

  #cancel(before: readonly Node[]): void {
    fill(this.outcome, ...before)
    this.#changed()
  }

  #effectsOf(id: string): Promise<Effects> {
    return effectsOf(this.#context.room, this.#context.versions, id)
  }

  #tell(outcome: HTMLElement): void {
    this.#toldAt = Date.now()
    fill(this.outcome, outcome)
  }
}
