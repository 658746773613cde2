import { writeFileSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { createFence } from '../client/store/fence.js'
import type { Waiting } from '../client/waiting.js'
import { createSignalingServer, type SignalingServerOptions } from '../signaling/index.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { createSecret, forget, type NodeJoinOptions, type Room } from './index.js'
import { createNodeRooms } from './rooms.js'
import { useQuickTime } from './test-time.js'

/** Joins as a process of its own would. */
async function enter(options: NodeJoinOptions): Promise<Room> {
  const room = await createNodeRooms().join('room', { create: true, ...options })
  onTestFinished(() => room.leave())
  return room
}

async function serve(options: SignalingServerOptions = {}) {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => server.close())
  return server
}

it('a script without a directory founds no room, says why, and enters when a member comes', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const { url: signaling } = await serve()
  const told: Waiting[] = []
  const scripts = [{ signaling }, { signaling, onWaiting: (why: Waiting) => told.push(why) }].map(async (options) => {
    const room = await createNodeRooms().join('room', options)
    await room
      .counter('runs')
      .add(1)
      .finally(() => room.leave())
  })
  const message = expect.stringMatching(/storage.*directory.*create: true/)
  await vi.waitFor(() => expect(told).toContainEqual({ reason: 'no-member', missing: [], message }), 30_000)
  await vi.waitFor(() => expect(warn).toHaveBeenCalledWith(message), 30_000)

  const member = await enter({ signaling, directory: temporaryPath() })
  await Promise.all(scripts)
  expect(await member.counter('runs').get()).toBe(2)
})

const noMember = { name: 'OptionsMismatchError', option: 'create', message: expect.stringContaining('create: true') }

it.each<[string, () => NodeJoinOptions]>([
  ['no options', () => ({})],
  ['an empty list of servers', () => ({ signaling: [] })],
  ["partition: 'continue'", () => ({ partition: 'continue' })],
  ['create: false and a directory that lacks the room', () => ({ directory: temporaryPath(), create: false })],
])('a join with %s rejects, since no member can come, and the next one may found the room', async (_, optionsOf) => {
  const [{ join }, options] = [createNodeRooms(), optionsOf()]
  // A call that waits fails the test with its reason.
  const stop = new AbortController()
  const onWaiting = ({ reason }: Waiting) => reason !== 'loading' && stop.abort(new Error(reason))
  await expect(join('room', { ...options, onWaiting, signal: stop.signal })).rejects.toMatchObject(noMember)
  await using room = await join('room', { ...options, create: true })
  await room.counter('runs').add(1)
  expect(await room.counter('runs').get()).toBe(1)
})

it('a join without options shares the peer of an earlier call, also while that starts or lingers', async () => {
  const { join } = createNodeRooms()
  const [first, second] = await Promise.all([join('room', { create: true, linger: 60_000 }), join('room')])
  await first.store.set('key', 1)
  await Promise.all([first.leave(), second.leave()])
  await using third = await join('room')
  expect(await third.store.get('key')).toMatchObject({ value: 1 })
})

it("a join with until: 'local' and without signaling resolves, since it waits for no member", async () => {
  await using room = await createNodeRooms().join('room', { until: 'local' })
  const note = room.variable('note', { until: 'local' })
  await note.set(1)
  expect(note.current).toBe(1)
})

it('a learner without signaling founds the room with create: true', async () => {
  expect((await enter({ role: 'learner' })).members.current).toHaveLength(1)
})

it('a lookalike name without signaling is refused for its spaces', async () => {
  await expect(createNodeRooms().join('room ', { create: true })).rejects.toThrow('has outer spaces')
})

it.each([
  ['server-relay', 'an open', { webrtc: false }],
  ['server-relay', 'a private', { webrtc: false }],
  ['webrtc', 'a private', { serverRelay: false }],
])('shares locks, keys and variables by %s in %s room, and a goodbye frees a lock', async (link, kind, way) => {
  const server = await serve()
  const secret = kind === 'a private' && { secret: await createSecret('room') }
  const options = { signaling: server.url, timing: { lease: 600_000 }, ...way, ...secret }
  const a = await enter({ ...options, directory: temporaryPath() })
  const b = await enter(options)
  expect(b.members.current.flatMap((member) => member.link ?? [])).toEqual([link])
  // A direct link needs no server.
  if (link === 'webrtc') await server.close()
  const held = await b.locks.acquire('door')
  await b.store.set('key', Uint8Array.of(1, 2))
  await b.variable('note').set('hello', { acks: 1 })
  expect(await a.locks.request('door', { ifAvailable: true }, (lock) => lock)).toBeNull()
  const next = a.locks.acquire('door')
  await b.leave()
  expect((await next).token).toBeGreaterThan(held.token)
  expect((await a.store.get('key'))?.value).toEqual(Uint8Array.of(1, 2))
  await a.variable('note').loaded
  expect(a.variable('note').current).toBe('hello')
})

it('keeps its identity, its keys, and a variable that was set in its last moment', async () => {
  const directory = temporaryPath()
  const first = await enter({ directory })
  await first.store.set('key', 1)
  await Promise.all([first.variable('note').set('last words'), first.leave()])
  const second = await enter({ directory })
  await second.variable('note').loaded
  expect(second.peerId).toBe(first.peerId)
  expect([(await second.store.get('key'))?.value, second.variable('note').current]).toEqual([1, 'last words'])
})

it('[S15] saves the updates that were called before `leave()`', async () => {
  const directory = temporaryPath()
  const first = await enter({ directory })
  const updates = [1, 2, 3].map(() => first.store.update<number>('count', (count = 0) => count + 1))
  await Promise.all([...updates, first.leave()])
  expect((await (await enter({ directory })).store.get('count'))?.value).toBe(3)
})

