/** The page of Nim: the board, and a button for each move. */
import { observePeople, openRoom } from 'comity/app'
import { replicate } from 'comity/reducer'
import { type Move, reduce } from './rules.js'

const room = await openRoom('nim', { askName: true })
const people = observePeople(room)
const main = document.querySelector('main') ?? document.body
const board = main.appendChild(document.createElement('p'))
const hint = document.createElement('p')

const game = replicate(room, 'nim', {
  initial: { seats: [], turn: 0, sticks: null },
  reduce,
  // A move that was made offline may be refused after a reload.
  onDropped: ({ message }) => hint.replaceChildren(message),
})

function addButton(label: string, move: Move): HTMLButtonElement {
  const button = main.appendChild(document.createElement('button'))
  button.textContent = label
  button.onclick = () => {
    if (move.type === 'reset' && game.current.sticks && !confirm('End this game for all players?')) return
    hint.textContent = ''
    const action = { ...move, turn: game.current.turn }
    game.dispatch(action).catch((error) => hint.replaceChildren(error.cause?.message ?? error.message))
  }
  return button
}

await game.loaded
const lobby = [addButton('Sit down', { type: 'sit' }), addButton('Start', { type: 'start' })]
const takes = [1, 2, 3].map((count) => addButton(`Take ${count}`, { type: 'take', count }))
const reset = addButton('New game', { type: 'reset' })
main.append(hint)

let drawn = game.current
function draw(): void {
  const { seats, turn, sticks } = game.current
  // A refusal was about the game as it stood.
  if (turn !== drawn.turn || seats.length !== drawn.seats.length) hint.textContent = ''
  drawn = game.current
  const nameOf = (user = '') => people.current.get(user)?.name ?? '…'
  const player = nameOf(seats[turn % seats.length])
  if (sticks === null) board.textContent = `Players: ${seats.map(nameOf).join(', ')}`
  else if (sticks > 0) board.textContent = `${sticks} sticks. ${player} moves.`
  else board.textContent = game.confirmed.sticks === 0 ? `${player} has won.` : 'Sending…'
  for (const button of lobby) button.disabled = sticks !== null
  for (const button of takes) button.disabled = !sticks || seats[turn % seats.length] !== room.user
  reset.disabled = sticks === null
}
game.subscribe(draw)
people.subscribe(draw)
