/** What the rooms of one keeper share for their Yjs documents: the package `yjs`, the limits and the counts. */
import type { PagePeer } from '../client/page/peer.js'
import { loadFaultOf, requireFeatures } from '../shared/optional-package.js'
import type { Directory } from '../storage/lmdb/directory.js'
import { countDocuments, LmdbDocuments } from '../storage/lmdb/documents.js'
import { type DocumentLimits, documentBytesMax, type KeeperYjs } from '../yjs/kept-document.js'
import { KeptDocuments, type KeptDocumentsOptions } from '../yjs/kept-documents.js'

/** One export holds the documents of a room at these limits, beside a large store. */
export const defaultDocumentLimits: DocumentLimits = { documents: 1_000, documentBytes: documentBytesMax }

export interface KeeperDocumentsOptions extends Pick<KeptDocumentsOptions, 'limits' | 'reachedLimit'> {
  /** Gets a line that is about the whole keeper. */
  log(line: string): void
}

export interface DocumentMetrics {
  readonly keptDocuments: number
  readonly keptOpenDocuments: number
  readonly keptRefusedDocuments: number
}

export class KeeperDocuments {
  readonly #directory: Directory
  readonly #options: KeeperDocumentsOptions
  readonly #rooms = new Set<KeptDocuments>()
  #yjs: Promise<KeeperYjs | null> | undefined
  #stored: number
  #refused = 0

  /** Throws a `StorageFault`. */
  constructor(directory: Directory, options: KeeperDocumentsOptions) {
    this.#directory = directory
    this.#options = options
    this.#stored = directory.read(countDocuments)
  }

  metrics(): DocumentMetrics {
    const open = [...this.#rooms].reduce((sum, { openCount }) => sum + openCount, 0)
    return { keptDocuments: this.#stored, keptOpenDocuments: open, keptRefusedDocuments: this.#refused }
  }

  /** Keeps the documents of the peer's room. Returns a function that ends this, and resolves after the last writes. */
  serve({ connection, localName }: PagePeer, log: (text: string) => void): () => Promise<void> {
    const room = new KeptDocuments({
      ...this.#options,
      channels: connection.channels,
      clock: connection.clock,
      storage: new LmdbDocuments(this.#directory, localName, () => this.#stored++),
      loadYjs: () => (this.#yjs ??= this.#loadYjs()),
      log,
      onRefused: () => this.#refused++,
    })
    this.#rooms.add(room)
    return () => room.close().finally(() => this.#rooms.delete(room))
  }

  /** Runs when a page first opens a document, so that other apps need no `yjs` and hear nothing of it. */
  async #loadYjs(): Promise<KeeperYjs | null> {
    try {
      const yjs = await import('yjs')
      requireFeatures('yjs', '13.5.28', { decodeUpdate: yjs.decodeUpdate })
      return yjs
    } catch (cause) {
      const remedy = loadFaultOf('yjs', cause)?.message ?? 'run `npm install yjs`'
      this.#options.log(`Yjs documents are not kept: ${remedy}, and start the keeper again`)
      return null
    }
  }
}
