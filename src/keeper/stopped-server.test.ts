/** The server of a room with `voters: 'keepers'` stops in order, and may come back with an older directory. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import type { Room } from '../client/room.js'
import { Peers } from '../host/wire/peers.js'
import { startOffice, until } from './test-serving.js'

it('[M10] all linked pages go on after recover()', { timeout: 60_000 }, async () => {
  const office = await startOffice({ voters: 'keepers' })
  await office.server.withRoom('board', () => {}, { create: true })
  const enter = async (name: string) => {
    // Peers of one process share the socket of one address.
    const own = { signaling: `${office.server.url}?page=${name}`, directory: join(office.folder, name) }
    return (await office.edit('board', { ...own, webrtc: true, iceServers: [], onWaiting: () => {} })).room
  }
  const rooms = await Promise.all([enter('0'), enter('1'), enter('2')])
  // The page with the lowest id leads the fork. It enters last, so the server closes its socket last.
  const lowest = rooms.findIndex((room) => rooms.every(({ peerId }) => room.peerId <= peerId))
  await rooms[lowest]?.leave()
  rooms[lowest] = await enter(`${lowest}`)
  for (const { members } of rooms)
    await until(() =>
      expect(members.current.filter((one) => one.role === 'learner' && one.link === 'webrtc')).toHaveLength(2),
    )
  for (const { store } of rooms) await store.get('key')
  await office.server.close()
  await until(() => expect(rooms.map(({ status }) => status)).toEqual(Array(3).fill('no-quorum')))

  await rooms[2].recover({ acceptDataLoss: true })

  await until(() => expect(rooms.map(({ status }) => status)).toEqual(Array(3).fill('ready')))
  const counts = await Promise.all(rooms.map((room) => room.counter('pages').add(1)))
  expect(counts.sort()).toEqual([1, 2, 3])
})

/** The next host that comes uses no link to this page's leader, as if those links were slow to open. */
function hideLeaderOf({ peerId, leader }: Room): void {
  const { up } = Peers.prototype
  let next: Peers | undefined
  vi.spyOn(Peers.prototype, 'up').mockImplementation(function (this: Peers, link) {
    if (link.peerId === peerId || link.peerId === leader) next ??= this
    if (link.peerId !== leader || next !== this) up.call(this, link)
  })
}

it.each(
  everyNth(
    [
      ['while the room was open', 0, false],
      ['before the room opened again', 1, false],
      ['an open room, if they meet before the keeper', 0, true],
    ] as const,
    2,
    1,
  ),
)(
  '[N11] pages agree after a snapshot from %s, and the log names the command',
  { timeout: 90_000 },
  async (_when, restarts, meetsPageFirst) => {
    const office = await startOffice({ voters: 'keepers' })
    const [directory, snapshot] = [join(office.folder, 'ann'), join(office.folder, 'snapshot')]
    const enter = async (options = {}) => (await office.edit('board', { linger: 0, ...options })).room
    await office.server.withRoom('board', () => {}, { create: true })
    let ann = await enter({ directory })
    await ann.store.set('before', 1)
    cpSync(office.directory, snapshot, { recursive: true })
    if (restarts > 0) {
      await ann.leave()
      await office.restart()
      ann = await enter({ directory })
    }
    for (let i = 0; i <= 20; i++) await ann.store.set('of ann', i)
    await ann.leave()
    for (let i = 0; i <= restarts; i++) {
      await office.restart({ voters: 'keepers', directory: snapshot })
      await office.server.withRoom('board', ({ room }) => room.store.set(`of the server ${i}`, 1))
    }
    const bob = await enter()
    await bob.store.set('of bob', 1)
    const keys = [...(await bob.store.entries('')).map(({ key }) => key), 'of ann'].sort()

    if (meetsPageFirst) hideLeaderOf(bob)
    ann = await enter({ directory })

    for (const { store } of [ann, bob])
      await until(async () => expect((await store.entries('')).map(({ key }) => key)).toEqual(keys))
    expect((await bob.store.get('of ann'))?.value).toBe(20)
    await until(() => expect(office.lines).toContainEqual(expect.stringContaining('comity restore')))
  },
)

it('[N10] the log names the command if a page refuses the life of a restored keeper', { timeout: 90_000 }, async () => {
  const office = await startOffice({ voters: 'keepers' })
  const [directory, snapshot] = [join(office.folder, 'ann'), join(office.folder, 'snapshot')]
  await office.server.withRoom('board', () => {}, { create: true })
  await office.restart()
  cpSync(office.directory, snapshot, { recursive: true })
  await (await office.edit('board', { directory })).room.leave()
  await office.restart({ voters: 'keepers', directory: snapshot })

  await office.edit('board', { directory, until: 'local' })

  await until(() => expect(office.lines).toContainEqual(expect.stringContaining('comity restore')))
})
