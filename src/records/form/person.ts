/** What the person has done in the page, by which a change of the form is hers or the app's. */
import { isWriting } from '../../forms/values.js'
import { type Control, isControl, listen } from './page.js'

/** A form may tell of her input so much later, ms, as after a debounce or an animation. */
const toldWithin = 1_000

/**
 * - `now`: her action has caused the change.
 * - `input`, `click`: she has just made an input, or pressed a button that has gone, and no change has followed yet.
 * - `earlier`: she has acted since the form was filled, so a widget may be answering her, or the app's query may be.
 * - `never`: she has not.
 */
export type Acted = 'now' | 'input' | 'click' | 'earlier' | 'never'

export class Person {
  /** The control of her last input. */
  control: Control | undefined
  readonly #page: Document | undefined
  #hasActed = false
  /** Set until the task of her last action has ended. */
  #acting: ReturnType<typeof setTimeout> | undefined
  /** Her last input or click, until a change has followed it. */
  #untold: { readonly at: number; readonly clicked: Element | undefined } | undefined

  /** `look` is called before and after each of her actions. */
  constructor(page: Document | undefined, look: () => void, signal: AbortSignal) {
    this.#page = page
    const hear = (event: Event): void => {
      const { type } = event
      if (isWriting || (type === 'pointermove' && !(event as PointerEvent).buttons)) return
      const target = event.composedPath()[0] as Element
      if (/^(pointerdown|keydown|beforeinput)$/.test(type)) look()
      if (/^(input|change|click)$/.test(type)) {
        this.#untold = { at: Date.now(), clicked: type === 'click' ? target : undefined }
        if (type !== 'click' && isControl(target)) this.control = target
      }
      this.#hasActed = true
      clearTimeout(this.#acting)
      this.#acting = setTimeout(() => {
        if (!signal.aborted) look()
        this.#acting = undefined
      })
    }
    const actions = 'pointerdown pointermove pointerup click keydown beforeinput input change drop'
    if (page) listen(page, actions, hear, signal)
  }

  get acted(): Acted {
    // No event tells of her actions without a page, or in an editor's frame.
    if (!this.#page || this.#acting) return 'now'
    const { at = 0, clicked } = this.#untold ?? {}
    // A row's Remove button has gone with its row, and a Refresh button has stayed.
    if (Date.now() - at < toldWithin && !clicked?.isConnected) return clicked ? 'click' : 'input'
    return this.#hasActed || this.#page.activeElement?.localName === 'iframe' ? 'earlier' : 'never'
  }

  /** A change has followed her last action. */
  told(): void {
    this.#untold = undefined
  }

  /** The form gets other values, so what the app does next is an answer to those. */
  forget(): void {
    clearTimeout(this.#acting)
    this.#acting = undefined
    this.#untold = undefined
    this.#hasActed = false
  }
}
