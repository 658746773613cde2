/** The page: it starts or opens a game, and turns its buttons into actions. The address has the game's secret. */
import type { Waiting } from 'comity'
import { observeMailbox } from 'comity/mailbox'
import { Board } from './board.js'
import { ask, byId, setText } from './dom.js'
import { openTable, type Table } from './game.js'
import { showClocks, showPanel } from './panel.js'
import { type Action, colorOf, initial, type Word } from './rules.js'
import { describeError, waits } from './words.js'

/** Time between two drawings of the clocks, ms: short enough for even seconds. */
const drawEvery = 100

let table: Table | null = null
const board = new Board(byId('board'), act)
board.show(initial, null)

// A button can change under the pointer. So the second half of a double click must not press or close anything.
addEventListener(
  'click',
  (event) => {
    if (event.detail < 2 || byId('board').contains(event.target as Node)) return
    event.preventDefault()
    event.stopPropagation()
  },
  { capture: true },
)
// The browser loads nothing for a link that differs only after the #.
addEventListener('hashchange', () => location.reload())

onSubmit('start', async (form) => {
  const [minutes = 0, seconds = 0] = String(form.get('pace')).split('+').map(Number)
  const pace = { base: minutes * 60_000, increment: seconds * 1_000 }
  await open(null, { type: 'sit', name: String(form.get('name')), pace })
})
onSubmit('sit', (form) => act({ type: 'sit', name: String(form.get('name')) }))
for (const wish of ['undo', 'draw', 'rematch'] as const) byId(wish).onclick = () => say({ type: 'offer', wish })
byId('accept').onclick = () => table?.game.current.offer && say({ type: 'accept', wish: table.game.current.offer.wish })
byId('decline').onclick = () => say({ type: 'decline' })
byId('resign').onclick = async () => {
  const turn = table?.game.current.turn
  if (await ask('resigning')) say({ type: 'resign' }, turn)
}
byId('copy').onclick = async () => {
  byId<HTMLInputElement>('link').select()
  const copied = navigator.clipboard.writeText(location.href).then(() => 'Copied')
  setText('copy', await copied.catch(() => 'Copy it by hand'))
}
byId('copy').onblur = () => setText('copy', 'Copy link')

if (location.hash) void open(location.hash.slice(1))
else byId('start').hidden = false

async function open(invitation: string | null, first?: Action): Promise<void> {
  byId('start').hidden = true
  setText('error', '')
  setText('status', invitation === null ? 'Setting up the board…' : 'Opening the game…')
  let opened: Table | undefined
  try {
    opened = table = await openTable(invitation, { onWaiting: showWaiting, onError: showError })
    opened.room.addEventListener('statuschange', showStatus)
    if (first) await opened.game.dispatch(first)
    history.replaceState(null, '', `#${opened.secret}`)
    byId<HTMLInputElement>('link').value = location.href
    await opened.game.loaded
    follow(opened)
  } catch (error) {
    void opened?.room.leave()
    showWaiting(null)
    showError(error)
    setText('status', 'The game did not open')
    byId('start').hidden = false
  }
}

function follow(table: Table): void {
  const { room, game } = table
  game.subscribe((current) => {
    board.show(current, colorOf(current, room.user))
    showPanel(table)
  })
  room.members.subscribe(() => showPanel(table))
  room.unsaved.subscribe((count) => (byId('saving').hidden = count === 0))
  observeMailbox(room).subscribe(({ state, error }) => {
    const cause = state === 'refused' ? `The cause: ${describeError(error)}.` : 'The server does not answer.'
    setText('undelivered', `A player who is away will not see new moves yet. ${cause}`)
    byId('undelivered').hidden = state !== 'unreachable' && state !== 'refused'
  })
  setInterval(() => showClocks(table), drawEvery)
}

/** The board shows the action at once. If the rules refuse it, the board goes back and the page says why. */
function act(action: Action): void {
  setText('error', '')
  table?.game.dispatch(action).catch(showError)
}

function say(word: Word, turn = table?.game.current.turn ?? 0): void {
  act({ ...word, turn })
}

function onSubmit(id: string, handle: (form: FormData) => unknown): void {
  byId(id).onsubmit = (event) => {
    event.preventDefault()
    handle(new FormData(byId<HTMLFormElement>(id)))
  }
}

function showStatus(): void {
  if (table?.room.status === 'ready' || table?.room.error) showWaiting(null)
  if (table?.room.error) setText('error', `The game has stopped. Reload the page. ${describeError(table.room.error)}`)
}

function showWaiting(why: Waiting | null): void {
  byId('waiting').hidden = why === null
  setText('why', why ? `${waits[why.reason]}${why.message ? ` (${why.message})` : ''}` : '')
}

function showError(error: unknown): void {
  setText('error', describeError(error))
}
