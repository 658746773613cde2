/** The guests of one member: it admits them, passes their messages to the shares, and cuts their links (U1, U6). */
import type { Timer } from '../../shared/instant.js'
import { guestsMax } from '../limits.js'
import type { Link } from '../link.js'
import { isOutdated, type Refusal, readGuestMessage, writeMessage } from '../messages.js'
import type { Access } from './access.js'
import type { MemberContext } from './context.js'
import type { Applicant, DoorEvents } from './door.js'
import type { Seat, Shares } from './shares/shares.js'
import type { Guest, OnlineGuest } from './types.js'

/** The most links of one browser on the relay: half of the 64 sockets that a server allows the devices of one Wi-Fi. */
export const relayedMax = 32
/** A link waits this long for its end to be saved, ms. Its guest then asks again, and is told that it waits. */
const savedWithin = 2_000

interface Entry {
  readonly applicant: Applicant
  /** The guest's browser and user. One Node process may visit for many users. */
  readonly holder: string
  /** Null while the guest takes one of its ticket's `uses`. */
  seat: Seat | null
}

const holderOf = (browser: string, { user }: Guest): string => `${browser} ${user}`

export class Seats implements DoorEvents {
  readonly #context: MemberContext
  readonly #access: Access
  readonly #shares: Shares
  readonly #changed: () => void
  readonly #entries = new Map<Link, Entry>()
  /** The links that get nothing more but the reason of their end, once that is saved. */
  readonly #ending = new Map<Link, { readonly applicant: Applicant; readonly timer: Timer }>()
  #hasQuorum: boolean

  /** `changed` is called when a guest has come or gone. */
  constructor(context: MemberContext, access: Access, shares: Shares, changed: () => void) {
    this.#context = context
    this.#access = access
    this.#shares = shares
    this.#changed = changed
    this.#hasQuorum = context.room.status === 'ready'
  }

  get guests(): OnlineGuest[] {
    return [...this.#entries.values()].flatMap(({ seat, applicant }) =>
      seat ? { ...seat.guest, ticket: applicant.ticket } : [],
    )
  }

  /** The links of the admitted guests. */
  get links(): { readonly guest: OnlineGuest; readonly isDirect: boolean }[] {
    return [...this.#entries].flatMap(([{ isDirect }, { seat, applicant }]) =>
      seat ? { guest: { ...seat.guest, ticket: applicant.ticket }, isDirect } : [],
    )
  }

  /** True while no game goes on at this member. */
  get isStuck(): boolean {
    return !this.#hasQuorum || this.#shares.hasStale
  }

