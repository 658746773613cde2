import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import { peerOf } from '../client/entry-peer.js'
import { until } from '../keeper/test-serving.js'
import { createNodeRooms } from '../node/rooms.js'
import { replicate } from '../reducer/index.js'
import { createSignalingServer, type SignalingServerOptions } from '../signaling/index.js'
import { ComityProvider } from '../yjs/index.js'
import { type MailboxStorage, mailbox, observeMailbox } from './index.js'
import { TestStorage } from './test-trip.js'

const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }
const slow = { timeout: 60_000 }

/** A server on loopback. Ann and then Ben have worked, each alone. */
async function afterTwoVisits() {
  const folder = mkdtempSync(joinPath(tmpdir(), 'comity-hand-over-'))
  const box = new TestStorage()
  const endings: (() => unknown)[] = []
  const start = (more: SignalingServerOptions) =>
    createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0, ...more })
  let server = await start({})
  onTestFinished(async () => {
    for (const end of endings.reverse()) await end()
    await server.close()
    vi.restoreAllMocks()
    rmSync(folder, { recursive: true })
  })

  async function enter(name: string, where: MailboxStorage | string | null = box) {
    const options = { signaling: server.url, webrtc: false, partition: 'reopen', linger: 0 } as const
    const more = { directory: joinPath(folder, name), mailbox: where ? mailbox(where) : undefined }
    const room = await createNodeRooms().join('trip', { ...options, ...more })
    endings.push(() => room.leave())
    const open = async (document: string) => {
      const provider = new ComityProvider(room, document, new Y.Doc())
      endings.push(() => provider.doc.destroy())
      await new Promise((resolve) => provider.once('synced', resolve))
      return provider.doc.getText()
    }
    const hasKeeper = () => room.members.current.some(({ keeper, role }) => keeper && role === 'voter')
    const kept = () => until(() => expect(hasKeeper()).toBe(true))
    const values = () => Promise.all(['ann', 'ben'].map(async (key) => (await room.store.get(key))?.value))
    return { room, open, kept, values, ticket: () => room.counter('tickets').add(1) }
  }

  async function work(name: string) {
    const person = await enter(name)
    const { room, open, ticket } = person
    ;(await open(name)).insert(0, `by ${name}`)
    const game = replicate(room, 'chess', rules)
    await Promise.all([ticket(), room.store.set(name, 1), room.variable(name).set(1), game.dispatch(name)])
    await until(() => expect([room.unsaved.current, observeMailbox(room).current.state]).toEqual([0, 'current']))
    return person
  }

  /** A page without a mailbox can only have it from the keeper. */
  async function expectAllKept(nextTicket: number) {
    const { room, open, ticket, values } = await enter('inspector', null)
    expect(await ticket()).toBe(nextTicket)
    expect(await values()).toEqual([1, 1])
    expect([String(await open('ann')), String(await open('ben'))]).toEqual(['by ann', 'by ben'])
    const [game, variable] = [replicate(room, 'chess', rules), room.variable('ben')]
    await until(() => expect([game.current, variable.current]).toEqual([['ann', 'ben'], 1]))
  }

  async function addKeeper() {
    const port = Number(new URL(server.url).port)
    await server.close()
    server = await start({ port, keep: { directory: joinPath(folder, 'kept'), log: () => {} } })
    return server
  }

  await (await work('ann')).room.leave()
  const ben = await work('ben')
  return { box, ben, enter, addKeeper, expectAllKept }
}

/** Resolves when the keeper has both documents, and the box has only its copies again. */
function handedOver(server: { metrics(): { keptDocuments?: number } }, box: TestStorage, ids: string[]) {
  return until(() => expect([server.metrics().keptDocuments, [...box.copies.keys()]]).toEqual([2, ids]))
}

it.each([
  ['a newcomer', 'cat'],
  ['a stale browser', 'ann'],
  ['the last visitor', 'ben'],
])('[X12] a new keeper gets the whole box from %s', slow, async (_, name) => {
  const { box, ben, enter, addKeeper, expectAllKept } = await afterTwoVisits()
  await ben.room.leave()
  const [ids, server] = [[...box.copies.keys()], await addKeeper()]
  const { room, ticket, kept } = await enter(name)
  expect(await ticket()).toBe(3)
  await kept()
  await handedOver(server, box, ids)
  expect(observeMailbox(room).current).toEqual({ state: 'unused' })
  await room.leave()
  await expectAllKept(4)
})

it('[X12] a page that is open while the server gets its keeper hands the documents over', slow, async () => {
  const { box, ben, addKeeper, expectAllKept } = await afterTwoVisits()
  const [ids, server] = [[...box.copies.keys()], await addKeeper()]
  await handedOver(server, box, ids)
  await ben.room.leave()
  await expectAllKept(3)
})

it('[X12] a later visitor finishes a hand-over, and nobody repeats it', slow, async () => {
  const { box, ben, enter, addKeeper, expectAllKept } = await afterTwoVisits()
  await ben.room.leave()
  const [ids, server] = [[...box.copies.keys()], await addKeeper()]
  const { keepers } = peerOf(ben.room).documents
  const request = vi.spyOn(Object.getPrototypeOf(keepers) as typeof keepers, 'request')
  request.mockImplementationOnce(() => new Promise(() => {}))
  const cat = await enter('cat')
  await until(() => expect(request).toHaveBeenCalled())
  await cat.room.leave()
  expect(server.metrics().keptDocuments).toBe(0)

  const dan = await enter('dan')
  await handedOver(server, box, ids)
  await dan.room.leave()
  request.mockClear()
  const eve = await enter('eve')
  await eve.open('ann')
  await eve.room.leave()
  await expectAllKept(3)
  expect(request).not.toHaveBeenCalled()
})

it('[X12] a box that a kept room has never used sets nothing back', slow, async () => {
  const { box, ben, enter, addKeeper } = await afterTwoVisits()
  await ben.room.leave()
  await addKeeper()
  const first = await enter('cat', null)
  await first.kept()
  await first.room.store.set('ben', 2)
  await first.room.leave()
  const [server, { put }] = [await addKeeper(), box.calls]
  for (const [i, name] of ['dan', 'eve'].entries()) {
    const { room, open, ticket, values } = await enter(name)
    expect([await ticket(), await values()]).toEqual([i + 1, [undefined, 2]])
    expect(String(await open('ann'))).toBe('')
    await room.leave()
  }
  expect(box.calls.put).toBe(put)

  const warn = vi.spyOn(console, 'warn')
  const { room } = await enter('fay', server.url)
  await room.leave()
  expect(warn).not.toHaveBeenCalled()
})
