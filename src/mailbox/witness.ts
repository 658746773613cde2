/**
 * Signaling is the witness of a page (X9, X10). A page that reaches it goes on without a lost majority. A page that
 * reaches neither is *cut off*, and its history is a draft. This file gathers the facts for `witnessRules`, and takes their steps.
 */
import type { MailboxParts } from '../client/page/mailbox.js'
import type { VisitStart } from '../client/page/waiting/going-on.js'
import { answerWithin, failingFor, type WitnessFacts, witnessRules } from '../client/page/waiting/rules.js'
import { knowsKeeper } from '../client/page/waiting/waiting.js'
import type { MemberRecord } from '../contract/messages.js'
import { elapsedAtMost, type Instant, type Timer } from '../shared/instant.js'
import { DraftGate, ownFork } from './draft-gate.js'
import type { Reader } from './reader.js'

/** Time between two looks that no event causes, ms. No event tells that signaling has fallen silent, and at the start a person waits. */
const lookEvery = { inVisit: 100, later: 500 } as const
/** A page that votes alone pings signaling this often, ms. So it knows of an outage before a visitor goes on without it. */
const pingEvery = 2_000
/** A refused fork is tried again after this share of the wait so far, since each try sends probes; and within these ms. */
const retry = { share: 0.1, least: 100, most: 5_000 } as const

const never = Number.POSITIVE_INFINITY
const ignore = (): void => {}

export class Witness {
  readonly #parts: MailboxParts
  readonly #start: VisitStart
  readonly #reader: Reader
  readonly #isOffline: () => boolean
  readonly #gate: DraftGate
  #state: WitnessFacts['state'] = 'sure'
  #group: { state: 'asked' | 'answered' } | undefined
  /** The history in which the page was cut off. */
  #history: string | undefined
  /** The times are ms of monotonic time. Signaling counts as silent from this one on, unless it answers. */
  #silentAt: number | null = null
  #doubtsUntil = 0
  #lostAt = never
  #triedSince = never
  #retryAt = 0
  #pingAt = 0
  #wasReady = false
  /** The room has been ready while signaling answered. */
  #wasReadyOnline = false
  #wasOnline = false
  /** The host has yet to begin the visit after signaling's return. */
  #awaitsVisit = false
  /** The host has yet to say whether the page's last pause was a sleep. */
  #isWaking = false
  /** Ends the wait for the read before a fork. A draft needs no box. */
  #stopReading = ignore
  #lookedAt: Instant | undefined
  #timer: Timer | undefined

