/** V4, V5: saved work beats work that never saw it. A value that has lost moves into `room.unmerged`. */
import type { ShownVersion } from '../../contract/variables.js'
import type { EntryPeer } from '../entry-peer.js'
import { hasSynced } from './first-sync.js'
import { type PageVariables, type Target, targetFor } from './page-variables.js'
import { isSuccessor } from './successors.js'
import { apartTimeOf, isApart, isEqual, payloadOf, timeOf } from './versions.js'

/** A mark follows its first write by less than this, ms, and an apart time is rounded down by less. */
const markedWithin = 200
/** Another browser gets this long to list its own value of a younger room, ms: its page has it within a comparison or two. */
const ownerWithin = 3_000

type Peer = Pick<EntryPeer, 'connection' | 'variables'>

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

export function unseenOf(peer: Peer): UnseenValues {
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
  /** Other browsers' versions of a younger room, each with whether its browser has had its time. */
  readonly #isDue = new WeakMap<ShownVersion, boolean>()
  /** What the page follows for the sake of unsent work, each with the end of that. */
  readonly #followed = new Map<Target, () => void>()
  /** As `ownRules` in the marks of ended pages. */
  readonly #earlierRules = new Set<string>()
  #ownRules: readonly Target[] | undefined
  #isOutdated = false

  constructor({ connection, variables }: Peer) {
    this.#connection = connection
    this.#page = variables
    queueMicrotask(() => this.look())
  }

  /** As in `Mark`. */
  get ownRules(): readonly Target[] | undefined {
    return this.#ownRules
  }

  /** True until the page can judge the variables that ended pages have left unsent. */
  get isLoading(): boolean {
    return this.#followed.has('*') && !this.#page.isLoaded('*')
  }

  /** The page has set that variable. It is judged until that is saved, also if the app lets go of it. */
  noteWrite(name: string): void {
    if (!this.saved || name.startsWith('comity:')) return
    const rule = targetFor(name, this.#page.ownRules)
    this.#ownRules ??= []
    if (!rule) this.#follow(`=${name}`)
    else if (!this.#ownRules.includes(rule)) this.#ownRules = [...this.#ownRules, rule]
  }

  /** An ended page has left unsent variables, which the app may not open in this visit. `ownRules` is as in its mark. */
  takeOver(ownRules: readonly string[]): void {
    for (const rule of ownRules) this.#earlierRules.add(rule)
    this.#follow('*')
  }

  /** A server has all of this browser's work. */
  noteSaved(): void {
    for (const release of this.#followed.values()) release()
    this.#followed.clear()
    this.#earlierRules.clear()
    this.#ownRules = undefined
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
    const isUnseen =
      this.#isUnseen(name) || this.#page.isCopied(name) || (this.#apart.isOn && this.#page.isLoaded(`=${name}`))
    return isUnseen && this.#page.hasUsualRule(name) ? apartTimeOf(this.#now) : undefined
  }

  /** The versions that a `set` replaces, or undefined for the usual ones. A loser stays until its browser has listed it. */
  replacedIn(name: string): readonly ShownVersion[] | undefined {
    const page = this.#page
    const [shown, isLoaded] = [page.versions(name), page.isLoaded(`=${name}`)]
    if ((isLoaded ? shown.length < 2 : !this.#isUnseen(name)) || !page.hasUsualRule(name)) return undefined
    // No version of the older room may be left after this write.
    this.#judge(name, true)
    const mustStay = (one: ShownVersion): boolean => isApart(one.at) || this.#listing.has(name)
    return shown.filter((one) => !mustStay(one) || isSameValue(one, shown[0]))
  }

  /** Call it when the versions may have changed, or what `saved` says. */
  look(): void {
    this.#observe()
    for (const name of this.#page.inConflict) this.#judge(name)
  }

  /** Lists the values of that variable that have lost. With `isUrgent`, it waits for no other browser. */
  #judge(name: string, isUrgent = false): void {
    const page = this.#page
    if (this.#listing.has(name) || this.#connection.ended) return
    if (!page.hasUsualRule(name) || targetFor(name, this.#earlierRules)) return
    const losses = this.#lossesIn(page.versions(name), isUrgent)
    if (losses.length === 0) return
    this.#listing.add(name)
    // The calls fail only if the room has ended or the disk refuses. The version then stays for the next page.
    Promise.all(losses.map(([loser, winner]) => this.#giveUp(loser, winner))).then(
      () => this.#listing.delete(name) && this.look(),
      () => {},
    )
  }

  #lossesIn(
    shown: readonly ShownVersion[],
    isUrgent: boolean,
  ): (readonly [loser: ShownVersion, winner: ShownVersion])[] {
    const [page, [first]] = [this.#page, shown]
    const younger = shown.filter((one) => first && page.roomOf(one) > page.roomOf(first) && !isSameValue(one, first))
    if (first && younger.length > 0)
      return younger.filter((one) => isUrgent || page.isMine(one) || this.#hasWaited(one)).map((one) => [one, first])
    for (const own of shown.filter((one) => page.isMine(one))) {
      const winner = this.#winnerOver(own, shown)
      if (winner) return [[own, winner]]
    }
    return []
  }

  /** Whether the browser of that version has had its time to list it. The first call begins that time. */
  #hasWaited(version: ShownVersion): boolean {
    if (!this.#isDue.has(version)) {
      this.#isDue.set(version, false)
      this.#connection.clock.after(ownerWithin, () => {
        this.#isDue.set(version, true)
        this.look()
      })
    }
    return this.#isDue.get(version) === true
  }

  /** The version to which this one of the browser's own loses, if it does. */
  #winnerOver(own: ShownVersion, shown: readonly ShownVersion[]): ShownVersion | undefined {
    const [first] = shown
    const isCopy = this.#copies.has(own.dot)
    const [at, since] = [timeOf(own.at), this.saved?.unsentSince() ?? Number.POSITIVE_INFINITY]
    // After `forget`, this browser's saved versions come from the box, and its unsent ones have not seen them.
    const isUnsent = (one?: ShownVersion): unknown =>
      one && this.#page.isMine(one) && timeOf(one.at) > since - markedWithin
    // The box may yet show that a saved version is of an older room.
    const hasLost = isCopy || (isApart(own.at) && (isUnsent(own) || !(isUnsent(first) || this.#apart.isOn)))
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

  /** Whether a value that is set now may build on a placeholder, or on a view that is known to be old. */
  #isUnseen(name: string): boolean {
    const page = this.#page
    if (this.#isOutdated) return true
    return (
      Boolean(targetFor(name, page.shownEarly)) && !(page.isLoaded(`=${name}`) && hasSynced(this.#connection, page))
    )
  }

  #follow(target: Target): void {
    if (!this.#followed.has(target)) this.#followed.set(target, this.#page.hold(target))
  }

  get #now(): number {
    return Math.floor(this.#connection.clock.now().wall)
  }
}

function isSameValue(one: ShownVersion, other: ShownVersion | undefined): boolean {
  return isEqual(payloadOf(one), other && payloadOf(other))
}
