/**
 * Records what the servers of a release of `builds.ts` store for mailboxes, for `stored-boxes.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-boxes.ts VERSION`. It never overwrites a recording.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { releaseNamed } from '../../bench/release.js'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import type { SignalingServerOptions } from '../../src/signaling/index.js'
import { accountAt, enterAs } from '../../src/signaling/server/test-logins.js'
import { Bench, enterMessage } from '../../src/signaling/test-kit.js'
import { isBefore } from './builds.js'
import { loadServerCode } from './mailbox-code.js'
import {
  box,
  copyOf,
  identify,
  idleMs,
  largeCopy,
  lastUsedAt,
  openObjectStorage,
  openRoom,
  packDirectory,
  privateRoom,
  put,
  putPiece,
  type RecordedBoxes,
} from './stored-boxes.js'
import { type Copies, storageOf as ownStorageOf } from './stored-mailbox.js'
import { startWorker } from './worker-in-node.js'

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadServerCode(release)
const folder = mkdtempSync(join(tmpdir(), 'comity-record-'))
const register = { type: 'register', roomId: 'id of the room', existing: true } as const

async function fill(storageOf: (address: string) => MailboxStorage): Promise<void> {
  await put(storageOf(openRoom), copyOf('replaced'))
  await put(storageOf(openRoom), copyOf('ann'), copyOf('replaced'))
  await put(storageOf(openRoom), copyOf('ben'))
  await put(storageOf(privateRoom), copyOf('cat'))
}

/** The server closes while Ann is in the open room. Cat has left the private one. */
async function serve(options: SignalingServerOptions): Promise<void> {
  const server = await code.createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0, ...options })
  const bench = new Bench()
  const [ann, cat] = [
    await bench.entered(server.url, openRoom, 'ann'),
    await bench.entered(server.url, privateRoom, 'cat'),
  ]
  for (const client of [ann, cat]) client.send(register)
  cat.send({ type: 'leave' })
  await ann.settle()
  await cat.close()
  if (options.mailbox) await fill((address) => code.httpStorage({ url: server.url, address }))
  await server.close()
  await bench.dispose()
}

async function logIn(): Promise<NonNullable<RecordedBoxes['logins']>> {
  const [directory, database, bench] = [join(folder, 'logins'), join(folder, 'logins.sqlite'), new Bench()]
  let loggedOut = ''
  const server = await code.createSignalingServer({
    ...{ host: '127.0.0.1', port: 0, settleMs: 0, mailbox: { directory } },
    identify: (request) => request.headers['cookie'] !== loggedOut && identify(request),
  })
  const enter = async (cookie: string) =>
    enterAs(bench, server.url, { cookie }, await accountAt(server.url, { cookie }), cookie)
  const [ben, phone] = [await enter('ben'), await enter('ann phone')]
  loggedOut = 'ann phone'
  await server.recheck('ann')
  await phone.closed
  const [{ user: removed }, ofNode] = [await ben.take('removal'), await accountAt(server.url, { cookie: 'ann' })]
  await server.close()
  await bench.dispose()

  const storage = openObjectStorage(database)
  const worker = startWorker(code, storage, { identify })
  const accounts = { directory: ofNode, database: await accountAt(worker.url, { cookie: 'ann' }) }
  worker.close()
  storage.close()
  return { directory: packDirectory(directory), removed, database: readFileSync(database, 'base64'), accounts }
}

async function beginUpload(): Promise<Copies> {
  const copies = new Map<string, string>()
  const mailbox = { storage: ownStorageOf(copies) }
  const server = await code.createSignalingServer({ host: '127.0.0.1', port: 0, mailbox })
  for (const from of [0, 40_000]) await putPiece(server.url, from, from + 40_000)
  await server.close()
  return Object.fromEntries(copies)
}

const later = !isBefore(release, '0.17.0') && { logins: await logIn(), pieces: await beginUpload() }

const [directory, stateFile, database] = [
  join(folder, 'boxes'),
  join(folder, 'state.json'),
  join(folder, 'object.sqlite'),
]
await serve({ mailbox: { directory } })
await serve({ stateFile })

for (const entry of readdirSync(directory, { withFileTypes: true }))
  if (entry.isDirectory()) utimesSync(join(directory, entry.name), lastUsedAt, lastUsedAt)
const idle = await code.createSignalingServer({ host: '127.0.0.1', port: 0, mailbox: { directory } })
await setTimeout(2 * idleMs)
await idle.close()

const storage = openObjectStorage(database)
const worker = startWorker(code, storage)
await fill(worker.storageOf)
await put(worker.storageOf(privateRoom), largeCopy())
await worker.storageOf(openRoom).list(box)
await worker.ask([enterMessage(openRoom, 'ann'), register, { type: 'ping' }], 'pong')
storage.close()

const recorded: RecordedBoxes = {
  at: Date.now(),
  directory: packDirectory(directory),
  stateFile: readFileSync(stateFile, 'utf8'),
  objectName: [...worker.names].join(),
  database: readFileSync(database, 'base64'),
  ...later,
}
rmSync(folder, { recursive: true })
writeFileSync(new URL(`boxes-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded), { level: 9 }), {
  flag: 'wx',
})
// The object's timers never end while Ann is in its room.
process.exit()
