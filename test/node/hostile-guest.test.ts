/**
 * The promise of guests, against a guest with a valid ticket and code of its own: it learns only what it was shown,
 * changes only what it was allowed to, and cannot pose as another guest or as a member. Members, honest guests and the
 * server run on loopback. `src/guests/hostile.test.ts` has the stories that take virtual time.
 */
import * as fc from 'fast-check'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { Awareness, encodeAwarenessUpdate } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { keysOf } from '../../src/client/secret.js'
import { RtcDirect } from '../../src/guests/direct.js'
import { visitOn } from '../../src/guests/guest/visit.js'
import { serveGuests } from '../../src/guests/index.js'
import { guestRate, handshakeRate, handshakesMax, namesMax } from '../../src/guests/limits.js'
import { guestMessageMax, prologue, readSignal, writeMessage } from '../../src/guests/messages.js'
import { hearHandshake, keyPairOf } from '../../src/guests/noise.js'
import { answers, guestMessages, hello, memberMessages } from '../../src/guests/test-messages.js'
import { membersKeyOf, newSecret, readTicket, ticketIdOf } from '../../src/guests/ticket.js'
import { encodeFrame, type Item, protocolVersion } from '../../src/host/wire/frame.js'
import { greetingVersion } from '../../src/host/wire/greeting.js'
import * as wire from '../../src/host/wire/test-frames.js'
import type { ComityError } from '../../src/index.js'
import type { RtcClasses } from '../../src/network/webrtc.js'
import { createSecret } from '../../src/node/index.js'
import { guestPlatformWith } from '../../src/node/platform.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { loadWebRtc } from '../../src/node/webrtc.js'
import { decodeValue } from '../../src/shared/value.js'
import type { WebSocketLike } from '../../src/signaling/client/platform.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { readPacket } from '../../src/signaling/packet.js'
import type { SignalingTransport } from '../../src/signaling/transport/transport.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { everyNth } from '../thorough.js'
import { type Ground, HostileGuest, kinds, type Path, pieceBytes } from './hostile-guest.js'

type Link = Awaited<ReturnType<HostileGuest['connect']>>

const until = (condition: () => boolean) => vi.waitUntil(condition, { timeout: 60_000, interval: 10 })
const one = async <T>(arbitrary: fc.Arbitrary<T>): Promise<T> => (await fc.sample(arbitrary, { numRuns: 1 }))[0] as T
const flipped = (bytes: Uint8Array, at: number): Uint8Array => bytes.map((byte, i) => byte ^ Number(i === at))

