/** The page's side of `room.unmerged` (N5). */
import type { UnmergedRecord } from '../host/carry/records.js'
import { decodeValue, type Value } from '../shared/value.js'
import type { Loadable } from './observable.js'
import type { RoomConnection } from './page/connection.js'
import type { Scope } from './scope.js'

/** A write that a merge has not carried into the room. */
export interface Unmerged {
  /** For `room.dismiss`. The same after a reload, and in other browsers that list this write. */
  readonly id: string
  readonly kind: 'key' | 'deletion' | 'counter'
  /** The key, or the name of the counter. */
  readonly key: string
  /** What the key or counter had in the history that ended. Absent for a deletion. */
  readonly value?: Value
  /**
   * - `changed`: the other history has set or deleted the key too.
   * - `conditional`: the write relied on a state that may differ now, as a transaction or a counter does.
   * - `limit`: the store is full.
   * - `pending`: the write is carried, or gets another reason, as soon as its lock is free and the
   *   room has machine version 4.
   */
  readonly reason: 'changed' | 'conditional' | 'limit' | 'pending'
}

/** Time that a page has to look at `room.unmerged` before the console warns, ms: enough for a first render. */
const warnAfter = 3_000

export class PageUnmerged {
  /** Null until the worker has read the disk. */
  #list: readonly Unmerged[] | null = null
  readonly #feeds = new Set<(list: readonly Unmerged[]) => void>()

  constructor(connection: RoomConnection, warn: (text: string) => void) {
    connection.listen({
      merges: ({ unmerged }) => {
        if (!this.#update(unmerged)) return
        connection.clock.after(warnAfter, () => {
          const count = this.#list?.length
          if (count && this.#feeds.size === 0 && !connection.ended)
            warn(`has ${count} unmerged writes. Show room.unmerged to the user, then call room.dismiss().`)
        })
      },
    })
  }

  observe(scope: Scope): Loadable<readonly Unmerged[]> {
    return scope.observe<readonly Unmerged[]>('unmerged', [], (value) => {
      const feed = (list: readonly Unmerged[]): void => value.set(list)
      if (this.#list) feed(this.#list)
      this.#feeds.add(feed)
      return () => this.#feeds.delete(feed)
    })
  }

  /** Returns true if a write is new in the list. Writes that stay keep their objects. */
  #update(records: readonly UnmergedRecord[]): boolean {
    const before = new Map(this.#list?.map((item) => [item.id, item]))
    const list = records.flatMap(({ id, kind, key, value, reason }): Unmerged[] => {
      const known = before.get(id)
      if (reason === 'dismissed') return []
      return [known?.reason === reason ? known : { id, kind, key, ...(value && { value: decodeValue(value) }), reason }]
    })
    list.sort((a, b) => Number(a.reason === 'pending') - Number(b.reason === 'pending'))
    const hasNews = list.some((item) => before.get(item.id) !== item)
    if (!hasNews && list.length === this.#list?.length) return false
    this.#list = list
    for (const feed of [...this.#feeds]) feed(list)
    return hasNews
  }
}
