/** What a release's servers have stored for mailboxes (`record-boxes.ts`), in today's servers. */
import { existsSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ServerObjectOptions } from '../../src/cloudflare/index.js'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import { newFolder } from '../../src/signaling/mailbox/test-mailbox.js'
import { accountAt, enterAs } from '../../src/signaling/server/test-logins.js'
import { Bench, enterMessage } from '../../src/signaling/test-kit.js'
import { todaysServers } from './mailbox-code.js'
import {
  box,
  copyInPieces,
  copyOf,
  identify,
  idleMs,
  idsIn,
  largeCopy,
  lastUsedAt,
  openObjectStorage,
  openRoom,
  privateRoom,
  put,
  putPiece,
  type RecordedBoxes,
  unpackDirectory,
} from './stored-boxes.js'
import { storageOf } from './stored-mailbox.js'
import { startWorker } from './worker-in-node.js'

const bench = new Bench()
afterEach(() => bench.dispose())

const idsOf = (...texts: string[]): string[] => texts.map((text) => copyOf(text).id).sort()

async function expectOpenBox(storage: MailboxStorage): Promise<void> {
  expect(await idsIn(storage)).toEqual(idsOf('ann', 'ben'))
  await put(storage, copyOf('today'), copyOf('ann'))
  expect(await idsIn(storage)).toEqual(idsOf('today', 'ben'))
}

/** `enter` resolves with the server's answer to that person. */
async function expectWaitForAnn(enter: (room: string, person: string) => Promise<object>): Promise<void> {
  expect(await enter(openRoom, 'newcomer')).toHaveProperty('unsureMs')
  expect(await enter(privateRoom, 'newcomer')).not.toHaveProperty('unsureMs')
  expect(await enter(openRoom, 'ann')).not.toHaveProperty('unsureMs')
}

function read(release: string): RecordedBoxes {
  return JSON.parse(gunzipSync(readFileSync(new URL(`boxes-${release}.json.gz`, import.meta.url))).toString())
}

/** Starts today's Durable Object on the recorded tables, `laterMs` after the recording. */
function startObject(recorded: RecordedBoxes, laterMs = 0, options?: ServerObjectOptions) {
  // With the real date the boxes would expire. The object's timers end with the fake ones.
  vi.useFakeTimers({
    now: recorded.at + laterMs,
    toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'],
  })
  const database = join(newFolder(), 'object.sqlite')
  writeFileSync(database, recorded.database, 'base64')
  const storage = openObjectStorage(database)
  const worker = startWorker(todaysServers, storage, options)
  onTestFinished(() => {
    vi.useRealTimers()
    worker.close()
    storage.close()
  })
  const enter = (room: string, person: string) => worker.ask([enterMessage(room, person)], 'entered')
  return { worker, enter }
}

describe.each(['0.11.0', '0.12.0', '0.17.0'])('a server of %s has left', (release) => {
  const recorded = read(release)

  it('[X5] a directory with its boxes, and with the browsers to wait for', async () => {
    const directory = unpackDirectory(recorded.directory, newFolder())
    const { url } = await bench.server({ settleMs: 2_000, mailbox: { directory } })
    await expectWaitForAnn(async (room, person) => (await bench.entered(url, room, person)).answer)
    await expectOpenBox(todaysServers.httpStorage({ url, address: openRoom }))
    expect(await idsIn(todaysServers.httpStorage({ url, address: privateRoom }))).toEqual(idsOf('cat'))
  })

  it('[X2] a state file with the browsers to wait for', async () => {
    const stateFile = join(newFolder(), 'state.json')
    writeFileSync(stateFile, recorded.stateFile)
    const { url } = await bench.server({ settleMs: 2_000, stateFile })
    await expectWaitForAnn(async (room, person) => (await bench.entered(url, room, person)).answer)
    expect((await bench.entered(url, openRoom, 'ben')).answer.roomId).toBe('id of the room')
  })

  it('[X6] the tables of a Durable Object, with its boxes and its rooms', async () => {
    const { worker, enter } = startObject(recorded)
    await expectWaitForAnn(enter)
    expect(await enter(openRoom, 'ben')).toHaveProperty('roomId', 'id of the room')
    await expectOpenBox(worker.storageOf(openRoom))
    expect(await idsIn(worker.storageOf(privateRoom))).toEqual([copyOf('cat').id, largeCopy().id].sort())
    expect([...worker.names]).toEqual([recorded.objectName])
  })
})