/** Ann serves guests and holds a lock. Bob is another member. Eve's tickets are the hostile ones. */
async function openHall() {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  const rtc = (await loadWebRtc()) as RtcClasses
  const secret = await createSecret('hall')
  const join = () => createNodeRooms().join('hall', { create: true, secret, signaling: server.url, webrtc: true })
  const [ann, bob] = [await join(), await join()]
  const [provider, bobs] = [new ComityProvider(ann, 'text', new Y.Doc()), new ComityProvider(bob, 'text', new Y.Doc())]
  const diary = new ComityProvider(ann, 'diary', new Y.Doc())
  const hidden = {
    key: 'a key that is not shared',
    part: 'the part that a view leaves out',
    variable: 'a variable that is not shared',
    presence: 'a presence that is not shared',
    diary: 'a document that is not shared',
    thrown: 'the text that a view has thrown',
    lock: 'the name of a lock',
  }
  await ann.store.set('salary', hidden.key)
  await ann.store.set('notes', { all: 'the shown note', staff: hidden.part })
  await ann.variable('plan').set(hidden.variable)
  await ann.variable('beat').set(0)
  bob.presence.declare(hidden.presence)
  diary.doc.getText().insert(0, hidden.diary)
  provider.doc.getText().insert(0, 'the shown text')
  provider.awareness.setLocalState({ name: 'ann' })
  bobs.awareness.setLocalState({ name: 'bob' })
  const lock = await ann.locks.acquire(hidden.lock)

  const errors: ComityError[] = []
  const guests = serveGuests(ann, { onError: (error) => errors.push(error) })
  guests.share('beat', ann.variable('beat'))
  guests.share('notes', ann.store.observe<{ all: string }>('notes'), {
    view: (found, { role }) => (role === 'staff' ? found?.value : found?.value.all),
  })
  guests.share('broken', ann.variable('plan'), {
    view: () => {
      throw new Error(hidden.thrown)
    },
  })
  guests.shareDocument('text', provider, { mayEdit: ({ role }) => role === 'author' })
  const tickets = {
    staff: await guests.invite({ role: 'staff' }),
    reader: await guests.invite({ role: 'reader' }),
    author: await guests.invite({ role: 'author' }),
    counted: await guests.invite({ role: 'reader', uses: 1_000 }),
  }

  const createSocket = () => new WebSocket(server.url) as WebSocketLike
  /** The connection and the channel of each hostile data channel. */
  const natives = new Map<unknown, { connection: RTCPeerConnection; channel: RTCDataChannel }>()
  const ground: Ground = {
    createSocket,
    until,
    createDirect() {
      let native: Parameters<typeof natives.set>[1] | undefined
      class Connection extends rtc.RTCPeerConnection {
        override createDataChannel(label: string, options?: RTCDataChannelInit): RTCDataChannel {
          const channel = super.createDataChannel(label, options)
          native ??= { connection: this, channel }
          return channel
        }
      }
      const direct = new RtcDirect(Connection, [])
      if (native) natives.set(direct, native)
      return direct
    },
  }

  /** A guest with the code that ships, and what the server sees of it. */
  async function honest(path: Path, random = Math.random) {
    const recorded = { id: '', hello: new Uint8Array() as Uint8Array, frames: [] as Uint8Array[] }
    const stored = new Map<string, string>()
    const recording = (): WebSocketLike => {
      const socket = createSocket()
      const send = socket.send.bind(socket)
      socket.send = (data) => {
        const message = typeof data === 'string' ? JSON.parse(data) : readPacket(data)
        if (message.type === 'enter') recorded.id = message.peerId
        if (message.type === 'signal') recorded.hello = readSignal(message.data)?.bytes ?? recorded.hello
        if (message.body) recorded.frames.push(message.body)
        send(data)
      }
      return socket
    }
    const platform = {
      ...guestPlatformWith(path === 'direct' ? rtc : null),
      createSocket: recording,
      random,
      storage: () => ({
        length: 0,
        key: () => null,
        removeItem: () => {},
        getItem: (key: string) => stored.get(key) ?? null,
        setItem: stored.set.bind(stored),
      }),
    }
    const table = await visitOn(platform, tickets.staff, { signaling: server.url, onWaiting: () => {} })
    const statuses: string[] = []
    table.observeStatus().subscribe(({ status }) => statuses.push(status))
    const text = new GuestProvider(table, 'text', new Y.Doc())
    await Promise.all([table.observe('beat').loaded, table.observe('notes').loaded, text.loaded])
    const leave = (): void => {
      text.doc.destroy()
      table.leave()
    }
    return { table, statuses, text, recorded, leave }
  }

  const witnesses = { relay: await honest('relay'), direct: await honest('direct') }
  await until(() => bobs.doc.getText().length > 0 && provider.awareness.getStates().size === 2)
  await until(() => bob.members.current.length === 2 && bob.variable('plan').current !== undefined)

  const keys = await keysOf('hall', secret)
  const unshared = {
    ...hidden,
    ...keys,
    secret,
    membersKey: membersKeyOf(keys).secretKey,
    ann: ann.peerId,
    bob: bob.peerId,
    user: ann.user,
    otherTicket: readTicket(tickets.staff).secret,
    otherGuest: witnesses.direct.table.user.slice('guest:'.length),
  }

  /** The list of a ticket's users is the one key that a guest may make its member write. */
  const state = async () => ({
    store: (await Promise.all(['', 'comity:', 'reducer/'].map((prefix) => bob.store.entries(prefix))))
      .flat()
      .filter(({ key }) => !/^comity:guests\/\w+\/users\//.test(key)),
    variables: [ann, bob].map((room) => room.variable('plan').current),
    locks: await bob.locks.query(),
    isLockLost: lock.signal.aborted,
    members: [ann, bob].map((room) => room.members.current.map(({ peerId, user }) => [peerId, user])),
    documents: [provider, bobs, witnesses.relay.text, witnesses.direct.text].map(({ doc }) =>
      Y.encodeStateAsUpdate(doc),
    ),
    cursors: [provider, bobs].map(({ awareness }) => new Map(awareness.getStates())),
    guests: Object.values(witnesses).map(({ table, statuses }) => ({
      user: table.user,
      role: table.role,
      notes: table.observe('notes').current,
      hasWaited: statuses.some((status) => status !== 'ready'),
    })),
  })

  async function close(): Promise<void> {
    for (const witness of Object.values(witnesses)) witness.leave()
    await Promise.all([ann.leave(), bob.leave()])
    await server.close()
  }

  return {
    ann,
    bob,
    provider,
    bobs,
    guests,
    errors,
    tickets,
    ground,
    natives,
    honest,
    witnesses,
    unshared,
    state,
    close,
  }
}

let hall: Awaited<ReturnType<typeof openHall>>
let before: Awaited<ReturnType<typeof hall.state>>
let beat = 0
const eves: HostileGuest[] = []

function eveWith(ticket: string): HostileGuest {
  const eve = new HostileGuest(hall.ground, ticket)
  eves.push(eve)
  return eve
}

beforeAll(async () => {
  hall = await openHall()
  before = await hall.state()
})
afterAll(() => hall.close())

// After each test the room is as it was, the honest guests get a new value on their first links, and nothing has leaked.
afterEach(async () => {
  const { ann, guests, witnesses, unshared, errors } = hall
  const known = eves.splice(0)
  for (const eve of known) eve.close()
  await ann.variable('beat').set(++beat)
  await until(() => Object.values(witnesses).every(({ table }) => table.observe('beat').current === beat))
  await until(() => guests.online.current.length === 2 && hall.bobs.awareness.getStates().size === 2)

  expect(await hall.state()).toEqual(before)
  expect(known.flatMap((eve) => eve.found(unshared))).toEqual([])
  expect(errors.splice(0)).toEqual([])
})

/** Each item of the room's wire, and each message of Raft, in a frame that a member's worker would read. */
async function wireFrames(): Promise<[string, Uint8Array][]> {
  const incarnation = { counter: 1, nonce: 'nonce' }
  const head = { lineage: null, from: 'eve', fromIncarnation: incarnation, to: hall.ann.peerId, toIncarnation: null }
  const drawn = (cases: Readonly<Record<string, fc.Arbitrary<object>>>) =>
    Promise.all(Object.entries(cases).map(async ([type, body]) => ({ type, ...(await one(body)) })))
  const raft = (await drawn(wire.bodies)).map((message) => ({
    type: 'raft',
    group: 0,
    message: { ...message, term: 99 },
  }))
  return ([await one(wire.hello), ...(await drawn(wire.itemBodies)), ...raft] as Item[]).map((item) => [
    item.type === 'raft' ? `raft ${item.message.type}` : item.type,
    encodeFrame({
      ...head,
      version: item.type === 'hello' ? greetingVersion : protocolVersion,
      items: [wire.addressedBy(head, item)],
    }),
  ])
}

/** Without `candidate`, which both sides may send at any time. */
function messagesOf(cases: Readonly<Record<string, fc.Arbitrary<object>>>): Promise<[string, object][]> {
  const kept = Object.entries(cases).filter(([type]) => type !== 'candidate')
  return Promise.all(kept.map(async ([type, message]): Promise<[string, object]> => [type, await one(message)]))
}

/** Gives each case a link of its own, a few at a time. Resolves with the names of those that have not ended as expected. */
async function survivors<T>(
  cases: readonly (readonly [string, T])[],
  open: () => Promise<Link>,
  act: (link: Link, given: T) => void,
  isExpected = (link: Link): boolean => link.ended === 'protocol',
): Promise<string[]> {
  const waiting = [...cases]
  const names: string[] = []
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      const link = await open()
      act(link, next[1])
      await until(() => link.ended !== null).catch(() => {})
      if (!isExpected(link)) names.push(`${next[0]}: ${link.ended}`)
      link.close()
    }
  }
  await Promise.all(Array.from({ length: 8 }, work))
  return names
}

