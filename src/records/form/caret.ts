/** Gives her the focus and the caret back after a reset or a new list of rows has taken them. */
import { hasCaret, isWriting } from '../../forms/values.js'
import type { Path } from '../paths.js'
import type { Values } from '../values.js'
import { movedPath } from '../walk.js'
import type { Controls } from './controls.js'
import { type Control, isControl, listen } from './page.js'

interface Place {
  readonly control: Control
  readonly text: string
  readonly selection: readonly [number | null, number | null]
  readonly path: Path | undefined
}

export class Caret {
  readonly #page: Document | undefined
  readonly #controls: Controls
  #place: Place | undefined

  constructor(page: Document | undefined, controls: Controls, signal: AbortSignal) {
    this.#page = page
    this.#controls = controls
    const hear = (event: Event): void => {
      if (isWriting) return
      const control = event.type === 'pointerdown' ? undefined : event.composedPath()[0]
      this.#place = isControl(control) ? this.#placeOf(control) : undefined
    }
    if (page) listen(page, 'focusin input keyup pointerdown click', hear, signal)
  }

  /** The form is about to show `to` in place of `from`, in which her row may have another number. */
  move(from: Values, to: Values): void {
    const place = this.#place
    const isThere = place && place.control === this.#page?.activeElement && place.control.value === place.text
    const path = isThere ? this.#controls.pathOf(place.control) : place?.path
    if (place) this.#place = { ...place, path: path && movedPath(path, from, to) }
  }

  /** Call it when the form has drawn its values. `followsNames`: a control shows the row that its name has. */
  restore(followsNames: boolean): void {
    const [place, active] = [this.#place, this.#page?.activeElement]
    if (!place || (active !== place.control && (place.control.isConnected || active !== this.#page?.body))) return
    const isLost = !place.control.isConnected
    const byName = place.path && (followsNames || isLost) ? this.#controls.at(place.path) : []
    const named = isLost && !place.control.name ? this.#controls.showing(place.text) : byName
    const isKept = named.length === 0 || named.includes(place.control)
    const control = isKept ? place.control : (named.find(({ value }) => value === place.text) ?? named[0])
    if (control !== active) control?.focus({ preventScroll: true })
    if (control && hasCaret(control) && control.value === place.text) control.setSelectionRange(...place.selection)
    if (control?.isConnected) this.#place = this.#placeOf(control)
  }

  /** Call it when controls have come or gone. */
  follow(): void {
    if (this.#place && !this.#place.control.isConnected) this.restore(false)
  }

  #placeOf(control: Control): Place {
    const selection = [control.selectionStart, control.selectionEnd] as const
    return { control, text: control.value, selection, path: this.#controls.pathOf(control) }
  }
}
