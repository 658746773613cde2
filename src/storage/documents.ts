/** The contract of a keeper's disk for the Yjs documents of one room. A document is a state and a log of later updates. */
import type { Fault } from '../shared/documents.js'

export interface StoredDocument {
  /** The state first. Of a damaged document, the updates that could be read. */
  readonly updates: readonly Uint8Array[]
  readonly isDamaged: boolean
}

/** The bytes that a document takes on the disk. */
export interface DocumentSize {
  readonly state: number
  readonly log: number
}

/** Edits that pages have, and that the keeper could not store. */
export interface DocumentGap {
  readonly cause: Fault
  /** The state vector of a document with those edits: a clock for each Yjs client. */
  readonly clocks: ReadonlyMap<number, number>
  /** The id of an item that the last refused deletion has removed, since a state vector misses deletions. */
  readonly deleted: { readonly client: number; readonly clock: number } | null
}

/** Reads throw a `StorageFault`, and writes reject with one. A write resolves when it is flushed, and is whole or absent. */
export interface DocumentStorage {
  /** Of all documents together, bytes. */
  readonly bytes: number
  readonly count: number
  /** Null stands for a document whose name is damaged. */
  names(): readonly (string | null)[]
  /** Null if the document is not stored. */
  sizeOf(name: string): DocumentSize | null
  read(name: string): StoredDocument
  /** The bytes by which `append` lets the log grow. */
  costOf(updates: readonly Uint8Array[]): number
  /** The document has a state already. */
  append(name: string, updates: readonly Uint8Array[]): Promise<void>
  /** Empties the log. `aside`: updates of a damaged document, which stay on the disk and are not read again. */
  replace(name: string, state: Uint8Array, aside?: readonly Uint8Array[]): Promise<void>
  /** A document that is not stored may have a gap too. */
  gapOf(name: string): DocumentGap | null
  /** Null deletes the gap. Gaps count towards no limit, but a room with very many takes none for a further unstored document. */
  setGap(name: string, gap: DocumentGap | null): Promise<void>
}