async function openText(link: Link): Promise<Y.Doc> {
  const doc = new Y.Doc()
  link.send({ type: 'open', receipts: true, name: 'text', vector: Uint8Array.of(0) })
  await until(() => link.all('cursors').length > 0)
  for (const { update } of link.all('document')) Y.applyUpdate(doc, update)
  onTestFinished(() => doc.destroy())
  return doc
}

/** Resolves when the member has read all earlier messages. */
async function readBack(link: Link, name = 'notes'): Promise<unknown> {
  const count = link.all('view').length
  link.send({ type: 'observe', together: true, name })
  await until(() => link.all('view').length > count)
  return decodeValue(link.all('view')[count]?.value ?? new Uint8Array())
}

describe.for(everyNth(['relay', 'direct'] as const, 2))('[U1] on the %s path', (path) => {
  it("each message of the room's wire and of a member ends the link", async () => {
    const eve = eveWith(hall.tickets.author)
    const cases = [...everyNth(await wireFrames(), 3), ...(await messagesOf({ ...memberMessages, ...answers, hello }))]

    expect(
      await survivors(
        cases,
        () => eve.visit(path),
        (link, message) => link.send(message),
      ),
    ).toEqual([])
  })

  it('before the welcome, a message of a guest does so too, and gets nothing', async () => {
    const eve = eveWith(hall.tickets.counted)
    const asking = (['observe', 'open'] as const).map((type): [string, object] => [
      type,
      { type, name: type === 'open' ? 'text' : 'notes', vector: Uint8Array.of(0) },
    ])
    const others = path === 'relay' ? everyNth(await wireFrames(), 3, 1) : (await wireFrames()).slice(0, 3)
    const cases = [...asking, ...(await messagesOf({ ...guestMessages, ...memberMessages })), ...others]

    // A new user waits for its welcome until the store has its use of the ticket.
    const open = () => eve.connect(path, { browser: newSecret() })
    // The request of an old release ends the link by its version.
    const isExpected = (link: Link) => ['protocol', 'version'].includes(`${link.ended}`) && link.messages.length === 0
    expect(await survivors(cases, open, (link, message) => link.send(message), isExpected)).toEqual([])
  })

  it('a frame that is replayed, changed, reflected or of another link ends the link', async () => {
    const eve = eveWith(hall.tickets.reader)
    const earlier = await eve.visit(path)
    await readBack(earlier)
    const next = (link: Link) =>
      link.frame(kinds.last, writeMessage({ type: 'observe', together: true, name: 'notes' }))
    const frames: Record<string, (link: Link) => Uint8Array | undefined> = {
      replayed: (link) => link.sent[0],
      renumbered: (link) => flipped(link.sent[0] as Uint8Array, 3),
      'another kind': (link) => flipped(next(link), 4),
      'another payload': (link) => flipped(next(link), 10),
      cut: (link) => next(link).subarray(0, -1),
      short: () => Uint8Array.of(0),
      reflected: (link) => link.received[1] ?? link.received[0],
      'of its earlier link': () => earlier.sent[1],
      'of an honest guest': () => hall.witnesses.relay.recorded.frames[1],
      'an unknown kind': (link) => link.frame(5),
      'a short part': (link) => link.frame(kinds.part, Uint8Array.of(1)),
    }

    const act = (link: Link, frameOf: (typeof frames)[string]) => link.transmit(frameOf(link) as Uint8Array)
    const isExpected = (link: Link) => link.ended === 'protocol' && link.all('view').length === 0
    expect(await survivors(Object.entries(frames), () => eve.visit(path), act, isExpected)).toEqual([])
  })

  it('[U4] a claim of another user or role counts for nothing, and the search for leaks finds what is shown', async () => {
    const eve = eveWith(hall.tickets.reader)
    const { user } = hall.witnesses.relay.table
    const claim = { user, role: 'staff', guest: { user, role: 'staff' } }
    const link = await eve.visit(path, { ...claim, browser: Buffer.from(user.slice('guest:'.length), 'hex') })

    link.send({ type: 'observe', together: true, name: 'notes', ...claim })
    await until(() => link.all('view').length > 0)
    await openText(link)

    const [welcome] = link.all('welcome')
    expect([welcome?.role, welcome?.user === user]).toEqual(['reader', false])
    expect(eve.found({ note: 'the shown note', text: 'the shown text', publicKey: eve.ticket.publicKey })).toEqual([
      'note',
      'text',
    ])
    const id = ticketIdOf(readTicket(hall.tickets.staff))
    await expect(eve.visit(path, { ticket: Buffer.from(id, 'hex') })).rejects.toThrow('refused: unknown')
  })

  it('[U7] a name that is not shared, or is shared as the other kind, gets the same fault', async () => {
    const link = await eveWith(hall.tickets.author).visit(path)
    const values = ['salary', 'plan', 'text', '', '__proto__', 'constructor', 'comity:guests', 'none']
    const documents = ['diary', 'notes']

    for (const name of [...values, 'broken']) link.send({ type: 'observe', together: true, name })
    for (const name of documents) link.send({ type: 'open', receipts: true, name, vector: Uint8Array.of(0) })
    for (const name of [...values, ...documents, 'unasked']) {
      link.send({ type: 'edit', name, update: Y.encodeStateAsUpdate(docWith('forged')) })
      link.send({ type: 'cursor', name, state: '{}' })
    }
    await until(() => link.all('fault').length === values.length + documents.length + 1)

    expect(link.messages.filter(({ type }) => type !== 'welcome' && type !== 'candidate')).toEqual([
      { type: 'fault', name: 'broken', reason: 'view' },
      ...[...values, ...documents].map((name) => ({ type: 'fault', name, reason: 'not-shared' })),
    ])
    expect(hall.errors.splice(0)).toMatchObject([{ reason: 'view', share: 'broken' }])
  })

  it("[U8] a reader's edits and cursors change nothing", async () => {
    const link = await eveWith(hall.tickets.reader).visit(path)
    const doc = await openText(link)
    doc.on('update', (update: Uint8Array) => link.send({ type: 'edit', name: 'text', update, mayEdit: true }))

    const refusals = () => link.all('receipt').flatMap(({ refusal }) => refusal ?? [])
    link.send({ type: 'cursor', name: 'text', state: '{"name":"eve"}' })
    doc.getText().delete(0, 3)
    doc.getText().insert(0, 'no')
    // Yjs would keep this one until the first insertion has come.
    doc.getText().insert(0, 'later')
    await until(() => refusals().length > 0)
    // The answer to a further `open` shows that the member has read all three.
    link.send({ type: 'open', receipts: true, name: 'text', vector: Uint8Array.of(0) })
    await until(() => link.all('document').length === 2)

    expect(new Set(refusals())).toEqual(new Set(['read-only']))
    expect(await hall.state()).toEqual(before)
  })

  it("[U8] an author's cursor has the id that the member has chosen", async () => {
    const { provider, bobs } = hall
    const eve = eveWith(hall.tickets.author)
    const link = await eve.visit(path)
    const forged = new Awareness(await openText(link))
    const client = provider.awareness.clientID
    forged.meta.set(client, { clock: 1_000, lastUpdated: 0 })
    const update = encodeAwarenessUpdate(forged, [client], new Map([[client, { name: 'eve' }]]))

    link.send({ type: 'cursor', name: 'text', state: 'null', client })
    link.send({ type: 'cursor', name: 'text', state: JSON.stringify({ name: 'eve', client }), client, clock: 1_000 })
    await until(() => bobs.awareness.getStates().size === 3)

    expect(bobs.awareness.getStates().get(client)).toEqual({ name: 'ann' })
    link.send({ type: 'cursor', name: 'text', state: String.fromCharCode(...update) })
    await until(() => link.ended === 'protocol')
  })

  it('[U6] after revoke, its link, a handshake that it has kept ready, and a new one all get nothing', async () => {
    const ticket = await hall.guests.invite({ role: 'author' })
    const eve = eveWith(ticket)
    const [link, ready] = [await eve.visit(path), await eve.connect(path)]
    await openText(link)
    const edit = { type: 'edit', name: 'text', update: Y.encodeStateAsUpdate(docWith('too late')) }

    const revoking = hall.guests.revoke(ticket)
    link.send(edit)
    for (const message of [{ type: 'open', receipts: true, name: 'text', vector: Uint8Array.of(0) }, edit])
      ready.send(message)
    await until(() => link.ended !== null && ready.ended !== null)
    await revoking
    const isOfTicket = ({ key }: { key: string }) => key.endsWith(ticketIdOf(eve.ticket))
    const { store } = await hall.state()
    expect(store.filter((entry) => !isOfTicket(entry))).toEqual(before.store)
    before = { ...before, store }

    expect([link.ended, ready.ended, ready.messages]).toEqual(['revoked', 'revoked', []])
    await expect(eve.visit(path, { browser: newSecret() })).rejects.toThrow('refused: revoked')
  })
})

