/** The users that were removed from each room (W6). `redis-script.ts` has the same rules. Time is an argument. */
import type { Removal } from '../protocol.js'

/** How long the pages of a removed user have to leave in order, ms: a hand-over and a change of voters. */
export const leaveWithinMs = 4_000
/** The removals that one room remembers. Each page gets them when it enters: about 40 KB at this number. */
export const removalsMax = 1_000
/** What a client of a removed user is told with its refusal. */
export const removedMessage = 'the server has removed this user from the room'

/** `endsAt`: the time of the cut on the backend's clock, ms. It also tells one removal of a user from the next. */
export interface StoredRemoval extends Removal {
  readonly endsAt: number
}

export type SavedRemovals = readonly (readonly [room: string, users: readonly string[]])[]

export class Removals {
  /** By room and user, the oldest first. */
  readonly #endsAt = new Map<string, Map<string, number>>()

  /** The cuts of `saved` are due. */
  constructor(saved: SavedRemovals = []) {
    for (const [room, users] of saved) this.#endsAt.set(room, new Map(users.map((user) => [user, 0])))
  }

  get saved(): SavedRemovals {
    return [...this.#endsAt].map(([room, users]) => [room, [...users.keys()]])
  }

  of(room: string, now: number): StoredRemoval[] {
    const users = [...(this.#endsAt.get(room) ?? [])]
    return users.map(([user, endsAt]) => ({ user, endsAt, ms: Math.max(0, Math.ceil(endsAt - now)) }))
  }

  add(room: string, user: string, now: number): void {
    const users = this.#endsAt.get(room) ?? new Map<string, number>()
    this.#endsAt.set(room, users)
    users.delete(user)
    users.set(user, now + leaveWithinMs)
    const [oldest = ''] = users.keys()
    if (users.size > removalsMax) users.delete(oldest)
  }

  /** Whether the user may enter: if it has no removal, or the one that ends at `lifts`, which is then deleted. */
  admit(room: string, user: string, lifts: number | undefined): boolean {
    const users = this.#endsAt.get(room)
    if (!users?.has(user)) return true
    if (users.get(user) !== lifts) return false
    users.delete(user)
    if (users.size === 0) this.#endsAt.delete(room)
    return true
  }
}
