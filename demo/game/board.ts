/** The board: shows a match, plays its turns, and reports the field that the person picks. It knows no room. */
import { el, onPress } from '../frame/dom.js'
import { draw, type NameOf, playTurn } from './paint.js'
import { type Match, newMatch, rocksOf, splashOf, width } from './rules.js'

const steps: Readonly<Record<string, readonly [columns: number, rows: number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
}
/** Arrow keys begin here, in the middle of the board. */
const middle = (width * width - 1) / 2

export interface BoardOptions {
  readonly pick: (field: number) => void
  readonly nameOf: NameOf
  /** Another match is shown, and the animation of its last turn has ended. */
  readonly onShown: () => void
}

export class Board {
  readonly #element: HTMLElement
  readonly #options: BoardOptions
  readonly #buttons: readonly HTMLButtonElement[]
  readonly #calm = matchMedia('(prefers-reduced-motion: reduce)')
  #shown = newMatch(0)
  #next = this.#shown
  #isPlaying = false
  #isOpen = false
  #choice: number | null = null
  /** The field under the pointer or the focus. */
  #aim: number | null = null

  constructor(element: HTMLElement, options: BoardOptions) {
    this.#element = element
    this.#options = options
    this.#buttons = this.#shown.fields.map((_, field) => this.#createField(field))
    element.replaceChildren(...this.#buttons)
    element.addEventListener('pointerleave', () => this.#aimAt(null))
    element.addEventListener('focusout', () => this.#aimAt(null))
    document.addEventListener('keydown', (event) => this.#press(event))
    this.redraw()
  }

  /** Call it when a name has changed. A turn that is being played draws itself. */
  redraw(): void {
    if (!this.#isPlaying) draw(this.#buttons, this.#shown, this.#options.nameOf)
  }

  /** While a turn is played, the match before it: its result is no news yet. */
  get shown(): Match {
    return this.#shown
  }

  get isPlaying(): boolean {
    return this.#isPlaying
  }

  show(match: Match): void {
    this.#next = match
    if (!this.#isPlaying && match !== this.#shown) void this.#catchUp()
  }

  /** `choice`: the field that is picked in the open turn. `isOpen`: another one may be picked. */
  render(choice: number | null, isOpen: boolean): void {
    this.#choice = choice
    this.#isOpen = isOpen
    this.#outline()
  }

  #createField(field: number): HTMLButtonElement {
    const button = el('button', { class: 'field', testid: `field-${field}` })
    button.type = 'button'
    button.tabIndex = field === middle ? 0 : -1
    button.addEventListener('pointerenter', () => this.#aimAt(field))
    button.addEventListener('focus', () => {
      for (const each of this.#buttons) each.tabIndex = each === button ? 0 : -1
      if (button.matches(':focus-visible')) this.#aimAt(field)
    })
    onPress(button, () => {
      if (this.#mayPick(field)) this.#options.pick(field)
    })
    return button
  }

  #mayPick(field: number | null): field is number {
    return field !== null && this.#isOpen && !this.#isPlaying && !rocksOf(this.#shown.seed).includes(field)
  }

  /** Arrow keys lead to the board from everywhere that has no use for them. */
  #press(event: KeyboardEvent): void {
    const step = steps[event.key]
    const { activeElement } = document
    const isOnBoard = this.#element.contains(activeElement)
    if (!step || event.altKey || event.ctrlKey || event.metaKey) return
    if (!isOnBoard && activeElement !== document.body) return
    event.preventDefault()
    const from = this.#buttons.findIndex(({ tabIndex }) => tabIndex === 0)
    const [columns, rows] = isOnBoard ? step : [0, 0]
    const column = (from % width) + columns
    const row = Math.floor(from / width) + rows
    if (column >= 0 && column < width) this.#buttons[row * width + column]?.focus()
  }

  #aimAt(field: number | null): void {
    this.#aim = field
    this.#outline()
  }

  /** Shows where the paint will fall: of the picked field, and of the one that may be picked instead. */
  #outline(): void {
    const { seed } = this.#shown
    const choice = this.#isPlaying ? null : this.#choice
    const chosen = choice === null ? [] : splashOf(seed, choice)
    const aimed = this.#mayPick(this.#aim) ? splashOf(seed, this.#aim) : []
    this.#buttons.forEach((button, field) => {
      button.classList.toggle('aimed', aimed.includes(field))
      button.classList.toggle('chosen', chosen.includes(field))
      button.classList.toggle('center', field === choice)
      button.ariaPressed = String(field === choice)
      button.ariaDisabled = String(!this.#mayPick(field))
    })
  }

  /** The turn after the one that is shown is played. What has happened before, as when the page was hidden, is not. */
  async #catchUp(): Promise<void> {
    this.#isPlaying = true
    while (this.#next !== this.#shown) {
      const before = this.#shown
      const match = this.#next
      const isNextTurn = match.seed === before.seed && match.turn === before.turn + 1
      this.#outline()
      if (isNextTurn && document.visibilityState === 'visible' && !this.#calm.matches) {
        await playTurn(this.#buttons, before, match, this.#options.nameOf)
      } else draw(this.#buttons, match, this.#options.nameOf)
      this.#shown = match
      this.#isPlaying = this.#next !== match
      this.#options.onShown()
    }
  }
}