it("[U3] an honest guest's recorded handshake and frames admit no other page, and replace no link", async () => {
  const { recorded } = hall.witnesses.relay
  const eve = eveWith(hall.tickets.reader)
  const socket = await eve.enter()
  const frames: Uint8Array[] = []
  socket.onFrame = (frame) => frames.push(frame)

  for (const at of [0, 31, 32, recorded.hello.length - 1])
    socket.signal({ type: 'last', bytes: flipped(recorded.hello, at) })
  socket.signal({ type: 'last', bytes: recorded.hello })
  await until(() => socket.signals.length > 0)
  for (const frame of recorded.frames) socket.relay(frame)
  // The member has read all that once it answers the next hello.
  await eve.greet(socket)

  expect([socket.signals.length, frames]).toEqual([2, []])
})

it('[U3] its own recorded handshake and frames count only once', async () => {
  const eve = eveWith(hall.tickets.reader)
  const link = await eve.visit('relay')
  await readBack(link)
  const socket = await eve.enter()
  const frames: Uint8Array[] = []
  socket.onFrame = (frame) => frames.push(frame)

  for (const one of [link.socket, socket]) one.signal({ type: 'last', bytes: link.hello })
  await until(() => socket.signals.length > 0)
  for (const frame of link.sent) socket.relay(frame)
  await eve.greet(socket)

  expect([frames, await readBack(link)]).toEqual([[], 'the shown note'])
})

