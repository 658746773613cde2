/** The question before a restore, the restore, and "Undo" after it. */
import { button, element, fill } from '../bar/dom.js'
import { notice } from '../bar/notice.js'
import { type Context, explain, remark } from './context.js'

/** "Undo" is offered for this long, ms. Later it would take back other work too, without a question. */
const undoFor = 600_000

export class Restorer {
  /** Tells of the last restore. It outlasts a closed panel, so that "Undo" is still there. */
  readonly outcome: HTMLElement = element('div')
  isRestoring = false
  readonly #context: Context
  readonly #changed: () => void
  /** When the outcome was told, ms since 1970. */
  #toldAt = 0

  /** `changed` is called when a restore begins, and when it ends. */
  constructor(context: Context, changed: () => void) {
    this.#context = context
    this.#changed = changed
  }

  dropOldOutcome(): void {
    if (!this.isRestoring && Date.now() - this.#toldAt > undoFor) fill(this.outcome)
  }

  /** Asks in `parent` whether to restore that version. `time` is its time in words. */
  async ask(parent: HTMLElement, id: string, time: string, cancel: () => void): Promise<void> {
    const { words, barWords } = this.#context
    const confirm = (): void => {
      fill(parent)
      void this.#restore(id, words.restored(time), true)
    }
    const choices = [[words.confirm, confirm] as const, [barWords.cancel, cancel] as const]
    fill(parent, notice(barWords, { text: words.question, choices }))
  }

  async #restore(id: string, success: string, mayUndo: boolean): Promise<void> {
    const { words, versions } = this.#context
    if (this.isRestoring) return
    this.isRestoring = true
    this.#tell(words.restoring)
    Object.assign(this.outcome, { tabIndex: -1 }).focus()
    this.#changed()
    try {
      const replaced = await versions.restore(id)
      this.#tell(success, mayUndo ? button(words.undo, () => this.#restore(replaced, words.undone, false)) : undefined)
    } catch (error) {
      const retry = button(words.retry, () => this.#restore(id, success, mayUndo))
      this.#tell(explain(this.#context, error), retry)
    }
    this.isRestoring = false
    this.#changed()
  }

  #tell(text: string, action?: HTMLElement): void {
    this.#toldAt = Date.now()
    fill(this.outcome, remark(text, action))
  }
}
