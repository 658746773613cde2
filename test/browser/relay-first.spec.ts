/** Pages that begin on the relay of their signaling server (F6). */
import { createSecret } from '../../src/client/secret.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { previousRelease } from '../released/builds.js'
import { expect, onlyInAll, openTab, type Tab, test, unless } from './kit.js'
import { loadBuild } from './released.js'

const linkAt = ({ page }: Tab) => page.evaluate(() => window.kit.room.members.current.find(({ self }) => !self)?.link)

for (const [member, newcomer] of [
  ['present', 'present'],
  [previousRelease, 'present'],
  ['present', previousRelease],
] as const)
  test(
    `[F6] a newcomer (${newcomer}) and a member (${member}) of a private room use the relay at once, and later need no server`,
    unless(member === previousRelease),
    async ({ meet, context }) => {
      const meadow = await meet('three browsers')
      const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
      meadow.signaling = server
      try {
        const options = { ...meadow.options, secret: await createSecret('club') }
        const a = await meadow.open((tab) => loadBuild(tab, member))
        await a.join('club', options)
        for (let i = 0; i < 10; i++) await a.set(`text ${i}`, 'x'.repeat(60_000))
        const b = await openTab(context)
        await loadBuild(b, newcomer)
        // WebRTC connects only after the relay has carried the first window of the log.
        const relayed = () =>
          expect.poll(() => server.metrics().relayBytes, { intervals: [20], timeout: 30_000 }).toBeGreaterThan(12_000)
        for (const { page } of [a, b]) {
          await page.exposeFunction('relayed', relayed)
          await page.evaluate(() => {
            const { prototype } = RTCPeerConnection
            const add: (candidate?: RTCIceCandidateInit | null) => Promise<void> = prototype.addIceCandidate
            Reflect.set(
              prototype,
              'addIceCandidate',
              async function (this: RTCPeerConnection, candidate: RTCIceCandidateInit) {
                await Reflect.get(window, 'relayed')()
                return add.call(this, candidate)
              },
            )
          })
        }
        const began = Date.now()
        await b.join('club', { ...options, ...(newcomer === 'present' && { relayFirst: true }) })
        // On a busy machine the direct link can take longer than large data waits for it.
        if (Date.now() - began < 3_000) expect(server.metrics().relayBytes).toBeLessThan(64 * 1024)
        await b.acquire('paragraph')
        for (const tab of [a, b]) await expect.poll(() => linkAt(tab), { timeout: 45_000 }).toBe('webrtc')
        await server.close()
        expect(await b.set('text', 'direct')).toMatchObject({ ok: true })
        expect(await a.get('text')).toBe('direct')
        expect(await b.lockState('paragraph')).toBe('held')
      } finally {
        await server.close()
      }
    },
  )

test("a page with relayFirst dials its server and loads the relay's code before its other scripts have come", async ({
  meet,
}) => {
  const meadow = await meet('three browsers', { relayFirst: true })
  const tab = await meadow.open(async ({ page }) => {
    const begun = Promise.all([page.waitForEvent('websocket'), page.waitForRequest(/\/late-worker-source/)])
    await page.route(/\/(worker-source|network)[^/]*$/, (route) => begun.then(() => route.continue()))
  })
  expect(await tab.acquire('paragraph')).toMatchObject({ ok: true })
})

test('pages with relayFirst meet at a server without a relay', onlyInAll, async ({ meet }) => {
  const meadow = await meet('three browsers', { relayFirst: true })
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0, relay: false })
  meadow.signaling = server
  try {
    await meadow.open()
    expect(await linkAt(await meadow.open())).toBe('webrtc')
    expect(server.metrics().relayPackets).toBe(0)
  } finally {
    await server.close()
  }
})
