/**
 * The names of the rooms that a keeper has stored (M7). They outlive the keeper's connection, so that no page founds
 * such a room again while the keeper is down. `redis-script.ts` has the same rules.
 */
import type { SignalingLimits } from '../server/limits.js'

/** `browserId` and the network `address` are those of the keeper that registered the room last. */
export type KeptName = readonly [name: string, browserId: string, address: string]

/** What a page is told that would found such a room. */
export const keptMessage =
  "a keeper has stored this room, and no member that has it is online. The server's operator can start that keeper, or free the name with `comity free`"

/** A page that may not found a kept room asks again after this long, ms. People barely notice that delay. */
export const foundAgainAfter = 2_000

type Limits = Pick<SignalingLimits, 'rooms' | 'roomsPerAddress'>

export class KeptNames {
  readonly #limits: Limits
  /** By name, the oldest first. */
  readonly #entries = new Map<string, KeptName>()
  /** The names of each address, the oldest first. */
  readonly #namesOf = new Map<string, Set<string>>()

  constructor(limits: Limits, entries: readonly KeptName[] = []) {
    this.#limits = limits
    for (const entry of entries) this.add(entry)
  }

  /** The oldest first. */
  get all(): KeptName[] {
    return [...this.#entries.values()]
  }

  /** The browser id of the room's keeper, or undefined if the name is free. */
  keeperOf(name: string): string | undefined {
    return this.#entries.get(name)?.[1]
  }

  /**
   * Any program may say that it is a keeper. So an address has no more names than it may have rooms, and on a full
   * server the address with the most names loses its oldest.
   */
  add(entry: KeptName): void {
    const [name, , address] = entry
    this.delete(name)
    const own = (this.#namesOf.get(address) ?? new Set<string>()).add(name)
    this.#namesOf.set(address, own)
    this.#entries.set(name, entry)
    const isOverOwn = own.size > this.#limits.roomsPerAddress
    if (!isOverOwn && this.#entries.size <= this.#limits.rooms) return
    let most = own
    if (!isOverOwn) for (const names of this.#namesOf.values()) if (names.size > most.size) most = names
    const [oldest = name] = most
    this.delete(oldest)
  }

  delete(name: string): void {
    const address = this.#entries.get(name)?.[2]
    if (address === undefined) return
    this.#entries.delete(name)
    const names = this.#namesOf.get(address)
    names?.delete(name)
    if (names?.size === 0) this.#namesOf.delete(address)
  }
}
