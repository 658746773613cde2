/** What the rooms of one keeper share for their Yjs documents: the package `yjs`, the limits and the counts. */
import { checkText } from '../client/arguments.js'
import { StorageError } from '../client/errors.js'
import type { PagePeer } from '../client/page/peer.js'
import { nameMax } from '../guests/limits.js'
import { loadFaultOf, requireFeatures } from '../shared/optional-package.js'
import type { Directory } from '../storage/lmdb/directory.js'
import { countDocuments, LmdbDocuments } from '../storage/lmdb/documents.js'
import { type DocumentLimits, documentBytesMax, type KeeperYjs } from './kept-document.js'
import { KeptDocuments, type KeptDocumentsOptions } from './kept-documents.js'
import { type HeldDocument, KeptProvider, type KeptProviderOptions } from './kept-provider.js'

/** One export holds the documents of a room at these limits, beside a large store. */
export const defaultDocumentLimits: DocumentLimits = { documents: 1_000, documentBytes: documentBytesMax }

export interface KeeperDocumentsOptions extends Pick<KeptDocumentsOptions, 'limits' | 'reachedLimit'> {
  readonly yjs: KeeperYjs
}

export interface DocumentMetrics {
  readonly keptDocuments: number
  readonly keptOpenDocuments: number
  readonly keptRefusedDocuments: number
}

/** The documents of one peer of the keeper. */
export interface PeerDocuments {
  /** As `ServedRoom.document`. */
  open(name: string): Promise<KeptProvider>
  /** As `KeptDocuments.endPace`. */
  endPace(): void
  /** Ends the keeping. Resolves after the last writes. */
  close(): Promise<void>
}

export class KeeperDocuments {
  readonly #directory: Directory
  readonly #options: KeeperDocumentsOptions
  readonly #rooms = new Set<KeptDocuments>()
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

  /** Keeps the documents of the peer's room. With `isPaced` it gets keys together and no cursors, until a guest comes. */
  serve({ connection, localName }: PagePeer, log: (text: string) => void, isPaced = false): PeerDocuments {
    const room = new KeptDocuments({
      ...this.#options,
      channels: connection.channels,
      clock: connection.clock,
      storage: new LmdbDocuments(this.#directory, localName, () => this.#stored++),
      isPaced,
      loadYjs: async () => this.#options.yjs,
      log,
      onRefused: () => this.#refused++,
    })
    this.#rooms.add(room)
    const endPace = (): void => room.endPace()
    const providers = new WeakMap<HeldDocument, KeptProvider>()
    const open = async (name: string): Promise<KeptProvider> => {
      checkText(name, 'name', 'documentName', nameMax)
      const protocol = await loadAwareness()
      const held = protocol && (await room.hold(name))
      if (!held)
        throw new StorageError(
          'document() needs an open room and a package: run `npm install y-protocols`',
          'unavailable',
        )
      const { channels, clock } = connection
      const fail = ({ message }: Error): void => log(`reports: ${message}`)
      const provider =
        providers.get(held) ??
        new KeptProvider(held, { name, protocol, channels, clock, fail, defersCursors: isPaced, onFollowed: endPace })
      providers.set(held, provider)
      return provider
    }
    return { open, endPace, close: () => room.close().finally(() => this.#rooms.delete(room)) }
  }
}

/** Rejects with a `StorageError` that names the remedy. A keeper that started without the package would lose documents. */
export async function loadYjs(): Promise<KeeperYjs> {
  try {
    const yjs = await import('yjs')
    requireFeatures('yjs', '13.5.28', { decodeUpdate: yjs.decodeUpdate })
    return yjs
  } catch (cause) {
    const remedy = loadFaultOf('yjs', cause)?.message ?? 'run `npm install yjs`'
    throw new StorageError(`a keeper stores Yjs documents too: ${remedy}`, 'unavailable')
  }
}

/** Null without the package. A bundler accepts a missing one only inside `try`. */
async function loadAwareness(): Promise<KeptProviderOptions['protocol'] | null> {
  try {
    return await import('y-protocols/awareness')
  } catch {
    return null
  }
}
