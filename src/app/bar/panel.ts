/** The one panel that the row's buttons open over the app. */
import { button, element, fill, raise } from './dom.js'
import type { Placement } from './placement.js'

type Parts = readonly (HTMLElement | undefined)[]

export class Panel {
  readonly element: HTMLElement = element('div', 'panel')
  placement: Placement | undefined
  /** The button whose panel is open. */
  pressed: HTMLButtonElement | undefined
  #opening: AbortController | undefined

  constructor(signal: AbortSignal) {
    this.element.setAttribute('part', 'panel')
    signal.addEventListener('abort', () => this.#opening?.abort())
  }

  /** A button that opens and closes the panel. The signal of `build` aborts when that closes. */
  toggle(label: string, part: string, build: (signal: AbortSignal) => Parts): HTMLButtonElement {
    const toggle = button(label, () => (this.pressed === toggle ? this.close() : this.open(toggle, build)))
    toggle.setAttribute('aria-expanded', 'false')
    toggle.setAttribute('part', `button ${part}`)
    toggle.classList.add(part)
    return toggle
  }

  open(toggle: HTMLButtonElement, build: (signal: AbortSignal) => Parts): void {
    this.close()
    const opening = new AbortController()
    this.#opening = opening
    this.placement?.look()
    this.#show(toggle, build(opening.signal))
    const { ownerDocument } = this.element
    const outside = (event: Event): void => {
      const path = event.composedPath()
      if (!path.includes(this.element) && !path.includes(toggle)) this.close()
    }
    const escaped = ({ key }: KeyboardEvent): void => {
      if (key !== 'Escape') return
      toggle.focus()
      this.close()
    }
    // They capture, since a canvas may stop the events that it gets.
    ownerDocument.addEventListener('pointerdown', outside, true)
    ownerDocument.addEventListener('keydown', escaped, true)
    opening.signal.addEventListener('abort', () => {
      ownerDocument.removeEventListener('pointerdown', outside, true)
      ownerDocument.removeEventListener('keydown', escaped, true)
    })
  }

  close(): void {
    this.#opening?.abort()
    if (this.pressed) this.#show(undefined, [])
  }

  #show(pressed: HTMLButtonElement | undefined, parts: Parts): void {
    this.pressed?.setAttribute('aria-expanded', 'false')
    this.pressed = pressed
    pressed?.setAttribute('aria-expanded', 'true')
    fill(this.element, ...parts)
    raise(this.element, Boolean(pressed))
    if (this.placement) this.placement.isInUse = Boolean(pressed)
    this.placement?.lookSoon()
  }
}
