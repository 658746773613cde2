/** Takes over the unsent work of this browser's pages that have ended (X8). */
import type { Updates } from '../../client/documents/documents.js'
import type { EntryPeer } from '../../client/entry-peer.js'
import type { ComityError } from '../../client/errors.js'
import { type Mark, trackedKey } from '../../shared/unsent-marks.js'
import type { Marks } from './marks.js'

/** The log of a closed tab in another history is merged within this time, ms: its search and its merge (N4). */
const strayWithin = 8_000
/** The pause after a failed read of the disk, ms. */
const readAgainAfter = 5_000

export interface Heir {
  /** Counts a document on the disk as this page's work. `keepsDeleted` is undefined if no mark tells. */
  takeDocument(name: string, updates: Updates, keepsDeleted: boolean | undefined): Promise<void>
  /** Counts the log and the variables as this page's work. */
  worked(): void
  changed(): void
}

export class EarlierWork {
  /** Why a stored document cannot go out. */
  error: ComityError | undefined
  readonly #peer: EntryPeer
  readonly #marks: Marks
  readonly #heir: Heir
  /** The identities that this page has had. */
  readonly #peerIds = new Set<string>()
  /** By the key of a mark, when its log has surely been merged: ms of monotonic time. */
  readonly #mergedAt = new Map<string, number>()
  /** The documents of providers that have ended with edits which they never passed on. */
  readonly #left = new Map<string, boolean>()
  #isTaking = false
  #retryAt = 0

  constructor(peer: EntryPeer, marks: Marks, heir: Heir) {
    this.#peer = peer
    this.#marks = marks
    this.#heir = heir
  }

  /** True while the browser may have work that no living page sends. */
  get isDue(): boolean {
    const marks = this.#marks
    return !marks.isRead || marks.hasUntracked || this.#left.size > 0 || marks.others.some(({ isOrphan }) => isOrphan)
  }

  /** True if only this page's mark names some of that work. */
  get hasLeft(): boolean {
    return this.#left.size > 0
  }

  leave(document: string, keepsDeleted: boolean): void {
    this.#left.set(document, keepsDeleted)
  }

  /** `isReady`: the room has what this browser's logs have, and the page has the documents of the box. */
  look(isReady: boolean): void {
    this.#peerIds.add(this.#peer.peerId)
    if (!isReady || this.#isTaking || !this.#marks.isRead || this.#now < this.#retryAt) return
    const orphans = this.#marks.others.filter(
      ({ key, mark, isOrphan }) => isOrphan && !mark.waiting && this.#isMerged(key, mark),
    )
    if (orphans.length + this.#left.size === 0 && !this.#marks.hasUntracked) return
    this.#isTaking = true
    void this.#take(orphans)
      .catch((error) => {
        this.error = error
        this.#retryAt = this.#now + readAgainAfter
      })
      .then(() => {
        this.#isTaking = false
        this.#heir.changed()
      })
  }

  async #take(orphans: Marks['others']): Promise<void> {
    const { documents, variables } = this.#peer
    const [copies, { hasUntracked }, left] = [documents.copies(), this.#marks, [...this.#left]]
    const marked = new Map([...orphans.flatMap(({ mark }) => mark.documents), ...left])
    // A document that `clearData()` has deleted must not be created again.
    const stored = (await (hasUntracked || marked.size > 0 ? copies?.names() : [])) ?? []
    for (const name of stored) {
      if (!(hasUntracked || marked.has(name)) || this.#peer.connection.ended) continue
      await this.#heir.takeDocument(name, (await copies?.read(name)) ?? [], marked.get(name))
    }
    if (this.#peer.connection.ended) return
    if (orphans.length > 0) variables.checkDisk()
    if (orphans.length > 0 || (hasUntracked && variables.hadRoom)) this.#heir.worked()
    for (const { key } of orphans) this.#marks.adopt(key)
    if (hasUntracked) this.#marks.adopt(trackedKey)
    for (const [name] of left) this.#left.delete(name)
    this.error = undefined
  }

  /** The log of a closed tab may be in another history, and the worker finds it only after the room is ready. */
  #isMerged(key: string, { peerId, history }: Mark): boolean {
    const { members, connection, hasOtherLogs } = this.#peer
    const isHere = this.#peerIds.has(peerId) || members.some((member) => member.peerId === peerId)
    // The mark's peer may have been a learner, so that only a closed tab's log has its writes.
    if ((isHere && !hasOtherLogs) || history === undefined || history === connection.status?.history) return true
    const at = this.#mergedAt.get(key) ?? this.#now + strayWithin
    this.#mergedAt.set(key, at)
    return this.#now >= at
  }

  get #now(): number {
    return this.#peer.connection.clock.now().monotonic
  }
}