it('[T1] gives peers that are never online together tokens that a fence admits', async () => {
  const [ann, bob] = [temporaryPath(), temporaryPath()]
  const fence = createFence()
  const saved: string[] = []
  for (const directory of [ann, bob, ann, bob]) {
    // A new server knows no room, as after a night.
    const room = await enter({ directory, signaling: (await serve()).url, webrtc: false })
    const lock = await room.locks.acquire('report')
    fence.admit(lock.name, lock.token)
    saved.push(directory)
    await lock.release()
    await room.leave()
  }
  expect(saved).toEqual([ann, bob, ann, bob])
})

it('[K5] keeps a private room apart from the open one, and forgets only the one that is named', async () => {
  const directory = temporaryPath()
  const secret = await createSecret('room')
  const [open, closed] = [await enter({ directory }), await enter({ directory, secret })]
  await Promise.all([open.store.set('key', 'open'), closed.store.set('key', 'private')])
  await expect(forget('room', { directory, acceptDataLoss: true })).rejects.toMatchObject({ reason: 'blocked' })
  await Promise.all([open.leave(), closed.leave()])
  await forget('room', { directory, acceptDataLoss: true })
  expect(await (await enter({ directory })).store.get('key')).toBeFalsy()
  expect((await (await enter({ directory, secret })).store.get('key'))?.value).toBe('private')
})

it.runIf(isThorough)('[N8] goes on after the peer that left last has forgotten a private room', async () => {
  const options = { signaling: (await serve()).url, webrtc: false, secret: await createSecret('room') }
  const [first, last] = [temporaryPath(), temporaryPath()]
  const [ann, bob] = [await enter({ ...options, directory: first }), await enter({ ...options, directory: last })]
  await ann.counter('visits').add(2)
  await ann.leave()
  await bob.leave()
  await forget('room', { directory: last, secret: options.secret, acceptDataLoss: true })
  const waiting = await enter({ ...options, directory: first, until: 'local' })
  const back = await enter({ ...options, directory: last, create: false })
  await waiting.ready
  expect(await back.counter('visits').get()).toBe(2)
})

it.runIf(isThorough)('merges two rooms that were founded apart', async () => {
  const directories = [temporaryPath(), temporaryPath()]
  for (const [i, directory] of directories.entries()) {
    const alone = await enter({ directory })
    await alone.store.set(`from ${i}`, i)
    await alone.leave()
  }
  const { url: signaling } = await serve()
  const rooms = await Promise.all(directories.map((directory) => enter({ directory, signaling, webrtc: false })))
  for (const room of rooms) {
    const keys = async () => (await room.store.entries('from', { consistency: 'local' })).map(({ key }) => key)
    await expect.poll(keys, { timeout: 40_000 }).toEqual(['from 0', 'from 1'])
  }
})

it("founds a room over a slow transport in one life, also with until: 'local'", async () => {
  const hurry = useQuickTime()
  const subscribe = vi.fn(() => new Promise<void>((resolve) => setTimeout(resolve, 500)))
  const room = await enter({ signaling: { subscribe, publish: () => {} }, until: 'local' })
  await hurry(room.ready)
  expect(subscribe).toHaveBeenCalledOnce()
})

it.runIf(isThorough)('says why it waits when it has neither WebRTC nor a relay', async () => {
  const hurry = useQuickTime()
  const options = { signaling: (await serve({ relay: false })).url, webrtc: false }
  await enter(options)
  const why = new Promise<Waiting>((resolve) => {
    void enter({ ...options, until: 'local', onWaiting: (found) => found.message && resolve(found) })
  })
  expect(await hurry(why)).toMatchObject({
    reason: 'unreachable',
    message: expect.stringContaining('npm install node-datachannel'),
  })
})

it.each([
  [{ directory: '' }, 'options.directory'],
  [{ storage: 'memory' }, 'options.storage'],
  [{ webrtc: 'yes' }, 'options.webrtc'],
  [{ webrtc: false, serverRelay: false }, 'no link is left'],
  [{ webrtc: false, signaling: { subscribe: () => {}, publish: () => {} } }, 'a transport relays nothing'],
])('refuses %j', async (options, text) => {
  const refused = { name: 'TypeError', message: expect.stringContaining(text) }
  await expect(enter(options as NodeJoinOptions)).rejects.toMatchObject(refused)
})

it('refuses a file as its directory', async () => {
  const directory = joinPath(temporaryPath(), 'file')
  writeFileSync(directory, '')
  await expect(enter({ directory })).rejects.toMatchObject({
    code: 'storage',
    message: expect.stringContaining('is a file'),
  })
})

it('rejects with the limit if the server finds the room full, and joins once a seat is free', async () => {
  const server = await serve({ limits: { peersPerRoom: 2 } })
  const options = { signaling: server.url, webrtc: false }
  await enter(options)
  const second = await enter(options)
  const full = { name: 'SignalingError', reason: 'room-full', message: expect.stringContaining('at most 2 peers') }
  await expect(enter(options)).rejects.toMatchObject(full)
  await second.leave()
  expect((await enter(options)).status).toBe('ready')
})

it.runIf(isThorough)('[M4] gives up its vote and the lead by setRole, and takes a vote again', async () => {
  const options = { signaling: (await serve()).url, webrtc: false }
  const a = await enter({ ...options, directory: temporaryPath() })
  const b = await enter({ ...options, directory: temporaryPath() })
  expect(await a.setRole('learner')).toBe('learner')
  expect((await b.metrics()).voters).toEqual([b.peerId])
  expect(await a.setRole('voter')).toBe('voter')
  const inMemory = await enter(options)
  await expect(inMemory.setRole('voter')).rejects.toMatchObject({ code: 'options-mismatch', option: 'storage' })
})
