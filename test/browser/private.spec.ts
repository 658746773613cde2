import { findFirefox } from '../../scripts/firefox.js'
import { createSecret } from '../../src/client/secret.js'
import { SignalSeal } from '../../src/network/signal-seal.js'
import { roomKeysOf } from '../../src/shared/secret.js'
import { readPacket, writePacket } from '../../src/signaling/packet.js'
import { FirefoxTab, launchFirefox } from './firefox.js'
import { test as base, expect, openTab, type PageJoinOptions, type Tab, unless, until } from './kit.js'
import { LyingServer } from './lying-server.js'

declare global {
  interface Window {
    /** The descriptions that have reached the page's connections, and the states that those have had. */
    described: string[]
    states: string[]
    spoils: boolean
    /** Sends a message to the life that the page has last spoken to. */
    postToPeer(message: unknown): void
  }
}

const name = 'minutes'
const secret = '000102030405060708090a0b0c0d0e0fa1facc81'
const address = '2af7fab957384d1cfddf3ac52e48bb3e'
const localName = async () => (await roomKeysOf(name, secret))?.localName ?? ''

interface Fixtures {
  liar: LyingServer
  /** A tab in a browser of its own, which has not joined. */
  browse: () => Promise<Tab>
}

const test = base.extend<Fixtures>({
  liar: async ({ meet }, use) => {
    const liar = await LyingServer.before((await meet('three browsers')).signaling?.url ?? '')
    await use(liar)
    liar.close()
  },
  browse: async ({ browser, baseURL }, use) => {
    const tabs: Tab[] = []
    await use(async () => {
      const tab = await openTab(await browser.newContext({ baseURL: baseURL ?? '' }))
      tabs.push(tab)
      return tab
    })
    for (const { page } of tabs) await page.context().close()
  },
})

const unsealedAt = async (tab: Tab) => (await tab.metrics()).refused.unsealed
const wallIn = ({ page }: Tab) => page.evaluate(() => window.kit.wallIn(true))
const linksOf = ({ page }: Tab) =>
  page.evaluate(() => Object.fromEntries(window.kit.room.members.current.map(({ peerId, link }) => [peerId, link])))

/** Runs in a page before it joins. */
function spy(): void {
  Object.assign(window, { described: [], states: [] })
  const { setRemoteDescription } = RTCPeerConnection.prototype
  RTCPeerConnection.prototype.setRemoteDescription = function (description) {
    window.described.push(description.sdp ?? '')
    this.addEventListener('connectionstatechange', () => window.states.push(...window.kit.connectionStates))
    return Reflect.apply(setRemoteDescription, this, [description])
  }
  const { postMessage } = Worker.prototype
  Worker.prototype.postMessage = function (...parts: unknown[]) {
    const { life } = parts[0] as { life: number }
    window.postToPeer = (message) => Reflect.apply(postMessage, this, [{ life, message }])
    Reflect.apply(postMessage, this, parts)
  }
}

test('[K5] [K6] [K8] strangers that the server puts into the room get no link, and a page with the secret does', async ({
  liar,
  browse,
}) => {
  const signaling = liar.url
  const member = await browse()
  await member.join(name, { signaling, secret })
  await member.set('text', 'for members')
  const strangers = [await browse(), await browse()] as const
  const [open, otherKey] = strangers
  const local = { signaling, until: 'local' } as const
  await open.join(address, local)
  await otherKey.join(name, {
    ...local,
    secret: await open.page.evaluate((name) => window.kit.comity.createSecret(name), name),
  })
  // More packets of the member than one handshake has: the last resort has failed too.
  const packetsTo = ({ peerId }: Tab) =>
    liar.sent.filter(
      ({ to, frame }) => to === peerId && typeof frame !== 'string' && readPacket(frame)?.peerId === member.peerId,
    )
  await until('the relay was tried', async () => [open, otherKey].every((tab) => packetsTo(tab).length >= 4), 60_000)
  expect(await unsealedAt(member)).toBeGreaterThan(0)
  expect(Object.keys(await linksOf(member))).toEqual([member.peerId])
  for (const stranger of strangers)
    expect([await stranger.status(), await linksOf(stranger)]).toEqual([expect.not.stringMatching('ready'), {}])
  for (const stranger of strangers) await stranger.close()
  const invited = await browse()
  await invited.join(name, { signaling, secret })
  expect(await invited.get('text')).toBe('for members')
})

