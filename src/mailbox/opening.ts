/**
 * The start of a visit with a mailbox (X2). The host's look does not end until this page lets it, or a live leader
 * speaks. If a copy is ahead, the page has it forked. Otherwise the visit goes on as it would without a mailbox (N12).
 */
import type { MailboxParts } from '../client/page/mailbox.js'
import type { VisitStart } from '../client/page/waiting/reopening.js'
import { knowsKeeper, type Surroundings, type Waiting } from '../client/page/waiting/waiting.js'
import type { Progress } from '../contract/messages.js'
import { elapsedAtMost, type Instant, type Timer } from '../shared/instant.js'
import type { Box } from './box.js'
import type { MailboxError } from './error.js'
import { type Reader, VisitRecord } from './reader.js'

/** Time between two looks that no event causes, ms. People do not notice a delay of that length. */
const lookEvery = 250
/** Signaling, and then a peer that it shows, get this long to answer, ms: as long as without a mailbox. */
const answerWithin = 3_000
/** A page that knows of a later copy waits this long for signaling, ms. Without an answer it can only carry that copy. */
const answerWithinIfBehind = 15_000
/** A pause of this length between two looks makes the last read worthless, ms: far more than a hidden page's timers take. */
const sleptAfter = 10_000
/** A fork that a member's answer has prevented is tried again after this long, ms, since each try sends probes. */
const probeEvery = 3_000
/** While signaling answers, a failing box is tried for this long, ms: a deploy, or the restart of a server (X7). */
const failingFor = 15_000
/** The pause between those tries, ms. Each is three requests. */
const readAgainAfter = 500

interface Read {
  /** What signaling showed before the read began. Empty if it had not answered. */
  view: string
  isDone: boolean
  /** The page has found that no copy of this read is ahead. */
  isPassed?: true
}

/** The times are ms of monotonic time. */
interface Start {
  readonly since: number
  /** After a sleep the server's list is an old one: until the server answers again, or until this time. */
  trustedFrom: number
  answeredAt: number | null
  probeAt: number
  read: Read
  isActing: boolean
  /** The page has asked the host for a fork. */
  hasForked: boolean
}

export class Opening implements VisitStart {
  /** The download under way. */
  progress: Progress | undefined
  readonly #parts: MailboxParts
  readonly #box: Box
  readonly #reader: Reader
  readonly #events: { begun(): void; answered(): void }
  readonly #founders: ((hasCopy: boolean) => void)[] = []
  /** Null once the room has been ready in this visit. */
  #start: Start | null = null
  #linked: readonly string[] = []
  /** Since when signaling answers a page that is not ready, ms of monotonic time. It outlasts a second start of the worker. */
  #triesSince: number | null = null
  #lookedAt: Instant | undefined
  #timer: Timer | undefined

  constructor(parts: MailboxParts, box: Box, reader: Reader, events: { begun(): void; answered(): void }) {
    this.#parts = parts
    this.#box = box
    this.#reader = reader
    this.#events = events
    parts.peer.connection.listen({
      status: () => this.look(),
      ended: () => this.look(),
      members: (_members, linked) => {
        this.#linked = linked
        this.look()
      },
    })
  }

  get hasRoom(): boolean {
    return this.#parts.reopening.hasRoom
  }

  set hasRoom(hasRoom: boolean) {
    this.#parts.reopening.hasRoom = hasRoom
  }

