/**
 * A keeper's Yjs documents of one room. Below the room's key and `documents`, a document has
 * `['head', HASH]` with its name and size, `['data', HASH, 'state', OFFSET]` and `['data', HASH, 'log', OFFSET]`.
 * `['gap', HASH]` names the edits that a document lacks.
 */
import { StorageFault } from '../../shared/storage-fault.js'
import type { DocumentGap, DocumentSize, DocumentStorage, StoredDocument } from '../documents.js'
import type { Directory } from './directory.js'
import { roomKeyOf } from './identities.js'
import { type Key, keyPartOf, type Records } from './records.js'

interface Head extends DocumentSize {
  /** Null if the head is damaged. */
  readonly name: string | null
}

/**
 * A state is stored in pieces of this many bytes, which fill four pages with their heads. LMDB needs
 * adjacent pages for a value, so a growing state in one piece would never fit where the last one was.
 */
const pieceBytes = 16_000
/** What a record of the log takes besides its updates, bytes: its key, its checksum and LMDB's node. */
const recordBytes = 128
/** With so many gaps a room takes none for a further unstored document. Pages choose the names, and could else fill the disk. */
const gapsMax = 1_000

/** The documents of all rooms. */
export function countDocuments(records: Records): number {
  return records
    .children(['room'])
    .reduce<number>((sum, room) => sum + records.count(['room', room, 'documents', 'head']), 0)
}

export class LmdbDocuments implements DocumentStorage {
  readonly #directory: Directory
  readonly #key: Key
  readonly #added: () => void
  /** By the hashes of their names. Read at first use. */
  #known: Map<string, Head> | null = null

  /** `room` is the local name. `added` is called for each new document. */
  constructor(directory: Directory, room: string, added: () => void) {
    this.#directory = directory
    this.#key = [...roomKeyOf(room), 'documents']
    this.#added = added
  }

  get bytes(): number {
    return [...this.#heads.values()].reduce((sum, { state, log }) => sum + state + log, 0)
  }

  get count(): number {
    return this.#heads.size
  }

  names(): readonly (string | null)[] {
    return [...this.#heads.values()].map(({ name }) => name)
  }

  sizeOf(name: string): DocumentSize | null {
    return this.#heads.get(keyPartOf(name)) ?? null
  }

  read(name: string): StoredDocument {
    const hash = keyPartOf(name)
    const head = this.#heads.get(hash)
    if (!head) return { updates: [], isDamaged: false }
    return this.#directory.read((records) => {
      const all = <T>(part: string): (T | null)[] => {
        const key = [...this.#key, 'data', hash, part]
        return records.children(key).map((offset) => readable<T>(records, [...key, offset]))
      }
      const [pieces, log] = [all<Uint8Array>('state'), all<Uint8Array[]>('log')]
      const state = pieces.includes(null) ? [] : [Buffer.concat(pieces as Uint8Array[])]
      const logBytes = log.reduce((sum, updates) => sum + this.costOf(updates ?? []), 0)
      return {
        updates: [...state, ...log.flatMap((updates) => updates ?? [])].map(plain),
        isDamaged: head.name === null || state[0]?.length !== head.state || logBytes !== head.log,
      }
    })
  }

  costOf(updates: readonly Uint8Array[]): number {
    return updates.reduce((sum, { length }) => sum + length + 4, recordBytes)
  }

  append(name: string, updates: readonly Uint8Array[]): Promise<void> {
    const { state = 0, log = 0 } = this.sizeOf(name) ?? {}
    return this.#write({ name, state, log: log + this.costOf(updates) }, (records, key) =>
      records.put([...key, 'log', log], updates),
    )
  }

  replace(name: string, state: Uint8Array, aside?: readonly Uint8Array[]): Promise<void> {
    return this.#write({ name, state: state.length, log: 0 }, (records, key) => {
      records.delete([...key, 'log'], [...key, 'state'])
      for (let at = 0; at < state.length; at += pieceBytes)
        records.put([...key, 'state', at], state.subarray(at, at + pieceBytes))
      if (aside) records.put([...key, 'aside'], aside)
    })
  }

  gapOf(name: string): DocumentGap | null {
    return this.#directory.read((records) => readable<DocumentGap>(records, [...this.#key, 'gap', keyPartOf(name)]))
  }

  setGap(name: string, gap: DocumentGap | null): Promise<void> {
    const gaps = [...this.#key, 'gap']
    const key = [...gaps, keyPartOf(name)]
    return this.#directory.transact(key, (records) => {
      if (!gap) records.delete(key)
      else if (this.sizeOf(name) || records.count(key) > 0 || records.count(gaps) < gapsMax) records.put(key, gap)
    })
  }

  /** The new size counts at once, so that documents which are written together stay within a limit together. */
  async #write(head: Head & { name: string }, change: (records: Records, key: Key) => void): Promise<void> {
    const hash = keyPartOf(head.name)
    const before = this.#heads.get(hash)
    this.#heads.set(hash, head)
    try {
      await this.#directory.transact([...this.#key, 'data', hash], (records) => {
        change(records, [...this.#key, 'data', hash])
        records.put([...this.#key, 'head', hash], head)
      })
    } catch (error) {
      if (before) this.#heads.set(hash, before)
      else this.#heads.delete(hash)
      throw error
    }
    if (!before) this.#added()
  }

  get #heads(): Map<string, Head> {
    this.#known ??= this.#directory.read((records) => {
      const key = [...this.#key, 'head']
      const headOf = (hash: Key[number]): Head =>
        readable<Head>(records, [...key, hash]) ?? { name: null, state: 0, log: 0 }
      return new Map(records.children(key).map((hash) => [String(hash), headOf(hash)]))
    })
    return this.#known
  }
}

/** Null for a record with a wrong checksum. */
function readable<T>(records: Records, key: Key): T | null {
  try {
    return records.get<T>(key) ?? null
  } catch (error) {
    if (error instanceof StorageFault) return null
    throw error
  }
}

/** A channel carries no `Buffer`. */
function plain({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length)
}
