/**
 * Records what servers and a browser of a release from 0.16.0 on store of passes, for `stored-passes.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-passes.ts VERSION`. It never overwrites a recording.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { JSDOM } from 'jsdom'
import { importRelease, releaseNamed } from '../../bench/release.js'
import type { Door } from '../../src/app/link/door.js'
import type * as Rooms from '../../src/app/link/known-rooms.js'
import type { linkTo } from '../../src/app/link/links.js'
import type { roomAddress } from '../../src/client/secret.js'
import type { mailbox } from '../../src/mailbox/index.js'
import type { askForPass } from '../../src/mailbox/storage/pass.js'
import { addressProvedBy, type proofOf } from '../../src/shared/secret-proof.js'
import type { ServerCode } from './mailbox-code.js'
import type { Texts } from './record-app.js'
import { copyOf, openObjectStorage, packDirectory, put } from './stored-boxes.js'
import { startWorker } from './worker-in-node.js'

/** Each server has three private rooms of the name `trip`, and the box of each has had the copy of `ann`. */
export interface RecordedPasses {
  /** When it was recorded, ms since 1970. */
  readonly at: number
  /** The addresses of the room whose link was replaced, of the deleted one, and of one with its first link. */
  readonly rooms: Readonly<Record<'replaced' | 'deleted' | 'first', string>>
  readonly secret: string
  /** The passes that `replaced` has had, the present one first. */
  readonly passes: readonly string[]
  /** The present link of `replaced`. */
  readonly link: string
  /** The `localStorage` of the browser that has made those passes. Its bar has not shown the last link. */
  readonly texts: Texts
  /** The files of a server with `mailbox.directory`, in base64, by their paths. */
  readonly directory: Readonly<Record<string, string>>
  /** A Durable Object's SQLite file, in base64. */
  readonly database: string
  /** From 0.16.0 on. */
  readonly more?: {
    /** What the first change of the pass of `replaced` has sent. */
    readonly proof: string
    /** The `localStorage` of a browser that has had the first link of `replaced`, and has asked the server since. */
    readonly shutOut: Texts
  }
}

type Code = ServerCode &
  typeof Rooms & {
    Door: typeof Door
    askForPass: typeof askForPass
    linkTo: typeof linkTo
    mailbox: typeof mailbox
    proofOf: typeof proofOf
    roomAddress: typeof roomAddress
  }

const release = releaseNamed(process.argv[2] ?? '')
const code = await importRelease<Code>(release, [
  ...['cloudflare', 'signaling', 'mailbox'].map((entry) => `src/${entry}/index.ts`),
  ...['door', 'links', 'known-rooms'].map((name) => `src/app/link/${name}.ts`),
  'src/client/secret.ts',
  'src/mailbox/storage/http.ts',
  'src/mailbox/storage/pass.ts',
  'src/shared/secret-proof.ts',
])
const { document, localStorage, sessionStorage, location } = new JSDOM('', { url: 'https://app.test' }).window
for (const [name, value] of Object.entries({ document, localStorage, sessionStorage }))
  Object.defineProperty(globalThis, name, { value })

const known = await code.makeRoom('trip')
const rooms = {
  replaced: await code.roomAddress('trip', known.secret),
  deleted: addressProvedBy('d'.repeat(128)),
  first: 'f'.repeat(32),
}

async function fill(url: string): Promise<void> {
  for (const address of Object.values(rooms)) await put(code.httpStorage({ url, address }), copyOf('ann'))
  await code.askForPass({ url, room: rooms.deleted, token: '', next: null, proof: 'd'.repeat(128) })
}

const folder = mkdtempSync(join(tmpdir(), 'comity-record-'))
const [directory, database] = [join(folder, 'boxes'), join(folder, 'object.sqlite')]
const server = await code.createSignalingServer({ host: '127.0.0.1', port: 0, mailbox: { directory }, revocable: true })
await fill(server.url)
const options = { signaling: server.url, mailbox: code.mailbox(server.url) }
const door = code.Door.of('trip', known, rooms.replaced, options)
for (let i = 0; i < 2; i++) await door?.replace()
const [pass = '', earlier = ''] = code.findRoom(known.secret)?.passes ?? []
const [link, texts] = [code.linkTo(known.secret, location), { ...localStorage } as Texts]

localStorage.clear()
const invited = code.listAsLatest('trip', known.secret)
await code.Door.of('trip', invited, rooms.replaced, options)?.try('')
await server.close()

const storage = openObjectStorage(database)
const { url } = startWorker(code, storage, { revocable: true })
await fill(url)
const proof = await code.proofOf('trip', known.secret)
await code.askForPass({ url, room: rooms.replaced, token: '', next: earlier, proof })
await code.askForPass({ url, room: rooms.replaced, token: earlier, next: pass })
storage.close()

const recorded: RecordedPasses = {
  at: Date.now(),
  rooms,
  secret: known.secret,
  passes: [pass, earlier],
  link,
  texts,
  directory: packDirectory(directory),
  database: readFileSync(database, 'base64'),
  more: { proof, shutOut: { ...localStorage } as Texts },
}
rmSync(folder, { recursive: true })
writeFileSync(new URL(`passes-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), { flag: 'wx' })
// The object's timers outlast its last request.
process.exit()
