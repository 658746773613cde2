/** The page of Splash, a game in simultaneous turns. */
import { colorOf, observePeople, observeSummary } from '../../src/app/index.js'
import type { Room } from '../../src/index.js'
import { byId, colored, messageOf, onPress, setText } from '../frame/dom.js'
import { recall, remember } from '../frame/memory.js'
import { openRoomPage } from '../frame/room-page.js'
import { Board } from './board.js'
import { isOpen } from './match.js'
import { playersOf, rowsOf } from './players.js'
import { isOver, turnCount } from './rules.js'
import { openTable } from './table.js'
import { type Part, wordsFor } from './words.js'

/** The time that is left of a turn is shown anew this often, ms. */
const tickEvery = 200
/** Where this tab remembers over a reload that its person only wants to watch. */
const watchKey = 'comity-demo:watch'

function showGame(room: Room): void {
  const [people, summary] = [observePeople(room), observeSummary(room)]
  const [watch, again, restart] = [byId('watch', HTMLElement), byId('again', HTMLElement), byId('restart', HTMLElement)]
  const question = byId('new-game', HTMLDialogElement)
  /** Aborts when this page stops playing. Null while it watches. */
  let seat: AbortController | null = null
  /** What went wrong in this turn, as a sentence. */
  let failure = ''

  const board = new Board(colored(byId('board', HTMLElement), colorOf(room.user)), {
    nameOf: (user) => people.current.get(user)?.name ?? 'A player',
    pick: (field) => table.pick(field),
    onShown: () => say(''),
  })
  const table = openTable(
    room,
    () => queueMicrotask(draw),
    (error) => say(`That did not work: ${messageOf(error)}.`),
  )
  const { game, turn, own } = table

  function say(text: string): void {
    failure = text
    draw()
  }

  /** A spectator gives up its vote, so that the game goes on when its laptop sleeps. */
  function setWatching(isWatching: boolean): void {
    // The choice stays in force without a majority, and a tab in memory has no vote anyway.
    if (isWatching || recall('sessionStorage', watchKey)) room.setRole(isWatching ? 'learner' : 'voter').catch(() => {})
    remember('sessionStorage', watchKey, isWatching)
    seat?.abort()
    seat = isWatching ? null : new AbortController()
    if (seat) void table.sit(seat.signal)
    setText(watch, isWatching ? 'Join in' : 'Watch instead')
    draw()
  }

  /** The field that this page has picked in the open turn. */
  function choice(): number | null {
    return own.party && own.move && isOpen(own.move, game.current) ? own.move.field : null
  }

  function partOf(): Part {
    if (room.status !== 'ready' || !game.isLoaded) return 'out'
    if (!seat) return 'watching'
    if (!own.party) return summary.current.cause ? 'out' : 'entering'
    const state = table.ownState()
    if (state === 'absent' && choice() === null) return 'away'
    // After a reload the page no longer knows its field.
    return choice() !== null || (state === 'arrived' && !own.move) ? 'ready' : 'picking'
  }

  function draw(): void {
    board.show(game.current.match)
    const [match, part] = [board.shown, partOf()]
    const players = playersOf(match, turn.current.parties, people.current, room.user)
    byId('players', HTMLElement).replaceChildren(...rowsOf(players, isOver(match) || part === 'out'))
    board.render(choice(), ['picking', 'ready', 'away'].includes(part) && !isOver(game.current.match))
    const isCutOff = summary.current.cause !== null && !turn.current.isLive
    const [title, hint] = board.isPlaying
      ? ['Splash!', '']
      : wordsFor({ part: isCutOff ? 'out' : part, match, players })
    setText(byId('title', HTMLElement), title)
    setText(byId('hint', HTMLElement), failure || hint)
    const number = isOver(match) ? `After ${turnCount} turns` : `Turn ${match.turn + 1} of ${turnCount}`
    setText(byId('turn-number', HTMLElement), number)
    again.hidden = !seat || !isOver(match)
    restart.hidden = !seat || isOver(match) || match.turn === 0
  }

  function drawTime(): void {
    const { endsAt, parties, isLive } = turn.current
    const isWaiting = endsAt !== null && isLive && parties.some(({ state }) => state === 'due')
    const seconds = Math.max(0, Math.ceil(((endsAt ?? 0) - performance.now()) / 1_000))
    setText(byId('time', HTMLElement), isWaiting ? `${seconds} s left` : '')
  }

  onPress(watch, () => setWatching(seat !== null))
  onPress(again, table.restart)
  onPress(restart, () => question.showModal())
  onPress(byId('new-game-cancel', HTMLElement), () => question.close())
  onPress(byId('new-game-confirm', HTMLElement), () => {
    question.close()
    table.restart()
  })
  people.subscribe(() => board.redraw())
  for (const source of [people, summary, room.observeStatus()]) source.subscribe(draw)
  setInterval(drawTime, tickEvery)
  setWatching(recall('sessionStorage', watchKey) === true)
}

openRoomPage(showGame, { keyTitle: (key) => (key.startsWith('reducer/') ? 'the game' : undefined) })
