/** The rooms of a page share one socket for each signaling server. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { JSHandle, Page } from '@playwright/test'
import { freePort } from '../../scripts/port.js'
import type { Room } from '../../src/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { buildRelease, isInHistory, oldestLive, releasesFrom } from '../released/builds.js'
import { expect, onlyInAll, openTab, test } from './kit.js'

const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `document ${index}`)

function joinAll(page: Page, rooms: string[], signaling: string): Promise<JSHandle<Room[]>> {
  return page.evaluateHandle(
    ({ rooms, signaling }) => Promise.all(rooms.map((name) => window.kit.comity.join(name, { signaling }))),
    { rooms, signaling },
  ) as Promise<JSHandle<Room[]>>
}

test('four rooms of a page share a socket, whatever happens to one of them, and again after a restart', async ({
  browser,
}) => {
  const options = { host: '127.0.0.1', settleMs: 0, authorize: (_request: unknown, room: string) => room !== 'locked' }
  let server = await createSignalingServer({ ...options, port: await freePort() })
  const { url } = server
  const { page: ann } = await openTab(await browser.newContext())
  const { page: bob } = await openTab(await browser.newContext())
  // A page closes an early socket unused if its workers take long to start.
  let used = 0
  for (const page of [ann, bob]) page.on('websocket', (socket) => socket.once('framesent', () => used++))
  const expectServer = (counts: { connections: number; peers: number }) =>
    expect.poll(() => server.metrics(), { timeout: 60_000 }).toMatchObject(counts)
  try {
    const ofAnn = await joinAll(ann, names(4), url)
    await ofAnn.evaluate((rooms) => rooms[0]?.leave())
    const refused = await ann.evaluate((signaling) => window.kit.join('locked', { signaling }), url)
    expect(refused).toMatchObject({ ok: false, name: 'RoomAuthError' })
    // Each of these joins needs Ann's signaling.
    for (const rooms of [names(2).slice(1), names(4).slice(2)]) await joinAll(bob, rooms, url)
    await expectServer({ connections: 2, peers: 6 })
    expect([used, server.metrics().registrations]).toEqual([2, 4])

    await server.close()
    server = await createSignalingServer({ ...options, port: Number(new URL(url).port) })
    await expectServer({ connections: 2, peers: 6 })

    await bob.goto('about:blank')
    await expectServer({ connections: 1, peers: 3 })
  } finally {
    for (const page of [ann, bob]) await page.context().close()
    await server.close()
  }
})

for (const release of releasesFrom(oldestLive)) {
  test(`a server of ${release} gets a socket for each page`, onlyInAll, async ({ browser }) => {
    test.skip(!isInHistory(release), `the history has no ${release}`)
    const entry = pathToFileURL(join(await buildRelease(release), 'signaling/index.js')).href
    const released: { createSignalingServer: typeof createSignalingServer } = await import(entry)
    const server = await released.createSignalingServer({ port: await freePort(), host: '127.0.0.1', settleMs: 0 })
    const tabs = [await openTab(await browser.newContext()), await openTab(await browser.newContext())]
    for (const { page } of tabs) await joinAll(page, names(3), server.url)
    expect(server.metrics()).toMatchObject({ connections: 2, peers: 6, registrations: 3, refused: { malformed: 0 } })
    for (const { page } of tabs) await page.context().close()
    await server.close()
  })
}
