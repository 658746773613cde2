/** This view does without `frame.ts`, whose room and shared log wait for a majority. */
import { byId, showRows } from '../frame/dom.js'
import { followTally, Gate, joinVenue, settleMerges } from './gates.js'

/** Set by `serve.ts`. */
declare const SIGNALING_URL: string

addEventListener('unhandledrejection', ({ reason }) => byId('error').replaceChildren(String(reason)))
if (!location.search) history.replaceState(null, '', `?room=${crypto.randomUUID().slice(0, 8)}`)
byId<HTMLAnchorElement>('next').href = location.href

const name = await takeName(sessionStorage?.getItem('gate'))
byId('name').textContent = name
const room = await joinVenue(`gates${location.search}`, SIGNALING_URL)
const gate = new Gate(room, name)
void settleMerges(room)

/** Holds a name until the page closes. It stays over a reload, and a duplicated tab gets another. */
function takeName(last: string | null): Promise<string> {
  const wanted = last ?? `Gate ${crypto.randomUUID().slice(0, 6).toUpperCase()}`
  return new Promise((resolve) => {
    void navigator.locks.request(wanted, { ifAvailable: true }, (lock) => {
      if (!lock) return resolve(takeName(null))
      sessionStorage?.setItem('gate', wanted)
      resolve(wanted)
      return new Promise(() => {})
    })
  })
}

function showReach(): void {
  const others = room.members.current.filter(({ connected, peerId }) => connected && peerId !== room.peerId)
  byId('reach').textContent =
    room.status === 'ready'
      ? `Other gates in range: ${others.length}`
      : (room.error?.message ?? 'Looking for the other gates…')
}
room.members.subscribe(showReach)
room.observeStatus().subscribe(showReach)

followTally(room, ({ tickets, sales }) => {
  const sold = [...sales.values()].reduce((sum, count) => sum + count, 0)
  const rowsOf = (least: number) =>
    [...tickets].filter(([, gates]) => gates.length >= least).map(([ticket, gates]) => [ticket, gates.join(', ')])
  const doubles = rowsOf(2)
  byId('totals').textContent = `Tickets: ${tickets.size} · Admitted twice: ${doubles.length} · Drinks: ${sold}`
  showRows('rows', rowsOf(1).sort())
  showRows('doubles', doubles)
  showRows('sales', [...sales])
})

async function admit(): Promise<void> {
  const field = byId<HTMLInputElement>('ticket')
  const ticket = field.value.trim()
  // The field is free for the next ticket, so the second half of a double click has none to check.
  field.value = ''
  if (!ticket) return
  byId('outcome').textContent = `Checking ticket ${ticket}…`
  const isAdmitted = await gate.admit(ticket)
  byId('outcome').textContent = `Ticket ${ticket} ${isAdmitted ? 'is admitted' : 'was used already'}`
}

async function sell(): Promise<void> {
  byId('outcome').textContent = 'Selling a drink…'
  await gate.sell()
  byId('outcome').textContent = 'The drink is sold'
}

Object.assign(byId('admit'), { onclick: admit, disabled: false })
Object.assign(byId('sell'), { onclick: sell, disabled: false })