for (const path of ['server', 'peer', 'tab'] as const) {
  test(`[K6] forged signals by way of a ${path} reach no connection, as they do in an open room`, async ({
    liar,
    browse,
  }) => {
    const first = await browse()
    const tabs = [first, path === 'tab' ? await openTab(first.page.context()) : await browse()]
    const offer = { type: 'offer', sdp: 'forged' }
    const plain = JSON.stringify({ v: 1, kind: 'signal', connectionId: 'f'.repeat(32), signal: offer })
    for (const { page } of tabs) await page.evaluate(spy)

    /** Joins both tabs. Only the one with the larger id takes offers. */
    async function meet(room: string, local: string, options: PageJoinOptions) {
      for (const tab of tabs) await tab.join(room, { ...options, signaling: liar.url, links: 'webrtc', linger: 0 })
      const [from, to] = [...tabs].sort((a, b) => (a.peerId < b.peerId ? -1 : 1)) as [Tab, Tab]
      await until('they are linked', async () => Boolean((await linksOf(from))[to.peerId]))
      const signal = { type: 'signal', from: from.peerId, to: to.peerId }
      const send = async (data: string) => {
        if (path === 'server') liar.tell(to.peerId, { type: 'signal', from: from.peerId, data })
        else if (path === 'tab')
          await from.page.evaluate(
            ([local, message]) => new BroadcastChannel(`comity:signal:${local}`).postMessage(message),
            [local, { ...signal, data }] as const,
          )
        else
          await from.page.evaluate((notice) => window.postToPeer({ comity: 'notice', notice }), {
            ...signal,
            text: data,
          })
      }
      return { from, to, send, isForged: () => to.page.evaluate(() => window.described.includes('forged')) }
    }

    const closed = await meet(name, await localName(), { secret })
    const seal = new SignalSeal((await roomKeysOf(name, secret))?.signalKey ?? new Uint8Array())
    const [from, to] = [closed.from.peerId, closed.to.peerId]
    const genuine = seal.close(from, to, plain)
    const altered = (genuine.startsWith('A') ? 'B' : 'A') + genuine.slice(1)
    for (const forged of [plain, altered, seal.close(to, from, plain), seal.close(from, 'another', plain)])
      await closed.send(forged)
    await expect.poll(() => unsealedAt(closed.to)).toBe(4)
    expect(await closed.isForged()).toBe(false)
    await closed.send(genuine)
    await until('the sealed one arrives', closed.isForged)

    for (const { page } of tabs)
      await page.evaluate(() => {
        window.described = []
        return window.kit.room.leave()
      })
    liar.room = undefined
    const open = await meet('open', 'open', {})
    await open.send(plain)
    await until('the plain one arrives in an open room', open.isForged)
  })
}

