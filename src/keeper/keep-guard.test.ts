/** An uncaught error or an unhandled rejection would end a server's process, and fails these tests. */
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { changed, cut } from '../../test/damage.js'
import { isThorough } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import type { Room } from '../client/room.js'
import { createNodeRooms } from '../node/rooms.js'
import { replicate } from '../reducer/index.js'
import { encodeValue, type Value } from '../shared/value.js'
import { createSignalingServer, type ServedRoom } from '../signaling/index.js'
import { shareBoard, startOffice, until } from './test-serving.js'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 })

const throwing = (text: string) => (): never => {
  throw new Error(text)
}
const rejecting = (text: string) => async (): Promise<never> => throwing(text)()

/** Resolves when all listeners of the channel have had the bytes. */
async function sendBytes(room: Room, name: string, bytes: Uint8Array): Promise<void> {
  const { channels } = peerOf(room).connection
  channels.use()
  await until(() => expect(channels.peers(name)).not.toEqual([]))
  const to = channels.peers(name).map(({ peerId }) => peerId)
  await new Promise((resolve) => channels.send(name, to, bytes, resolve))
}

it('[W3] each callback of serve that throws or rejects is a line in the log, and the room goes on', async () => {
  const wanted = new Set<string>()
  async function serve(served: ServedRoom): Promise<void> {
    const { room, guests, signal, document } = served
    const awareness = (await document('text')).awareness as Awareness
    const lock = await room.locks.acquire('pen')
    const kept = await room.locks.acquire('desk')
    for (const make of [throwing, rejecting]) {
      const fault = (kind: string): (() => unknown) => {
        wanted.add(`${make.name} ${kind}`)
        return make(`${make.name} ${kind}`)
      }
      room.variable('title').subscribe(fault('variable'))
      room.store.observe('key').subscribe(fault('store'))
      room.presence.subscribe(fault('presence'))
      guests.online.subscribe(fault('guests'))
      room.channel('chat').listen(fault('channel'))
      room.addEventListener('memberschange', fault('event'))
      room.addEventListener('memberschange', { handleEvent: fault('object') })
      lock.addEventListener('statechange', fault('lock'))
      kept.signal.addEventListener('abort', fault('hold'))
      signal.addEventListener('abort', fault('signal'))
      awareness.on('change', fault('cursor'))
      replicate(room, 'game', { initial: 0, reduce: (count: number) => count, onError: fault('game') })
    }
    const removed = throwing('a removed listener')
    room.addEventListener('memberschange', removed)
    room.removeEventListener('memberschange', removed)
    await lock.release()
    await shareBoard(served)
  }
  const office = await startOffice({ serve })
  const { address, ticket } = await office.found()
  const { room, provider } = await office.edit(address)
  provider.awareness.setLocalState({ name: 'ann' })
  await sendBytes(room, 'chat', encodeValue(1))
  await room.store.set('reducer/game/stray', 1)
  const { guest, shows } = await office.look(ticket)
  await shows('board')
  await guest.leave()
  await room.leave()
  await office.allClosed()

  const log = office.lines.join('\n')
  expect(wanted.size).toBe(24)
  expect([...wanted].filter((text) => !log.includes(text))).toEqual([])
  expect(log).not.toContain('a removed listener')
})

it.runIf(isThorough)(
  "[W3] a source whose getter throws on a page's value fails as a view does, also after a restart",
  async () => {
    const office = await startOffice({
      serve({ room, guests }) {
        const title = room.variable<string>('title')
        guests.share('loud', {
          subscribe: (listener) => title.subscribe(listener),
          get current() {
            return title.current?.toUpperCase() ?? ''
          },
        })
      },
    })
    const { address, ticket } = await office.found()
    const { room } = await office.edit(address)
    await room.variable('title').set(7, { acks: 1 })
    await room.leave()
    await office.restart()

    const onError = vi.fn()
    const loud = (await office.look(ticket, { onError })).guest.observe('loud')
    loud.subscribe(() => {})
    await until(() => expect(onError.mock.calls).toMatchObject([[{ name: 'ShareError', reason: 'view' }]]))
    expect(office.lines.join()).toContain('toUpperCase is not a function')
    await office.server.withRoom(address, ({ room }) => room.variable('title').set('mended'))
    await until(() => expect(loud.current).toBe('MENDED'))
  },
)

