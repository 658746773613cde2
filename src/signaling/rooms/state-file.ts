/**
 * The room ids on the disk, so that a restarted server knows its rooms. The file contains only
 * names of rooms, their ids, their keepers, the keys of their removed users and hashes of the browsers in them,
 * never signals or tokens.
 */
import { randomUUID } from 'node:crypto'
import { mkdir, open, readFile, rename, rm } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import * as v from 'valibot'
import { isDiskFull } from '../mailbox/disk.js'
import { idLengthMax, roomLengthMax } from '../protocol.js'
import type { Attendee } from './attendance.js'
import type { KeptName } from './kept-names.js'
import type { SavedRemovals } from './removals.js'

export interface SavedRooms {
  readonly ids: readonly (readonly [name: string, roomId: string])[]
  readonly kept: readonly KeptName[]
  readonly removed?: SavedRemovals | undefined
  readonly attendees?: readonly Attendee[] | undefined
}

/** The least time between two writes, ms. Many rooms founded at once then cause few writes. */
const writeEveryMs = 200

const name = (lengthMax: number) => v.pipe(v.string(), v.minLength(1), v.maxLength(lengthMax))
const fileSchema = v.object({
  comitySignaling: v.literal(1),
  rooms: v.array(v.tuple([name(roomLengthMax), name(idLengthMax)])),
  /** Absent if there is none. Releases up to 0.4.0 neither write nor read it. */
  kept: v.optional(v.array(v.tuple([name(roomLengthMax), name(idLengthMax), v.string()])), []),
  /** Absent if there is none. Releases up to 0.6.0 neither write nor read it. */
  removed: v.optional(v.array(v.tuple([name(roomLengthMax), v.array(name(idLengthMax))]))),
  /** Releases up to 0.10.0 neither write nor read it. */
  attendees: v.optional(v.array(v.tuple([name(roomLengthMax), name(idLengthMax)]))),
})

export class StateFile {
  readonly #path: string
  readonly #read: () => SavedRooms
  #written: string | null = null
  /** The latest write. Writes follow each other. */
  #last: Promise<void> = Promise.resolve()
  /** The write that has not begun. It takes all changes until then, so their callers share it. */
  #next: Promise<void> | null = null
  #timer: NodeJS.Timeout | null = null
  /**
   * Whether the next failure prints a warning: one warning for each series of failures. False until
   * the file exists, since `create` rejects if it cannot be made.
   */
  #mayWarn = false
  #hasFolder = true

  /** `read` returns the rooms to write. */
  constructor(path: string, read: () => SavedRooms) {
    this.#path = resolve(path)
    this.#read = read
  }

  /**
   * Creates the file. Rejects with Node's own error if that is impossible, so that the user learns
   * it at the start and not when the first room is founded. A full disk gives only a warning, so that pages still meet.
   */
  async create(): Promise<void> {
    try {
      await mkdir(dirname(this.#path), { recursive: true })
      await replaceFile(this.#path, format(this.#read()))
      this.#mayWarn = true
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#hasFolder = false
      process.emitWarning(`comity signaling: the state file could not be written: ${error}`)
    }
  }

  /** Writes soon, unless nothing has changed since the last write. */
  changed(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null
      void this.flush()
    }, writeEveryMs).unref()
  }

  /** Writes now. Rejects with Node's own error if that fails. */
  flush(): Promise<void> {
    if (!this.#next) {
      this.#next = this.#last.then(() => this.#write())
      this.#last = this.#next.catch(() => {})
    }
    return this.#next
  }

  /** Writes for the last time. Never rejects. */
  close(): Promise<void> {
    if (this.#timer) clearTimeout(this.#timer)
    return this.flush().catch(() => {})
  }

  async #write(): Promise<void> {
    this.#next = null
    const text = format(this.#read())
    if (text === this.#written) return
    try {
      // The disk may have been too full for the folder.
      if (!this.#hasFolder) await mkdir(dirname(this.#path), { recursive: true })
      this.#hasFolder = true
      await replaceFile(this.#path, text)
      this.#written = text
      this.#mayWarn = true
    } catch (error) {
      // The server continues without the file. The next change tries again.
      if (this.#mayWarn) process.emitWarning(`comity signaling: the state file could not be written: ${error}`)
      this.#mayWarn = false
      throw error
    }
  }
}

/**
 * The rooms in that file, or null if it does not exist or is empty. Rejects with a TypeError if it is
 * a file of another kind, which must not be overwritten, and with Node's own error if it cannot be
 * read.
 */
export async function readStateFile(path: string): Promise<SavedRooms | null> {
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return ''
    throw error
  })
  const saved = text === '' ? null : parse(text)
  if (saved === undefined)
    throw new TypeError(`stateFile: expected a file that a signaling server has written, got ${path}`)
  return saved
}

function parse(text: string): SavedRooms | undefined {
  try {
    const parsed = v.safeParse(fileSchema, JSON.parse(text))
    if (!parsed.success) return undefined
    const { rooms, kept, removed, attendees } = parsed.output
    return { ids: rooms, kept, removed, attendees }
  } catch {
    return undefined
  }
}

function format({ ids, kept, removed, attendees }: SavedRooms): string {
  return `${JSON.stringify({ comitySignaling: 1, rooms: ids, ...(kept.length > 0 && { kept }), removed, attendees })}\n`
}

/** Replaces the whole file or nothing, even if the machine stops meanwhile. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = `${path}.${randomUUID()}.tmp`
  try {
    // Only this user may read the names of rooms. 'x' follows no symlink.
    const file = await open(temporary, 'wx', 0o600)
    try {
      await file.writeFile(text)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
}
