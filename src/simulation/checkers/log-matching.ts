import type { Entry } from '../../raft/entry.js'
import type { Status } from '../../raft/ready.js'
import type { HostRecord } from '../doubles/worker.js'
import type { World } from '../doubles/world.js'
import { historyKey } from '../history-key.js'
import { hashOf } from './log.js'

/**
 * Log matching (Raft paper 5.3) in all logs, including entries that are not committed. An entry of
 * one index and term is the same everywhere, and so is the term of the entry before it. This makes
 * whole logs equal up to each entry that they share.
 */
export class LogMatchingChecker {
  readonly #world: World
  /** The term of the previous entry, by index, term and history. */
  readonly #previous = new Map<string, number>()
  /** The hash of the entry, by index, term and history. */
  readonly #contents = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  /** Checks a core's log after a change. Earlier entries were checked before. */
  check({ self, host }: HostRecord, before: Status | undefined, now: Status): void {
    const isSame = before && before.lastIndex === now.lastIndex && before.lastTerm === now.lastTerm
    if (isSame) return
    const isLonger = before && host.entryTerm(before.lastIndex) === before.lastTerm
    const from = Math.max(now.firstIndex, (isLonger ? before.lastIndex : (before?.commitIndex ?? 0)) + 1)
    const history = host.lineage ? historyKey(host.lineage) : ''
    for (let index = from; index <= now.lastIndex; index++) {
      const term = host.entryTerm(index)
      // The entry before the first one is compacted.
      const previous = index === 1 ? 0 : host.entryTerm(index - 1)
      if (term === null || previous === null) continue
      const key = `${index} ${term} ${history}`
      const known = this.#previous.get(key)
      if (known === undefined) this.#previous.set(key, previous)
      else if (known !== previous) this.#report(self.peerId, index, term, `behind term ${previous}, elsewhere ${known}`)
    }
  }

  /** A peer writes these entries to its disk. */
  written(peerId: string, history: string, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const { index, term } = entry
      const hash = hashOf(entry)
      const key = `${index} ${term} ${history}`
      const known = this.#contents.get(key)
      if (known === undefined) this.#contents.set(key, hash)
      else if (known !== hash) this.#report(peerId, index, term, 'another one than elsewhere')
    }
  }

  #report(peerId: string, index: number, term: number, what: string): void {
    this.#world.convict('log-matching', `${peerId} has an entry ${index} of term ${term} that is ${what}`)
  }
}
