/** The board: 64 buttons. A player moves by two taps, by dragging, or with the arrow keys and Enter. */
import { Chess, type Color, type PieceSymbol, SQUARES, type Square } from 'chess.js'
import { ask, byId, drawPiece } from './dom.js'
import { colorNames, fenOf, type Game, isPlaying, type Move, turnOf } from './rules.js'

const pieceNames: Readonly<Record<PieceSymbol, string>> = {
  p: 'pawn',
  n: 'knight',
  b: 'bishop',
  r: 'rook',
  q: 'queen',
  k: 'king',
}
/** The columns and rows that each key moves the focus by. */
const arrows: Readonly<Record<string, readonly [number, number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
}

export class Board {
  readonly #element: HTMLElement
  readonly #onMove: (move: Move) => void
  readonly #buttons: readonly HTMLButtonElement[] = Array.from(SQUARES, () => document.createElement('button'))
  /** The square of each button. A player's own side is at the bottom. */
  #squares: readonly Square[] = SQUARES
  #chess = new Chess()
  #plies: Game['plies'] = []
  #turn = 0
  /** The side that this page may move now. */
  #mover: Color | null = null
  #selected: Square | null = null

  constructor(element: HTMLElement, onMove: (move: Move) => void) {
    this.#element = element
    this.#onMove = onMove
    for (const [index, button] of this.#buttons.entries()) {
      // The board is one stop for the Tab key, at first on the pawn of the king or queen.
      button.tabIndex = index === 52 ? 0 : -1
      button.onfocus = () => {
        for (const one of this.#buttons) one.tabIndex = one === button ? 0 : -1
      }
      button.onclick = () => void this.#choose(this.#squares[index])
      button.onkeydown = (event) => this.#press(event, index)
      button.onpointerdown = (event) => this.#drag(event, button, this.#squares[index])
    }
    element.append(...this.#buttons)
  }

  /** Draws the game for the player of `me`, or for a spectator if that is null. */
  show(game: Game, me: Color | null): void {
    const mover = isPlaying(game) && turnOf(game) === me ? me : null
    if (mover !== this.#mover || fenOf(game) !== this.#chess.fen()) this.#selected = null
    this.#squares = me === 'b' ? [...SQUARES].reverse() : SQUARES
    this.#chess = new Chess(fenOf(game))
    this.#plies = game.plies
    this.#turn = game.turn
    this.#mover = mover
    this.#draw()
  }

  #draw(): void {
    const chess = this.#chess
    const targets = this.#selected ? chess.moves({ square: this.#selected, verbose: true }).map(({ to }) => to) : []
    const last = this.#plies.at(-1)
    for (const [index, square] of this.#squares.entries()) {
      const button = this.#buttons[index] as HTMLButtonElement
      const piece = chess.get(square)
      const name = piece ? `${colorNames[piece.color]} ${pieceNames[piece.type]}` : 'empty'
      const marks = {
        dark: chess.squareColor(square) === 'dark',
        last: square === last?.from || square === last?.to,
        check: piece?.type === 'k' && piece.color === chess.turn() && chess.inCheck(),
        movable: piece?.color === this.#mover,
        target: targets.includes(square),
      }
      for (const [mark, isSet] of Object.entries(marks)) button.classList.toggle(mark, isSet)
      button.ariaLabel = `${square}, ${name}${marks.target ? ', possible move' : ''}`
      button.ariaPressed = marks.movable ? String(square === this.#selected) : null
      // A piece that is being dragged has to stay the same element.
      if (button.dataset['piece'] !== name) button.replaceChildren(...(piece ? [drawPiece(piece)] : []))
      Object.assign(button.dataset, { piece: name, file: square[0], rank: square[1] })
    }
  }

  /** Moves the selected piece to this square if it can go there. Otherwise selects the square's piece, or none. */
  async #choose(to: Square | undefined): Promise<void> {
    const [from, turn] = [this.#selected, this.#turn]
    const move = from && this.#chess.moves({ square: from, verbose: true }).find((one) => one.to === to)
    this.#selected = to && this.#chess.get(to)?.color === this.#mover ? to : null
    this.#draw()
    if (!move) return
    const promotion = move.isPromotion() ? await askPromotion(move.color) : undefined
    if (promotion === '') return
    this.#onMove({ type: 'move', turn, from: move.from, to: move.to, ...(promotion && { promotion }) })
  }

  #press(event: KeyboardEvent, index: number): void {
    if (event.key === 'Escape') void this.#choose(undefined)
    const arrow = arrows[event.key]
    if (!arrow || event.altKey || event.metaKey) return
    event.preventDefault()
    const [column, row] = [(index % 8) + arrow[0], Math.floor(index / 8) + arrow[1]]
    if (column >= 0 && column < 8) this.#buttons[row * 8 + column]?.focus()
  }

  #drag(start: PointerEvent, button: HTMLButtonElement, from: Square | undefined): void {
    const piece = button.querySelector('svg')
    if (!piece || start.button !== 0 || !start.isPrimary || !button.classList.contains('movable')) return
    void this.#choose(from)
    const dragging = new AbortController()
    const { signal } = dragging
    const follow = ({ clientX, clientY }: PointerEvent): void => {
      piece.classList.add('dragged')
      piece.style.translate = `${clientX - start.clientX}px ${clientY - start.clientY}px`
    }
    const drop = ({ type, clientX, clientY }: PointerEvent): void => {
      dragging.abort()
      piece.classList.remove('dragged')
      piece.style.translate = ''
      const below = document.elementFromPoint(clientX, clientY)
      const to = this.#squares[[...this.#element.children].indexOf(below as Element)]
      if (type === 'pointerup' && to !== from) void this.#choose(to)
    }
    addEventListener('pointermove', follow, { signal })
    addEventListener('pointerup', drop, { signal })
    addEventListener('pointercancel', drop, { signal })
  }
}

/** Resolves with the letter of the piece, which is empty if the player cancels. */
function askPromotion(color: Color): Promise<string> {
  for (const button of byId('promotion').querySelectorAll<HTMLButtonElement>('.choices button'))
    button.replaceChildren(drawPiece({ color, type: button.value as PieceSymbol }))
  return ask('promotion')
}
