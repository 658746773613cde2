import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createSignalingServer } from '../server/server.js'
import { Bench } from '../test-kit.js'
import { readStateFile, StateFile } from './state-file.js'

const bench = new Bench()
let folder: string
let stateFile: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'comity-state-'))
  stateFile = join(folder, 'below', 'rooms.json')
})
afterEach(async () => {
  await bench.dispose()
  await rm(folder, { recursive: true })
})

/** Enters the room and registers an id for it. Resolves with the id that the server holds. */
async function found(url: string, peerId: string, roomId: string, existing = false) {
  const client = await bench.entered(url, 'room', peerId)
  client.send({ type: 'register', roomId, existing })
  return client
}

describe('a server with a state file', () => {
  it('[N1] knows its rooms after a restart, and lets new ones be founded at once', async () => {
    const before = await bench.server({ stateFile })
    await (await found(before.url, 'alice', 'id')).take('registered')
    await before.close()
    const { url } = await bench.server({ stateFile, settleMs: 60_000 })
    expect((await bench.entered(url, 'room', 'newcomer')).answer.roomId).toBe('id')
    const founder = await bench.entered(url, 'another room', 'founder')
    founder.send({ type: 'register', roomId: 'new', existing: false })
    expect(await founder.take('registered')).toMatchObject({ roomId: 'new' })
    expect(await readdir(join(folder, 'below'))).toEqual(['rooms.json'])
  })

  it('writes a room soon after its founding, without being closed', async () => {
    const { url } = await bench.server({ stateFile })
    await (await found(url, 'alice', 'id')).take('registered')
    await vi.waitFor(
      async () => expect(JSON.parse(await readFile(stateFile, 'utf8')).rooms).toEqual([['room', 'id']]),
      30_000,
    )
  })

  it('settles if the file is new', async () => {
    const { url } = await bench.server({ stateFile, settleMs: 60_000 })
    await (await found(url, 'alice', 'id')).take('wait')
  })

  it.each(['{"name":"app"}', 'notes'])(
    'refuses to start with a file of another kind, and leaves it unchanged: %s',
    async (text) => {
      stateFile = join(folder, 'other')
      await writeFile(stateFile, text)
      await expect(createSignalingServer({ port: 0, stateFile })).rejects.toThrow(`got ${stateFile}`)
      expect(await readFile(stateFile, 'utf8')).toBe(text)
    },
  )

  it.skipIf(process.platform === 'win32')('writes through no symlink beside the file', async () => {
    stateFile = join(folder, 'rooms.json')
    const target = join(folder, 'target')
    await writeFile(target, 'notes')
    await symlink(target, `${stateFile}.${process.pid}.tmp`)
    await (await bench.server({ stateFile })).close()
    expect(await readFile(target, 'utf8')).toBe('notes')
  })

  it('refuses to start if it cannot write the file', async () => {
    await writeFile(join(folder, 'file'), '')
    await expect(createSignalingServer({ port: 0, stateFile: join(folder, 'file', 'rooms.json') })).rejects.toThrow(
      /ENOTDIR|EEXIST/,
    )
  })
})

describe('flushes of a state file', () => {
  it('share their writes, and each resolves with its own change on the disk', async () => {
    const users: string[] = []
    const read = vi.fn(() => ({ ids: [], kept: [], removed: [['room', users] as const] }))
    const file = new StateFile(stateFile, read)
    await file.create()
    const remove = (): Promise<void> => {
      users.push(`user ${users.length}`)
      return file.flush()
    }
    read.mockClear()

    const many = Array.from({ length: 3_000 }, remove)
    await new Promise(setImmediate)
    // The first write is under way, and lacks this user.
    await remove()

    expect((await readStateFile(stateFile))?.removed).toEqual([['room', users]])
    await Promise.all(many)
    expect(read).toHaveBeenCalledTimes(2)
  })

  it('all reject if their write fails, and the next one writes again', async () => {
    const file = new StateFile(stateFile, () => ({ ids: [['room', 'id']], kept: [] }))
    const failure = { reason: { code: 'ENOENT' } }
    expect(await Promise.allSettled([file.flush(), file.flush()])).toMatchObject([failure, failure])
    await mkdir(join(folder, 'below'))
    await file.flush()
    expect((await readStateFile(stateFile))?.ids).toEqual([['room', 'id']])
  })
})