it('[W3] a view or a check of rights that is async by mistake, and rejects, is a line in the log', async () => {
  const office = await startOffice({
    async serve({ room, guests, document }) {
      guests.share('title', room.variable('title'), { view: rejecting('async view') as never })
      guests.shareDocument('text', await document('text'), { mayEdit: rejecting('async mayEdit') as never })
      const game = replicate(room, 'game', { initial: 0, reduce: (count: number) => count })
      guests.shareGame('game', game, { view: (count) => count, mayAct: rejecting('async mayAct') as never })
    },
  })
  const { guest, shows } = await office.look((await office.found()).ticket)
  guest.observe('title').subscribe(() => {})
  await shows('board')
  await expect(guest.game('game').dispatch(1)).rejects.toThrow()
  for (const name of ['view', 'mayEdit', 'mayAct'])
    await until(() => expect(office.lines.join()).toContain(`async ${name}`))
})

it('[W3] a log that throws ends nothing, and the text of a page makes no line of its own', async () => {
  const log = vi.fn<(line: string) => void>(throwing('the log is full'))
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const office = await startOffice({
    log,
    serve: ({ room }) => room.channel<string>('chat').listen((text) => throwing(text)()),
  })
  const { room } = await office.edit('open')
  for (let i = 0; i < 3; i++) await sendBytes(room, 'chat', encodeValue('one\ntwo'))
  expect(log.mock.calls.flat().filter((line) => line.includes('one two'))).toHaveLength(1)
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('one two'))
})

it('[W3] damaged messages and odd values of a member leave the keeper serving, also after a restart', async () => {
  const office = await startOffice({
    async serve(served) {
      await shareBoard(served)
      const { room, guests } = served
      const trim = (value: unknown): string => (value as string).trim()
      room.channel('chat').listen(trim)
      room.variable('title').subscribe(trim)
      room.store.observe('key').subscribe(trim)
      guests.share('key', room.store.observe('key'), { view: trim })
    },
  })
  const { address, ticket } = await office.found()
  const { room } = await office.edit(address)
  const { guest, shows } = await office.look(ticket)
  for (const name of ['title', 'key']) guest.observe(name).subscribe(() => {})
  await shows('board')
  const other = new Y.Doc()
  other.clientID = 1
  other.getMap('other').set('key', 1)
  const key = fc.constantFrom('type', 'name', 'guests', 'update', 'answerTo', 'length', 'toString', 'then')
  const values = fc.oneof(
    fc.anything({ key, maxDepth: 2, withMap: true, withSet: true, withBigInt: true }),
    fc.uint8Array(),
  ) as fc.Arbitrary<Value>
  const whole = fc.oneof(values, cut(fc.constant(Y.encodeStateAsUpdate(other)))).map((value) => encodeValue(value))
  const draws = fc.tuple(values, fc.oneof(whole, changed(whole), cut(whole)))
  const channels = ['chat', 'yjs/keeper', 'yjs/document/text', 'yjs/awareness/text', 'comity:guests']
  const endless = { length: 2 ** 52 }
  const request = { type: 'import', answerTo: 'answers', document: { name: 'text', updates: [endless] } }
  const known = [Uint8Array.of(0xff), encodeValue(endless), encodeValue(request)].map((bytes) => [null, bytes] as const)

  for (const [value, bytes] of [...known, ...(await fc.sample(draws, { numRuns: isThorough ? 300 : 8 }))]) {
    await Promise.all(channels.map((name) => sendBytes(room, name, bytes)))
    room.presence.declare({ value })
    await Promise.all([room.store.set('key', [value]), room.variable('title').set(value ?? 0, { acks: 1 })])
  }

  expect(office.lines.join()).toContain('sent a message that is no value')
  await room.leave()
  await office.restart()
  const next = await office.edit(address)
  await next.shows('board')
  await next.room.locks.request('pen', () => next.text.insert(0, 'the '))
  await (await office.look(ticket)).shows('the board')
})

it('a Node peer without a keeper warns of a message that it cannot decode, and goes on', async () => {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1' })
  const join = (): Promise<Room> =>
    createNodeRooms().join('open', { create: true, signaling: server.url, webrtc: false })
  const [ann, bob] = [await join(), await join()]
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(async () => {
    warn.mockRestore()
    for (const room of [bob, ann]) await room.leave()
    await server.close()
  })
  const heard = vi.fn()
  bob.channel('chat').listen(heard)
  for (const bytes of [Uint8Array.of(0xff), encodeValue(1)]) await sendBytes(ann, 'chat', bytes)
  expect(warn).toHaveBeenCalledWith(expect.objectContaining({ name: 'ChannelError', reason: 'damaged' }))
  expect(heard.mock.calls).toEqual([[1, ann.peerId]])
})
