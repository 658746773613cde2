/** A restore from the bar: the question, the outcome, "Try again" after a failure, and "Undo" after a success. */
import { type Effects, effectsOf } from '../../versions/effects.js'
import { button, element, fill } from '../bar/dom.js'
import { notice } from '../bar/notice.js'
import { type Context, explain, remark } from './context.js'
import { questionOf } from './question.js'

/** "Undo" is offered for this long, ms. Later it would take back other work too, without a question. */
const undoFor = 600_000

interface Restore {
  readonly id: string
  /** The version's time in words. An "Undo" has none. */
  readonly time: string | undefined
  /** The users whose edits the person has agreed to end. */
  readonly holders: readonly string[]
}

export class Restorer {
  /** Tells of the last restore. It outlasts a closed panel, so that "Undo" is still there. */
  readonly outcome: HTMLElement = element('div')
  isRestoring = false
  readonly #context: Context
  readonly #changed: () => void
  /** When the outcome was told, ms since 1970. */
  #toldAt = 0

  /** `changed` is called when a restore begins, when it ends, and when its outcome is taken back. */
  constructor(context: Context, changed: () => void) {
    this.#context = context
    this.#changed = changed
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
      (effects) => questionOf(context, effects, () => this.#run({ id, time, holders: effects.holders }), cancel),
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

  /** Resolves with the outcome. That is the question if a further colleague edits by now, and "Cancel" brings `before` back. */
  async #attempt({ id, time, holders }: Restore, before: readonly Node[]): Promise<HTMLElement> {
    const { words, versions } = this.#context
    const effects = await this.#effectsOf(id)
    if (effects.holders.some((user) => !holders.includes(user))) {
      const confirm = (): void => void this.#run({ id, time, holders: effects.holders })
      return questionOf(this.#context, effects, confirm, () => this.#cancel(before))
    }
    const replaced = await versions.restore(id)
    if (time === undefined) return remark(words.undone)
    const undo = button(words.undo, () => this.#run({ id: replaced, time: undefined, holders: [] }))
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
