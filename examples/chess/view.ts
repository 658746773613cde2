/** The page: it opens the game, and turns its buttons into actions. */
import { observePeople } from 'comity/app'
import { Board } from './board.js'
import { ask, byId, setText } from './dom.js'
import { openTable } from './game.js'
import { showClocks, showPanel } from './panel.js'
import { type Action, colorOf, initial, type Pace, type Word } from './rules.js'

/** Time between two drawings of the clocks, ms: short enough for even seconds. */
const drawEvery = 100

const board = new Board(byId('board'), act)
board.show(initial, null)

const table = await openTable(showError)
const { room, game } = table
const people = observePeople(room)
// The page has no button and no movable piece until the game has loaded.
await game.loaded
game.subscribe((current) => {
  board.show(current, colorOf(current, room.user))
  showPanel(table)
})
people.subscribe(() => showPanel(table))
setInterval(() => showClocks(table), drawEvery)

byId('start').onsubmit = (event) => {
  event.preventDefault()
  const [minutes = 0, seconds = 0] = byId<HTMLSelectElement>('pace').value.split('+').map(Number)
  sit({ base: minutes * 60_000, increment: seconds * 1_000 })
}
byId('sit').onclick = () => sit(game.current.pace)
for (const wish of ['undo', 'draw', 'rematch'] as const) byId(wish).onclick = () => say({ type: 'offer', wish })
byId('accept').onclick = () => game.current.offer && say({ type: 'accept', wish: game.current.offer.wish })
byId('decline').onclick = () => say({ type: 'decline' })
byId('resign').onclick = async () => {
  const { turn } = game.current
  if (await ask('resigning')) say({ type: 'resign' }, turn)
}

/** The board shows the action at once. If the rules refuse it, the board goes back and the page says why. */
function act(action: Action): void {
  setText('error', '')
  game.dispatch(action).catch(showError)
}

function sit(pace: Pace): void {
  act({ type: 'sit', name: people.current.get(room.user)?.name ?? '', pace })
}

function say(word: Word, turn = game.current.turn): void {
  act({ ...word, turn })
}

function showError({ message }: { message: string }): void {
  setText('error', message)
}