for (const [engine, type] of [
  ['Chromium', 'offer'],

  ['Firefox', 'answer'],
] as const) {
  test(
    `[K7] ${engine} gets no link by an ${type} with another fingerprint`,
    unless(engine === 'Chromium'),
    async ({ meet, browse, baseURL }) => {
      const firefox = engine === 'Firefox' ? findFirefox() : null
      test.skip(engine === 'Firefox' && !firefox, 'NO FIREFOX on this machine')
      const browser = engine === 'Firefox' ? await launchFirefox(firefox?.path ?? '') : null
      try {
        const checker = browser
          ? await FirefoxTab.open(browser, `${baseURL}/test/browser/pages/room.html`)
          : await browse()
        const inChecker = <T>(run: () => T) =>
          checker instanceof FirefoxTab ? checker.evaluate(run) : checker.page.evaluate(run)
        const signaling = (await meet('three browsers')).signaling?.url ?? ''
        const other = await browse()
        await other.page.evaluate(() => {
          window.spoils = true
          const { get } =
            Object.getOwnPropertyDescriptor(Object.getPrototypeOf(RTCPeerConnection.prototype), 'localDescription') ??
            {}
          Object.defineProperty(RTCPeerConnection.prototype, 'localDescription', {
            get() {
              const own: RTCSessionDescription | null = get?.call(this)
              const sdp = own?.sdp.replace(
                /(a=fingerprint:\S+ )(.)/g,
                (_all, head, digit) => head + (digit === '0' ? 1 : 0),
              )
              return own && window.spoils ? { type: own.type, sdp } : own
            },
          })
        })
        await inChecker(spy)
        // The peer with the smaller id sends the offer. Both get a new id in a new room, so half of the rounds succeed.
        for (let round = 1; ; round++) {
          const room = `${name} ${round}`
          const options = { secret: await createSecret(room), signaling, serverRelay: false, linger: 0 }
          await checker.join(room, options)
          await checker.set('text', 'for members')
          await other.join(room, { ...options, until: 'local', storage: 'memory' })
          if (other.peerId < checker.peerId === (type === 'offer')) break
          await other.page.evaluate(() => window.kit.room.leave())
          await inChecker(() => window.kit.room.leave())
        }
        await inChecker(() => window.described.splice(0).length)
        // A third attempt begins only after the first two have ended.
        await until('three attempts', () => inChecker(() => window.described.length >= 3), 60_000)
        expect(await inChecker(() => window.states)).not.toContain('connected')
        expect(await linksOf(other)).toEqual({})
        await other.page.evaluate(() => {
          window.spoils = false
        })
        expect(await other.get('text')).toBe('for members')
        expect(await inChecker(() => window.states)).toContain('connected')
      } finally {
        await browser?.close()
      }
    },
  )
}

for (const link of ['server-relay', 'webrtc'] as const) {
  test(`[K8] [K9] replays and forged departures change nothing over ${link}, and a real goodbye does`, async ({
    liar,
    browse,
  }) => {
    const options = { secret, signaling: liar.url, timing: { lease: 120_000 } }
    const [leader, holder] = [await browse(), await browse()]
    if (link === 'server-relay') await wallIn(leader)
    const isLinked = async () => (await linksOf(leader))[holder.peerId] === link
    const add = () => holder.page.evaluate(() => window.kit.room.counter('votes').add(1))
    for (const tab of [leader, holder]) await tab.join(name, options)
    await until('they are linked', isLinked)
    await add()
    liar.replay()
    // This leaves the goodbye of the earlier life in the recording.
    await holder.reload(name, options)
    await until('they are linked again', isLinked)
    await holder.acquire('paragraph')
    liar.replay()
    liar.tell(leader.peerId, writePacket({ peerId: holder.peerId, lane: 'goodbye', body: Uint8Array.of(1) }))
    const entered = liar.sent.filter(({ to, frame }) => to === leader.peerId && frame.includes('peer-entered')).at(-1)
    liar.tell(leader.peerId, { type: 'peer-left', peerId: holder.peerId })
    liar.tell(leader.peerId, entered?.frame ?? '')
    await add()
    expect(await leader.page.evaluate(() => window.kit.room.counter('votes').get())).toBe(2)
    expect(await leader.acquire('paragraph', { ifAvailable: true })).toEqual({ ok: true, value: null })
    expect(await holder.lockState('paragraph')).toBe('held')
    await until('both vote', async () => (await leader.metrics()).voters.length === 2)
    await holder.close()
    expect(await leader.acquire('paragraph', { timeout: 60_000 })).toMatchObject({ ok: true })
  })
}

/** All that the origin has stored and locked, as text, with bytes in hex. */
function tracesIn({ page }: Tab): Promise<string> {
  return page.evaluate(async () => {
    const done = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => request.addEventListener('success', () => resolve(request.result)))
    const found: unknown[] = [{ ...localStorage }, { ...sessionStorage }, await navigator.locks.query()]
    for (const { name = '' } of await indexedDB.databases()) {
      const database = await done(indexedDB.open(name))
      found.push(name)
      for (const store of database.objectStoreNames) {
        const records = database.transaction(store).objectStore(store)
        found.push(await Promise.all([done(records.getAllKeys()), done(records.getAll())]))
      }
      database.close()
    }
    const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
    return JSON.stringify(found, (_key, value) => (value instanceof Uint8Array ? hex(value) : value))
  })
}

