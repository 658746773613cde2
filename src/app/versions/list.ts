/** "Earlier versions" in the bar's panel: the list, the question before a restore, and "Undo" after it. */
import type { Version, Versions } from '../../versions/index.js'
import { restoreLabel } from '../../versions/keep.js'
import { button, element, fill, live } from '../bar/dom.js'
import { asError, notice } from '../bar/notice.js'
import type { AnyRoom } from '../opened.js'
import { nameMax, namesOf } from '../people.js'
import type { Words } from '../words.js'
import type { VersionWords } from './words.js'

/** "Undo" is offered for this long, ms. Later it would take back other work too, without a question. */
const undoFor = 600_000

export class VersionList {
  /** The menu's button, which replaces the menu by the list. */
  readonly opener: HTMLElement
  readonly #names: ReturnType<typeof namesOf>
  readonly #versions: Versions
  readonly #words: VersionWords
  readonly #barWords: Words
  /** Tells of the last restore. It outlasts a closed panel, so that "Undo" is still there. */
  readonly #outcome = element('div')
  readonly #rows = element('div')
  /** When the outcome was told, ms since 1970. */
  #toldAt = 0

  constructor(room: AnyRoom, versions: Versions, words: VersionWords, barWords: Words) {
    this.#names = namesOf(room)
    this.#versions = versions
    this.#words = words
    this.#barWords = barWords
    const heading = element('div', '', element('h2', '', words.title), element('p', 'quiet', words.hint))
    const view = element('div', 'stack', heading, this.#outcome, this.#rows)
    const open = (): void => {
      fill(this.opener.parentElement as HTMLElement, view)
      if (this.#rows.hidden) return
      if (Date.now() - this.#toldAt > undoFor) fill(this.#outcome)
      void this.#load()
    }
    this.opener = element('div', 'items', button(words.title, open))
  }

  async #load(): Promise<void> {
    const words = this.#words
    fill(this.#rows, this.#status(words.loading))
    try {
      const rows = (await this.#versions.list()).map((version) => this.#row(version))
      fill(this.#rows, rows.length > 0 ? element('ul', '', ...rows) : this.#status(words.none))
    } catch (error) {
      fill(
        this.#rows,
        remark(
          this.#explain(error),
          button(words.retry, () => this.#load()),
        ),
      )
    }
  }

  #row({ id, at, user, label, isBeforeLoss }: Version): HTMLElement {
    const words = this.#words
    const time = words.time(new Date(at))
    const name = this.#names.current.get(user)
    const title = label === restoreLabel ? words.beforeRestore : label
    const facts = [title, isBeforeLoss && !title && words.beforeLoss].flatMap((text) => text || [])
    const about = element(
      'div',
      '',
      element('b', '', time),
      ...facts.map((text) => element('p', '', text)),
      typeof name === 'string' && element('p', 'quiet', words.savedBy(name.slice(0, nameMax))),
    )
    const question = element('div', 'question')
    const ask = button(words.restore, () => {
      for (const other of this.#rows.querySelectorAll('.question')) other.replaceChildren()
      const choices = [
        [words.confirm, () => this.#restore(id, words.restored(time), true)],
        [this.#barWords.cancel, () => [fill(question), ask.focus()]],
      ] as const
      fill(question, notice(this.#barWords, { text: words.question, choices }))
      row.scrollIntoView?.({ block: 'nearest' })
    })
    ask.setAttribute('aria-description', time)
    const row = element('li', '', element('div', 'line', about, ask), question)
    return row
  }

  /** The list is hidden meanwhile, so that a second restore cannot begin. */
  async #restore(id: string, success: string, mayUndo: boolean): Promise<void> {
    const words = this.#words
    this.#tell(words.restoring)
    Object.assign(this.#outcome, { tabIndex: -1 }).focus()
    this.#rows.hidden = true
    try {
      const replaced = await this.#versions.restore(id)
      if (mayUndo)
        this.#tell(
          success,
          button(words.undo, () => this.#restore(replaced, words.undone, false)),
        )
      else this.#tell(success)
    } catch (error) {
      this.#tell(
        this.#explain(error),
        button(words.retry, () => this.#restore(id, success, mayUndo)),
      )
    }
    this.#rows.hidden = false
    await this.#load()
  }

  #tell(text: string, action?: HTMLElement): void {
    this.#toldAt = Date.now()
    fill(this.#outcome, remark(text, action))
  }

  #status(text: string): HTMLElement {
    return Object.assign(live('p', 'status'), { textContent: text })
  }

  #explain(error: unknown): string {
    const { reason, code } = Object(error)
    if (reason === 'unreachable') return this.#words.unreachable
    return code === 'conflict' ? this.#words.gone : this.#barWords.error(asError(error))
  }
}

/** A sentence with at most one button beside it. */
function remark(text: string, action?: HTMLElement): HTMLElement {
  const box = live('div', 'alert', 'notice')
  box.append(element('div', 'line', element('p', '', text), action))
  return box
}
