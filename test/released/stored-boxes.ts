/** What `record-boxes.ts` and the tests of a release's servers share. */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync, type SQLInputValue } from 'node:sqlite'
import type { ObjectStorage } from '../../src/cloudflare/platform.js'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import { type Account, type AnswerHead, headLine, mailboxQuery } from '../../src/signaling/mailbox-protocol.js'
import type { Identify } from '../../src/signaling/public.js'
import type { Copies } from './stored-mailbox.js'

export interface RecordedBoxes {
  /** When it was recorded, ms since 1970. */
  readonly at: number
  /** The files of a server with `mailbox.directory` and no state file, in base64, by their paths. */
  readonly directory: Readonly<Record<string, string>>
  /** The text of a state file. */
  readonly stateFile: string
  /** The name by which the Worker reaches its Durable Object. */
  readonly objectName: string
  /** That object's SQLite file, in base64. */
  readonly database: string
  /** From 0.17.0 on. The same of servers with `identify`, and the account of `ann` at each. */
  readonly logins?: {
    /** Ann's phone has logged out, and Ben was told to cut the key `removed`. */
    readonly directory: Readonly<Record<string, string>>
    readonly removed: unknown
    readonly database: string
    readonly accounts: Readonly<Record<'directory' | 'database', Account & { address: string }>>
  }
  /** From 0.17.0 on. An app's own storage that has the first two pieces of `copyInPieces`. */
  readonly pieces?: Copies
}

export interface Copy {
  readonly id: string
  readonly bytes: Uint8Array
}

/** The time of each box's folder when the last server of a recording ran, s since 1970. */
export const lastUsedAt = 1_700_000_000
/** That server has run for longer than this, ms, and no page has used a box. */
export const idleMs = 1_000

export const box = 'b'.repeat(32)
/** The addresses of an open room and of a private one. In each recording the browser of `ann` is in the first. */
export const [openRoom, privateRoom] = ['Café "trip"', 'a'.repeat(32)]

/** A server takes any bytes. These have a line feed, which also ends the head of a request. */
export function copyOf(text: string, length = 100): Copy {
  const bytes = new Uint8Array(Buffer.alloc(length, `${text}\n`))
  return { id: createHash('sha256').update(bytes).digest('hex'), bytes }
}

/** It takes two rows of a Durable Object. */
export function largeCopy(): Copy {
  return copyOf('larger', 2_000_000)
}

export function put(storage: MailboxStorage, { id, bytes }: Copy, ...replaced: Copy[]): Promise<void> {
  return storage.put(
    box,
    id,
    bytes,
    replaced.map(({ id }) => id),
  )
}

export const copyInPieces: Copy = copyOf('in pieces', 100_000)

/** Sends those bytes of `copyInPieces` to the box of the open room. */
export async function putPiece(url: string, from: number, to: number): Promise<AnswerHead> {
  const { id, bytes } = copyInPieces
  const head = headLine({ type: 'put', room: openRoom, box, id, bytes: bytes.length, replaces: [], from, to })
  const body = Buffer.concat([Buffer.from(head), bytes.subarray(from, to)])
  return (await fetch(`${url.replace(/^ws/, 'http')}?${mailboxQuery}`, { method: 'POST', body })).json()
}

/** A cookie is the name of its person, and may go on with that of a device. */
export const identify: Identify = ({ headers }) => {
  const [user = ''] = String(headers['cookie']).split(' ')
  return { user, name: user, space: 'acme' }
}

/** The copies that the box lists, sorted. Each id is computed from the bytes that `get` returns. */
export async function idsIn(storage: MailboxStorage): Promise<string[]> {
  const copies = await Promise.all((await storage.list(box)).map((id) => storage.get(box, id)))
  return copies
    .map((bytes) =>
      createHash('sha256')
        .update(bytes ?? '')
        .digest('hex'),
    )
    .sort()
}

/** The files below that folder, in base64, by their paths. */
export function packDirectory(directory: string): Record<string, string> {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((path) =>
    statSync(join(directory, path)).isFile(),
  )
  return Object.fromEntries(
    files.map((path) => [path.replaceAll('\\', '/'), readFileSync(join(directory, path), 'base64')]),
  )
}

/** Writes a result of `packDirectory` into that folder, and returns the folder. */
export function unpackDirectory(files: Readonly<Record<string, string>>, directory: string): string {
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), bytes, 'base64')
  }
  return directory
}

/** The storage of a Durable Object in a file of Node's own SQLite. */
export function openObjectStorage(file: string): ObjectStorage & { close(): void } {
  const database = new DatabaseSync(file)
  const run = (query: string, values: unknown[] = []) => database.prepare(query).all(...(values as SQLInputValue[]))
  return {
    sql: {
      get databaseSize() {
        const tables = 'pragma_page_count, pragma_freelist_count, pragma_page_size'
        return Number(run(`SELECT (page_count - freelist_count) * page_size AS size FROM ${tables}`)[0]?.['size'])
      },
      exec(query, ...values) {
        const statements = query.split(';')
        const rows = statements.flatMap((statement) => run(statement, values))
        return { toArray: () => rows }
      },
    },
    transactionSync(work) {
      database.exec('BEGIN')
      try {
        const result = work()
        database.exec('COMMIT')
        return result
      } catch (error) {
        database.exec('ROLLBACK')
        throw error
      }
    },
    close: () => database.close(),
  }
}