  /** `isOffline`: whether the browser knows that it has no network. */
  constructor(parts: MailboxParts, start: VisitStart, reader: Reader, isOffline: () => boolean) {
    const { peer } = parts
    this.#parts = parts
    this.#start = start
    this.#reader = reader
    this.#isOffline = isOffline
    this.#gate = new DraftGate(peer, {
      look: this.look,
      isCutOff: () => this.#state === 'cut-off',
    })
    peer.connection.listen({ status: this.look, members: this.look, ended: this.look })
  }

  /** True while the page's history is a draft, of which no copy may go out. */
  get isCutOff(): boolean {
    return this.#state === 'cut-off'
  }

  /** A visit has begun: with a new host, after a sleep, or after signaling's return. */
  begun(hasSlept?: boolean): void {
    this.#silentAt = null
    this.#lookLater()
    // The server's list is as new as its answer.
    if (hasSlept && this.#awaitsVisit) this.#start.answered()
    this.#awaitsVisit = false
    if (hasSlept) {
      if (this.isCutOff) this.#enter('cut-off')
      return
    }
    this.#group = undefined
    this.#gate.hostEnded()
    this.#enter('sure')
  }

  readonly look = (): void => {
    const { connection, goingOn, suspended } = this.#parts.peer
    if (connection.ended) {
      this.#timer?.cancel()
      this.#gate.show('open')
      return
    }
    if (suspended) return
    this.#lookLater()
    let facts = this.#facts()
    for (let step = goingOn.decide(witnessRules, facts); step !== 'wait'; step = goingOn.decide(witnessRules, facts)) {
      if (step === 'be-sure') this.#enter('sure')
      else if (step === 'cut-off') this.#enter('cut-off')
      else if (step === 'visit') this.#enter('returning')
      else if (step === 'ask-group') this.#askGroup()
      else if (step === 'ask-host') this.#askHost()
      else if (step === 'ping') this.#ping()
      else this.#fork(step)
      facts = this.#facts()
    }
    // A page that has just started may be cut off, and not know it yet.
    const mayBeCutOff = this.isCutOff || !(facts.isAnswered || facts.hasCompany || facts.knowsKeeper)
    const usual = this.#isWaking ? 'waking' : 'open'
    this.#gate.show(this.#state === 'returning' ? 'shut' : mayBeCutOff ? 'draft' : usual)
  }

  #facts(): WitnessFacts {
    const { peer } = this.#parts
    const { connection, joining } = peer
    const [{ status }, found, now] = [connection, this.#parts.surroundings(), this.#now]
    const { error, visit } = this.#reader
    const before = this.#lookedAt
    this.#lookedAt = connection.clock.now()
    const isDoubtful = this.#isNewlyOffline()
    const company = isDoubtful ? [] : this.#abroad.filter(({ connected }) => connected)
    const isReady = status?.phase === 'ready'
    const isAnswered = !isDoubtful && Boolean(found.answer)
    if (isAnswered) this.#group = undefined
    // After a sleep the old socket looks open, and a new one gets its time too.
    if (isAnswered && !connection.keepsCalls) this.#silentAt = now
    else if (found.hasIdentity) this.#silentAt ??= now + answerWithin
    if (status?.phase !== 'no-quorum') this.#lostAt = never
    else if (this.#lostAt === never) this.#lostAt = this.#pingAt = now
    if (isReady) this.#triedSince = never
    this.#wasReady ||= isReady
    const isFirstOnline = isReady && isAnswered && !this.#wasReadyOnline
    this.#wasReadyOnline ||= isFirstOnline
    const isUnseenTab = ({ peerId, link }: MemberRecord): boolean =>
      link === 'broadcast' && !found.shown.includes(peerId)
    const hasCalls = connection.isWanted || connection.predictions.isWaiting || this.#gate.wantsDraft
    const isKnown = isDoubtful || (this.#isOffline() && Boolean(error))
    return {
      ...{ now, isReady, isAnswered, state: this.#state, lostAt: this.#lostAt },
      ...{ retryAt: this.#retryAt, pingAt: this.#pingAt, hasRoom: this.#start.hasRoom },
      pausedFor: before && !this.#isWaking ? elapsedAtMost(before, this.#lookedAt) : 0,
      knowsKeeper: knowsKeeper(found),
      isSilent: !isAnswered && (isKnown || now >= (this.#silentAt ?? never)),
      isUnsure: Boolean(found.isUnsure),
      isVisit: connection.keepsCalls,
      hasRead: !this.#awaitsVisit && (visit.stage === 'applied' || Boolean(error)),
      hasCompany: company.length > 0,
      hasVoters: company.some(({ role }) => role === 'voter'),
      followsUnseenTab: isFirstOnline && company.length === 0 && found.others.some(isUnseenTab),
      needsOthers: this.#abroad.some(({ role }) => role === 'voter'),
      group: this.#group?.state ?? null,
      hasForked: status?.history !== this.#history || now < this.#retryAt,
      isActive: !peer.isIdle && (connection.isVisible || connection.isWaiting),
      wantsDraft: hasCalls || (!this.#wasReady && !peer.isIdle),
      mayFound: joining.create && Boolean(error),
    }
  }

  /** A socket and links can look open for seconds after the network has gone. Those that answer later are on this computer. */
  #isNewlyOffline(): boolean {
    const isOffline = this.#isOffline()
    if (isOffline && this.#wasOnline) {
      this.#doubtsUntil = this.#now + answerWithin
      this.#ping()
    }
    this.#wasOnline = !isOffline
    return isOffline && this.#now < this.#doubtsUntil
  }

  #enter(state: WitnessFacts['state']): void {
    const { connection } = this.#parts.peer
    if (state === 'cut-off' && this.#state === 'sure') this.#history = connection.status?.history
    if (state === 'cut-off') this.#stopReading()
    this.#state = state
    this.#awaitsVisit = state === 'returning'
    const begun = (isLooking: boolean): void => {
      // A host that is looking already, or has no room, tells of no new visit.
      if (isLooking || !this.#awaitsVisit) return
      this.#awaitsVisit = false
      this.#start.answered()
    }
    // The call fails only if the room has ended.
    connection.call({ type: 'mail.witness', consistency: 'local', state }).then(begun, ignore)
  }

  /** Only a round trip shows that the others are still there. */
  #askGroup(): void {
    const group: { state: 'asked' | 'answered' } = { state: 'asked' }
    const answered = (): void => {
      group.state = 'answered'
    }
    this.#group = group
    this.#gate.roundTrip().then(answered, ignore)
  }

  /** The host notices a sleep in its next turn. The status of that turn has arrived before the second answer. */
  #askHost(): void {
    const ask = (): Promise<unknown> =>
      this.#parts.peer.connection.call({ type: 'mail.leads', consistency: 'local', ids: [] })
    const answered = (): void => {
      this.#isWaking = false
      this.look()
    }
    this.#isWaking = true
    ask().then(ask).then(answered, answered)
  }

  #ping(): void {
    this.#pingAt = this.#now + pingEvery
    this.#parts.links()?.kick(true)
  }

  #fork(step: 'fork' | 'found'): void {
    this.#triedSince = Math.min(this.#triedSince, this.#now)
    const pause = Math.max(retry.least, Math.min(retry.most, (this.#now - this.#triedSince) * retry.share))
    const { peer } = this.#parts
    const done = (): void => {
      this.#retryAt = this.#now + pause
      peer.connection.clock.after(pause + 1, this.look)
    }
    this.#retryAt = never
    const forked = step === 'found' ? peer.recover('at-once') : this.#forkLog()
    forked.then(done, done)
  }

  /** A draft sends no probes. A page that turns out to be cut off during its probes may need no draft. */
  async #forkLog(): Promise<void> {
    const { peer, links } = this.#parts
    if (!this.isCutOff && ((await links()?.reasonAgainstFork()) || (await this.#followsBox()) || this.isCutOff)) return
    await peer.connection.call(ownFork)
  }

  /** X7: the vanished majority may have saved what this peer's log lacks. Resolves with true if the page goes on from that copy. */
  async #followsBox(): Promise<boolean | null> {
    const { connection } = this.#parts.peer
    if (this.isCutOff) return false
    await new Promise<void>((resolve) => {
      const timer = connection.clock.after(failingFor, resolve)
      this.#stopReading = () => resolve(timer.cancel())
      void this.#reader.read().then(this.#stopReading)
    })
    await this.#reader.take()
    return !this.isCutOff && connection.call({ type: 'mail.follow', consistency: 'local', mayFork: true })
  }

  #lookLater(): void {
    const { clock, keepsCalls } = this.#parts.peer.connection
    this.#timer ??= clock.after(keepsCalls ? lookEvery.inVisit : lookEvery.later, () => {
      this.#timer = undefined
      this.look()
    })
  }

  /** The members in other browsers. */
  get #abroad(): readonly MemberRecord[] {
    const { members, peerId } = this.#parts.peer
    const own = members.find((member) => member.peerId === peerId)?.browserId
    return this.#parts.surroundings().others.filter(({ browserId }) => browserId !== own)
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }
}
