/** What a page shows of the bar at first: the row with its status, and the place of the name question. */
import type { Words } from '../words.js'
import { button, element, live, setText } from './dom.js'
import { hostOf, mount } from './mount.js'
import { Placement } from './placement.js'

export class BarFrame {
  readonly status: HTMLElement = live('p', 'status', 'status')
  readonly facts: HTMLElement = element('div', 'facts', this.status)
  readonly controls: HTMLElement = element('div', 'controls')
  readonly question: HTMLElement = element('div', 'asking')
  readonly root: HTMLElement
  readonly placement: Placement
  readonly #words: Words
  readonly #screen = element('div', 'screen', this.question)
  readonly #layers: HTMLElement[] = [this.question]
  readonly #end = new AbortController()

  /** `bar` is that option of `openRoom`. The frame is in the page until `remove` is called. */
  constructor(words: Words, bar: true | 'floating' | Element) {
    const { signal } = this.#end
    const row = element('div', 'top', this.facts, this.controls)
    const root = element('section', '', row, this.#screen)
    this.status.textContent = words.loading
    for (const [part, named] of Object.entries({ row, status: this.status, question: this.question }))
      named.setAttribute('part', part)
    root.setAttribute('aria-label', words.bar)
    // A page's shortcuts see only the bar's host, and would take typing in its fields for commands.
    root.onkeydown = (event) => void ((event.target as Element).localName === 'input' && event.stopPropagation())
    this.root = root
    this.#words = words

    const host = hostOf(root)
    const target = typeof bar === 'object' ? bar : undefined
    this.placement = new Placement(
      { host, root, row, screen: this.#screen, layers: this.#layers },
      target ? 'placed' : bar === true ? 'auto' : 'floating',
      signal,
    )
    // The first layout of a page takes long, and must not hold up the downloads that `openRoom` has asked for.
    mount(host, target, () => queueMicrotask(() => this.placement.look()), signal)
  }

  /** Adds the elements that open over the app, one beneath the question and one above it. */
  addLayers(beneath: HTMLElement, above: HTMLElement): void {
    this.#screen.prepend(beneath)
    this.#screen.append(above)
    this.#layers.unshift(beneath)
    this.#layers.push(above)
  }

  /** Says why the rest of the code has not come, and offers to reload. Null takes that back. */
  sayTrouble(text: string | null): void {
    setText(this.status, text ?? this.#words.loading)
    this.status.classList.toggle('bad', text !== null)
    this.facts.classList.toggle('long', text !== null)
    if (text === null) this.controls.replaceChildren()
    else if (!this.controls.firstChild) this.controls.append(button(this.#words.reload, () => location.reload()))
  }

  remove(): void {
    this.#end.abort()
  }
}