test('[K5] [K10] a tab without the secret opens none of the data, and the disk has no secret', async ({ context }) => {
  const [member, other] = [await openTab(context), await openTab(context)]
  await member.join(name, { secret, linger: 0 })
  await member.set('text', 'for members')
  await member.page.evaluate(() => window.kit.room.variable('draft').set('for members'))
  const keys = await roomKeysOf(name, secret)
  const local = await localName()
  const traces = await tracesIn(other)
  expect(traces).toContain(local)
  for (const hidden of [
    name,
    secret.slice(0, 32),
    address,
    ...[keys?.signalKey, keys?.linkKey].map((key) => Buffer.from(key ?? []).toString('hex')),
  ])
    expect(traces).not.toContain(hidden)

  const read = ({ page }: Tab) =>
    page.evaluate(async () => {
      const { room } = window.kit
      await room.variable('draft').synced
      return [(await room.store.get('text'))?.value, room.variable('draft').current, room.members.current.length]
    })
  for (const guess of [name, address, local.slice(0, 32), local.slice(0, 256)]) {
    await other.join(guess, { linger: 0 })
    expect(await read(other)).toEqual([undefined, undefined, 1])
    await other.page.evaluate(() => window.kit.room.leave())
  }
  await expect(other.join(local)).rejects.toThrow('RangeError')
  await other.close()
  await member.reload(name, { secret, linger: 0 })
  expect((await read(member)).slice(0, 2)).toEqual(['for members', 'for members'])

  const outcomes = await member.page.evaluate(
    async ([name, secret]) => {
      const { room, comity } = window.kit
      const forget = (name: string, more = {}) =>
        comity.forget(name, { acceptDataLoss: true, ...more }).then(() => 'resolved', String)
      await room.leave()
      // The browser has an open room of this name, and none of the other.
      const before = [await forget(name), await forget(name), await forget('other')]
      return [...before, await forget(name, { secret }), await forget(name, { secret }), await forget('other')]
    },
    [name, secret] as const,
  )
  const refused = expect.stringMatching(/^TypeError: options.secret: /)
  expect(outcomes).toEqual(['resolved', 'resolved', refused, 'resolved', 'resolved', 'resolved'])
  await expect.poll(() => tracesIn(member)).not.toContain(local)
})

test('[K1] [K2] a mistyped secret opens no socket and no database', async ({ liar, browse }) => {
  const tab = await browse()
  const { page } = tab
  const sockets: string[] = []
  page.on('websocket', (socket) => sockets.push(socket.url()))
  const traces = async () => [sockets.length, await page.evaluate(async () => (await indexedDB.databases()).length)]
  const joinWith = (secret: string) =>
    page.evaluate(([name, options]) => window.kit.join(name, options), [name, { secret, signaling: liar.url }] as const)
  expect(await joinWith(secret.replace('0a', '0b'))).toMatchObject({
    name: 'RoomAuthError',
    details: { reason: 'secret' },
  })
  expect(await traces()).toEqual([0, 0])
  expect(await joinWith(secret)).toMatchObject({ ok: true })
  expect(await traces()).not.toContain(0)
  expect(liar.room).toBe(address)
})

test('[K13] after a move to a new secret, the old one sees no later write', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const [mover, stays, removed] = (await meadow.openAll(3)) as [Tab, Tab, Tab]
  await removed.set('text', 'before')
  await mover.page.evaluate(
    async ([options, secret]) => {
      const { room } = window.kit
      await window.kit.join('minutes', { ...options, secret })
      await window.kit.room.import(await room.export())
      await room.leave()
    },
    [meadow.options, secret] as const,
  )
  await stays.join(name, { ...meadow.options, secret })
  expect(await stays.get('text')).toBe('before')
  await mover.set('text', 'after')
  expect([await stays.get('text'), await removed.get('text')]).toEqual(['after', 'before'])
})
