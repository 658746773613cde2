import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { isThorough } from '../../test/thorough.js'
import { decodeMachine } from '../machine/machine.js'
import { join, type Room } from '../node/index.js'
import { createSignalingServer } from '../signaling/index.js'
import { Directory } from '../storage/lmdb/directory.js'
import { LmdbStorage } from '../storage/lmdb/log.js'
import { restoreDirectory } from './restore-directory.js'

const patiently = { timeout: 60_000 }
vi.setConfig({ testTimeout: 180_000, hookTimeout: 60_000 })

/** A server that keeps its rooms, and members with disks of their own. */
async function createSite(voters: 'all' | 'keepers' = 'all') {
  const folder = mkdtempSync(joinPath(tmpdir(), 'comity-restore-'))
  const [directory, copy] = [joinPath(folder, 'rooms'), joinPath(folder, 'copy')]
  const port = await freePort()
  const start = (more = {}) =>
    createSignalingServer({
      ...more,
      port,
      host: '127.0.0.1',
      stateFile: joinPath(folder, 'state'),
      keep: { directory, voters, log: () => {} },
    })
  let server = await start({ settleMs: 0 })
  const { url } = server
  const rooms: Room[] = []
  const ended = new AbortController()
  onTestFinished(async () => {
    ended.abort()
    for (const room of rooms) await room.leave()
    await server.close()
    rmSync(folder, { recursive: true })
  })

  async function whileStopped(work: () => unknown): Promise<void> {
    await server.close()
    await work()
    server = await start()
  }
  async function open(member: string, name = 'minutes', webrtc = false): Promise<Room> {
    const own = { directory: joinPath(folder, member), signal: ended.signal, onWaiting: () => {} }
    // One room is restored from a snapshot, and the other from its first entry on.
    const limits = name === 'agenda' ? { snapshotEvery: 10 } : {}
    const room = await join(name, { signaling: url, webrtc, iceServers: [], limits, ...own })
    rooms.push(room)
    return room
  }
  return {
    open,
    folder,
    async write(member: string, key: string): Promise<void> {
      const room = await open(member)
      await room.store.set(key, member)
      await room.leave()
    },
    backUp: () => whileStopped(() => cpSync(directory, copy, { recursive: true })),
    restore: (times = 1, first?: () => unknown) =>
      whileStopped(async () => {
        await first?.()
        rmSync(directory, { recursive: true })
        cpSync(copy, directory, { recursive: true })
        for (let i = 0; i < times; i++) await restoreDirectory(directory)
      }),
  }
}

async function expectKeys(rooms: readonly Room[], wanted: Record<string, string>): Promise<void> {
  await vi.waitFor(async () => {
    for (const room of rooms)
      for (const [key, value] of Object.entries(wanted)) expect((await room.store.get(key))?.value, key).toBe(value)
  }, patiently)
}

it('[F2, N3] a member brings back what it wrote after the backup, and gets what was written after the restore', async () => {
  const site = await createSite()
  await site.write('ann', 'before')
  await site.backUp()
  await site.write('ann', 'between')
  await site.restore()
  await site.write('bob', 'after')

  await expectKeys([await site.open('ann'), await site.open('bob')], { before: 'ann', between: 'ann', after: 'bob' })
})

it('each room works without the members that voted at the backup, and tokens rise, also after a second run', async () => {
  const site = await createSite()
  const agenda = await site.open('ann', 'agenda')
  for (let i = 0; i < 25; i++) await agenda.store.set('before', 'ann')
  await agenda.leave()
  const ann = await site.open('ann')
  await ann.store.set('before', 'ann')
  await site.backUp()
  const token = await ann.locks.request('pen', (lock) => lock.token)
  await ann.leave()
  await site.restore(2)

  const bob = await site.open('bob')
  await expectKeys([bob, await site.open('bob', 'agenda')], { before: 'ann' })
  expect(await bob.locks.request('pen', (lock) => lock.token)).toBeGreaterThan(token)
})

const kinds = ['all vote', 'keepers vote']