it('[U5] under the id of a guest on a data channel it is only itself, and that guest goes on', async () => {
  const { recorded, table } = hall.witnesses.direct
  const eve = eveWith(hall.tickets.reader)
  const watcher = await eve.enter()
  await until(() => !watcher.peers.has(recorded.id))

  const link = await eve.visit('relay', {}, { id: recorded.id })

  expect([link.all('welcome')[0]?.user === table.user, await readBack(link)]).toEqual([false, 'the shown note'])
  for (const frame of recorded.frames) link.transmit(frame)
  await until(() => link.ended === 'protocol')
})

it('[U5] under the id of a relayed guest it gets none of its frames, and that guest comes back', async () => {
  const { table, recorded, statuses, leave } = await hall.honest('relay')
  onTestFinished(leave)
  const { user } = table

  // A frame of the honest guest's link would make this link throw.
  const link = await eveWith(hall.tickets.reader).visit('relay', {}, { id: recorded.id })
  await until(() => statuses.includes('waiting') && table.status === 'ready')

  expect([table.user, table.role, await readBack(link)]).toEqual([user, 'staff', 'the shown note'])
  leave()
})

it("[U3] as a `member` it cannot read an honest guest's hello, and no answer of its own counts", async () => {
  const eve = eveWith(hall.tickets.reader)
  const real = await eve.enter()
  const fake = await eve.enter({ side: 'member' })
  await eve.greet(real)
  const opened: unknown[] = []
  // It has the members' public key, and a secret key of its own.
  const key = { ...keyPairOf(), publicKey: eve.ticket.publicKey }
  fake.onSignal = ({ bytes }, from) => {
    opened.push(hearHandshake(prologue, key, bytes))
    const refused = writeMessage({ type: 'refused', reason: 'revoked' })
    for (const answer of [bytes, refused, real.signals[0]?.bytes as Uint8Array])
      fake.signal({ type: 'answer', bytes: answer }, from)
    fake.relay(writeMessage({ type: 'welcome', user: 'eve', role: 'reader', hasQuorum: true }), from)
    fake.signal({ type: 'busy', bytes: new Uint8Array() }, from)
  }

  // A guest chooses its member at random, and with this number the last one that the server has listed.
  const { table, leave } = await hall.honest('relay', () => 0.99)
  onTestFinished(leave)

  expect([opened, table.role, table.observe('notes').current]).toEqual([[null], 'staff', before.guests[0]?.notes])
  leave()
})

