/** The page of Splash, a game in simultaneous turns. */
import { byId, messageOf, setText } from '../frame/dom.js'
import { recall, remember } from '../frame/person.js'
import { openRoomPage, type RoomPage } from '../frame/room-page.js'
import { Board } from './board.js'
import { isOpen } from './match.js'
import { PlayerList } from './players.js'
import { playersOf } from './roster.js'
import { isOver, type Match, turnCount } from './rules.js'
import { openTable, type Table } from './table.js'
import { type Part, wordsFor } from './words.js'

/** The time that is left of a turn is shown anew this often, ms. */
const tickEvery = 200
/** Where this tab remembers over a reload that its person only wants to watch. */
const watchKey = 'comity-demo:watch'

class GamePage {
  readonly #page: RoomPage
  readonly #table: Table
  readonly #board: Board
  readonly #list = new PlayerList(byId('players', HTMLElement))
  readonly #join = byId('join', HTMLButtonElement)
  readonly #watch = byId('watch', HTMLButtonElement)
  readonly #again = byId('again', HTMLButtonElement)
  readonly #restart = byId('restart', HTMLButtonElement)
  #isWatching = recall(watchKey) === true
  /** Null while this page takes no part in the turns. */
  #seat: { readonly stand: AbortController; readonly left: Promise<void> } | null = null
  /** What went wrong in this turn, in a sentence; empty if nothing did. */
  #notice = ''

  constructor(page: RoomPage) {
    this.#page = page
    this.#table = openTable(
      page.room,
      () => this.render(),
      (error) => this.#fail(error),
    )
    this.#board = new Board(byId('board', HTMLElement), {
      pick: (field) => this.#pick(field),
      onShown: (before) => this.#tell(before),
    })
    this.#join.addEventListener('click', () => this.#setWatching(false))
    this.#watch.addEventListener('click', () => this.#setWatching(true))
    this.#again.addEventListener('click', () => this.#table.restart())
    this.#connectRestart()
    page.room.members.subscribe(() => this.render())
    page.room.addEventListener('statuschange', () => this.render())
    if (this.#isWatching) this.#chooseRole()
    setInterval(() => this.#showTime(), tickEvery)
    this.render()
  }

  render(): void {
    const { room } = this.#page
    this.#board.show(this.#table.game.current.match)
    // Without a colour a player cannot move, and the others would wait for it.
    if (!this.#isWatching && this.#color !== null) this.#sit()
    const match = this.#board.shown
    const part = this.#part
    const { parties } = this.#table.turn.current
    const players = playersOf(match, parties, room.members.current, (peerId) => this.#page.directory.show(peerId))
    this.#list.render(players, isOver(match) || part === 'out')
    const mayPick = ['picking', 'ready', 'away'].includes(part) && !isOver(this.#table.game.current.match)
    this.#board.render(this.#color, this.#choice, mayPick)
    const situation = { status: room.status, part, match, players }
    const [title, hint] = this.#board.isPlaying ? ['Splash!', ''] : wordsFor(situation)
    setText(byId('title', HTMLElement), title)
    setText(byId('hint', HTMLElement), this.#notice || hint)
    setText(
      byId('turn-number', HTMLElement),
      isOver(match) ? `After ${turnCount} turns` : `Turn ${match.turn + 1} of ${turnCount}`,
    )
    const isOut = part === 'out'
    this.#join.hidden = isOut || !this.#isWatching
    this.#watch.hidden = isOut || this.#isWatching
    this.#again.hidden = isOut || this.#isWatching || !isOver(match)
    this.#restart.hidden = isOut || this.#isWatching || isOver(match) || match.turn === 0
    this.#showTime()
  }

  /** A match that others play, too, does not end by one slip of a finger. */
  #connectRestart(): void {
    const dialog = byId('new-game', HTMLDialogElement)
    this.#restart.addEventListener('click', () => {
      if (this.#table.turn.current.parties.length > 1) dialog.showModal()
      else this.#table.restart()
    })
    byId('new-game-cancel', HTMLButtonElement).addEventListener('click', () => dialog.close())
    byId('new-game-confirm', HTMLButtonElement).addEventListener('click', () => {
      dialog.close()
      this.#table.restart()
    })
  }

  /** The others do not wait for this page any more. */
  async leave(): Promise<void> {
    this.#seat?.stand.abort()
    await this.#seat?.left
  }

  #sit(): void {
    if (this.#seat) return
    const stand = new AbortController()
    this.#seat = { stand, left: this.#table.sit(stand.signal) }
  }

  get #part(): Part {
    const { own, ownState, game } = this.#table
    const { status } = this.#page.room
    if (status !== 'ready') return 'out'
    if (!this.#seat) return this.#isWatching ? 'watching' : 'colorless'
    if (!own.party || !game.isLoaded) return 'entering'
    const state = ownState()
    if (state === 'absent') return 'away'
    // After a reload the page no longer knows its field.
    return state === 'arrived' && (this.#choice !== null || !own.move) ? 'ready' : 'picking'
  }

  /** The field that this page has picked in the open turn. */
  get #choice(): number | null {
    const { own, game } = this.#table
    return own.party && own.move && isOpen(own.move, game.current) ? own.move.field : null
  }

  get #color(): number | null {
    return this.#page.directory.show(this.#page.room.peerId).color
  }

  #setWatching(isWatching: boolean): void {
    this.#isWatching = isWatching
    remember(watchKey, isWatching)
    if (isWatching) {
      void this.leave()
      this.#seat = null
    }
    this.#chooseRole()
    this.render()
  }

  /** A spectator gives up its vote, so that the game goes on when its laptop sleeps. */
  #chooseRole(): void {
    // The choice stays in force without a quorum, which the status line shows. A tab in memory plays without a vote.
    this.#page.room.setRole(this.#isWatching ? 'learner' : 'voter').catch(() => {})
  }

  #pick(field: number): void {
    this.#notice = ''
    if (this.#color !== null) this.#table.pick({ color: this.#color, name: this.#page.self.name, field })
  }

  #fail(error: unknown): void {
    this.#notice = `That did not work: ${messageOf(error)}.`
    this.render()
  }

  #tell(before: Match): void {
    const { seed, turn } = this.#board.shown
    this.#notice = ''
    if (seed !== before.seed) this.#page.log.add('A new game has begun')
    else if (turn === before.turn + 1) this.#page.log.add(`Turn ${turn} was played`)
    this.render()
  }

  /** It is only worth a look while a player is waited for. */
  #showTime(): void {
    const { endsAt, parties } = this.#table.turn.current
    const isWaiting = endsAt !== null && this.#part !== 'out' && parties.some(({ state }) => state === 'due')
    const seconds = Math.max(0, Math.ceil(((endsAt ?? 0) - performance.now()) / 1_000))
    setText(byId('time', HTMLElement), isWaiting ? `${seconds} s left` : '')
  }
}

function describe(name: string): string | null {
  return ['reducer/splash/', 'reducer/splash/state/head'].includes(name) ? 'The game as it stood on this side' : null
}

let game: GamePage | null = null

void openRoomPage({
  rooms: 'splash/',
  countsPeople: true,
  show: (page) => {
    game = new GamePage(page)
    return () => game?.leave() ?? Promise.resolve()
  },
  render: () => game?.render(),
  describe,
  pause: 'The game waits for them.',
})