  refusalOf({ ticket, browser }: Applicant, hasChoice: boolean): Refusal | null {
    const verdict = this.#access.judge(ticket, browser)
    if (verdict === 'ending') return 'no-quorum'
    if (typeof verdict === 'string' && verdict !== 'unknown') return verdict
    // A member that is behind may lack a new ticket, and one that has never caught up may have a revoked one.
    const needsQuorum = verdict === 'unknown' || this.#access.needsUse(ticket, verdict.user)
    if (!this.#access.isCurrent || (needsQuorum && !this.#hasQuorum)) return 'no-quorum'
    if (verdict === 'unknown') return verdict
    if (this.#access.mustWait(ticket, verdict.user)) return 'no-quorum'
    if (this.#placeFor(holderOf(browser, verdict)) === 'none') return 'full'
    return hasChoice && (this.isStuck || this.#context.platform.isHidden()) ? 'hidden' : null
  }

  /** Only a keeper saves this round trip. The app of any other member may rely on having a guest whose `visit` has resolved. */
  earlyWelcomeOf(applicant: Applicant): Uint8Array | null {
    if (!this.#context.keeping || this.refusalOf(applicant, false)) return null
    const verdict = this.#access.judge(applicant.ticket, applicant.browser)
    if (typeof verdict === 'string' || this.#access.needsUse(applicant.ticket, verdict.user)) return null
    return this.#welcomeOf(verdict)
  }

  entered(applicant: Applicant, link: Link): ReturnType<DoorEvents['entered']> {
    const verdict = this.#access.judge(applicant.ticket, applicant.browser)
    const refusal = this.refusalOf(applicant, false)
    if (verdict === 'ending') this.#end(link, applicant)
    else if (refusal) link.close(refusal)
    else {
      const holder = holderOf(applicant.browser, verdict as Guest)
      const place = this.#placeFor(holder)
      if (typeof place !== 'string') this.#cut(place, 'full')
      this.#entries.set(link, { applicant, holder, seat: null })
      void this.#admit(link)
    }
    return {
      message: (bytes) => this.#receive(link, bytes),
      idle: () => this.#shares.resume(),
      ended: () => this.#drop(link),
    }
  }

  /** Cuts the links of the guests whose access has ended. */
  review(): void {
    for (const [link, { applicant, seat }] of this.#entries) {
      const verdict = this.#access.judge(applicant.ticket, applicant.browser)
      if (typeof verdict === 'string' && (seat || verdict !== 'used-up')) this.#end(link, applicant)
    }
    for (const [link, { applicant }] of this.#ending) {
      const verdict = this.#access.judge(applicant.ticket, applicant.browser)
      // During a merge the store may lack a ticket for a moment. The guest asks again, and then hears the truth.
      if (typeof verdict === 'string' && verdict !== 'ending')
        this.#cut(link, verdict === 'unknown' ? 'closed' : verdict)
    }
  }

  setQuorum(hasQuorum: boolean): void {
    if (hasQuorum === this.#hasQuorum) return
    this.#hasQuorum = hasQuorum
    for (const { seat } of this.#entries.values()) seat?.link.send(writeMessage({ type: 'status', hasQuorum }))
  }

  /** The guests of games look for another member. They come back if none takes them. */
  sendPlayersAway(): void {
    for (const [link, { seat }] of this.#entries)
      if (seat && this.#shares.isPlaying(seat)) this.#cut(link, this.#hasQuorum ? 'closed' : 'no-quorum')
  }

  closeAll(): void {
    for (const link of [...this.#entries.keys(), ...this.#ending.keys()]) this.#cut(link, 'closed')
  }

  /** At a full member, the holder with the most links gives up its latest one, unless the two would only swap roles. */
  #placeFor(holder: string): 'free' | 'none' | Link {
    const links = new Map<string, Link[]>()
    for (const [link, entry] of this.#entries) {
      if (!links.has(entry.holder)) links.set(entry.holder, [])
      links.get(entry.holder)?.push(link)
    }
    const own = links.get(holder) ?? []
    if (own.filter(({ isDirect }) => !isDirect).length >= relayedMax) return 'none'
    if (this.#entries.size < guestsMax) return 'free'
    const most = [...links.values()].reduce((a, b) => (b.length > a.length ? b : a))
    return most.length > own.length + 1 ? (most.at(-1) as Link) : 'none'
  }

  async #admit(link: Link): Promise<void> {
    const entry = this.#entries.get(link) as Entry
    const { ticket, browser } = entry.applicant
    let verdict: ReturnType<Access['judge']> | Refusal = this.#access.judge(ticket, browser)
    if (typeof verdict !== 'string' && this.#access.needsUse(ticket, verdict.user)) {
      const isTaken = await this.#access.takeUse(ticket, verdict.user).catch(() => null)
      verdict = isTaken === null ? 'no-quorum' : this.#access.judge(ticket, browser)
    }
    if (!this.#entries.has(link)) return
    if (verdict === 'ending') return this.#end(link, entry.applicant)
    if (typeof verdict === 'string') return this.#cut(link, verdict)
    entry.seat = { guest: verdict, link }
    link.send(this.#welcomeOf(verdict))
    this.#changed()
  }

  #welcomeOf(guest: Guest): Uint8Array {
    return writeMessage({ type: 'welcome', ...guest, hasQuorum: this.#hasQuorum })
  }

  #receive(link: Link, bytes: Uint8Array): void {
    if (this.#ending.has(link)) return
    const { applicant, seat } = this.#entries.get(link) ?? {}
    const message = readGuestMessage(bytes)
    if (message?.type === 'candidate') {
      link.addCandidate(message.candidate)
      return
    }
    // The timer of an expiry may be late.
    const verdict = applicant && this.#access.judge(applicant.ticket, applicant.browser)
    if (typeof verdict === 'string') this.review()
    else if (message && isOutdated(message)) this.#cut(link, 'version')
    else if (!message || !seat || !this.#shares.receive(seat, message)) this.#cut(link, 'protocol')
  }

  #end(link: Link, applicant: Applicant): void {
    this.#drop(link)
    const timer = this.#context.clock.after(savedWithin, () => this.#cut(link, 'no-quorum'))
    this.#ending.set(link, { applicant, timer })
  }

  #cut(link: Link, reason: Refusal): void {
    link.close(reason)
    this.#drop(link)
  }

  #drop(link: Link): void {
    const seat = this.#entries.get(link)?.seat
    this.#entries.delete(link)
    this.#ending.get(link)?.timer.cancel()
    this.#ending.delete(link)
    if (!seat) return
    this.#shares.delete(seat)
    this.#changed()
  }
}
