import { describe, expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { createSecret, roomAddress } from '../node/index.js'
import { createSignalingServer, type ServedRoom } from '../signaling/index.js'
import { waitMsMax } from '../signaling/protocol.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { KeeperDirectory } from './keep-directory.js'
import { defaultDocumentLimits } from './keep-documents.js'
import { startOffice, until } from './test-serving.js'

const create = true
const serve = (): void => {}
const count = ({ room }: ServedRoom) => room.counter('calls').add(1)

describe('[W7] withRoom with create: true', { timeout: 60_000 }, () => {
  it('founds a room once, with its settings, and opens it as it is after a restart', async () => {
    const office = await startOffice({ voters: 'keepers' })
    const secret = await createSecret('board')
    const address = await roomAddress('board', secret)
    await expect(office.server.withRoom(address, count, { create })).rejects.toThrow('has no secret')
    office.secrets.set(address, { name: 'board', secret })
    const options = { create, timing: { lease: 7_000 }, limits: { locks: 9 } }
    const counts = await Promise.all([1, 2].map(() => office.server.withRoom(address, count, options)))
    expect(counts.sort()).toEqual([1, 2])
    await office.restart()
    expect(await office.server.withRoom(address, count, { create, limits: { locks: 5 } })).toBe(3)
    const { room } = await office.edit(address, { create: false })
    expect(room.settings).toMatchObject({ timing: { lease: 7_000 }, limits: { locks: 9 } })
    expect(await room.counter('calls').add(1)).toBe(4)
  })

  it.runIf(isThorough)('fills a room past 4,096 keys', async () => {
    const fill = async ({ room: { store } }: ServedRoom): Promise<number> => {
      const sets = Array.from({ length: 4_097 }, (_, i) => ({ set: `k${i}`, value: i }))
      while (sets.length > 0) await store.transact({ then: sets.splice(0, 128) })
      return (await store.entries()).length
    }
    const { server } = await startOffice()
    expect(await server.withRoom('board', fill, { create })).toBe(4_097)
  })

  it('founds the room for which a page already waits', async () => {
    const office = await startOffice({ serve })
    const { room } = await office.edit('board', { create: false, until: 'local', onWaiting: () => {} })
    await until(() => expect(office.server.metrics().peers).toBe(2))
    expect(await office.server.withRoom('board', count, { create })).toBe(1)
    expect(await room.counter('calls').add(1)).toBe(2)
  })

  it.each([0, 1, 2])('shares one room with a page that founds it, once the server has %i peers', async (peers) => {
    const office = await startOffice({ serve, voters: 'keepers' })
    const ofPage = office.edit('board').then(({ room }) => room.counter('calls').add(1))
    await until(() => expect(office.server.metrics().peers).toBeGreaterThanOrEqual(peers))
    expect([await office.server.withRoom('board', count, { create }), await ofPage].sort()).toEqual([1, 2])
  })

  it.runIf(isThorough)('founds no room that the directory lists, although its log is gone', async () => {
    const office = await startOffice({ serve })
    await office.server.close()
    const limits = { ...defaultDocumentLimits, bytes: 2 ** 30 }
    const directory = await KeeperDirectory.open(office.directory, { limits, log: () => {} })
    await directory.add('board')
    await directory.close()
    await office.restart()
    await expect(office.server.withRoom('board', count, { create })).rejects.toMatchObject({ name: 'StorageError' })
  })

  it('ends with a server that closes before it accepts new rooms', async () => {
    const keep = { directory: temporaryPath(), log: () => {} }
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: waitMsMax, keep })
    const failure = server.withRoom('board', count, { create }).catch((error: Error) => error.name)
    await until(() => expect(server.metrics().peers).toBe(1))
    await server.close()
    expect([await failure, server.metrics().keptRooms]).toEqual(['RoomLeftError', 0])
  })

  it('names a wrong option or a limit, and founds nothing', async () => {
    const { server } = await startOffice({ serve, limits: { rooms: 1 } })
    await expect(server.withRoom('a', count)).rejects.toThrow('create: true')
    await expect(server.withRoom('a', count, { create: 'yes' as never })).rejects.toThrow('options.create')
    await expect(server.withRoom('a', count, { create, timing: { lease: 0 } })).rejects.toThrow('options.timing.lease')
    await expect(server.withRoom('a'.repeat(257), count, { create })).rejects.toThrow(RangeError)
    await server.withRoom('b', count, { create })
    await expect(server.withRoom('c', count, { create })).rejects.toThrow('rooms=1')
    expect(server.metrics().keptRooms).toBe(1)
  })
})

describe("[M9] a server with voters: 'keepers'", { timeout: 60_000 }, () => {
  it('takes the vote of a founder, and goes on without that page after a restart', async () => {
    const office = await startOffice({ serve, voters: 'keepers' })
    const { room } = await office.edit('board', { onWaiting: () => {} })
    await until(() => expect(room.members.current.find(({ self }) => self)?.role).toBe('learner'))
    // The next server has another port, so the page does not find it.
    await office.restart()
    expect(await office.server.withRoom('board', count)).toBe(1)
  })

  it.runIf(isThorough)('is named in the log of a room that waits, and gets that room by recover()', async () => {
    const office = await startOffice({ serve })
    await office.edit('board', { onWaiting: () => {} })
    const logs = (text: string) => until(() => expect(office.lines.join()).toContain(text))
    await office.restart()
    await office.server.withRoom('board', () => logs('--voters keepers'))
    await office.restart({ serve, voters: 'keepers' })
    await office.server.withRoom('board', async ({ room }) => {
      await logs('or recover()')
      await room.recover({ acceptDataLoss: true })
    })
    expect(await office.server.withRoom('board', count)).toBe(1)
  })

  it('logs that a room with one seat has none for the keeper', async () => {
    const office = await startOffice({ serve, voters: 'keepers' })
    await office.edit('board', { limits: { voters: 1 } })
    await until(() => expect(office.lines.join()).toContain('limits.voters: 1'))
  })

  it('is not started with another value', async () => {
    const office = await startOffice()
    await expect(office.restart({ voters: 'keeper' as never })).rejects.toThrow(
      "keep.voters: expected 'all' or 'keepers'",
    )
  })
})
