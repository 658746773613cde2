/** The contract of a keeper's disk for the Yjs documents of one room. A document is a state and a log of later updates. */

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
}
