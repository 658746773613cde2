/** Browsers that get their ICE servers from the signaling server, or reach each other only through it. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { freePort } from '../../scripts/port.js'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../../src/signaling/index.js'
import { buildRelease, isDue, isInHistory, oldestLive, type Release, releasesFrom } from '../released/builds.js'
import { test as base, expect, type Meadow, onlyInAll, openTab, type Tab, unless } from './kit.js'
import { loadBuild } from './released.js'

type Serve = (options: SignalingServerOptions, create?: typeof createSignalingServer) => Promise<Meadow>

const test = base.extend<{ serve: Serve }>({
  serve: async ({ meet }, use) => {
    const servers: SignalingServer[] = []
    await use(async (options, create = createSignalingServer) => {
      const meadow = await meet('three browsers')
      meadow.signaling = await create({ port: await freePort(), host: '127.0.0.1', settleMs: 0, ...options })
      servers.push(meadow.signaling)
      return meadow
    })
    for (const server of servers) await server.close()
  },
})

const stun = { port: 0, host: '127.0.0.1' }
const wallIn = (tab: Tab, isWalled = true): Promise<void> => tab.page.evaluate((is) => window.kit.wallIn(is), isWalled)

async function expectLink(tab: Tab, other: Tab, kind: string): Promise<void> {
  const link = () =>
    tab.page.evaluate((id) => window.kit.room.members.current.find(({ peerId }) => peerId === id)?.link, other.peerId)
  await expect.poll(link, { timeout: 45_000 }).toBe(kind)
}

async function expectWrite(writer: Tab, reader: Tab, text: string): Promise<void> {
  expect(await writer.set('text', text)).toMatchObject({ ok: true })
  expect(await reader.get('text')).toBe(text)
}

test('[F4] two browsers without WebRTC between them share a room through the server, up to the goodbye', async ({
  serve,
}) => {
  const meadow = await serve({})
  const [a, b] = [await meadow.open(wallIn), await meadow.open()]
  await meadow.openAll(2)
  await expectLink(a, b, 'server-relay')
  await expectWrite(b, a, 'x'.repeat(60_000))
  expect(meadow.signaling?.metrics().relayBytes).toBeGreaterThan(60_000)
  await a.page.evaluate(() => window.kit.room.variable('title').set('of Ann'))
  await expect.poll(() => b.page.evaluate(() => window.kit.room.variable('title').current)).toBe('of Ann')
  await a.acquire('paragraph')
  await a.close()
  // One of two voters has a quorum only after the other's goodbye (M2).
  expect(await b.acquire('paragraph', { timeout: 10_000 })).toMatchObject({ ok: true })
})

const removeWebRtc = ({ page }: Tab): Promise<void> =>
  page.evaluate(() => void Reflect.deleteProperty(window, 'RTCPeerConnection'))

test(
  '[F4] a page without RTCPeerConnection joins through the server, or hears that nothing relays',
  onlyInAll,
  async ({ serve }) => {
    const meadow = await serve({})
    const [a, b] = [await meadow.open(), await meadow.open(removeWebRtc)]
    await expectLink(b, a, 'server-relay')
    await expectWrite(b, a, 'from a web view')

    await a.join('no relay', { ...meadow.options, serverRelay: false })
    expect(await b.page.evaluate((options) => window.kit.join('no relay', options), meadow.options)).toMatchObject({
      name: 'UnsupportedError',
      message: expect.stringMatching(/no WebRTC.*does not relay/),
    })
  },
)

test('a newcomer whose only way is a relay waits for its code, says so, and joins when that loads', async ({
  serve,
}) => {
  const meadow = await serve({})
  const a = await meadow.open(wallIn)
  const b = await meadow.open(async ({ page }) => {
    let isRefused = true
    await page.route(/\/late-worker-source/, (route) => (isRefused ? route.abort() : route.continue()))
    page.on('console', (message) => {
      if (/could not be loaded.*relays/.test(message.text())) isRefused = false
    })
  })
  await expectLink(b, a, 'server-relay')
  await expectWrite(b, a, 'relayed')
})

test('a page above the quota of the relay hears so, and its writes go on', onlyInAll, async ({ serve }) => {
  const meadow = await serve({ limits: { relayBytesBurst: 200_000, relayBytesPerSecond: 40_000 } })
  const [a, b] = [await meadow.open(wallIn), await meadow.open()]
  await meadow.openAll(2)
  const errors = await a.page.evaluate(async () => {
    const errors: unknown[] = []
    window.kit.room.addEventListener('error', ({ detail }) => errors.push({ ...detail }))
    while (errors.length === 0) await window.kit.room.store.set('text', 'x'.repeat(60_000))
    return errors
  })
  expect(errors[0]).toMatchObject({ name: 'LimitExceededError', limit: 'relayBytes', value: 40_000 })
  await expectWrite(b, a, 'afterwards')
})

test('a page uses the ICE servers of the signaling server, unless it gives its own', async ({ serve, context }) => {
  const meadow = await serve({ stun })
  const [a, b] = [await meadow.open(), await openTab(context)]
  await b.join(meadow.room, { ...meadow.options, iceServers: [] })
  const urlsOf = ({ page }: Tab) =>
    page.evaluate(() =>
      window.kit.connections
        .at(-1)
        ?.getConfiguration()
        .iceServers?.flatMap(({ urls }) => urls),
    )
  expect([await urlsOf(a), await urlsOf(b)]).toEqual([[`stun:127.0.0.1:${meadow.signaling?.stunPort}`], []])
})

for (const release of releasesFrom(oldestLive)) {
  test(
    `a page of ${release} shares a room at a server with STUN and relay`,
    unless(isDue(release)),
    async ({ serve }) => {
      const meadow = await serve({ stun })
      const open = (build: Release | 'present') => meadow.open((tab) => loadBuild(tab, build))
      await expectWrite(await open(release), await open('present'), 'of the release')
      expect(meadow.signaling?.metrics()).toMatchObject({ relayPackets: 0, undeliverable: 0 })
    },
  )

  test(`pages share a room at the server of ${release}`, unless(isDue(release)), async ({ serve }) => {
    test.skip(!isInHistory(release), 'git lacks the commit of the release')
    const released = await import(pathToFileURL(join(await buildRelease(release), 'signaling/index.js')).href)
    const meadow = await serve({}, released.createSignalingServer)
    await expectWrite(await meadow.open(), await meadow.open(), 'of today')
    expect(meadow.signaling?.metrics().refused.malformed).toBe(0)
  })
}
