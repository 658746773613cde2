/** When the stores of Node and of Cloudflare delete a box that no page uses. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { SqlBoxes } from '../../src/cloudflare/boxes.js'
import { DirectoryStore } from '../../src/signaling/mailbox/directory.js'
import { nodeDisk } from '../../src/signaling/mailbox/disk.js'
import { completeMailboxLimits, dayMs, type MailboxLimits } from '../../src/signaling/mailbox/limits.js'
import { deletedIdOf } from '../../src/signaling/mailbox/passes.js'
import { Quotas } from '../../src/signaling/mailbox/quotas.js'
import { passBoxOf, prefixOf } from '../../src/signaling/mailbox/store.js'
import { box, copyOf, newFolder, sha256 } from '../../src/signaling/mailbox/test-mailbox.js'
import { openObjectStorage } from '../released/stored-boxes.js'

const lines: string[] = []
beforeEach(() => {
  lines.length = 0
  vi.useFakeTimers({ toFake: ['performance', 'Date'] })
  vi.spyOn(console, 'warn').mockImplementation((line) => lines.push(line))
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

const boxOf = (room: string): string => prefixOf(room, sha256) + box
/** Three such copies fit into `bytes`, and four do not. */
const [copyBytes, bytes] = [100_000, 380_000]

/** A server with these limits. `diskBytes` is what the disk of Node's has for copies, beyond its reserve. */
async function startServer(kind: string, given: MailboxLimits = {}, diskBytes = 2 ** 40) {
  const limits = completeMailboxLimits(given)
  const space = async (): Promise<{ total: number; free: number }> => ({ total: 1, free: diskBytes - store.bytes })
  const options = { unusedMs: limits.unusedMs, onProblem: console.warn, disk: { ...nodeDisk, space } }
  const storage = kind === 'Node' ? undefined : openObjectStorage(':memory:')
  const store = storage ? new SqlBoxes(storage, limits) : new DirectoryStore(newFolder(), options)
  const directory = store instanceof DirectoryStore ? store : undefined
  await directory?.open()
  onTestFinished(() => (directory ?? storage)?.close())
  const quotas = new Quotas(store, limits)
  const cleanUp = () => (directory ? directory.sweep() : store.list(boxOf('a visited room')))
  return {
    store,
    put: (room: string, length = copyBytes) =>
      quotas.put('address', { box: boxOf(room), ...copyOf(room, length), replaces: [] }),
    async runFor(days: number) {
      await cleanUp()
      vi.advanceTimersByTime(days * dayMs)
      await cleanUp()
    },
    async stored(...rooms: string[]) {
      const sizes = await Promise.all(rooms.map((room) => store.sizes(boxOf(room))))
      return rooms.filter((_, place) => sizes[place]?.size)
    },
  }
}

describe.each(['Node', 'Cloudflare'])('[X5] a server of %s', (kind) => {
  it("keeps a yearly event's box while it has space", async () => {
    const server = await startServer(kind)
    await server.put('event')
    await server.runFor(4_000)
    await server.put('other')
    expect([await server.stored('event'), lines]).toEqual([['event'], []])
  })

  it('gives a new copy the space of the box that has been unused the longest, and keeps passes and marks', async () => {
    const server = await startServer(kind, { bytes })
    const passes = [copyOf('hash of a pass'), { ...copyOf('deleted'), id: deletedIdOf(sha256) }].map((copy, place) => ({
      ...copy,
      name: passBoxOf(prefixOf(place === 0 ? 'oldest' : 'deleted room', sha256)),
    }))
    for (const pass of passes) await server.store.put(pass.name, pass.id, pass.bytes, [])
    for (const room of ['used again', 'oldest', 'old']) {
      await server.put(room)
      await server.runFor(400)
    }
    await server.store.list(boxOf('used again'))
    await server.put('new')
    expect(await server.stored('used again', 'oldest', 'old', 'new')).toEqual(['used again', 'old', 'new'])
    expect(lines).toEqual([expect.stringContaining(boxOf('oldest'))])
    await server.put('newer')
    await expect(server.put('newest')).rejects.toThrow('are full')
    for (const { name, id } of passes) expect(await server.store.list(name)).toEqual([id])
  })

  it.each<[string, MailboxLimits, number, number]>([
    ['that was used within a year', {}, 364, copyBytes],
    ['that its own unusedMs keeps', { unusedMs: 1_000 * dayMs }, 900, copyBytes],
    ['for a copy that would still not fit', {}, 900, 2 * bytes],
    ['for a copy that another limit refuses', { addressBytesPerDay: 3 * copyBytes }, 900, 3 * copyBytes + 1],
  ])('deletes no box %s', async (_, limits, days, length) => {
    const server = await startServer(kind, { bytes, ...limits })
    const rooms = ['one', 'two', 'three']
    for (const room of rooms) await server.put(room)
    await server.runFor(days)
    await expect(server.put('new', length)).rejects.toThrow('are full')
    expect(await server.stored(...rooms)).toEqual(rooms)
  })
})

it("[X5] Node's server also makes space on a disk that is down to its reserve", async () => {
  const server = await startServer('Node', {}, 1.5 * copyBytes)
  await server.put('old')
  await server.runFor(400)
  expect(await server.stored('old')).toEqual(['old'])
  await server.put('new')
  expect(await server.stored('old', 'new')).toEqual(['new'])
})
