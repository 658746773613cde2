import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Room } from '../../src/node/index.js'
import type { SignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { type KeptFacts, privateText, serve, texts, visit, withText } from './kept-room.js'

async function enter(...given: Parameters<typeof visit>): Promise<Room> {
  const room = await visit(...given)
  onTestFinished(() => room.leave())
  return room
}

async function expectContent(room: Room): Promise<void> {
  expect((await room.store.get('title'))?.value).toBe('Minutes')
  for (const [name, text] of Object.entries(texts)) expect(await withText(room, name, String), name).toBe(text)
}

describe.each(['0.4.0'])('the documents that a keeper of release %s has stored', (release) => {
  const read = (name: string): Buffer => readFileSync(new URL(`kept-${release}/${name}`, import.meta.url))
  const { secret } = JSON.parse(read('facts.json').toString()) as KeptFacts

  async function start(directory: string): Promise<SignalingServer> {
    const complaints: string[] = []
    const server = await serve(directory, secret, (line) => complaints.push(line))
    onTestFinished(async () => {
      await server.close()
      expect(complaints).toEqual([])
    })
    return server
  }

  it('are served from its directory, in an open and a private room, and take further edits', async () => {
    const directory = temporaryPath()
    writeFileSync(join(directory, 'rooms.mdb'), gunzipSync(read('rooms.mdb.gz')), { mode: 0o600 })
    const server = await start(directory)
    expect(server.metrics().keptDocuments).toBe(Object.keys(texts).length + 1)
    const privateRoom = await enter(server, { secret })
    expect(await withText(privateRoom, 'notes', String)).toBe(privateText)
    await privateRoom.leave()
    const room = await enter(server)
    await expectContent(room)
    await withText(room, 'logged', (text) => text.insert(text.length, ', edited'))
    await room.leave()
    await server.close()
    expect(await withText(await enter(await start(directory)), 'logged', String)).toBe(`${texts.logged}, edited`)
  })

  it('go from an export to a new keeper', async () => {
    const server = await start(temporaryPath())
    const room = await enter(server)
    expect((await room.import(gunzipSync(read('export.bin.gz')))).skipped).toEqual([])
    await room.leave()
    await expectContent(await enter(server))
  })
})
