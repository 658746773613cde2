/**
 * Finds logs of closed tabs that belong to another history than this tab, and reopens them. They
 * may have writes that no other log has. As residents they meet this history, and merge (N4).
 * The same holds for a tab that stands still with unsent work.
 */
import type { Notice } from '../contract/messages.js'
import { membersOf } from '../raft/configuration.js'
import type { Clock } from '../shared/instant.js'
import type { Lineage } from '../storage/storage.js'
import type { OwnHost, Residents } from './adopt.js'
import type { CleanupStore } from './cleanup.js'

/** The disk is searched when a history has had a leader for this long, ms, so that a join is not slowed. */
const searchAfter = 2_000

/** A new tab waits this long at most for the other logs of its browser, ms: a merge of a closed tab's log, and a reserve. */
const mergedWithin = 6_000
/** It waits this much longer for a marked log, ms. The takeover of a tab that stands still takes the first 6 s. */
const markedWithin = 3_000
/** Time between two looks meanwhile, ms: a fraction of a merge. */
const mergeLookEvery = 200

type Marks = Omit<Extract<Notice, { type: 'marks' }>, 'type'>
type Own = Pick<OwnHost, 'isHeard'> & { readonly lineage: Lineage | null }

export class StrayLogs {
  readonly #store: CleanupStore
  readonly #residents: Pick<Residents, 'reopen' | 'has'>
  readonly #clock: Clock
  #lineage: Lineage | null = null
  #searched: Lineage | null = null
  /** When the search for that history is due, ms of monotonic time. Null once it has begun. */
  #dueAt: number | null = null
  #marks: Marks = { peerIds: [], hasRest: false }

  constructor(store: CleanupStore, residents: Pick<Residents, 'reopen' | 'has'>, clock: Clock) {
    this.#store = store
    this.#residents = residents
    this.#clock = clock
  }

  /** True if the search for that history has ended. */
  hasSearched(lineage: Lineage | null): boolean {
    return lineage === this.#searched
  }

  /** Returns true if a further log has a mark, so that a search is due. */
  noteMarks(marks: Marks): boolean {
    const isNews = marks.peerIds.length > this.#marks.peerIds.length
    this.#marks = marks
    if (isNews) this.#lineage = this.#searched = null
    return isNews
  }

  /** Searches once for each history of this tab. */
  async look({ lineage, status }: Pick<OwnHost, 'status'> & { readonly lineage: Lineage | null }): Promise<void> {
    if (!lineage || status.leader === null) return
    const now = this.#clock.now().monotonic
    if (lineage !== this.#lineage) this.#dueAt = now + searchAfter
    this.#lineage = lineage
    if (this.#dueAt === null || now < this.#dueAt) return
    this.#dueAt = null
    const members = membersOf(status.configuration).filter((peerId) => !this.#marks.peerIds.includes(peerId))
    const others = (await this.#store.list()).map(({ peerId }) => peerId).filter((peerId) => !members.includes(peerId))
    const isStray = (peerId: string): Promise<boolean> => this.#isStray(peerId, lineage)
    if (await this.#residents.reopen(others, isStray, this.#marks.peerIds)) this.#searched = lineage
    else this.#dueAt = now
  }

  /**
   * Resolves when no log of this browser, open or closed, is in another history than that host. Its page would else
   * write over what its own browser has written there. Never rejects. It does not wait for an open tab whose
   * work the box has, and not long for any other.
   */
  merged(host: Own): Promise<void> {
    return new Promise((resolve) => {
      let isOver = false
      const end = (): void => {
        isOver = true
        resolve(timer.cancel())
      }
      let timer = this.#clock.after(mergedWithin, () => {
        timer = this.#clock.after(this.#marks.peerIds.length > 0 ? markedWithin : 0, end)
      })
      const look = async (): Promise<unknown> => {
        const strays: string[] = []
        for (const { peerId } of await this.#store.list())
          if (!host.isHeard(peerId, mergedWithin) && (await this.#isStray(peerId, host.lineage))) strays.push(peerId)
        if (strays.length === 0 || isOver) return end()
        const { peerIds, hasRest } = this.#marks
        const isSilent = (peerId: string): boolean => !host.isHeard(peerId, mergedWithin)
        const isAwaited = (peerId: string): boolean => peerIds.includes(peerId) || this.#residents.has(peerId)
        if ((await this.#residents.reopen(strays, isSilent, peerIds)) && hasRest && !strays.some(isAwaited))
          return end()
        return this.#clock.after(mergeLookEvery, () => look().catch(end))
      }
      look().catch(end)
    })
  }

  async #isStray(peerId: string, lineage: Lineage | null): Promise<boolean> {
    const { lineage: its, lastIndex } = await this.#store.remains(peerId)
    return lastIndex > 0 && (its?.roomId !== lineage?.roomId || its?.forkId !== lineage?.forkId)
  }
}
