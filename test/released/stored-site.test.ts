/** The directories of a release's restored server and of a laptop (`record-site.ts`), in today's code. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { serveGuests } from '../../src/guests/index.js'
import { until } from '../../src/keeper/test-serving.js'
import { Directory } from '../../src/storage/lmdb/directory.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { visitWith } from './stored-guests.js'
import { disks, type SiteFacts, startSite } from './stored-site.js'

describe.each(['0.8.0'])('the restored server of release %s', { timeout: 120_000 }, (release) => {
  const read = (name: string): Buffer => readFileSync(new URL(`site-${release}/${name}`, import.meta.url))
  const facts = JSON.parse(read('facts.json').toString()) as SiteFacts

  function unpack(): string {
    const folder = temporaryPath()
    for (const disk of disks) {
      mkdirSync(join(folder, disk), { mode: 0o700 })
      writeFileSync(join(folder, disk, 'rooms.mdb'), gunzipSync(read(`${disk}.mdb.gz`)), { mode: 0o600 })
    }
    return folder
  }

  async function countRooms(folder: string): Promise<number> {
    const directory = await Directory.open(join(folder, 'server'))
    const { length } = directory.read((records) => records.children(['room']))
    await directory.close()
    return length
  }

  it('[W8] refuses its deleted rooms, and finishes the deletion that a crash has interrupted', async () => {
    const folder = unpack()
    expect(await countRooms(folder)).toBe(2)
    const { server } = await startSite(folder, facts.secret)
    onTestFinished(() => server.close())
    for (const name of ['deleted', 'half deleted'])
      await expect(server.withRoom(name, () => {}, { create: true })).rejects.toMatchObject({ reason: 'deleted' })
    await server.close()
    expect(await countRooms(folder)).toBe(1)
  })

  it("[N3, U6] outranks a returning laptop, and takes that laptop's writes and its closing ticket", async () => {
    const { server, open } = await startSite(unpack(), facts.secret)
    onTestFinished(() => server.close())
    const room = await open('laptop')
    onTestFinished(() => room.leave())

    const stored = () =>
      Promise.all(['title', 'summary', 'note'].map(async (key) => (await room.store.get(key))?.value))
    await until(async () => expect(await stored()).toEqual(['of the backup', 'after the restore', 'of the laptop']))
    await until(() => expect(room.unmerged.current).toMatchObject([{ key: 'summary', value: 'of the laptop' }]))
    await until(() => expect(room.variable('draft').current).toBe('offline'))
    expect(await room.counter('invoices').add(1)).toBe(21)
    expect(await room.locks.request('pen', ({ token }) => token)).toBeGreaterThan(facts.token)
    const [kept] = await room.store.entries('comity:guests/')
    expect(kept).toMatchObject({ key: expect.stringContaining('/kept/'), value: null })
    serveGuests(room)
    await expect(visitWith({}, facts.ticket, server.url)).rejects.toMatchObject({ reason: 'revoked' })
  })
})
