/** Authors send damaged Yjs updates to a Node member that types meanwhile. Members and the server run on loopback. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import * as Y from 'yjs'
import { serveGuests } from '../../src/guests/index.js'
import { type Draw, damaged, editAtRandom, rootsOf } from '../../src/guests/test-edits.js'
import { createSecret, visit } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import type { WebSocketLike } from '../../src/signaling/client/platform.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { isFull, isThorough } from '../thorough.js'
import { type Ground, HostileGuest } from './hostile-guest.js'

/** Each author sends one update a round. After these rounds little of a document's first content is left to damage. */
const [authors, rounds, documents] = [20, 15, isFull ? 100 : isThorough ? 10 : 2]

const until = (condition: () => boolean) => vi.waitUntil(condition, { timeout: 60_000, interval: 10 })
/**
 * The member's letters. No update names the member's id, so none may delete them. They are sorted, since an update with
 * false positions is well-formed, and pages may then differ in the order of what is typed beside its content.
 */
const ownLettersOf = (doc: Y.Doc): string =>
  (
    rootsOf(doc)
      .text.toString()
      .match(/[\u4e00-\u4e3f]/g) ?? []
  )
    .sort()
    .join('')

/** Some edits on top of `base`, as one update. */
function updateOf(base: Uint8Array, clientID: number, edits: number, draw: Draw): Uint8Array {
  const doc = Object.assign(new Y.Doc(), { clientID })
  Y.applyUpdate(doc, base)
  const updates: Uint8Array[] = []
  doc.on('update', (update) => updates.push(update))
  while (updates.length < edits) editAtRandom(doc, draw)
  return Y.mergeUpdates(updates)
}

it(`[U8] a member outlives ${authors * rounds * documents} damaged updates with its own edits whole`, async () => {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  onTestFinished(() => server.close())
  const meeting = { signaling: server.url, iceServers: [], onWaiting() {} }
  const secret = await createSecret('hall')
  const join = () => createNodeRooms().join('hall', { create: true, ...meeting, secret })
  const [ann, bob] = [await join(), await join()]
  for (const room of [ann, bob]) onTestFinished(() => room.leave())
  const errors: unknown[] = []
  const onError = (error: unknown) => errors.push(error)
  const guests = serveGuests(ann, { onError })
  const table = await visit(await guests.invite(), { ...meeting, onError })
  onTestFinished(() => table.leave())
  const ground = { createSocket: () => new WebSocket(server.url) as WebSocketLike, until } as Partial<Ground> as Ground
  const eve = new HostileGuest(ground, await guests.invite({ role: 'author' }))
  onTestFinished(() => eve.close())
  const links = await Promise.all(
    Array.from({ length: authors }, (_, count) => eve.visit('relay', { browser: new Uint8Array(16).fill(count) })),
  )
  const outcomes = new Set<string>()

  for (let seed = 0; seed < documents; seed++) {
    const random = new Prng(`${seed}`)
    const draw: Draw = (bound) => Math.floor(random.fraction() * bound)
    const name = `seed ${seed}`
    const doc = Object.assign(new Y.Doc(), { clientID: 2 ** 31 })
    const [own, bobs] = [new ComityProvider(ann, name, doc), new ComityProvider(bob, name, new Y.Doc())]
    for (const provider of [own, bobs]) provider.on('error', onError)
    const { text } = rootsOf(doc)
    const base = updateOf(Uint8Array.of(0, 0), 1, 40, draw)
    Y.applyUpdate(doc, base)
    // A page's disk has each update that the document has emitted.
    const disk = [base]
    doc.on('update', (update) => disk.push(update))
    guests.shareDocument(name, own, { mayEdit: ({ role }) => role === 'author' })
    let typed = ''

    for (let round = 0; round < rounds; round++) {
      for (const [author, link] of links.entries()) {
        const update = damaged(updateOf(base, 2 + round * authors + author, 1 + draw(3), draw), draw)
        link.messages.length = 0
        link.acknowledge()
        link.send({ type: 'open', name, vector: Y.encodeStateVector(doc), receipts: true })
        link.send({ type: 'edit', name, update, number: 1 })
      }
      await until(() => links.every((link) => link.all('receipt').length > 0))
      for (const link of links) outcomes.add(link.all('receipt')[0]?.refusal ?? 'applied')
      typed += String.fromCharCode(0x4e00 + round)
      text.insert(draw(text.length + 1), typed.slice(-1))
    }

    const [newcomer, reloaded] = [new GuestProvider(table, name, new Y.Doc()), new Y.Doc()]
    await Promise.all([own.flush(), newcomer.loaded])
    for (const update of disk) Y.applyUpdate(reloaded, update)
    for (const copy of [doc, bobs.doc, newcomer.doc, reloaded]) {
      expect(ownLettersOf(copy), name).toBe(typed)
      expect(copy.store.pendingStructs ?? copy.store.pendingDs, name).toBeNull()
    }
    expect(errors, name).toEqual([])
    for (const link of links) link.send({ type: 'close', name })
    for (const provider of [newcomer, own, bobs]) provider.destroy()
  }

  expect([...outcomes].sort()).toEqual(['again', 'applied', 'damaged'])
}, 1_200_000)
