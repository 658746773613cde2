import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import { freePort } from '../../../scripts/port.js'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { peerOf } from '../../client/entry-peer.js'
import { KeeperDirectory } from '../../keeper/keep-directory.js'
import { defaultDocumentLimits } from '../../keeper/keep-documents.js'
import { KeptRoom } from '../../keeper/keep-room.js'
import { until } from '../../keeper/test-serving.js'
import { createNodeRooms } from '../../node/rooms.js'
import { replicate } from '../../reducer/index.js'
import { createSignalingServer, type SignalingServerOptions } from '../../signaling/index.js'
import { ComityProvider } from '../../yjs/index.js'
import { keysOf } from '../copies/seal.js'
import { mailbox, observeMailbox } from '../index.js'
import { httpStorage } from '../storage/http.js'

const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }
const slow = { timeout: 60_000 }

/** A server on loopback. Ann and then Ben have worked, each alone. */
async function afterTwoVisits() {
  const folder = mkdtempSync(joinPath(tmpdir(), 'comity-hand-over-'))
  const boxes = { directory: joinPath(folder, 'boxes') }
  const endings: (() => unknown)[] = []
  const start = (more: SignalingServerOptions) => createSignalingServer({ host: '127.0.0.1', settleMs: 0, ...more })
  const port = await freePort()
  let server = await start({ port, mailbox: boxes })
  onTestFinished(async () => {
    for (const end of endings.reverse()) await end()
    await server.close()
    vi.restoreAllMocks()
    rmSync(folder, { recursive: true })
  })

  async function enter(name: string, hasMailbox = true) {
    const options = { signaling: server.url, webrtc: false, partition: 'reopen', linger: 0 } as const
    const more = { directory: joinPath(folder, name), mailbox: hasMailbox ? mailbox(server.url) : undefined }
    const room = await createNodeRooms().join('trip', { defaults: '2027-02', ...options, ...more })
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
    const { room, open, ticket, values } = await enter('inspector', false)
    expect(await ticket()).toBe(nextTicket)
    expect(await values()).toEqual([1, 1])
    expect([String(await open('ann')), String(await open('ben'))]).toEqual(['by ann', 'by ben'])
    const [game, variable] = [replicate(room, 'chess', rules), room.variable('ben')]
    await until(() => expect([game.current, variable.current]).toEqual([['ann', 'ben'], 1]))
  }

  async function addKeeper(hasBoxes = true) {
    const keep = { directory: joinPath(folder, 'kept'), log: () => {} }
    await server.close()
    server = await start({ port, keep, ...(hasBoxes && { mailbox: boxes }) })
    return server
  }

  /** As `comity keep` does, beside a server that has no keeper of its own. */
  async function addOutsideKeeper(voters: 'all' | 'keepers') {
    const limits = { ...defaultDocumentLimits, bytes: Number.POSITIVE_INFINITY }
    const directory = await KeeperDirectory.open(joinPath(folder, 'kept'), { limits, log: () => {} })
    const join = { signaling: [server.url] }
    const room = new KeptRoom({ directory, voters, name: 'trip', join, log: () => {}, onStored: () => {} })
    endings.push(() => room.close().then(() => directory.close()))
    await room.start()
  }

  const listed = async () => httpStorage({ url: server.url, address: 'trip' }).list((await keysOf('trip')).box)
  /** Resolves when the keeper has both documents, and the box has only these copies again. */
  const handedOver = (ids: string[]) =>
    until(async () => expect([server.metrics().keptDocuments, await listed()]).toEqual([2, ids]))

  await (await work('ann')).room.leave()
  const ben = await work('ben')
  return { listed, handedOver, ben, enter, addKeeper, addOutsideKeeper, expectAllKept }
}

it.each(
  everyNth(
    [
      ['a newcomer', 'cat'],
      ['a stale browser', 'ann'],
      ['the last visitor', 'ben'],
    ],
    3,
  ),
)('[X12] a new keeper gets the whole box from %s', slow, async (_, name) => {
  const { listed, handedOver, ben, enter, addKeeper, expectAllKept } = await afterTwoVisits()
  await ben.room.leave()
  const ids = await listed()
  await addKeeper()
  const { room, ticket, kept } = await enter(name)
  expect(await ticket()).toBe(3)
  await kept()
  await handedOver(ids)
  expect(observeMailbox(room).current).toEqual({ state: 'unused' })
  await room.leave()
  await expectAllKept(4)
})

it.runIf(isThorough).each(
  everyNth(
    [
      ['a newcomer', 'cat', 'all'],
      ['a stale browser', 'ann', 'keepers'],
    ] as const,
    2,
    1,
  ),
)('[X12] a keeper in another process gets the whole box from %s', slow, async (_, name, voters) => {
  const { listed, ben, enter, addOutsideKeeper, expectAllKept } = await afterTwoVisits()
  await ben.room.leave()
  const ids = await listed()
  await addOutsideKeeper(voters)
  const { room, ticket, kept } = await enter(name)
  expect(await ticket()).toBe(3)
  await kept()
  await until(async () => expect(await listed()).toEqual(ids))
  await room.leave()
  await expectAllKept(4)
})

it('[X12] a page that is open while the server gets its keeper hands the documents over', slow, async () => {
  const { listed, handedOver, ben, addKeeper, expectAllKept } = await afterTwoVisits()
  const ids = await listed()
  await addKeeper()
  await handedOver(ids)
  await ben.room.leave()
  await expectAllKept(3)
})

it.runIf(isThorough)('[X12] a later visitor finishes a hand-over, and nobody repeats it', slow, async () => {
  const { listed, handedOver, ben, enter, addKeeper, expectAllKept } = await afterTwoVisits()
  await ben.room.leave()
  const [ids, server] = [await listed(), await addKeeper()]
  const { keepers } = peerOf(ben.room).documents
  const request = vi.spyOn(Object.getPrototypeOf(keepers) as typeof keepers, 'request')
  request.mockImplementationOnce(() => new Promise(() => {}))
  const cat = await enter('cat')
  await until(() => expect(request).toHaveBeenCalled())
  await cat.room.leave()
  expect(server.metrics().keptDocuments).toBe(0)

  const dan = await enter('dan')
  await handedOver(ids)
  await dan.room.leave()
  request.mockClear()
  const eve = await enter('eve')
  await eve.open('ann')
  await eve.room.leave()
  await expectAllKept(3)
  expect(request).not.toHaveBeenCalled()
})

it('[X12] a box that a kept room has never used sets nothing back', slow, async () => {
  const { listed, ben, enter, addKeeper } = await afterTwoVisits()
  await ben.room.leave()
  await addKeeper()
  const first = await enter('cat', false)
  await first.kept()
  await first.room.store.set('ben', 2)
  await first.room.leave()
  const ids = await listed()
  await addKeeper()
  for (const [i, name] of ['dan', 'eve'].entries()) {
    const { room, open, ticket, values } = await enter(name)
    expect([await ticket(), await values()]).toEqual([i + 1, [undefined, 2]])
    expect(String(await open('ann'))).toBe('')
    await room.leave()
  }
  expect(await listed()).toEqual(ids)

  await addKeeper(false)
  const warn = vi.spyOn(console, 'warn')
  const { room } = await enter('fay')
  await room.leave()
  expect(warn).not.toHaveBeenCalled()
})
