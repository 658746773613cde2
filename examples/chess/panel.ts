/** Draws all that is around the board: the players, their clocks, the buttons and the list of moves. */
import type { Color } from 'chess.js'
import { observePeople } from 'comity/app'
import { byId, setText } from './dom.js'
import { namedGame, type Table } from './game.js'
import { colorNames, colorOf, type Game, isPlaying, mayWish, other, timeLeft, turnOf } from './rules.js'
import { pauseTaps } from './taps.js'
import { describeGame, describeOffer, describeTime } from './words.js'

/** A clock turns red below this time, ms: enough for a few quick moves. */
const shortTime = 20_000

/** What the places of the buttons last depended on. */
let layout = ''

/** The side at each edge of the board. */
function edgesOf(me: Color | null): [id: string, color: Color][] {
  return [
    ['near', me ?? 'w'],
    ['far', other(me ?? 'w')],
  ]
}

export function showPanel(table: Table): void {
  const [current, { confirmed }] = [namedGame(table), table.game]
  const me = colorOf(current, table.room.user)
  // A page that has missed a move can predict a loss on time. So only the room announces a result.
  const status = current.result && !confirmed.result ? 'Confirming the result…' : describeGame(current, me)
  setText('status', status)
  document.title = `${status} · Chess`
  showPeople(table, current, me)
  showButtons(current, me)
  showMoves(current)
  showClocks(table)
}

export function showClocks({ room, game }: Table): void {
  const { current } = game
  for (const [edge, color] of edgesOf(colorOf(current, room.user))) {
    const left = timeLeft(current, color, game.now())
    setText(`${edge}-clock`, describeTime(left))
    byId(`${edge}-clock`).classList.toggle('running', current.since !== null && turnOf(current) === color)
    byId(`${edge}-clock`).classList.toggle('short', left < shortTime)
  }
}

function showPeople({ room }: Table, current: Game, me: Color | null): void {
  const here = new Set([...observePeople(room).current].flatMap(([user, { isHere }]) => (isHere ? [user] : [])))
  for (const [edge, color] of edgesOf(me)) {
    const player = current.seats[color]
    const note = color === me ? ', you' : player && !here.has(player.user) ? ', away' : ''
    setText(`${edge}-name`, player?.name ?? 'Free seat')
    setText(`${edge}-note`, colorNames[color] + note)
  }
  const watching = [...here].filter((user) => !colorOf(current, user)).length
  const audience = me
    ? `${watching} watching`
    : watching > 1
      ? `You and ${watching - 1} more watch`
      : 'You are watching'
  setText('audience', current.seats.b && watching > 0 ? audience : '')
}

function showButtons(game: Game, me: Color | null): void {
  const isFull = game.seats.b !== null
  const next = JSON.stringify([game.seats.w !== null, isFull, isPlaying(game), game.offer])
  if (next !== layout) pauseTaps(byId('controls'))
  layout = next
  byId('table').classList.toggle('seated', isFull)
  byId('start').hidden = game.seats.w !== null
  byId('sit').hidden = game.seats.w === null || isFull || me !== null
  byId('invite').hidden = isFull || me === null

  byId('offer').hidden = game.offer === null
  setText('wish', describeOffer(game, me))
  byId('accept').hidden = me === null || game.offer?.by === me
  byId('decline').hidden = me === null
  setText('decline', game.offer?.by === me ? 'Withdraw' : 'Decline')

  byId('actions').hidden = me === null || !isFull
  for (const id of ['undo', 'draw', 'resign']) byId(id).hidden = !isPlaying(game)
  byId('rematch').hidden = isPlaying(game)
  for (const wish of ['undo', 'draw', 'rematch'] as const)
    byId<HTMLButtonElement>(wish).disabled = me === null || game.offer !== null || !mayWish(game, me, wish)
}

function showMoves({ plies }: Game): void {
  const list = byId('moves')
  list.hidden = plies.length === 0
  const sans = plies.map(({ san }) => san)
  if (list.textContent === sans.join('')) return
  const cell = (textContent: string): HTMLElement => Object.assign(document.createElement('span'), { textContent })
  list.replaceChildren()
  for (let index = 0; index < sans.length; index += 2)
    list.appendChild(document.createElement('li')).append(...sans.slice(index, index + 2).map(cell))
  list.scrollTop = list.scrollHeight
  setText('last-move', sans.length > 0 ? `Last move: ${sans.at(-1)}` : '')
}
