/**
 * Finds the changes of the users that are online, for the option `online`. Each page can tell that a user has no
 * session. Only the leader says that a user with a session is silent, since pages with different links would disagree.
 */

import type { Member } from '../../client/room.js'
import type { Timer } from '../../shared/instant.js'
import type { Context } from './context.js'

/** A user counts as gone this long after it was last known to be there, ms. A reload on a phone takes less. */
const goneAfter = 5_000
/** A silent user gets at least this long from when this page notices it, ms: this page may be the one that slept. */
const noticeMin = 500
/**
 * Without a majority, or after an absence, a user is there only if it was heard within this time, ms. Voters ping
 * each second, and a silent page is shown as `connected` for longer than a fork takes.
 */
const heardWithin = 1_500
/** A longer absence that is still not reported counts anew, ms. After a long outage, links return one by one. */
const staleAfter = 2 * goneAfter
/** Each member reports a change this much later than the one before it, ms, so that mostly one page writes. */
const stagger = 200

export interface OnlinePort extends Pick<Context<never, never>, 'room' | 'peer' | 'stop'> {
  /** The users as the game has them. Null while this page cannot report a change. */
  known(): readonly string[] | null
  /** The users of the guests that have opened the game, at all members. */
  guests(): readonly string[]
  report(users: string[]): void
}

/** A member with a session, other than a keeper. */
type Page = Member & { readonly user: string }

export class OnlineWatch {
  readonly #port: OnlinePort
  /** The users of the game when this page could last see them. A new game goes on from those of the deleted one. */
  #known: readonly string[] = []
  /** For each of them that is absent, since when, ms of monotonic time. It is `-Infinity` once that was reported. */
  #absent = new Map<string, number>()
  /** The peers whose present sessions the game has counted. If their user is gone, the leader has found them silent. */
  #counted: readonly string[] = []
  /** Since when the users differ from those of the game. */
  #changedAt: number | null = null
  #timer: Timer | undefined

  constructor(port: OnlinePort) {
    const { signal } = port.stop
    this.#port = port
    port.room.members.subscribe(() => this.look(), { signal })
    signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Called when the members, the room's status or the game have changed. */
  look(): void {
    const { room, peer, report } = this.#port
    const { clock, status } = peer.connection
    const listed = this.#port.known()
    const known = listed?.length ? listed : this.#known
    const now = clock.now().monotonic
    const pages = room.members.current.filter((one): one is Page => one.user !== undefined && !one.keeper)
    this.#timer?.cancel()
    this.#noteAbsent(known, pages, now)
    // Without a majority the members are out of date.
    if (room.status !== 'ready' || !listed) return
    for (const [user, since] of this.#absent)
      if (since > -Infinity && now - since > staleAfter) this.#absent.set(user, now)
    const leads = status?.role === 'leader'
    const goneAt = (user: string): number =>
      leads || !pages.some((page) => page.user === user) ? (this.#absent.get(user) ?? Infinity) + goneAfter : Infinity
    const linked = pages.filter(({ connected }) => connected)
    const arrived = linked.filter(({ peerId, self }) => leads || self || !this.#counted.includes(peerId))
    const staying = known.filter((user) => goneAt(user) > now)
    const users = [...new Set([...staying, ...arrived.map(({ user }) => user), ...this.#port.guests()])]
    const isChanged = users.length !== listed.length || users.some((user, i) => user !== listed[i])
    this.#changedAt = isChanged ? (this.#changedAt ?? now) : null
    // After a deletion each page reports at once, so that no action of its app comes first.
    const place = leads || known.length > listed.length ? 0 : 1 + linked.findIndex(({ self }) => self)
    const at = this.#changedAt === null ? Math.min(...known.map(goneAt)) : this.#changedAt + place * stagger
    if (at <= now) {
      this.#changedAt = null
      for (const user of known) if (!staying.includes(user)) this.#absent.set(user, -Infinity)
      report(users)
    } else if (at < Infinity) this.#timer = clock.after(at - now, () => this.look())
  }

  /** Also runs without a majority, so that the wait for a fork counts as a part of an absence. */
  #noteAbsent(known: readonly string[], pages: readonly Page[], now: number): void {
    const { members, silences } = this.#port.peer
    const isReady = this.#port.room.status === 'ready'
    const votes = pages.some(({ self, role }) => self && role === 'voter')
    // Learners link to each other only when the majority is missing, and that has been silent for a while by then.
    const isUnseen = ({ connected, role }: Page): boolean => !connected && !votes && role === 'learner'
    const silenceOf = (page: Page): number =>
      isUnseen(page) ? heardWithin : (silences[members.findIndex(({ peerId }) => peerId === page.peerId)] ?? 0)
    const isThere = (page: Page): boolean =>
      isReady && !this.#absent.has(page.user)
        ? page.connected || isUnseen(page)
        : (page.connected && silenceOf(page) < heardWithin) || (isReady && isUnseen(page))
    const absent = new Map<string, number>()
    const guests = new Set(this.#port.guests())
    for (const user of known) {
      const own = pages.filter((page) => page.user === user)
      if (guests.has(user) || own.some(isThere)) continue
      const silence = own.length > 0 && this.#known.includes(user) ? Math.min(...own.map(silenceOf)) : 0
      const since = silence > staleAfter ? now : now - Math.min(silence, goneAfter - noticeMin)
      absent.set(user, this.#absent.get(user) ?? since)
    }
    this.#absent = absent
    this.#known = known
    const isCounted = ({ peerId, user }: Page): boolean => known.includes(user) || this.#counted.includes(peerId)
    this.#counted = pages.filter(isCounted).map(({ peerId }) => peerId)
  }
}