  begin(hasSlept?: boolean): void {
    const since = this.#now
    const trustedFrom = since + (hasSlept ? answerWithin : 0)
    this.#parts.reopening.begin()
    this.#reader.visit = new VisitRecord()
    this.#box.listed = null
    this.#linked = []
    if (hasSlept) this.#triesSince = null
    this.#start = {
      since,
      trustedFrom,
      answeredAt: null,
      probeAt: 0,
      read: this.#read(''),
      isActing: false,
      hasForked: false,
    }
    this.#events.begun()
    this.#lookLater()
  }

  answered(): void {
    this.#parts.reopening.answered()
    if (this.#start) this.#start.trustedFrom = 0
    this.#events.answered()
    this.look()
  }

  review(why: Waiting, surroundings: Surroundings): Waiting {
    const start = this.#start
    const { dialing, obstacle, isUnsure } = surroundings
    const isPassed = start?.read.isPassed && !isUnsure && start.read.view === this.#viewOf(start, surroundings)
    if (!start || isPassed || knowsKeeper(surroundings)) {
      const { refusal, loss, error } = this.#reader
      const message = why.reason === 'no-member' && !why.message && (refusal ?? loss ?? error)?.message
      if (message && !this.hasRoom) return { ...why, message }
      return this.#parts.reopening.review(why, surroundings)
    }
    if (dialing.length > 0 && start.read.isDone) return { reason: 'unreachable', missing: dialing, ...obstacle }
    if (start.probeAt > 0 && why.reason !== 'loading') return why
    const [progress, message] = [!start.read.isDone && this.progress, this.#reader.error?.message]
    return { reason: 'loading', missing: [], ...(progress && { progress }), ...(message && { message }) }
  }

  /** As in `OpenMailbox`. */
  hasCopy(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#founders.push(resolve)
      this.look()
    })
  }

  /** Takes the next step that is due. */
  look(): void {
    const { connection, suspended } = this.#parts.peer
    if (!connection.keepsCalls || suspended) this.#start = null
    const start = this.#start
    if (!start) {
      this.#triesSince = null
      this.#timer?.cancel()
      this.#answerFounders()
      return
    }
    const [now, surroundings] = [this.#now, this.#parts.surroundings()]
    const { answer, shown, isUnsure } = surroundings
    if (this.#lookedAt && elapsedAtMost(this.#lookedAt, connection.clock.now()) > sleptAfter) start.read.view = ''
    this.#lookLater()
    start.answeredAt = answer ? (start.answeredAt ?? now) : null
    this.#triesSince ??= start.answeredAt
    const isLate = now >= (start.answeredAt ?? start.since) + answerWithin
    const isOffline = !answer && isLate && this.#box.listed === null
    const isKept = knowsKeeper(surroundings)
    const mayRecover = start.read.isDone && this.#mayRecover
    // A page that signaling shows may have the room, and must not wait for the box.
    const hasTried = start.read.isDone && (!mayRecover || shown.length > 0)
    if (this.#box.listed !== null || hasTried || isOffline || isKept) this.#answerFounders()
    if (isKept || isOffline) {
      this.#pass(start.read)
      return
    }
    if (mayRecover && answer) {
      if (now >= this.#reader.readAt + readAgainAfter) start.read = this.#read(start.read.view)
      return
    }
    const view = this.#viewOf(start, surroundings)
    const hasAll = answer === 'server' && view !== '' && shown.every((peerId) => this.#linked.includes(peerId))
    if (isUnsure || !(hasAll || isLate)) return
    // A peer may have put a copy and left since the last list.
    if (view !== start.read.view) start.read = this.#read(view)
    if (!start.read.isDone || start.isActing || !connection.status || now < start.probeAt) return
    start.isActing = true
    const done = (): void => {
      start.isActing = false
    }
    this.#act(start, isLate, hasAll && shown.length === 0 && !this.#reader.error).then(done, done)
  }

  /** Whether the last read has failed, and it is too early to go on without the box. */
  get #mayRecover(): boolean {
    const reason = (this.#reader.error as MailboxError | undefined)?.reason
    if (reason !== 'unreachable' && reason !== 'limit') return false
    return this.#triesSince === null || this.#now < this.#triesSince + failingFor
  }

  /** `isLate`: the shown peers have had their time. `isLast`: the box was read after a server had shown no peer. */
  async #act(start: Start, isLate: boolean, isLast: boolean): Promise<void> {
    const { peer, surroundings, reasonAgainstFork } = this.#parts
    const { read } = start
    const isValid = (): boolean =>
      start === this.#start && read === start.read && read.view === this.#viewOf(start, surroundings())
    const follow = (mayFork: boolean): Promise<boolean> =>
      peer.connection.call({ type: 'mail.follow', consistency: 'local', mayFork })
    await this.#reader.take()
    const hasCopies = this.#box.sound.length > 0 || this.#box.lost !== undefined
    const isBehind = hasCopies && (await follow(false))
    if (!isValid()) return
    this.hasRoom ||= hasCopies
    if (!isBehind || (read.view === '' && this.#now >= start.since + answerWithinIfBehind)) {
      this.#pass(read)
      if (!isLast || start.hasForked || !this.hasRoom || peer.hasOtherLogs) return
      start.hasForked = true
      // The host refuses if this peer has its quorum alone.
      peer.recover('never').catch(() => {})
    } else if (read.view !== '' && (isLast || isLate)) {
      if (await reasonAgainstFork()) start.probeAt = this.#now + probeEvery
      else if (isValid()) {
        start.hasForked = true
        await follow(true)
      }
    }
  }

  #pass(read: Read): void {
    const { connection } = this.#parts.peer
    read.isPassed = true
    if (connection.status?.isLooking) connection.notify({ type: 'mailRead' })
  }

  #read(view: string): Read {
    const read: Read = { view, isDone: false }
    const since = this.#now
    void this.#reader.read().then(async () => {
      // A whole visit of another page fits into a long download.
      if (this.#start?.read === read && !this.#reader.error && this.#now > since + answerWithin)
        await this.#reader.read()
      read.isDone = true
      this.progress = undefined
      this.look()
    })
    return read
  }

  #viewOf({ trustedFrom }: Start, { answer, shown, isUnsure }: Surroundings): string {
    return answer && !isUnsure && this.#now >= trustedFrom ? [answer, ...shown].join() : ''
  }

  #answerFounders(): void {
    for (const resolve of this.#founders.splice(0)) resolve(Boolean(this.#box.listed))
  }

  #lookLater(): void {
    const { clock } = this.#parts.peer.connection
    this.#lookedAt = clock.now()
    this.#timer?.cancel()
    this.#timer = clock.after(lookEvery, () => this.look())
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }
}
