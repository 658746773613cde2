/** The guests of one member: it admits them, passes their messages to the shares, and cuts their links (U1, U6). */
import { guestsMax } from '../limits.js'
import type { Link } from '../link.js'
import { isTicketRefusal, type Refusal, readGuestMessage, writeMessage } from '../messages.js'
import type { Access } from './access.js'
import type { MemberContext } from './context.js'
import type { Applicant, DoorEvents } from './door.js'
import type { Seat, Shares } from './shares/shares.js'
import type { OnlineGuest } from './types.js'

interface Entry {
  readonly applicant: Applicant
  /** Null while the guest takes one of its ticket's `uses`. */
  seat: Seat | null
}

export class Seats implements DoorEvents {
  readonly #context: MemberContext
  readonly #access: Access
  readonly #shares: Shares
  readonly #changed: () => void
  readonly #entries = new Map<Link, Entry>()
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
    if (typeof verdict === 'string' && verdict !== 'unknown') return verdict
    // A member that is behind may lack a new ticket, and one that has never caught up may have a revoked one.
    const needsQuorum = verdict === 'unknown' || this.#access.needsUse(ticket, verdict.user)
    if (!this.#access.isCurrent || (needsQuorum && !this.#hasQuorum)) return 'no-quorum'
    if (verdict === 'unknown') return verdict
    if (this.#entries.size >= guestsMax) return 'full'
    return hasChoice && (this.isStuck || this.#context.platform.isHidden()) ? 'hidden' : null
  }

  entered(applicant: Applicant, link: Link): ReturnType<DoorEvents['entered']> {
    const refusal = this.refusalOf(applicant, false)
    if (refusal) link.close(refusal)
    else {
      this.#entries.set(link, { applicant, seat: null })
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
      // During a merge the store may lack a ticket for a moment. The guest asks again, and then hears the truth.
      if (typeof verdict === 'string' && (seat || verdict !== 'used-up'))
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
    for (const link of this.#entries.keys()) this.#cut(link, 'closed')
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
    if (typeof verdict === 'string') return this.#cut(link, verdict)
    entry.seat = { guest: verdict, link }
    link.send(writeMessage({ type: 'welcome', ...verdict, hasQuorum: this.#hasQuorum }))
    this.#changed()
  }

  #receive(link: Link, bytes: Uint8Array): void {
    const { applicant, seat } = this.#entries.get(link) ?? {}
    const message = readGuestMessage(bytes)
    if (message?.type === 'candidate') {
      link.addCandidate(message.candidate)
      return
    }
    // The timer of an expiry may be late.
    const verdict = applicant && this.#access.judge(applicant.ticket, applicant.browser)
    if (typeof verdict === 'string' && isTicketRefusal(verdict)) this.review()
    else if (!message || !seat || !this.#shares.receive(seat, message)) this.#cut(link, 'protocol')
  }

  #cut(link: Link, reason: Refusal): void {
    link.close(reason)
    this.#drop(link)
  }

  #drop(link: Link): void {
    const seat = this.#entries.get(link)?.seat
    this.#entries.delete(link)
    if (!seat) return
    this.#shares.delete(seat)
    this.#changed()
  }
}
