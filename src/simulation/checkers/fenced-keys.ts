import type { LockMode } from '../../machine/lock/command.js'
import { decodeValue, type Value } from '../../shared/value.js'
import type { World } from '../doubles/world.js'
import type { TrueChange } from './changes.js'
import type { LockChecker } from './locks.js'

/** The prefix of keys that are only written under a fence. Each key is named after its lock. */
export const fencedPrefix = 'fenced '

/** The value of such a key. */
export type FencedValue = { readonly token: number; readonly mode: LockMode; readonly write: number }

/**
 * Checks T1 and T2 only by the store's content: each value contains the token under which it was
 * written.
 */
export class FencedKeys {
  readonly #world: World
  readonly #locks: LockChecker
  /** The newest token of an exclusive holder, by name. */
  readonly #newestAlone = new Map<string, number>()
  readonly #newest = new Map<string, number>()

  constructor(world: World, locks: LockChecker) {
    this.#world = world
    this.#locks = locks
  }

  changed(changes: readonly TrueChange[]): void {
    for (const { key, now, revision } of changes)
      if (now && key.startsWith(fencedPrefix))
        this.#written(key.slice(fencedPrefix.length), fencedValue(decodeValue(now.value)), revision)
  }

  /**
   * Pages that share a lock may write in any order. After a write of an exclusive holder, no write
   * under an older token may follow. An exclusive holder's own token must be the newest.
   */
  #written(name: string, { token, mode }: FencedValue, index: number): void {
    const newest = (mode === 'exclusive' ? this.#newest : this.#newestAlone).get(name) ?? 0
    if (token < newest)
      this.#world.convict('fence', `entry ${index} was written under ${name} ${token}, after ${newest}`)
    if (!this.#locks.passes(name, token))
      this.#world.convict('fence', `entry ${index} was written under ${name} ${token}, which is not held`)
    this.#newest.set(name, Math.max(this.#newest.get(name) ?? 0, token))
    if (mode === 'exclusive') this.#newestAlone.set(name, token)
  }
}

function fencedValue(value: Value): FencedValue {
  return value as FencedValue
}
