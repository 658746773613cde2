/** One stretch of time in which a provider exchanges its document and its awareness, and the flushes of that time. */

import {
  type Awareness,
  applyAwarenessUpdate,
  encodeAwarenessUpdate,
  modifyAwarenessUpdate,
  removeAwarenessStates,
} from 'y-protocols/awareness'
import { unlessAborted } from '../client/aborted.js'
import type { EntryPeer } from '../client/entry-peer.js'
import { ComityError } from '../client/errors.js'
import { Audience, type Flushed } from './audience.js'
import { AwarenessSync, awarenessPrefix } from './awareness-sync.js'
import { contentOf, frozenContentOf } from './content.js'
import { yjs } from './packages.js'
import { PeerChannel } from './peer-channel.js'

export interface ConnectionOptions {
  readonly peer: EntryPeer
  readonly name: string
  readonly awareness: Awareness
  /** The provider, which is the origin of all changes that come from other pages. */
  readonly origin: object
  /** `document.isAnswered` may have changed. */
  show(): void
  fail(error: ComityError): void
  /** Passes an awareness update to the other providers of this page. */
  tellPage(update: Uint8Array): void
}

const protocol = { applyAwarenessUpdate, encodeAwarenessUpdate, modifyAwarenessUpdate, removeAwarenessStates }
/** The longest flush of a destroyed provider, ms. It outlasts the 10 s for which a silent page keeps its stream. */
const lastFlushWithin = 15_000

export class Connection {
  readonly document: Audience
  readonly awareness: AwarenessSync
  readonly #options: ConnectionOptions
  /** The document's part may outlive that of awareness, for a last flush. */
  readonly #ends = { document: new AbortController(), awareness: new AbortController() }
  /** Each with what ends it. Node warns of more than ten listeners on one signal, so they share none. */
  readonly #flushes = new Map<Promise<Flushed>, AbortController>()

  /** Throws `LimitExceededError` if the page listens to too many channels. */
  constructor(options: ConnectionOptions) {
    const { peer, name, awareness, origin, show, tellPage } = options
    const { clock, channels } = peer.connection
    this.#options = options
    const { signal } = this.#ends.awareness
    // A last flush tells by itself what has become of the edits.
    const shared = { name, clock, fail: (error: ComityError) => signal.aborted || options.fail(error) }
    try {
      const content = contentOf(yjs, awareness.doc, origin)
      this.document = new Audience({ ...shared, yjs, content, signal: this.#ends.document.signal }, peer, show)
      const cursors = new PeerChannel<Uint8Array>(channels, awarenessPrefix + name, signal)
      this.awareness = new AwarenessSync({ ...shared, origin, signal, protocol }, cursors, awareness, tellPage)
    } catch (error) {
      this.close(error)
      throw error
    }
  }

  get isFlushing(): boolean {
    return this.#flushes.size > 0
  }

  /** As `ComityProvider.flush`. */
  async flush(signal?: AbortSignal): Promise<Flushed> {
    const ended = new AbortController()
    const end = (): void => ended.abort(signal?.reason)
    signal?.addEventListener('abort', end)
    const flushed = unlessAborted(this.document.flush(ended.signal), ended.signal)
    this.#flushes.set(flushed, ended)
    try {
      return await flushed
    } finally {
      this.#flushes.delete(flushed)
      signal?.removeEventListener('abort', end)
    }
  }

  /** The flushes under way reject with `reason`. */
  close(reason?: unknown): void {
    this.#ends.awareness.abort()
    for (const ended of this.#flushes.values()) ended.abort(reason)
    this.#ends.document.abort()
  }

  /**
   * Closes once the others have the document as it is now, since the app may go on to change it.
   * `leave()` waits for that. The console hears if it fails.
   */
  closeAfterFlush(): Promise<Flushed> {
    const { peer, name, awareness } = this.#options
    const { connection, documents } = peer
    this.#ends.awareness.abort()
    this.document.freeze(frozenContentOf(yjs, awareness.doc))
    const timer = connection.clock.after(lastFlushWithin, () => {
      const text = `no confirmation came within ${lastFlushWithin / 1_000} s. Await provider.flush() before destroy() or leave()`
      this.close(new ComityError('conflict', text))
    })
    const stop = connection.listen({ ended: (error) => this.close(error) })
    const flushed = this.flush()
    flushed.catch(({ message }: Error) =>
      peer.warn(
        `has closed the Yjs document ${JSON.stringify(name)}, whose last edits may not have arrived: ${message}`,
      ),
    )
    const closed = Promise.allSettled(this.#flushes.keys()).then(() => {
      timer.cancel()
      stop()
      this.close()
      documents.closing.delete(closed)
    })
    documents.closing.add(closed)
    return flushed
  }
}
