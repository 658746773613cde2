/** A Node peer, in the process of the test, in one room with a page. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSecret, type NodeJoinOptions, type Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { test as base, expect, openTab, until } from './kit.js'

declare global {
  interface Window {
    /** While true, the page tells another fingerprint than its own. */
    spoils: boolean
    /** The descriptions that have reached the page's connections. */
    described: string[]
  }
}

const test = base.extend<{ enter: (room: string, options: NodeJoinOptions, isStored?: boolean) => Promise<Room> }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
  enter: async ({}, use) => {
    const directory = mkdtempSync(join(tmpdir(), 'comity-node-'))
    const rooms: Room[] = []
    await use(async (name, options, isStored = false) => {
      const room = await createNodeRooms().join(name, { create: true, ...options, ...(isStored && { directory }) })
      rooms.push(room)
      return room
    })
    for (const room of rooms) await room.leave()
    rmSync(directory, { recursive: true })
  },
})

const linksOf = (room: Room) => room.members.current.flatMap(({ link }) => link ?? [])

for (const [link, isPrivate] of [
  ['webrtc', false],
  ['server-relay', true],
] as const) {
  const title = `a page and a Node peer share a lock and variables by ${link} in ${isPrivate ? 'a private' : 'an open'} room`
  test(title, async ({ meet, context, enter }) => {
    const meadow = await meet('three browsers')
    const tab = await openTab(context)
    const options = {
      signaling: meadow.signaling?.url ?? '',
      timing: { lease: 600_000 },
      ...(isPrivate && { secret: await createSecret('shared') }),
    }
    await tab.join('shared', options)
    const node = await enter(
      'shared',
      { ...options, ...(link === 'webrtc' ? { serverRelay: false } : { webrtc: false }) },
      true,
    )
    expect(linksOf(node)).toEqual([link])

    await tab.acquire('door')
    expect(await node.locks.request('door', { ifAvailable: true }, (lock) => lock)).toBeNull()
    const waiting = node.locks.acquire('door')
    await tab.release('door')
    await waiting

    await node.variable('from Node').set('hello', { acks: 1 })
    await tab.page.evaluate(async () => {
      const heard = window.kit.room.variable<string>('from Node')
      await heard.loaded
      await window.kit.room.variable('from the page').set(`${heard.current} back`, { acks: 1 })
    })
    await node.variable('from the page').loaded
    expect(node.variable('from the page').current).toBe('hello back')

    // The lease is longer than the test, so only a goodbye frees the lock.
    await node.leave()
    await tab.acquire('door')
    expect(await tab.page.evaluate(async () => (await window.kit.room.locks.query()).held.length)).toBe(1)
  })
}

for (const type of ['offer', 'answer'] as const) {
  test(`[K7] Node gets no link by an ${type} with another fingerprint`, async ({ meet, context, enter }) => {
    const meadow = await meet('three browsers')
    const tab = await openTab(context)
    await tab.page.evaluate(spoil)
    const signaling = meadow.signaling?.url ?? ''
    let node: Room
    // The peer with the smaller id sends the offer. Both get a new id in a new room, so half of the rounds succeed.
    for (let round = 1; ; round++) {
      const room = `minutes ${round}`
      const options = { signaling, secret: await createSecret(room), serverRelay: false }
      await tab.join(room, { ...options, linger: 0 })
      await tab.set('text', 'for members')
      node = await enter(room, { ...options, until: 'local', onWaiting: () => {} })
      if (tab.peerId < node.peerId === (type === 'offer')) break
      await node.leave()
      await tab.page.evaluate(() => window.kit.room.leave())
    }
    await tab.page.evaluate(() => window.described.splice(0).length)
    // A third attempt begins only after the first two have ended.
    await until('three attempts', () => tab.page.evaluate(() => window.described.length >= 3), 120_000)
    expect([node.status, linksOf(node)]).toEqual(['joining', []])
    await tab.page.evaluate(() => {
      window.spoils = false
    })
    expect((await node.store.get('text'))?.value).toBe('for members')
    expect(linksOf(node)).toEqual(['webrtc'])
  })
}

/** Runs in the page before it joins. */
function spoil(): void {
  Object.assign(window, { spoils: true, described: [] })
  const { prototype } = RTCPeerConnection
  const { setRemoteDescription } = prototype
  prototype.setRemoteDescription = function (description) {
    window.described.push(description.sdp ?? '')
    return Reflect.apply(setRemoteDescription, this, [description])
  }
  const { get } = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(prototype), 'localDescription') ?? {}
  Object.defineProperty(prototype, 'localDescription', {
    get() {
      const own: RTCSessionDescription | null = get?.call(this)
      const sdp = own?.sdp.replace(/(a=fingerprint:\S+ )(.)/g, (_all, head, digit) => head + (digit === '0' ? 1 : 0))
      return own && window.spoils ? { type: own.type, sdp } : own
    },
  })
}