it('[U13] a guest that floods its data channel loses only that link', async () => {
  const eve = eveWith(hall.tickets.reader)
  const times = (count: number, run: (i: number) => void): void => void Array.from({ length: count }, (_, i) => run(i))
  const flood = 2 * guestRate.burst
  const piece = new Uint8Array(pieceBytes)
  const floods: Record<string, [reason: string, act: (link: Link) => void]> = {
    pings: ['rate', (link) => times(flood, () => link.write(kinds.ping))],
    acknowledgements: ['rate', (link) => times(flood, () => link.acknowledge(2 ** 32 - 1))],
    observe: ['rate', (link) => times(flood, () => link.send({ type: 'observe', together: true, name: 'notes' }))],
    open: [
      'rate',
      (link) => times(flood, () => link.send({ type: 'open', receipts: true, name: 'text', vector: Uint8Array.of(0) })),
    ],
    names: [
      'protocol',
      (link) => times(namesMax + 1, (i) => link.send({ type: 'observe', together: true, name: `${i}` })),
    ],
    'a huge frame': ['protocol', (link) => link.write(kinds.last, new Uint8Array(pieceBytes + 1))],
    'an endless message': [
      'protocol',
      (link) => times(guestMessageMax / pieceBytes + 1, () => link.write(kinds.part, piece)),
    ],
    'frames after a gap': [
      'protocol',
      (link) => times(70, (i) => link.transmit(piece.map((_, at) => (at === 2 ? i + 1 : 0)))),
    ],
    text: ['lost', (link) => hall.natives.get(link.direct)?.channel.send('text')],
    'another channel': ['lost', (link) => hall.natives.get(link.direct)?.connection.createDataChannel('more')],
  }

  for (const [name, [reason, act]] of everyNth(Object.entries(floods), 3)) {
    const link = await eve.visit('direct')
    act(link)
    await until(() => link.ended !== null)
    expect(link.ended, name).toBe(reason)
  }
})

it('[U13] a handshake past the limit gets `busy` at once', async () => {
  const published: string[] = []
  let deliver = (_message: string): void => {}
  const transport: SignalingTransport = {
    subscribe(_topic, receive) {
      deliver = receive
    },
    publish: (_topic, message) => void published.push(message),
  }
  const guests = serveGuests(hall.bob, { signaling: transport })
  onTestFinished(() => guests.close())
  await until(() => published.length > 0)
  const [, member] = published[0]?.split(' ') ?? []
  const count = handshakeRate.burst + handshakesMax + 50

  for (let i = 0; i < count; i++) deliver(`guests1 eve${i} ${member} last.AQ`)
  await until(() => published.length > 1)

  const refused = published.flatMap((message) => /eve(\d+) busy\.$/.exec(message)?.[1] ?? []).map(Number)
  // The member may have judged a few more meanwhile.
  expect(refused[0]).toBeGreaterThanOrEqual(handshakeRate.burst + handshakesMax)
  expect(refused.at(-1)).toBe(count - 1)
})

function docWith(text: string): Y.Doc {
  const doc = new Y.Doc()
  doc.getText().insert(0, text)
  return doc
}
