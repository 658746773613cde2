/** Finds the changes of the users that are online, for the option `online`. */
import type { Room } from '../client/room.js'
import type { Clock, Timer } from '../shared/instant.js'

/** A user counts as gone this long after its last session has ended, ms. A reload on a phone takes less. */
const goneAfter = 5_000
/** Each member reports a change this much later than the one before it, ms, so that mostly one page writes. */
const stagger = 200

export interface OnlinePort {
  readonly room: Pick<Room, 'members' | 'status'>
  readonly clock: Clock
  /** The users as the game has them. Null while this page cannot report a change. */
  known(): readonly string[] | null
  report(users: string[]): void
}

export class OnlineWatch {
  readonly #port: OnlinePort
  /** Since when each user of the game has no session, ms of monotonic time. */
  #missing = new Map<string, number>()
  /** Since when the users differ from those of the game. */
  #changedAt: number | null = null
  #timer: Timer | undefined

  constructor(port: OnlinePort) {
    this.#port = port
  }

  /** Called when the members, the room's status or the game have changed. */
  look(): void {
    const { room, clock, report } = this.#port
    const known = this.#port.known()
    this.#timer?.cancel()
    // Without a majority the members are out of date.
    if (room.status !== 'ready') this.#missing.clear()
    if (room.status !== 'ready' || !known) return
    const now = clock.now().monotonic
    const pages = room.members.current.filter(({ user, keeper }) => user !== undefined && !keeper)
    const present = pages.map(({ user = '' }) => user)
    const missing = known.filter((user) => !present.includes(user))
    this.#missing = new Map(missing.map((user) => [user, this.#missing.get(user) ?? now]))
    const goneAt = (user: string): number => (this.#missing.get(user) ?? Infinity) + goneAfter
    const users = [...new Set([...known.filter((user) => goneAt(user) > now), ...present])]
    const isChanged = users.length !== known.length || users.some((user, i) => user !== known[i])
    this.#changedAt = isChanged ? (this.#changedAt ?? now) : null
    const place = pages.filter(({ connected }) => connected).findIndex(({ self }) => self)
    const at = this.#changedAt === null ? Math.min(...missing.map(goneAt)) : this.#changedAt + place * stagger
    if (at <= now) {
      this.#changedAt = null
      report(users)
    } else if (at < Infinity) this.#timer = clock.after(at - now, () => this.look())
  }

  stop(): void {
    this.#timer?.cancel()
  }
}
