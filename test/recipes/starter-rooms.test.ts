/** The plain starter's list of rooms, on a page of `comity/testing`. React's list calls the same functions. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join as joinPath } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { root } from '../../scripts/tree.js'
import { createSecret, type Room } from '../../src/index.js'
import { observeSaving } from '../../src/mailbox/index.js'
import { planTrip } from '../../src/mailbox/test-trip.js'

vi.stubEnv('VITE_SIGNALING', '/signal')
vi.mock('comity', () => import('../../src/index.js'))
vi.mock('comity/mailbox', () => import('../../src/mailbox/index.js'))
vi.mock('comity/nostr', () => ({}))
// `comity create` puts these beside the plain starter's own files.
vi.mock('./status.ts', () => load('common/src/status.ts'))
vi.mock('./rooms.ts', () => load('common/src/rooms.ts'))
vi.mock('./unsent.ts', () => load('common/src/unsent.ts'))
afterEach(() => void vi.unstubAllGlobals())

// The starter has compiler options of its own, so `tsc` must not follow these imports.
const load = (file: string) => import(joinPath(root, 'starter', file))
const { name, optionsOf, roomOptions } = await load('common/src/room.ts')
const { listRooms, remember } = await load('common/src/rooms.ts')
const { showList } = await load('plain/src/list.ts')

/** Gives the starter an address, an empty `localStorage` and its templates. */
function openWindow() {
  const { JSDOM } = createRequire(import.meta.url)('jsdom') as typeof import('jsdom')
  const html = readFileSync(joinPath(root, 'starter/plain/index.html'), 'utf8')
  const { document, location, history, localStorage } = new JSDOM(html, { url: 'https://localhost/' }).window
  const navigator = { onLine: true }
  /** Each ends the turn of a room that is being sent. */
  const turns: (() => void)[] = []
  const window = { setInterval: (end: () => void) => turns.push(end), clearInterval() {} }
  const globals = { document, location, history, localStorage, navigator, window }
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)
  const shown = (selector: string) => [...document.querySelectorAll<HTMLElement>(`main ${selector}:not([hidden])`)]
  return {
    ...globals,
    turns,
    list: () => showList(document.querySelector('main')),
    texts: (selector: string) => shown(selector).map(({ textContent }) => textContent),
    press: (label: string, index = 0) =>
      (shown('button').filter(({ textContent }) => textContent === label)[index] ?? expect.fail(label)).click(),
  }
}

const variantsOf = (secret: string) => [
  ...['.', ')', '%20', '?utm_source=x'].map((end) => secret + end),
  secret.toUpperCase(),
]

it('lists a room once, whatever a mail program has made of its link', async () => {
  const { location } = openWindow()
  const { secret } = await roomOptions()
  for (const variant of variantsOf(secret)) {
    location.hash = variant
    expect(await roomOptions()).toMatchObject({ secret, create: true })
    expect(location.hash).toBe(`#${secret}`)
  }
  expect(listRooms()).toMatchObject([{ secret }])
})

it('joins the rows that an earlier build has stored for one room', async () => {
  const { localStorage, location } = openWindow()
  const secret = await createSecret(name)
  for (const [i, variant] of [secret, ...variantsOf(secret)].entries())
    remember({ secret: variant, title: i < 3 ? `title ${i}` : '', isOwn: i === 1, openedAt: i })
  expect(listRooms()).toMatchObject([{ secret, title: 'title 2', isOwn: true, openedAt: 5 }])
  expect(localStorage.length).toBe(1)
  location.hash = secret
  expect(await roomOptions()).toMatchObject({ create: true })
})

it('tells rooms without a title apart by their first visit', async () => {
  const { list, texts } = openWindow()
  const { network } = await planTrip()
  network.page().install()
  for (const openedAt of [0, 86_400_000]) remember({ secret: await createSecret(name), title: '', openedAt })
  list()
  const before = texts('h2')
  expect(new Set(before).size).toBe(2)
  await roomOptions()
  list()
  expect(texts('h2')).toEqual(before)
})

/** Ann's browser has so many rooms with offline work, and is still offline. The first in her list was made last. */
async function afterOfflineWork(count: number) {
  const [window, trip] = [openWindow(), await planTrip()]
  const { network, done } = trip
  const page = network.page('ann')
  const setOnline = (onLine: boolean) => {
    network[onLine ? 'goOnline' : 'goOffline']('ann')
    window.navigator.onLine = onLine
  }
  setOnline(false)
  for (let i = 0; i < count; i++) {
    const secret = await createSecret(name)
    const room = await done(page.join(name, optionsOf(secret, true)))
    await done(room.store.set('milk', i))
    await done(room.leave())
    remember({ secret, title: `room ${i}`, isOwn: true, openedAt: i })
  }
  const joined: Room[] = []
  const open = { most: 0, joining: 0 }
  const { join } = page
  Object.assign(page, {
    async join(...given: Parameters<typeof join>) {
      open.most = Math.max(open.most, ++open.joining + joined.filter(({ status }) => status !== 'left').length)
      const room = (await join(...given)) as Room
      open.joining -= 1
      joined.push(room)
      return room
    },
  })
  page.install()
  return { ...window, ...trip, page, open, joined, setOnline }
}

it('sends three rooms at a time, and does not open a waiting room that is removed', async () => {
  const { list, texts, press, until, open, joined, setOnline } = await afterOfflineWork(5)
  list()
  await until(() => texts('.warning').length === 5 && joined.length >= 3)
  press('Remove from this device', 4)
  press('Remove anyway')
  await until(() => texts('section').length === 4)
  setOnline(true)
  await until(() => texts('.warning').length === 0)
  expect([open.most, joined.length]).toEqual([3, 4])
})

it('lets no rooms that the server refuses keep the others from their turn', async () => {
  const { list, texts, until, doubles, joined, turns, setOnline } = await afterOfflineWork(4)
  doubles.mailbox.passes = ({ call }) => call !== 'put'
  setOnline(true)
  list()
  await until(() => joined.filter((room) => observeSaving(room).current.error).length === 3)
  turns[0]?.()
  await until(() => joined.length === 4)
  doubles.mailbox.passes = () => true
  await until(() => texts('.warning').length === 0, 60_000)
})

it('leaves a room whose change has collided, and says that it has to be opened', async () => {
  const { list, texts, press, network, until, done, joined, setOnline } = await afterOfflineWork(1)
  const ben = await done(network.page('ben').join(name, optionsOf(listRooms()[0].secret, true)))
  await done(ben.store.set('milk', 'oat'))
  await until(() => observeSaving(ben).current.state === 'saved')
  await done(ben.leave())
  setOnline(true)
  list()
  await until(() => texts('.warning').join() === 'Open this room to finish saving')
  expect(joined.map(({ status }) => status)).toEqual(['left'])
  press('Remove from this device')
  await until(() => texts('.notice').join().includes('only on this device'))
})

it('takes back the question before a removal once the work is sent', async () => {
  const { list, texts, press, until, setOnline } = await afterOfflineWork(1)
  list()
  await until(() => texts('.warning').length === 1)
  press('Remove from this device')
  expect(texts('.notice').join()).toContain('only on this device')
  setOnline(true)
  await until(() => texts('.warning').length === 0)
  expect([texts('.notice'), texts('button')]).toEqual([[], ['Remove from this device']])
})
