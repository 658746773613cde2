/** What all views share: the room, the bar with its tabs, and the log of what has happened. */
import { ComityError, join, type Room, type Verdict } from 'comity'
import { append, read } from '../shared-log/shared-log.js'
import { byId, element } from './dom.js'

document.body.insertAdjacentHTML(
  'afterbegin',
  `<header><a href="../">All examples</a><span id="tabs">Joining…</span>
    <a id="next" class="button" target="_blank">Open another tab</a>
    <button id="again" class="quiet" disabled>Start over</button></header><p id="error" role="alert"></p>`,
)
document.body.insertAdjacentHTML('beforeend', '<aside><h2>Shared log, newest first</h2><ol id="log"></ol></aside>')
addEventListener('error', ({ message }) => byId('error').replaceChildren(message))
addEventListener('unhandledrejection', ({ reason }) => byId('error').replaceChildren(String(reason)))

// The address names the room.
const newAddress = (): string => `?room=${crypto.randomUUID().slice(0, 8)}`
if (!location.search) history.replaceState(null, '', newAddress())
export const roomName: string = location.pathname + location.search
byId<HTMLAnchorElement>('next').href = location.href

/** Each browser counts its own tabs, so guests from several browsers begin at a random number. */
const hasGuests = document.querySelector('[data-guests]') !== null
const firstSeat = hasGuests ? 100 + Math.floor(900 * Math.random()) : 1
/** The number of this tab, from `firstSeat`. It stays over a reload, unless `sessionStorage` is null, as in Android's WebView. */
export const seat: number = await takeSeat(Number(sessionStorage?.getItem(location.pathname) ?? unusedSeat(firstSeat)))
export const me = `${hasGuests ? 'Guest' : 'Tab'} ${seat}`
/** Set by `serve.ts`. */
declare const SIGNALING_URL: string
/** Tabs find each other without a server. Only a page that other browsers or Node workers may join uses one. */
export const signaling: string[] = document.querySelector('#worker, [data-signaling]') ? [SIGNALING_URL] : []
export const room: Room = await join(roomName, { state: me, signaling })
document.title = `${me} · ${document.title}`

const names = new Map<string, string>()
room.members.subscribe((members) => {
  const present = members.filter(({ connected, state }) => connected && state)
  for (const { peerId, state } of present) names.set(peerId, String(state))
  const tabs = present.map(({ state }) => String(state)).sort()
  byId('tabs').replaceChildren(...tabs.map((tab) => element('b', tab === me ? 'own' : '', tab)))
})

onClick('again', () => room.store.set('frame/moved', newAddress()))
room.store.observe('frame/moved').subscribe((moved) => {
  // Any tab can write this value, so only the name of a room is taken from it.
  const [from, to] = [location.search, moved?.value].map((search) => new URLSearchParams(String(search)).get('room'))
  if (to && to !== from) location.replace(`?room=${encodeURIComponent(to)}`)
})
void showLog()

async function showLog(): Promise<void> {
  for await (const { value } of read<string>(room, 'log')) byId('log').prepend(element('li', '', value))
}

/** The first number from `least` on that no tab of this room has had. A closed tab's work stays under its number. */
function unusedSeat(least: number): number {
  return Math.max(least, Number(localStorage?.getItem(roomName)) + 1)
}

/** Holds that number until the page closes, or an unused one if another tab has it. */
function takeSeat(wanted: number): Promise<number> {
  return new Promise((resolve) => {
    void navigator.locks.request(`${roomName} ${wanted}`, { ifAvailable: true }, (lock) => {
      if (!lock) return resolve(takeSeat(unusedSeat(wanted + 1)))
      localStorage?.setItem(roomName, String(unusedSeat(wanted + 1) - 1))
      sessionStorage?.setItem(location.pathname, String(wanted))
      resolve(wanted)
      return new Promise(() => {})
    })
  })
}

export function nameOf(peerId: string): string {
  return names.get(peerId) ?? 'A closed tab'
}

/** Adds a line to the log of all tabs. */
export async function say(text: string): Promise<void> {
  await append(room, 'log', text)
}

export function sayVerdict(question: string, { outcome, votes, silent }: Verdict): Promise<void> {
  const lines = votes.map(
    ({ peerId, vote, rationale }) => `${nameOf(peerId)} ${vote}s${rationale ? `: ${rationale}` : ''}`,
  )
  lines.push(...silent.map((peerId) => `${nameOf(peerId)} had not voted yet`))
  return say([`${question}: ${outcome}`, ...lines.sort()].join('\n'))
}

/** Buttons are disabled until they have their action. */
export function onClick(id: string, action: () => unknown): void {
  Object.assign(byId(id), { onclick: action, disabled: false })
}

/** Calls `show` with the values under a prefix, oldest first, at once and after each change. */
export async function follow<T>(prefix: string, show: (values: T[]) => void): Promise<void> {
  const changes = room.store.watch(prefix)
  do {
    const entries = await room.store.entries<T>(prefix, { consistency: 'local' })
    show([...entries].sort((a, b) => a.revision - b.revision).map(({ value }) => value))
  } while (!(await changes.next()).done)
}

/** Runs a pattern, and runs it again if the tab has slept through the end of a hold or session. */
export async function keepRunning(pattern: () => Promise<void>): Promise<void> {
  const overslept = ['lock-lost', 'stale-fence', 'outcome-unknown']
  for (;;) {
    try {
      return await pattern()
    } catch (error) {
      if (!(error instanceof ComityError && overslept.includes(error.code))) throw error
    }
  }
}

/** Shows the controls of a computation, and runs it once Start was pressed in any tab. */
export async function runOnStart(pattern: () => Promise<void>): Promise<void> {
  byId('controls').innerHTML = `<button id="start">Start</button>
    <label><input id="slow" type="checkbox" checked> Slow motion</label>`
  const [start, slow] = [byId<HTMLButtonElement>('start'), byId<HTMLInputElement>('slow')]
  onClick('start', () => room.store.set('frame/started', true))
  onClick('slow', () => room.store.set('frame/slow', slow.checked))
  room.store.observe<boolean>('frame/slow').subscribe((found) => {
    if (found) slow.checked = found.value
  })
  for await (const started of room.store.observe('frame/started')) if (started) break
  start.disabled = true
  start.textContent = 'Running…'
  await keepRunning(pattern)
  start.textContent = 'Finished'
}

/** The pause of one step in slow motion, ms: long enough to follow the steps, and to close a tab. */
const stepMs = 600

export async function slowMotion(): Promise<void> {
  if (byId<HTMLInputElement>('slow').checked) await new Promise((resolve) => setTimeout(resolve, stepMs))
}