describe.each(['0.12.0'])('a server of %s has also left', (release) => {
  const recorded = read(release)
  const pathOf = (text: string) => Object.keys(recorded.directory).find((path) => path.endsWith(copyOf(text).id)) ?? ''

  it("[X5] the order in which a box's copies have arrived, which the times of their files do not change", async () => {
    const directory = unpackDirectory(recorded.directory, newFolder())
    utimesSync(join(directory, pathOf('ben')), lastUsedAt, lastUsedAt)
    const { url } = await bench.server({ mailbox: { directory } })
    const listed = await todaysServers.httpStorage({ url, address: openRoom }).list(box)
    expect(listed).toEqual([copyOf('ann').id, copyOf('ben').id])
  })

  it('[X5] the time for which each box has been unused', async () => {
    const directory = unpackDirectory(recorded.directory, newFolder())
    // The folder of the open room has a new time, as after a use.
    utimesSync(join(directory, dirname(pathOf('cat'))), lastUsedAt, lastUsedAt)
    const { url } = await bench.server({ mailbox: { directory, limits: { unusedMs: idleMs } } })
    await expect.poll(() => existsSync(join(directory, pathOf('cat')))).toBe(false)
    expect(await idsIn(todaysServers.httpStorage({ url, address: openRoom }))).toEqual(idsOf('ann', 'ben'))
  })

  it('[X6] the boxes that an address has begun on that day, in a Durable Object', async () => {
    const { worker } = startObject(recorded, 0, { mailbox: { limits: { addressBoxesPerDay: 3 } } })
    await put(worker.storageOf('third room'), copyOf('dan'))
    await expect(put(worker.storageOf('fourth room'), copyOf('eve'))).rejects.toThrow('addressBoxesPerDay')
  })

  it('[X6] the time of its note of rooms, so ten minutes later no page waits for Ann', async () => {
    const answer = await startObject(recorded, 600_000).enter(openRoom, 'newcomer')
    expect(answer).toHaveProperty('roomId', 'id of the room')
    expect(answer).not.toHaveProperty('unsureMs')
  })
})

describe('a server of 0.17.0 has also left', () => {
  const recorded = read('0.17.0')
  const { directory, removed, database, accounts } = recorded.logins ?? expect.fail('no recording')

  it("[W9][W10] a directory whose `login.key` gives the room's secret, and whose `signaling.json` has a logout", async () => {
    expect(Object.keys(directory)).toEqual(expect.arrayContaining(['login.key', 'server.lock', 'signaling.json']))
    const { url } = await bench.server({ identify, mailbox: { directory: unpackDirectory(directory, newFolder()) } })
    expect(await accountAt(url, { cookie: 'ann' })).toEqual(accounts.directory)
    const { answer } = await enterAs(bench, url, { cookie: 'ann' }, accounts.directory)
    expect(answer).toMatchObject({ type: 'entered', removals: [{ user: removed, ms: 0 }] })
  })

  it("[W9] a Durable Object whose `loginKey` gives the room's secret", async () => {
    const { worker } = startObject({ ...recorded, database }, 0, { identify })
    expect(await accountAt(worker.url, { cookie: 'ann' })).toEqual(accounts.database)
  })

  it("[X5] the pieces of an upload in an app's own storage, which the last piece completes", async () => {
    const { url } = await bench.server({
      mailbox: { storage: storageOf(new Map(Object.entries(recorded.pieces ?? {}))) },
    })
    expect(await putPiece(url, 80_000, 100_000)).toEqual({ ids: [copyInPieces.id] })
    expect(await idsIn(todaysServers.httpStorage({ url, address: openRoom }))).toEqual([copyInPieces.id])
  })
})
