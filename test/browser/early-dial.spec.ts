/** [L1] On its first visit a browser connects to the room while its worker still loads. */
import type { Page } from '@playwright/test'
import { createSignalingServer, requireToken } from '../../src/signaling/index.js'
import { expect, onlyInAll, openTab, type Tab, test } from './kit.js'
import { loadBuild } from './released.js'

declare global {
  interface Window {
    hasOpenChannel?: boolean
  }
}

/** Holds the worker's code back until the returned function is called. */
async function holdWorker(page: Page): Promise<() => void> {
  let release = (): void => {}
  const released = new Promise<void>((resolve) => {
    release = resolve
  })
  await page.route(/\/worker-source-\w+\.js/, (route) => released.then(() => route.continue()))
  return release
}

/** Sets `hasOpenChannel` once a data channel of either side is open. */
function watchChannels({ page }: Tab): Promise<void> {
  return page.evaluate(() => {
    const note = (): void => {
      window.hasOpenChannel = true
    }
    window.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super(configuration)
        this.addEventListener('datachannel', note)
      }

      override createDataChannel(label: string, init?: RTCDataChannelInit): RTCDataChannel {
        const channel = super.createDataChannel(label, init)
        if (!init?.negotiated) channel.addEventListener('open', note)
        return channel
      }
    }
  })
}

function linksOf({ page }: Tab): Promise<unknown[]> {
  return page.evaluate(() => window.kit.room.members.current.flatMap(({ link }) => link ?? []).sort())
}

test('[L1] a first visit connects before its worker has loaded, and keeps that identity', async ({ browser, meet }) => {
  const meadow = await meet('three browsers', { serverRelay: false })
  const ann = await meadow.open()
  await ann.set('text', 'of Ann')
  const bob = await openTab(await browser.newContext())
  const release = await holdWorker(bob.page)
  await watchChannels(bob)
  const joined = bob.join(meadow.room, meadow.options)
  await bob.page.waitForFunction(() => window.hasOpenChannel)
  await bob.page.evaluate(() => {
    window.hasOpenChannel = false
  })
  release()
  const peerId = await joined
  expect(await bob.get('text')).toBe('of Ann')
  expect(await bob.page.evaluate(() => window.hasOpenChannel), 'a second connection').toBe(false)
  expect(await linksOf(bob)).toEqual(['webrtc'])
  expect(await bob.reload(meadow.room, meadow.options)).toBe(peerId)
  await bob.page.context().close()
})

test('[L1] two tabs that have both dialed early become peers of one browser', async ({ browser, meet }) => {
  const meadow = await meet('three browsers')
  const ann = await meadow.open()
  const context = await browser.newContext()
  const tabs = [await openTab(context), await openTab(context)]
  const releases = await Promise.all(tabs.map(({ page }) => holdWorker(page)))
  const joined = Promise.all(tabs.map((tab) => tab.join(meadow.room, meadow.options)))
  await expect.poll(() => meadow.signaling?.metrics().peers).toBe(3)
  for (const release of releases) release()
  await joined
  for (const tab of tabs) await expect.poll(() => linksOf(tab)).toEqual(['broadcast', 'webrtc'])
  await expect.poll(() => linksOf(ann)).toEqual(['webrtc', 'webrtc'])
  await expect.poll(() => meadow.signaling?.metrics().peers).toBe(3)
  await context.close()
})

test(
  '[F1] a page that has missed the greeting of a too old member is told of it',
  onlyInAll,
  async ({ context, meet }) => {
    const meadow = await meet('three browsers', { serverRelay: false })
    await meadow.open((tab) => loadBuild(tab, '0.16.0'))
    const bob = await openTab(context)
    const release = await holdWorker(bob.page)
    await watchChannels(bob)
    const joined = bob.join(meadow.room, meadow.options)
    await bob.page.waitForFunction(() => window.hasOpenChannel)
    release()
    await expect(joined).rejects.toThrow('IncompatiblePeerError')
  },
)

test('a refusal that comes before the worker rejects the join', async ({ context }) => {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', authorize: requireToken('k'.repeat(32)) })
  const { page } = await openTab(context)
  const release = await holdWorker(page)
  const refused = page.waitForEvent('websocket').then((socket) => socket.waitForEvent('close'))
  const joined = page.evaluate((signaling) => window.kit.join('minutes', { signaling }), server.url)
  await refused
  release()
  expect(await joined).toMatchObject({ ok: false, name: 'RoomAuthError', details: { reason: 'token' } })
  await server.close()
})

test('a page whose worker cannot be loaded leaves the server again', async ({ context, meet }) => {
  const meadow = await meet('three browsers')
  const { page } = await openTab(context)
  const request = new Promise<{ abort(): Promise<void> }>(
    (resolve) => void page.route(/\/worker-source-\w+\.js/, resolve),
  )
  const joined = page.evaluate(({ room, options }) => window.kit.join(room, options), {
    room: meadow.room,
    options: meadow.options,
  })
  await expect.poll(() => meadow.signaling?.metrics().peers).toBe(1)
  await (await request).abort()
  expect(await joined).toMatchObject({ ok: false, code: 'worker-blocked' })
  await expect.poll(() => meadow.signaling?.metrics().peers).toBe(0)
})
