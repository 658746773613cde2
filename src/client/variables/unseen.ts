/**
 * V4: saved work beats work that never saw it. This browser's value that has lost moves into `room.unmerged`. A mailbox
 * and `useVariable` load this file, and the core does not.
 */
import type { ShownVersion } from '../../contract/variables.js'
import type { EntryPeer } from '../entry-peer.js'
import type { PageVariables } from './page-variables.js'
import { isSuccessor } from './successors.js'
import { apartTimeOf, isApart, isEqual, payloadOf, timeOf } from './versions.js'

/** A mark follows its first write by less than this, ms, and an apart time is rounded down by less. */
const markedWithin = 200

/** What a page's mailbox knows of its work. */
export interface SavedWork {
  /** True while the page may lack saved work. */
  mayLack(): boolean
  /** True while the page has no link to another browser. */
  isAlone(): boolean
  /** When this browser's oldest unsent work was done, ms since 1970. Infinity if all is saved. */
  unsentSince(): number
}

/** A state of the page that comes and goes. */
class Period {
  isOn = false
  /** When it was last on, or was found to be over: ms since 1970. */
  until = 0

  note(isOn: boolean, now: number): void {
    if (isOn || this.isOn) this.until = now
    this.isOn = isOn
  }
}

export function unseenOf(peer: EntryPeer): UnseenValues {
  peer.variables.unseen ??= new UnseenValues(peer)
  return peer.variables.unseen
}

export class UnseenValues {
  /** Undefined in a room without a mailbox. */
  saved: SavedWork | undefined
  readonly #connection: EntryPeer['connection']
  readonly #page: PageVariables
  /** The variables whose losing value is on its way into the list. */
  readonly #listing = new Set<string>()
  /** The ids of the versions by which this page has put a winner back. */
  readonly #copies = new Set<string>()
  /** The page may have lacked saved work. */
  readonly #apart = new Period()
  /** It has had no link to another browser, or not yet the values from there. */
  readonly #alone = new Period()
  /** This browser's versions that have met another one while their pages were together. */
  readonly #together = new WeakSet<ShownVersion>()
  #isOutdated = false

  constructor({ connection, variables }: EntryPeer) {
    this.#connection = connection
    this.#page = variables
    queueMicrotask(() => this.look())
  }

  /** The values that `write` sets replace only what the page has shown, and lose to all that it has not. */
  onOutdatedView<T>(write: () => T): T {
    this.#isOutdated = true
    try {
      return write()
    } finally {
      this.#isOutdated = false
    }
  }

  /** The time of a value that is set now, or undefined for the usual one. */
  timeFor(name: string): number | undefined {
    this.#observe()
    // A value that is set unread replaces those of this browser only if its time is later.
    const isUnseen = this.#isOutdated || (this.#apart.isOn && this.#page.isLoaded(`=${name}`))
    return isUnseen && this.#covers(name) ? apartTimeOf(this.#now) : undefined
  }

