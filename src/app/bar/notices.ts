/** The questions and failures that come by themselves. They lie over the app, so a person can put them aside. */
import type { Words } from '../words.js'
import { asIcon, button, element, raise } from './dom.js'

export class Notices {
  readonly element: HTMLElement
  /** The row's button that brings them back. */
  readonly opener: HTMLButtonElement
  readonly #closer: HTMLButtonElement
  /** The slots that had content at the last look. */
  #filled: readonly HTMLElement[] = []

  /** Each slot is empty or has one notice. `changed` is called when the row has gained or lost its button. */
  constructor(words: Words, slots: readonly HTMLElement[], changed: () => void) {
    const show = (isOpen: boolean): void => {
      this.#closer.hidden = !isOpen
      this.opener.hidden = isOpen || this.#filled.length === 0
      this.element.hidden = !this.opener.hidden
      raise(this.element, isOpen)
      changed()
    }
    this.opener = button(words.show, () => {
      show(true)
      this.#closer.focus()
    })
    this.#closer = button(words.later, () => {
      show(false)
      this.opener.focus()
    })
    this.opener.hidden = this.#closer.hidden = true
    asIcon(this.#closer).className = 'later'
    this.element = element('div', 'notices', ...slots, this.#closer)
    this.element.setAttribute('part', 'question')
    const watcher = new MutationObserver(() => {
      const before = this.#filled
      this.#filled = slots.filter((slot) => slot.textContent)
      if (this.#filled.some((slot) => !before.includes(slot))) show(true)
      else if (this.#filled.length === 0) show(false)
    })
    for (const slot of slots) watcher.observe(slot, { childList: true, subtree: true })
  }
}
