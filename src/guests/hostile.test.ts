/** A guest with code of its own, in virtual time. `test/node/hostile-guest.test.ts` has it on real sockets. */
import { createEncoder, toUint8Array, writeUint8, writeVarString, writeVarUint } from 'lib0/encoding'
import { expect, it, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import { HostileGuest, type HostileLink, kinds, pieceBytes } from '../../test/node/hostile-guest.js'
import { ObservableValue } from '../client/observable.js'
import { decodeValue, encodeValue } from '../shared/value.js'
import { GuestChannels } from '../simulation/doubles/guest-channels.js'
import { ComityProvider, GuestProvider } from '../yjs/index.js'
import type { Direct } from './direct.js'
import { guestVersion } from './messages.js'
import * as noise from './noise.js'
import { type GuestPlatform, installed } from './platform.js'
import { createParty } from './test-party.js'
import { newSecret, readTicket, writeTicket } from './ticket.js'

const open = { type: 'open', receipts: true, name: 'text', vector: Uint8Array.of(0) }

/** Ann holds a lock and serves an honest guest, and Eve has a ticket with this role. */
async function createScene(role = 'reader') {
  const party = await createParty()
  const { network, soon, until } = party
  const ann = await party.member('ann')
  const provider = new ComityProvider(ann.room, 'text', new Y.Doc())
  onTestFinished(() => provider.destroy())
  ann.guests.shareDocument('text', provider, { mayEdit: (guest) => guest.role === 'author' })
  const lock = await soon(ann.room.locks.acquire('desk'))
  const ticket = await soon(ann.guests.invite({ role }))
  const { table } = await party.guest(ticket)
  const statuses = new Set<string>()
  table.observeStatus().subscribe(({ status }) => statuses.add(status))

  const installation = network.page('eve').install()
  const platform = installed.at(-1) as GuestPlatform
  installation.dispose()
  const ground = {
    createSocket: () => platform.createSocket(''),
    createDirect: () => platform.createDirect?.([]) as Direct,
    until,
  }

  async function expectOthersToGoOn(): Promise<void> {
    await soon(ann.room.store.set('title', 'goes on'))
    await until(() => table.observe('title').current === 'goes on')
    expect([[...statuses], lock.signal.aborted]).toEqual([['ready'], false])
  }

  return { ...party, ann, provider, ticket, table, eve: new HostileGuest(ground, ticket), expectOthersToGoOn }
}

/** An update with one item at the root, `count` times. `content` is the number of its kind in Yjs. */
function updateOf(content: number, count: number, write: (encoder: ReturnType<typeof createEncoder>) => void) {
  const encoder = createEncoder()
  for (const number of [1, count, 7, 0]) writeVarUint(encoder, number)
  for (let i = 0; i < count; i++) {
    writeUint8(encoder, content)
    writeVarUint(encoder, 1)
    writeVarString(encoder, '')
    write(encoder)
  }
  writeVarUint(encoder, 0)
  return toUint8Array(encoder)
}

it('[U7] a guest that only pings costs one view, and one that falls silent loses its link', async () => {
  const { ann, eve, network, until, expectOthersToGoOn } = await createScene()
  const source = new ObservableValue(0)
  const view = vi.fn((number: number) => new Uint8Array(200_000).fill(number))
  ann.guests.share('picture', source, { view })
  const link = await eve.visit('direct')
  link.isReading = false

  link.send({ type: 'observe', together: true, name: 'picture' })
  for (let i = 1; i <= 20; i++) {
    source.set(i)
    link.send({ type: 'observe', together: true, name: 'picture' })
    link.send(open)
    link.write(kinds.ping)
    await network.advance(1_000)
  }
  expect([view.mock.calls.length, link.messages.length, link.ended]).toEqual([1, 1, null])

  link.isReading = true
  link.acknowledge()
  await until(() => link.all('view').length === 2)
  expect(link.all('view').map(({ value }) => (decodeValue(value) as Uint8Array)[0])).toEqual([1, 20])

  link.isReading = false
  link.write(kinds.part, new Uint8Array(pieceBytes))
  expect(await until(() => link.ended === 'lost')).toBeLessThan(16_000)
  await until(() => ann.guests.online.current.length === 1)
  await expectOthersToGoOn()
})

it('[U7] a view that keeps a link busy leaves the other shares their turn', async () => {
  const { ann, eve, network } = await createScene()
  const [picture, score] = [new ObservableValue(0), new ObservableValue(0)]
  ann.guests.share('picture', picture, { view: (number) => new Uint8Array(200_000).fill(number) })
  ann.guests.share('score', score)
  const link = await eve.visit('direct')
  link.isReading = false
  link.send({ type: 'observe', together: true, name: 'picture' })
  link.send({ type: 'observe', together: true, name: 'score' })

  for (let i = 1; i <= 12; i++) {
    picture.set(i)
    await network.advance(100)
    link.acknowledge()
  }

  expect(link.all('view').map(({ name }) => name)).toContain('score')
})

it("[U13] a guest that acknowledges without reading loses its link before the member's browser holds 2 MiB", async () => {
  const { ann, provider, eve, network, expectOthersToGoOn } = await createScene()
  provider.doc.getText().insert(0, 'a'.repeat(500_000))
  const creating = vi.spyOn(GuestChannels.prototype, 'create')
  onTestFinished(() => creating.mockRestore())
  const link = await eve.visit('direct')
  const members = creating.mock.results[1]?.value as { buffered: number; send(frame: Uint8Array): void }
  members.send = (frame) => (members.buffered += frame.length)

  for (let i = 0; i < 40; i++) {
    link.send(open)
    link.acknowledge(2 ** 32 - 1)
    await network.advance(60)
  }

  expect([link.ended, ann.guests.online.current.length]).toEqual(['lost', 1])
  expect(members.buffered).toBeGreaterThan(2 ** 20)
  expect(members.buffered).toBeLessThan(2 ** 21)
  await expectOthersToGoOn()
})

it('[U13] many links that ask for a large document at once get it in turns', async () => {
  const { provider, eve, until, expectOthersToGoOn } = await createScene()
  provider.doc.getText().insert(0, 'a'.repeat(1_100_000))
  const links: HostileLink[] = []
  for (let i = 0; i < 5; i++) links.push(Object.assign(await eve.visit('direct'), { isReading: false }))
  const counts = links.map(({ received }) => received.length)
  const steps = new Set<number>()

  for (const link of links) link.send(open)
  await until(() => steps.add(links.filter(({ received }, i) => received.length > (counts[i] ?? 0)).length).has(5))

  expect([...steps]).toEqual([0, 1, 2, 3, 4, 5])
  await expectOthersToGoOn()
})

it("[U8] a member builds nothing from a reader's edit", async () => {
  const { eve, until } = await createScene()
  const link = await eve.visit('direct')
  link.send(open)
  // Yjs makes a whole `Y.Doc`, with a random id, for each subdocument that it decodes.
  const update = updateOf(9, 1_000, (encoder) => {
    for (const byte of [0, 118, 0]) writeUint8(encoder, byte)
  })
  let documents = 0
  const counting = { configurable: true, set: () => void documents++ }
  Object.defineProperty(Y.Doc.prototype, 'guid', counting)
  onTestFinished(() => void Reflect.deleteProperty(Y.Doc.prototype, 'guid'))

  link.send({ type: 'edit', name: 'text', update })
  await until(() => link.all('receipt').length > 0)

  expect([documents, link.all('receipt')[0]?.refusal]).toEqual([0, 'read-only'])
  Y.decodeUpdate(update)
  expect(documents).toBe(1_000)
})

it("[U8] an author's edit that Yjs can read and not write is refused, and leaves the document sound", async () => {
  const { ann, table, eve, soon, until } = await createScene('author')
  const link = await eve.visit('direct')
  link.send(open)
  // An embed is JSON, and only `JSON.stringify` runs out of stack.
  const update = updateOf(5, 1, (encoder) => writeVarString(encoder, '['.repeat(100_000) + ']'.repeat(100_000)))

  link.send({ type: 'edit', name: 'text', update })
  await until(() => link.all('receipt').length > 0 || ann.errors.length > 0)

  expect([link.all('receipt')[0]?.refusal, ann.errors]).toEqual(['damaged', []])
  const text = new GuestProvider(table, 'text', new Y.Doc())
  onTestFinished(() => text.destroy())
  await soon(text.loaded)
})

it('[U8] a document that Yjs cannot write gives a fault, and the other shares go on', async () => {
  const { ann, provider, table, soon, until, expectOthersToGoOn } = await createScene()
  const embed: { self?: object } = {}
  provider.doc.getText().insertEmbed(0, embed)
  await expectOthersToGoOn()
  embed.self = embed

  const text = new GuestProvider(table, 'text', new Y.Doc())
  onTestFinished(() => text.destroy())

  await expect(soon(text.loaded)).rejects.toMatchObject({ name: 'ShareError', reason: 'view' })
  expect(ann.errors).toMatchObject([{ reason: 'view', share: 'text', cause: expect.any(TypeError) }])
  await soon(ann.room.store.set('title', 'later'))
  await until(() => table.observe('title').current === 'later')
  delete embed.self
})

it('[U8] an author that opens a document again and again has one awareness id', async () => {
  const { provider, eve, network } = await createScene('author')
  const link = await eve.visit('direct')

  for (let i = 0; i < 50; i++) {
    link.send(open)
    link.send({ type: 'cursor', name: 'text', state: JSON.stringify({ i }) })
  }
  await network.advance(200)

  // Awareness never forgets an id.
  expect(provider.awareness.meta.size).toBe(2)
  expect([...provider.awareness.getStates().values()]).toEqual([{}, { i: 49 }])
  const shown = link.all('cursors').flatMap(({ states }) => states.map(({ client }) => client))
  expect(new Set(shown)).toEqual(new Set([provider.awareness.clientID]))
})

it('[U3] a hello of another version is refused, and `visit` says so', async () => {
  const { eve, ticket, knock, soon } = await createScene()
  const later = encodeValue({ version: guestVersion + 1 })
  const { beginHandshake } = noise
  const beginning = vi.spyOn(noise, 'beginHandshake')
  onTestFinished(() => beginning.mockRestore())

  await expect(eve.connect('relay', { version: guestVersion + 1 })).rejects.toThrow('refused: version')
  beginning.mockImplementation((prologue, key) => beginHandshake(prologue, key, later))
  await expect(soon(knock(ticket).visiting)).rejects.toMatchObject({ name: 'IncompatiblePeerError' })
})

it('[U2] a made-up ticket with a key that is none gets a typed error', async () => {
  const { eve, knock, soon } = await createScene()
  const madeUp = writeTicket({ publicKey: new Uint8Array(noise.keyBytes), secret: newSecret() })
  Object.assign(eve.ticket, readTicket(madeUp))
  await Promise.all([eve.enter({ side: 'member' }), eve.enter({ side: 'member' })])

  await expect(soon(knock(madeUp).visiting)).rejects.toMatchObject({ name: 'TicketError', reason: 'unknown' })
})