  /** The versions that a `set` replaces, or undefined for the usual ones. A loser stays until its browser has listed it. */
  replacedIn(name: string): readonly ShownVersion[] | undefined {
    const page = this.#page
    const [shown, isLoaded] = [page.versions(name), page.isLoaded(`=${name}`)]
    if ((isLoaded ? shown.length < 2 : !this.#isOutdated) || !this.#covers(name)) return undefined
    const mustStay = (one: ShownVersion): boolean => isApart(one.at) || this.#listing.has(name)
    return shown.filter((one) => !mustStay(one) || isSameValue(one, shown[0]))
  }

  /** Call it when the versions may have changed, or what `saved` says. */
  look(): void {
    this.#observe()
    for (const name of this.#page.inConflict) {
      if (this.#listing.has(name) || this.#connection.ended || !this.#covers(name)) continue
      const shown = this.#page.versions(name)
      for (const own of shown.filter((one) => this.#page.isMine(one))) {
        const winner = this.#winnerOver(own, shown)
        if (!winner) continue
        // The calls fail only if the room has ended or the disk refuses. The version then stays for the next page.
        this.#giveUp(own, winner).then(
          () => this.#listing.delete(name) && this.look(),
          () => {},
        )
        break
      }
    }
  }

  /** The version to which this one of the browser's own loses, if it does. */
  #winnerOver(own: ShownVersion, shown: readonly ShownVersion[]): ShownVersion | undefined {
    const [first] = shown
    const isCopy = this.#copies.has(own.dot)
    const [at, since] = [timeOf(own.at), this.saved?.unsentSince() ?? Number.POSITIVE_INFINITY]
    // After `forget`, this browser's saved versions come from the box, and its unsent ones have not seen them.
    const isUnsent = (one?: ShownVersion): unknown =>
      one && this.#page.isMine(one) && timeOf(one.at) > since - markedWithin
    const hasLost = isCopy || (isApart(own.at) && (isUnsent(own) || !isUnsent(first)))
    if (hasLost && !isSameValue(own, first)) return first
    if (isCopy || this.#together.has(own)) return undefined
    const [wasApart, wasAlone] = [at < this.#apart.until, at < this.#alone.until]
    if (!wasApart && !wasAlone) this.#together.add(own)
    // A lone page may have been cut off without knowing it. One that was apart may meet an offline value that is saved by now.
    const beats = (one: ShownVersion): boolean => wasApart || (wasAlone && !isApart(one.at))
    return isUnsent(own) ? shown.find((one) => beats(one) && !isUnsent(one) && !isSameValue(one, own)) : undefined
  }

  /** The list has the value on the disk before its version goes. */
  async #giveUp(loser: ShownVersion, winner: ShownVersion): Promise<void> {
    const [page, { name, dot }] = [this.#page, loser]
    const id = `variable:${dot}`
    this.#listing.add(name)
    const settled = this.#connection.unsaved.add()
    try {
      let own: ShownVersion | undefined = loser
      let wasFirst = page.versions(name)[0] === loser
      for (let number = 1; own; number++) {
        const listed: ShownVersion = own
        const record = { id, kind: 'key', key: `variable/${name}`, reason: 'changed', from: id } as const
        if (!this.#copies.delete(listed.dot))
          await this.#connection.call({
            type: 'dismiss',
            ids: [],
            record: { ...record, value: payloadOf(listed), dots: [[id, number]] },
          })
        const shown = page.versions(name)
        if (shown.includes(listed)) return await this.#withdraw(listed, winner)
        // She has typed on in the value that has lost.
        own = wasFirst ? shown.find((one) => isSuccessor(one, [listed])) : undefined
        wasFirst = true
      }
    } finally {
      settled()
    }
  }

  /** A deletion of the first version could leave none, since the winner's browser may be giving that up too. */
  #withdraw(loser: ShownVersion, winner: ShownVersion): Promise<void> {
    const [page, { name }] = [this.#page, loser]
    const shown = page.versions(name)
    if (shown[0] !== loser) return page.set(name, null, [loser]).saved
    const { value, at } = shown.find((one) => !page.isMine(one) && !isSameValue(one, loser)) ?? winner
    const { dot, saved } = page.set(name, value, [loser], at)
    this.#copies.add(dot)
    return saved
  }

  /** Notes the page's state. It runs before each write, so that no period ends after a write that was outside it. */
  #observe(): void {
    const [saved, now, alone] = [this.saved, this.#now, this.#alone]
    if (!saved) return
    this.#page.followSync()
    this.#apart.note(saved.mayLack(), now)
    alone.note(saved.isAlone() || (alone.isOn && !this.#page.isSynced), now)
  }

  /** False for the library's variables, and for those whose conflicts the app settles. */
  #covers(name: string): boolean {
    const isOwnRule = (target: string): boolean =>
      target[0] === '=' ? target === `=${name}` : name.startsWith(target.slice(1))
    return !name.startsWith('comity:') && ![...this.#page.ownRules].some(isOwnRule)
  }

  get #now(): number {
    return Math.floor(this.#connection.clock.now().wall)
  }
}

function isSameValue(one: ShownVersion, other: ShownVersion | undefined): boolean {
  return isEqual(payloadOf(one), other && payloadOf(other))
}
