import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import type { NodeJoinOptions, Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { booking, type Facts, keys, roomName, variables } from './stored-room.js'

async function enter(options: NodeJoinOptions): Promise<Room> {
  const room = await createNodeRooms().join(roomName, options)
  onTestFinished(() => room.leave())
  return room
}

async function expectContent(room: Room): Promise<void> {
  const entries = (await room.store.entries('')).filter(({ key }) => !/^(jobs|hall)\//.test(key))
  expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual(keys)
  expect((await room.queue('jobs/').take()).value).toBe('print')
  expect(await room.calendar('hall/').list()).toMatchObject([booking])
  expect(await room.counter('visits').add(1)).toBe(33)
  for (const [name, value] of Object.entries({ ...variables, 'todo/3': undefined })) {
    const variable = room.variable(name)
    await variable.loaded
    expect(variable.current, name).toEqual(value)
  }
}

describe.each(['0.3.0', '0.15.0', '0.16.0'])('what release %s has stored', (release) => {
  const read = (name: string): Buffer => readFileSync(new URL(`stored-${release}/${name}`, import.meta.url))
  const { peerId, token, secret } = JSON.parse(read('facts.json').toString()) as Facts

  function copyDirectory(): string {
    const directory = temporaryPath()
    writeFileSync(join(directory, 'rooms.mdb'), gunzipSync(read('rooms.mdb.gz')), { mode: 0o600 })
    return directory
  }

  it('a directory opens as the same peer with all its data, and takes further writes', async () => {
    const directory = copyDirectory()
    const room = await enter({ directory, create: false })
    expect(room.peerId).toBe(peerId)
    await expectContent(room)
    expect((await room.locks.acquire('doc')).token).toBeGreaterThan(token)
    await room.leave()
    expect(await (await enter({ directory })).counter('visits').add(1)).toBe(34)
  })

  it('a private room of the directory opens with its secret', async () => {
    const room = await enter({ directory: copyDirectory(), secret, create: false })
    expect(await room.store.entries('')).toMatchObject([{ key: 'text', value: 'private' }])
  })

  // Earlier releases have not marked their open rooms.
  it.runIf(release === '0.16.0')('[K11] `forget` tells the open room of a directory from its private one', async () => {
    const { forget } = createNodeRooms()
    const options = { directory: copyDirectory(), acceptDataLoss: true } as const
    await expect(forget('unknown', options)).rejects.toThrow(/^options.secret: /)
    await forget(roomName, { ...options, secret })
    await forget('unknown', options)
  })

  it('an export is imported whole', async () => {
    const room = await enter({ create: true })
    const doc = new Y.Doc()
    onTestFinished(() => doc.destroy())
    new ComityProvider(room, 'notes', doc)
    expect((await room.import(gunzipSync(read('export.bin.gz')))).skipped).toEqual([])
    await expectContent(room)
    expect(doc.getText('text').toString()).toBe('a shared text')
  })
})
