/** What a release's servers have stored for mailboxes (`record-boxes.ts`), in today's servers. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import { newFolder } from '../../src/signaling/mailbox/test-mailbox.js'
import { Bench, enterMessage } from '../../src/signaling/test-kit.js'
import { todaysServers } from './mailbox-code.js'
import {
  copyOf,
  hasSqlite,
  idsIn,
  largeCopy,
  openObjectStorage,
  openRoom,
  privateRoom,
  put,
  type RecordedBoxes,
} from './stored-boxes.js'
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

describe.each(['0.11.0'])('a server of %s has left', (release) => {
  const file = new URL(`boxes-${release}.json.gz`, import.meta.url)
  const recorded: RecordedBoxes = JSON.parse(gunzipSync(readFileSync(file)).toString())

  it('[X5] a directory with its boxes, and with the browsers to wait for', async () => {
    const directory = newFolder()
    for (const [path, bytes] of Object.entries(recorded.directory)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), bytes, 'base64')
    }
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

  it.runIf(hasSqlite)('[X6] the tables of a Durable Object, with its boxes and its rooms', async () => {
    // With the real date the boxes would expire. The object's timers end with the fake ones.
    vi.useFakeTimers({
      now: recorded.at,
      toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'],
    })
    const database = join(newFolder(), 'object.sqlite')
    writeFileSync(database, recorded.database, 'base64')
    const storage = openObjectStorage(database)
    const worker = startWorker(todaysServers, storage)
    onTestFinished(() => {
      vi.useRealTimers()
      worker.close()
      storage.close()
    })
    const enter = (room: string, person: string) => worker.ask([enterMessage(room, person)], 'entered')
    await expectWaitForAnn(enter)
    expect(await enter(openRoom, 'ben')).toHaveProperty('roomId', 'id of the room')
    await expectOpenBox(worker.storageOf(openRoom))
    expect(await idsIn(worker.storageOf(privateRoom))).toEqual([copyOf('cat').id, largeCopy().id].sort())
    expect([...worker.names]).toEqual([recorded.objectName])
  })
})
