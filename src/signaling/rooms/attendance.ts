/**
 * The browsers that are in each room, and those that have yet to dial again after a restart or an outage (X2).
 * Until they have, a room's list of peers may lack the holder of a lock. Time is an argument.
 */
import { createHash } from 'node:crypto'
import { backOffMaxMs, dialMs } from '../client/dial-times.js'
import { meetsGuests } from '../protocol.js'
import type { SavedRooms } from './state-file.js'

/** A page has dialed a server that is back within this time, ms: its longest back-off, and one dial. */
export const dialAgainMs = backOffMaxMs + dialMs
/** The broken connections that are remembered: twice those of a full server, which all break when it closes. */
const brokenMax = 10_000
/** Stands for the browsers of a room of which a state file has only the id, as those up to 0.10.0 do. */
const unknownBrowsers = '*'

/** `browser` is a hash of the room's name and the browser's id. */
export type Attendee = readonly [room: string, browser: string]

/** A browser in a room. */
export interface Seated {
  readonly room: string
  readonly browserId: string
}

export class Attendance {
  readonly #sureAt: number
  /** By room and `browser`: the time until which it is awaited. */
  readonly #awaited = new Map<string, Map<string, number>>()
  /** Set if nothing is known of the previous run. Only the rooms that were founded since are sure then. */
  #founded: Set<string> | null
  readonly #present = new Map<Seated, Attendee>()
  /** By `browser`, the oldest first. A server's sockets may break a moment before it saves for the last time. */
  readonly #broken = new Map<string, { readonly attendee: Attendee; readonly at: number }>()

  /** `before`: the result of the previous run's `save`, or null if that run is unknown. */
  constructor(before: readonly Attendee[] | null, now: number) {
    this.#sureAt = now + dialAgainMs
    this.#founded = before ? null : new Set()
    for (const attendee of before ?? []) this.#await(attendee, this.#sureAt)
  }

  /** One page stands for its browser, since tabs find each other without a server. So a reload waits for nothing. */
  enter(member: Seated): void {
    const { room, browserId } = member
    if (meetsGuests(browserId)) return
    const browser = hashOf(member)
    this.#present.set(member, [room, browser])
    this.#awaited.get(room)?.delete(browser)
    this.#broken.delete(browser)
  }

  leave(member: Seated, isGoodbye: boolean, now: number): void {
    const attendee = this.#present.get(member)
    this.#present.delete(member)
    if (attendee && !isGoodbye) {
      this.#broken.delete(attendee[1])
      this.#broken.set(attendee[1], { attendee, at: now })
    }
    this.#expire(now)
  }

  /** The room is unsure until that time, or until this browser is back. A later call replaces the time. */
  awaitBrowser(member: Seated, until: number): void {
    if (!meetsGuests(member.browserId)) this.#await([member.room, hashOf(member)], until)
  }

  /** A page has founded this room anew. */
  founded(room: string): void {
    this.#founded?.add(room)
  }

  /** For how long the room's list of peers may still lack a page, ms. 0 if it is complete. */
  unsureMs(room: string, now: number): number {
    this.#expire(now)
    const blankUntil = this.#founded && !this.#founded.has(room) ? this.#sureAt : now
    const sureAt = [...(this.#awaited.get(room)?.values() ?? [])].reduce((a, b) => Math.max(a, b), blankUntil)
    return Math.min(dialAgainMs, Math.ceil(sureAt - now))
  }

  /** Forgets the browsers whose time is over. */
  sweep(now: number): void {
    this.#expire(now)
    for (const [room, all] of this.#awaited) {
      for (const [browser, until] of all) if (until <= now) all.delete(browser)
      if (all.size === 0) this.#awaited.delete(room)
    }
  }

  /** The browsers that the next run has to wait for. */
  save(now: number): Attendee[] {
    this.sweep(now)
    const awaited = [...this.#awaited].flatMap(([room, all]) =>
      [...all.keys()].map((browser): Attendee => [room, browser]),
    )
    return [...awaited, ...this.#present.values(), ...[...this.#broken.values()].map(({ attendee }) => attendee)]
  }

  #await([room, browser]: Attendee, until: number): void {
    this.#awaited.set(room, (this.#awaited.get(room) ?? new Map<string, number>()).set(browser, until))
  }

  #expire(now: number): void {
    for (const [browser, { at }] of this.#broken) {
      if (now - at < dialAgainMs && this.#broken.size <= brokenMax) break
      this.#broken.delete(browser)
    }
    if (now >= this.#sureAt) this.#founded = null
  }
}

function hashOf({ room, browserId }: Seated): string {
  return createHash('sha256')
    .update(JSON.stringify([room, browserId]))
    .digest('base64url')
    .slice(0, 11)
}

/** False if `attendeesOf` finds the same in the ids alone. A state then stays as it was read. */
export function saysMoreThanIds(attendees: readonly Attendee[], ids: SavedRooms['ids']): boolean {
  const unknown = new Set(attendees.filter(([, browser]) => browser === unknownBrowsers).map(([room]) => room))
  return unknown.size !== ids.length || [...attendees, ...ids].some(([room]) => !unknown.has(room))
}

/** The attendees of a saved state, also of one that was written without them. */
export function attendeesOf(saved: SavedRooms): readonly Attendee[] {
  return saved.attendees ?? saved.ids.map(([room]) => [room, unknownBrowsers])
}
