/** A room whose quorum is gone goes on by `recover()`, and what happens when the missing peers come back (N3). */
import type { WebSocketRoute } from '@playwright/test'
import type { RoomReset } from '../../src/index.js'
import { expect, type Meadow, openTab, type Tab, test, until } from './kit.js'
import type { Outcome } from './pages/room.js'

/** A peer that is gone is not removed within any of these tests. */
const timing = { lease: 600_000 }

interface Heard {
  readonly resets: RoomReset[]
  readonly peerIds: string[]
}

/**
 * What the page's room tells from now on of its history and of its identity. With `joining` the page joins first, and
 * listens in the same task, so that no merge can come in between.
 */
async function listen(tab: Tab, joining?: Pick<Meadow, 'room' | 'options'>): Promise<() => Promise<Heard>> {
  const heard = await tab.page.evaluateHandle(async (joining) => {
    if (joining) await window.kit.join(joining.room, { ...joining.options, until: 'local' })
    const { room } = window.kit
    const heard: Heard = { resets: [], peerIds: [] }
    room.addEventListener('reset', ({ detail }) => heard.resets.push(detail))
    room.addEventListener('identitychange', ({ detail }) => heard.peerIds.push(detail.peerId))
    return heard
  }, joining)
  return () => heard.jsonValue()
}

function recover(tab: Tab, options?: { acceptDataLoss: boolean }): Promise<Outcome> {
  return tab.page.evaluate(
    (options) => window.kit.outcome(() => window.kit.room.recover(options as { acceptDataLoss: true })),
    options,
  )
}

/** The token of a lock that is granted. */
async function take(tab: Tab, name: string): Promise<number> {
  const outcome = await tab.acquire(name)
  if (!outcome.ok) throw new Error(`${name}: ${outcome.message}`)
  return Number(outcome.value)
}

function peerIdOf(tab: Tab): Promise<string> {
  return tab.page.evaluate(() => window.kit.room.peerId)
}

/** Of three voters in three browsers the other two crash. The one that is left holds a lock, and has what was agreed. */
async function leftAlone(tabs: readonly Tab[], left: Tab): Promise<{ token: number; gone: Tab[] }> {
  expect((await left.set('text', 'agreed')).ok).toBe(true)
  const token = await take(left, 'paragraph')
  const gone = tabs.filter((tab) => tab !== left)
  for (const tab of gone) await tab.crash()
  await until('no-quorum', async () => (await left.status()) === 'no-quorum')
  return { token, gone }
}

/** The same browser, the same disk. It is there before it has a room. */
async function reopen(meadow: Meadow, { page }: Tab): Promise<Tab> {
  const tab = await openTab(page.context())
  await tab.join(meadow.room, { ...meadow.options, until: 'local' })
  return tab
}

async function allReadyTogether(tabs: readonly Tab[]): Promise<void> {
  await until('all are ready, and all of them vote', async () => {
    const ids = (await Promise.all(tabs.map(peerIdOf))).sort().join()
    for (const tab of tabs) {
      if ((await tab.status()) !== 'ready') return false
      // What is asked in the very moment in which a history ends has no answer (N3): it is asked again.
      const voters = await tab.metrics().then(
        (metrics) => [...metrics.voters].sort(),
        () => null,
      )
      if (voters?.join() !== ids) return false
    }
    return true
  })
}

test('[N3] crashed peers come back and agree on something before they meet the fork: it is told, and its writes are carried', async ({
  meet,
}) => {
  const meadow = await meet('three browsers', { timing })
  // The one that is left reaches no peer while its gate is shut: new links need the server.
  const sockets = new Set<WebSocketRoute>()
  let isShut = false
  const left = await meadow.open(async ({ page }) => {
    await page.routeWebSocket(/^ws:/, (socket) => {
      if (isShut) void socket.close()
      else {
        socket.connectToServer()
        sockets.add(socket)
      }
    })
  })
  const tabs = [left, await meadow.open(), await meadow.open()]
  await allReadyTogether(tabs)
  const { gone } = await leftAlone(tabs, left)
  isShut = true
  for (const socket of sockets) await socket.close()
  expect(await recover(left, { acceptDataLoss: true })).toMatchObject({ ok: true })
  expect((await left.set('fork', 'carried')).ok).toBe(true)
  expect(await left.page.evaluate(() => window.kit.room.store.delete('text'))).toBe(true)
  const token = await take(left, 'another')
  const back = await Promise.all(gone.map((tab) => reopen(meadow, tab)))
  const [first] = back
  if (!first) throw new Error('two tabs')
  await until('they are ready', async () => (await first.status()) === 'ready')
  expect((await first.set('main', 'kept')).ok).toBe(true)
  const heard = await listen(left)
  isShut = false
  // Else the page dials after a pause of up to 10 s, which grows with the time that the steps above took.
  await left.page.evaluate(() => dispatchEvent(new Event('online')))
  await allReadyTogether([left, ...back])
  const { resets, peerIds } = await heard()
  expect(resets).toMatchObject([
    {
      cause: 'merged',
      lost: { store: [{ key: 'fork', value: 'carried' }], deleted: [{ key: 'text' }], complete: true },
    },
  ])
  expect([...(resets[0]?.lost.locks ?? [])].sort()).toEqual(['another', 'paragraph'])
  expect(peerIds.at(-1)).toBe(await peerIdOf(left))
  expect(peerIds.at(-1)).not.toBe(left.peerId)
  expect(await left.lockState('another')).toBe('lost')
  for (const tab of [left, ...back]) {
    expect([await tab.get('text'), await tab.get('main')]).toEqual([undefined, 'kept'])
    expect(await tab.get('fork')).toBe('carried')
  }
  // T1: also above what the fork gave.
  expect(await take(left, 'next')).toBeGreaterThan(token)
})
