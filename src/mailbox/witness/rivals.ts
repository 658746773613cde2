/**
 * A member that this page has lost may go on as a *rival*, although both reach a server, and give away this page's holds.
 * A rival says so in the box. So while there may be one, a holder reads the box, and its leases count from those reads (S20).
 */
import type { MailboxParts } from '../../client/page/mailbox.js'
import { answerWithin, type WitnessFacts } from '../../client/page/waiting/rules.js'
import type { MemberRecord } from '../../contract/messages.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import { writerThatMisses } from '../../shared/stamp.js'
import type { Box } from '../copies/box.js'
import type { Reader } from '../reading/reader.js'

/** Time between two reads, ms. */
const readEvery = 2_000
/** A rival that counts a lease from its fork has put its copy this much later, ms. */
const putWithin = 2_000
/** A rival that counts a lease from the last contact (S14) has put its copy this long after that, ms. */
const goneOnWithin = 9_000
/** A read has failed by the box's fault if another computer has answered this long after its start, ms. */
const boxFailsAfter = 500
/** A lost member is back once it has been connected for this long, ms. A fork's first list still has those that it leaves. */
const backAfter = 100
/** A rival can still count as connected for this long after it has named this page, ms. */
const missedWithin = 3_000
/** The other side may date the same loss this much later, ms. */
const noticedWithin = 5_000
/** After this long, a lost member counts only while signaling shows it outside the room, ms. */
const lostFor = 20_000

interface Lost {
  /** No rival counts this page's leases from an earlier time. */
  readonly contact: Instant
  /** This page's history at that time. */
  readonly history: string | undefined
  /** Since when it is connected again, ms of monotonic time. */
  backAt?: number | undefined
}

type Request = MailboxParts['peer']['connection']['requests'][number]

export class Rivals {
  readonly #parts: MailboxParts
  readonly #reader: Reader
  readonly #box: Box
  /** By peer id. */
  readonly #lost = new Map<string, Lost>()
  /** The members in other browsers that the last look has found connected. */
  #heard: readonly string[] = []
  /** This page's history at that look. */
  #history: string | undefined
  /** By the peer id of each rival that has named this page: the holds of that time, and when the page has read that. */
  readonly #claims = new Map<string, { readonly holds: readonly Request[]; readonly at: number }>()
  /** No rival had gone on by then. */
  #clearAt: Instant | undefined
  /** The start of the last read, and of the first one since the last that has succeeded. */
  #readAt = Number.NEGATIVE_INFINITY
  #unansweredSince: number | undefined
  #isReading = false