it.each(isThorough ? kinds : ['all vote'])(
  '[N3, T1] a page from before a restore does not roll back the work since, also after a second restore: %s',
  async (kind) => {
    const site = await createSite(kind === 'keepers vote' ? 'keepers' : 'all')
    await site.write('ann', 'summary')
    await site.backUp()
    let lastToken = 0
    for (const name of ['bob', 'cy']) {
      const away = await site.open(name)
      await away.store.set('summary', name)
      await away.store.set(name, 'carried')
      // By default the stopping keeper leaves the room to this page.
      await site.restore(1, () => away.leave())
      const ann = await site.open(`ann beside ${name}`)
      await ann.store.set('summary', 'restored')
      await ann.counter('invoices').add(20)
      const lock = await ann.locks.acquire('pen')
      expect.soft(lock.token).toBeGreaterThan(lastToken)

      const back = await site.open(name)

      await expectKeys([ann, back], { [name]: 'carried' })
      expect(await back.counter('invoices').add(1)).toBe(21)
      expect((await back.store.get('summary'))?.value).toBe('restored')
      expect(back.unmerged.current).toContainEqual(expect.objectContaining({ key: 'summary', value: name }))
      expect(await back.locks.request('pen', { ifAvailable: true }, (held) => held)).toBeNull()
      expect(lock.signal.aborted).toBe(false)
      await lock.release()
      lastToken = await back.locks.request('pen', ({ token }) => token)
      await back.leave()
      await ann.leave()
    }
  },
)

/** The founding of the only room in a restored directory. Of two used histories, the one with the earlier goes on. */
async function foundingIn(path: string): Promise<number> {
  const directory = await Directory.open(path)
  const [room = ''] = directory.read((records) => records.children(['room']))
  const [peerId = ''] = directory.read((records) => records.children(['room', room, 'log']))
  const { stored } = await LmdbStorage.open(directory, ['room', room, 'log', peerId], 'reader')
  await directory.close()
  return decodeMachine(stored.groups.get(0)?.snapshot?.data ?? new Uint8Array()).foundedAt
}

it.runIf(isThorough)('[N3] each restore of one backup outranks the one before, however soon it follows', async () => {
  const site = await createSite()
  await site.write('ann', 'before')
  await site.backUp()
  const paths = ['first', 'second', 'third'].map((name) => joinPath(site.folder, name))
  for (const path of paths) cpSync(joinPath(site.folder, 'copy'), path, { recursive: true })

  for (const path of paths) await restoreDirectory(path)

  const foundings = await Promise.all(paths.map(foundingIn))
  expect(foundings).toEqual([...new Set(foundings)].sort((a, b) => b - a))
})

it('[N2] an unused restore does not end for a room that a newcomer has founded meanwhile', async () => {
  const site = await createSite()
  const ann = await site.open('ann')
  await ann.counter('invoices').add(20)
  await ann.leave()
  await site.backUp()
  const offline = await join('minutes', { directory: joinPath(site.folder, 'bob') })
  await offline.store.set('offline', 'bob')
  await offline.leave()
  await site.restore()

  const bob = await site.open('bob')

  await vi.waitFor(() => expect(bob.members.current.some(({ keeper }) => keeper)).toBe(true), patiently)
  await expectKeys([bob], { offline: 'bob' })
  expect(await bob.counter('invoices').get()).toBe(20)
})

it.runIf(isThorough)('[T1] tokens rise with each restore of one fresh backup', async () => {
  const site = await createSite()
  await site.write('ann', 'before')
  await site.backUp()
  const tokens: number[] = []
  for (const [name, runs] of [
    ['bob', 2],
    ['cy', 1],
    ['dee', 1],
  ] as const) {
    await site.restore(runs)
    const room = await site.open(name)
    for (let i = 0; i < 3; i++) tokens.push(await room.locks.request('pen', ({ token }) => token))
    await room.leave()
  }
  expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b))
})

it.each(isThorough ? [1, 2, 3] : [2])('%i members that stay open lose nothing, and are kept again', async (count) => {
  const site = await createSite()
  await site.write('ann', 'before')
  await site.backUp()
  const members: Room[] = []
  for (const name of ['ann', 'bob', 'cy'].slice(0, count)) members.push(await site.open(name, 'minutes', true))
  const [ann] = members as [Room]
  await ann.store.set('between', 'ann')
  await ann.counter('invoices').add(20)
  const lost = ann.members.current.find(({ keeper }) => keeper)?.peerId
  await site.restore()
  await vi.waitFor(() => {
    expect(ann.leader).not.toBe(lost)
    expect(ann.members.current.find(({ peerId }) => peerId === ann.leader)?.keeper).toBe(true)
  }, patiently)
  await ann.store.set('after', 'ann')
  expect(await ann.counter('invoices').add(1)).toBe(21)
  for (const member of members) await member.leave()

  await expectKeys([await site.open('dee')], { before: 'ann', between: 'ann', after: 'ann' })
})

it('refuses a path without a database, and does not create it', async () => {
  const path = joinPath(tmpdir(), `comity-${crypto.randomUUID()}`)
  const refusal = { name: 'StorageError', message: expect.stringContaining('has no rooms.mdb') }
  await expect(restoreDirectory(path)).rejects.toMatchObject(refusal)
  expect(existsSync(path)).toBe(false)
})
