/** One life of a page's peer: its part of the worker, an identity, the life lock, and links (L1, L3). */

import type { Goodbye, MemberRecord } from '../../../contract/messages.js'
import type { Claimed, Proposal } from '../../../contract/protocol.js'
import type { Failure } from '../../../shared/failure.js'
import { errorOf } from '../../error-of.js'
import { type Joining, localNameOf } from '../../options.js'
import type { RoomConnection } from '../connection/connection.js'
import type { OpenLinks, PageLinks, PagePlatform, PeerPort } from '../platform.js'
import type { PageRegistrar } from '../waiting/registrar.js'
import { GoodbyeNote } from './goodbye-note.js'

export interface StartedLife {
  readonly port: PeerPort
  readonly claimed: Claimed
  readonly openLinks: OpenLinks | null
}

export class PageLife {
  /** Closed when the life ends. */
  links: PageLinks | null = null
  /** The links of a first visit, while its worker loads. They have no owner yet, so they only tell what signaling shows. */
  early?: PageLinks
  /** The ids that the app has already, if its room has opened early (R4). */
  proposal: Proposal | undefined
  /** What the worker has prepared for the page's last moment (M1). */
  goodbyes: readonly Goodbye[] = []
  /** Null without a disk, and until this life has an identity. */
  note: GoodbyeNote | null = null
  /** Null without signaling servers. */
  registrar: PageRegistrar | null = null
  /** As this life's host has told them: empty while it has no log. Null until it has an identity. */
  members: readonly MemberRecord[] | null = null
  /** Failures of the network that wait for the end of the start. Null afterwards. */
  earlyFailures: Failure[] | null = []
  readonly #platform: PagePlatform
  #port: PeerPort | null = null
  #releaseLock: () => void = () => {}
  readonly #ended = new AbortController()

  constructor(platform: PagePlatform) {
    this.#platform = platform
  }

  /**
   * Starts a worker, claims an identity and takes the life lock. The identity is the one that this
   * tab had before, if it is free; a duplicated tab finds it taken (L1). Calls `onlost` if the
   * browser takes the life lock away.
   *
   * The life can end at any step. Then a worker or lock that comes later is given up at once, and
   * the promise may stay pending.
   */
  async start(joining: Joining, connection: RoomConnection, onlost: () => void): Promise<StartedLife> {
    const platform = this.#platform
    const { storage } = joining
    const room = localNameOf(joining)
    const checked = platform.siteStorage.check()
    const { signal } = this.#ended
    const { port, links, proposal } = await platform.startWorker(joining, connection, signal, this)
    this.#port = port
    // A closed port never answers, so the start stops at the claim.
    if (signal.aborted) this.end()
    const [claim] = await Promise.all([
      port.claim({ room, preferred: platform.recallIdentity(room), storage, ...(proposal && { proposal }) }),
      checked,
    ])
    if (!claim.ok) throw errorOf(claim.failure)
    const claimed = claim.value
    if (claimed.storage === 'indexeddb') platform.rememberIdentity(room, claimed.peerId)
    this.#releaseLock = await platform.beginLife(claimed, onlost, port.locks)
    const notes = claimed.storage === 'indexeddb' && platform.notes(room)
    if (notes) this.note = new GoodbyeNote(notes, claimed, port, connection)
    if (signal.aborted) this.end()
    return { port, claimed, openLinks: await links }
  }

  /** Writes the note, closes the links, tells the worker to end this life, and releases the life lock, all synchronously. */
  end(): void {
    this.#ended.abort()
    this.note?.end()
    this.links?.close()
    this.#port?.close()
    this.#releaseLock()
  }
}