  constructor(parts: MailboxParts, reader: Reader, box: Box) {
    this.#parts = parts
    this.#reader = reader
    this.#box = box
    reader.onread = () => this.#judge()
    reader.lost = () =>
      [...this.#lost].map(([peerId, { contact }]) => [peerId, elapsedAtMost(contact, this.#now) - noticedWithin])
  }

  /** `abroad`: the members in other browsers. `answeredAt`: when another computer has last answered this page. */
  look(facts: WitnessFacts, abroad: readonly MemberRecord[], answeredAt: Instant): void {
    const { leaseClock, requests } = this.#parts.peer.connection
    this.#follow(abroad, facts)
    // No page forks a room that has a keeper.
    if (facts.knowsKeeper) this.#lost.clear()
    for (const [rival, { holds, at }] of this.#claims) {
      const isBack = this.#lost.size === 0 || (this.#heard.includes(rival) && !this.#lost.has(rival))
      if (
        (isBack && facts.now >= at + missedWithin) ||
        !holds.some((hold) => requests.includes(hold) && hold.isExcluding)
      )
        this.#claims.delete(rival)
    }
    const isHolding = requests.some(({ isExcluding }) => isExcluding)
    this.#forget(abroad, isHolding)
    const lost = [...this.#lost.values()].filter(({ backAt }) => backAt === undefined)
    // With the majority of its old history, this page has only rivals that count from their forks.
    const isEarly = lost.some(
      ({ contact, history }) =>
        !(facts.isReady && history === this.#history) && elapsedAtMost(contact, this.#now) < goneOnWithin,
    )
    const [first, last] = [lost[0], lost.at(-1)?.contact]
    // Reads from before the majority was lost count only up to the last contact with it.
    if (isEarly && last && later(last, this.#clearAt) !== last) this.#clearAt = last
    if (!isHolding || !first || isEarly) this.#unansweredSince = undefined
    else this.#read(facts.isAnswered && facts.state !== 'cut-off', answeredAt)
    leaseClock.unrivalledAt = first ? later(first.contact, this.#clearAt) : null
  }

  #follow(abroad: readonly MemberRecord[], { isReady, now }: WitnessFacts): void {
    const [{ status, leaseClock }, history] = [this.#parts.peer.connection, this.#history]
    const heard = abroad.flatMap(({ peerId, connected }) => (isReady && connected ? peerId : []))
    for (const [peerId, lost] of this.#lost) {
      lost.backAt = heard.includes(peerId) ? (lost.backAt ?? now) : undefined
      if (now >= (lost.backAt ?? Infinity) + backAfter) this.#lost.delete(peerId)
    }
    for (const peerId of this.#heard) {
      if (heard.includes(peerId) || this.#lost.has(peerId)) continue
      // A connected member that leaves the list has said goodbye.
      if (isReady && !abroad.some((one) => one.peerId === peerId)) continue
      // A member counts as connected for so long after it has fallen silent.
      const [linkedAt, { heardAt }] = [before(this.#now, answerWithin), leaseClock]
      this.#lost.set(peerId, {
        contact: heardAt && heardAt.monotonic < linkedAt.monotonic ? heardAt : linkedAt,
        history,
      })
    }
    this.#heard = heard
    this.#history = status?.history
  }

  #forget(abroad: readonly MemberRecord[], isHolding: boolean): void {
    const { shown } = this.#parts.surroundings()
    for (const [peerId, { contact }] of this.#lost) {
      const isOutside = shown.includes(peerId) && !abroad.some((one) => one.peerId === peerId)
      const isAtStake = isHolding && (this.#claims.size > 0 || later(contact, this.#clearAt) === contact)
      if (!isOutside && !isAtStake && elapsedAtMost(contact, this.#now) > lostFor) this.#lost.delete(peerId)
    }
  }

  #read(mayRead: boolean, answeredAt: Instant): void {
    const now = this.#now
    // A box that fails costs no hold.
    if (answeredAt.monotonic >= (this.#unansweredSince ?? Infinity) + boxFailsAfter) this.#clear(answeredAt)
    if (now.monotonic < this.#readAt + readEvery) return
    this.#readAt = now.monotonic
    this.#unansweredSince ??= now.monotonic
    if (!mayRead || this.#isReading) return
    this.#isReading = true
    void this.#reader.read().then(() => {
      this.#isReading = false
      if (this.#reader.error || this.#unansweredSince === undefined) return
      this.#unansweredSince = undefined
      this.#clear(now)
    })
  }

  #clear(at: Instant): void {
    if (this.#claims.size === 0) this.#clearAt = later(before(at, putWithin), this.#clearAt)
  }

  /** Any read may find a rival's copy, which this page's next copy then replaces. */
  #judge(): void {
    const { peerId, connection } = this.#parts.peer
    const holds = connection.requests.filter(({ isExcluding }) => isExcluding)
    for (const { content } of this.#box.sound) {
      const rival = writerThatMisses(content.stamp, peerId)
      if (rival && !this.#claims.has(rival)) this.#claims.set(rival, { holds, at: this.#now.monotonic })
    }
  }

  get #now(): Instant {
    return this.#parts.peer.connection.clock.now()
  }
}

function before({ monotonic, wall }: Instant, ms: number): Instant {
  return { monotonic: monotonic - ms, wall: wall - ms }
}

function later(one: Instant, other: Instant | undefined): Instant {
  return other && other.monotonic > one.monotonic ? other : one
}
