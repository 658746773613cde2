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

/** A new tab waits this long at most for the other logs of its browser, ms: a merge of a closed tab's log, and a reserve. */
const mergedWithin = 6_000
/** Time between two looks meanwhile, ms: a fraction of a merge. */
const mergeLookEvery = 200

type Own = Pick<OwnHost, 'isHeard'> & { readonly lineage: Lineage | null }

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
    if (await this.#residents.reopen(others, (peerId) => this.#isStray(peerId, lineage))) this.#searched = lineage
    else this.#dueAt = now
  }

  /**
   * Resolves when no log of this browser, open or closed, is in another history than that host. Its page would else
   * write over what its own browser has written there. Never rejects, and does not wait long for a frozen tab.
   */
  merged(host: Own): Promise<void> {
    return new Promise((resolve) => {
      let isOver = false
      const end = (): void => {
        isOver = true
        resolve(timer.cancel())
      }
      const timer = this.#clock.after(mergedWithin, end)
      const look = async (): Promise<unknown> => {
        const strays: string[] = []
        for (const { peerId } of await this.#store.list())
          if (!host.isHeard(peerId, mergedWithin) && (await this.#isStray(peerId, host.lineage))) strays.push(peerId)
        if (strays.length === 0 || isOver) return end()
        await this.#residents.reopen(strays, async () => true)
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
