/**
 * Keeps the page's session alive, and brings the proof to the page (S4). The host asks the page
 * for its time and sends the answer to the leader. The leader sends it back, and the page extends
 * its deadlines from that time.
 */
import type { SessionId } from '../../machine/command.js'
import { isHolding } from '../../machine/session/view.js'
import { assert } from '../../shared/assert.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'

/**
 * The page is asked for its time this often, ms, or ten times in the shortest lease of its requests
 * if that is more often.
 */
const askEvery = 1_000
/** A page is heard at least this often within the room's lease, so that one late answer ends no session. */
export const asksPerLease = 3

/**
 * A holder in an idle room wakes it if its page was silent for this long, ms: two heartbeats and a
 * half. The page may be unsure of its locks, and should not wait for the next heartbeat (M6).
 */
const wakesAfterSilence = 2_500

/** Most echoes that wait for their entries. Normally there are a few. */
const echoesMax = 64

interface Echo {
  readonly session: SessionId
  readonly sentAt: Instant
  readonly clusterTime: number
  readonly commitIndex: number
}

export class OwnLease {
  readonly #context: HostContext
  readonly #session: () => SessionId | null
  readonly #shortestLease: () => number | null
  #askedAt: Instant | null = null
  #unanswered = false
  #latest: Instant | null = null
  /** The last time of the page that was sent to a leader. */
  #forwarded: Instant | null = null
  /** A heartbeat of an idle room has passed without a new time of the page. */
  #hasMissedBeat = false
  #wasCalm = false
  #echoes: Echo[] = []
  /** The session for which the page has had an echo. */
  #heardSession: SessionId | null = null

  constructor(context: HostContext, session: () => SessionId | null, shortestLease: () => number | null) {
    this.#context = context
    this.#session = session
    this.#shortestLease = shortestLease
  }

  /** The session for which the page has had an echo. Its locks are certain from then on (S8). */
  get heardSession(): SessionId | null {
    return this.#heardSession
  }

  /**
   * Asks the page for its time if it was last asked too long ago for this lease. Otherwise a short
   * lease could be over as soon as it is granted.
   */
  askFor(lease: number): void {
    if (this.#isDue(lease)) this.ask()
  }

  ask(): void {
    this.#askedAt = this.#context.now
    if (this.#unanswered) return
    this.#unanswered = true
    this.#context.emit({ type: 'ask' })
  }

  /** The page lived at `sentAt`, by its own clocks. */
  alive(sentAt: Instant): void {
    const { isCalm, machine, raft, send } = this.#context
    const session = this.#session()
    const isIdleHolder = isCalm && session !== null && isHolding(machine, session)
    // A page speaks without being asked when it runs again after a freeze.
    const isBack = !this.#unanswered || elapsedAtMost(this.#latest ?? sentAt, sentAt) >= wakesAfterSilence
    this.#unanswered = false
    this.#latest = sentAt
    if (isIdleHolder && isBack && raft.leader !== null) send(raft.leader, { type: 'wake' })
    // In an idle room the time is sent with the answer to the next heartbeat (M6). A holder's time
    // is sent at once, since its deadline counts from it.
    if (!isCalm || isIdleHolder || this.#hasMissedBeat) this.#forward()
    this.#hasMissedBeat = false
  }

  /**
   * A heartbeat of an idle room was sent or answered (M6). The page's latest time is sent with it,
   * unless the page is blocked: a time that was sent before would renew its lease for ever. A
   * holder's time has been sent already.
   */
  beat(): void {
    const session = this.#session()
    if (session === null) return
    this.#hasMissedBeat = this.#unanswered && this.#latest === this.#forwarded
    const isSent = this.#latest === this.#forwarded && isHolding(this.#context.machine, session)
    if (!this.#hasMissedBeat && !isSent) this.#forward()
    this.ask()
  }

  sessionOpened(): void {
    if (this.#latest) this.#forward()
    this.ask()
  }

  sessionEnded(): void {
    this.#echoes = []
    this.#heardSession = null
  }

  leaderChanged(): void {
    if (this.#latest) this.#forward()
    this.ask()
  }

  echoed(echo: Echo): void {
    // An echo of a later time than the page has sent would extend its leases too far.
    if (echo.session !== this.#session() || !this.#latest || echo.sentAt.monotonic > this.#latest.monotonic) return
    this.#echoes.push(echo)
    if (this.#echoes.length > echoesMax) this.#echoes.shift()
  }

  tick(): void {
    if (this.#session() === null || this.#context.isCalm) return
    if (this.#isDue(this.#shortestLease() ?? Number.POSITIVE_INFINITY)) this.ask()
  }

  #isDue(lease: number): boolean {
    const timing = this.#context.machine.settings?.timing
    const needed = Math.min(askEvery, lease / 10, timing ? timing.lease / asksPerLease : askEvery)
    const every = Math.max(timing?.heartbeat ?? askEvery, needed)
    // Uses the smaller of two clocks, since a wall clock may be set back. Asking too often is
    // harmless.
    return !this.#askedAt || elapsedAtMost(this.#askedAt, this.#context.now) >= every
  }

  /**
   * A holder speaks when its room becomes idle. Its last time may be a second old, the first idle
   * heartbeat is a second away, and only the one after that confirms the answer.
   */
  noticeRest(): void {
    const { isCalm, machine } = this.#context
    if (isCalm === this.#wasCalm) return
    this.#wasCalm = isCalm
    const session = this.#session()
    if (isCalm && session !== null && isHolding(machine, session)) this.ask()
  }

  /** Gives the page the newest echo whose entries the machine has applied (S8). */
  deliver(): void {
    const { appliedIndex } = this.#context.machine
    const known = this.#echoes.filter((echo) => echo.commitIndex <= appliedIndex)
    const newest = known.at(-1)
    if (!newest) return
    invariant: assert(newest.session === this.#session(), 'only an echo of the present session renews a lease (S8)')
    this.#echoes = this.#echoes.filter((echo) => echo.commitIndex > appliedIndex)
    this.#heardSession = newest.session
    this.#context.emit({
      type: 'heard',
      session: newest.session,
      sentAt: newest.sentAt,
      clusterTime: newest.clusterTime,
      index: appliedIndex,
    })
  }

  #forward(): void {
    const session = this.#session()
    const { leader } = this.#context.raft
    if (session === null || leader === null || !this.#latest) return
    this.#forwarded = this.#latest
    const { monotonic, wall } = this.#latest
    this.#context.send(leader, { type: 'alive', session, monotonic, wall })
  }
}
