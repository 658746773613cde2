/**
 * Finds logs of closed tabs that belong to another history than this tab, and reopens them. They
 * may have writes that no other log has. As residents they meet this history, and merge (N4).
 */
import { membersOf } from '../raft/configuration.js'
import type { Clock } from '../shared/instant.js'
import type { Lineage } from '../storage/storage.js'
import type { OwnHost, Residents } from './adopt.js'
import type { CleanupStore } from './cleanup.js'

/** The disk is searched when a history has had a leader for this long, ms, so that a join is not slowed. */
const searchAfter = 2_000

export class StrayLogs {
  readonly #store: CleanupStore
  readonly #residents: Pick<Residents, 'reopen'>
  readonly #clock: Clock
  #lineage: Lineage | null = null
  #searched: Lineage | null = null
  /** When the search for that history is due, ms of monotonic time. Null once it has begun. */
  #dueAt: number | null = null

  constructor(store: CleanupStore, residents: Pick<Residents, 'reopen'>, clock: Clock) {
    this.#store = store
    this.#residents = residents
    this.#clock = clock
  }

  /** True if the search for that history has ended. */
  hasSearched(lineage: Lineage | null): boolean {
    return lineage === this.#searched
  }

  /** Searches once for each history of this tab. */
  async look({ lineage, status }: Pick<OwnHost, 'status'> & { readonly lineage: Lineage | null }): Promise<void> {
    if (!lineage || status.leader === null) return
    const now = this.#clock.now().monotonic
    if (lineage !== this.#lineage) this.#dueAt = now + searchAfter
    this.#lineage = lineage
    if (this.#dueAt === null || now < this.#dueAt) return
    this.#dueAt = null
    const members = membersOf(status.configuration)
    const others = (await this.#store.list()).map(({ peerId }) => peerId).filter((peerId) => !members.includes(peerId))
    const isStray = async (peerId: string): Promise<boolean> => {
      const { lineage: its, lastIndex } = await this.#store.remains(peerId)
      return lastIndex > 0 && (its?.roomId !== lineage.roomId || its.forkId !== lineage.forkId)
    }
    if (await this.#residents.reopen(others, isStray)) this.#searched = lineage
    else this.#dueAt = now
  }
}
