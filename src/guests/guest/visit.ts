/** `visit`: a guest's stay in a room, over one line after another. */
import { whenAborted } from '../../client/aborted.js'
import { checkInteger, checkMembers, checkObject, checkSignal, checkText } from '../../client/arguments.js'
import { endWithBlock } from '../../client/disposal.js'
import {
  ComityError,
  IncompatiblePeerError,
  LimitExceededError,
  RoomLeftError,
  type SignalingError,
} from '../../client/errors.js'
import { type Loadable, type Observable, ObservableValue, report, together } from '../../client/observable.js'
import type { Value } from '../../shared/value.js'
import { backOffMs } from '../../signaling/client/dial-times.js'
import { TicketError } from '../errors.js'
import { nameMax, namesMax } from '../limits.js'
import { type GuestMessage, isOutdated, isTicketRefusal, readMemberMessage, writeMessage } from '../messages.js'
import type { Crowd } from '../places/place.js'
import { Ways } from '../places/ways.js'
import { browserPlatform, type GuestPlatform, installed } from '../platform.js'
import { addressOf, readTicket, ticketIdOf } from '../ticket.js'
import { PlayedGame } from './game.js'
import { editsOf, forgetEdits } from './kept-edits.js'
import { Line, type LineEvents, type LineOptions } from './line.js'
import { attachKey, type Part, type PartMessage, type PartPort } from './part.js'
import { pauseAfter } from './turns.js'
import type {
  GuestGame,
  GuestGameOptions,
  GuestWaiting,
  Visit,
  VisitOptions,
  VisitState,
  VisitStatus,
} from './types.js'
import { agreeOnSecret, browserSecretOf } from './user.js'
import { GuestView } from './view.js'
import { waits } from './waits.js'

/** A guest hears why it waits after this long, ms: at first as for `join`, and after the time of a change of member. */
const tellAfter = { first: 2_500, later: 1_000 } as const
/** A link that has lasted this long ends a series of failures, ms. */
const stableAfter = 1_000

/**
 * Enters a room as a guest, with a ticket of `guests.invite()` or a link that has one.
 * Resolves when a member has admitted this page.
 * `options.onWaiting` says why that takes long. A guest has no worker, and stores only the secret of its `user`
 * and its pending actions and edits.
 *
 * Rejects with `TypeError` for wrong arguments, with `signal.reason`, `TicketError` and `IncompatiblePeerError`. It
 * waits for a server that is down, and rejects with `RoomAuthError` or `SignalingError` if each refuses this page's
 * token, origin or version.
 */
export async function visit(ticket: string, options: VisitOptions): Promise<Visit> {
  return visitOn(installed.at(-1) ?? browserPlatform, ticket, options)
}

/** `visit` on a given platform. The ticket is checked first, so a wrong one is told on any platform. */
export async function visitOn(
  platform: GuestPlatform | (() => GuestPlatform),
  ticket: string,
  options: VisitOptions,
): Promise<Visit> {
  const parts = readTicket(ticket)
  const given = checkObject(options, 'options')
  for (const name of ['onWaiting', 'onError'])
    if (given[name] !== undefined && typeof given[name] !== 'function')
      throw new TypeError(`options.${name}: expected a function`)
  const signal = checkSignal(options.signal, 'options.signal')
  signal?.throwIfAborted()
  const page = typeof platform === 'function' ? platform() : platform
  if (page.locks) await agreeOnSecret(page, addressOf(parts.publicKey))
  signal?.throwIfAborted()
  const stay = new Stay(page, parts, options)
  const stop = signal && whenAborted(signal, () => stay.abort(signal.reason))
  await stay.admitted.finally(stop)
  return stay
}

class Stay implements Visit {
  user = ''
  role = ''
  readonly admitted: Promise<void>
  readonly #options: VisitOptions
  readonly #lineOptions: Pick<LineOptions, 'platform' | 'ways' | 'ticket' | 'browser'>
  readonly #state = new ObservableValue<VisitState>({ status: 'waiting', waiting: null, error: null })
  readonly #parts = new Map<string, Part>()
  readonly #unlisten: () => void
  /** Null once `visit` has settled. */
  #admission: { resolve(): void; reject(error: unknown): void } | null = null
  /** Null between two lines, and while the page is in the back/forward cache. */
  #line: Line | null = null
  /** The line to a silent member, while `#line` looks for another. It serves the parts until one of the two speaks. */
  #stalled: Line | null = null
  /** Set while a member has admitted the guest: since when, ms. */
  #servedSince: number | null = null
  /** When the present or last wait for a member began, ms. */
  #waitingSince = 0
  #lost: string | null = null
  #failures = 0
  /** What the member has said last. */
  #hasQuorum = false
  #why: GuestWaiting = waits.connecting
  /** True once the present wait is long enough to be told. */
  #isTelling = false
  #cancelTell = (): void => {}
  #cancelPause = (): void => {}
  /** The views that have changed together, until the last of them is here (U7). */
  #group: { readonly count: number; readonly messages: PartMessage[] } | null = null

  constructor(platform: GuestPlatform, ticket: LineOptions['ticket'], options: VisitOptions) {
    const ways = new Ways(platform, options, (error) => this.#report(error))
    this.#options = options
    this.#lineOptions = {
      platform,
      ways,
      ticket,
      browser: browserSecretOf(platform, addressOf(ticket.publicKey)),
    }
    this.admitted = new Promise((resolve, reject) => {
      this.#admission = { resolve, reject }
    })
    this.#unlisten = platform.listen({
      hide: () => {
        for (const part of this.#parts.values()) part.hurry?.()
        this.#hangUp()
      },
      hidden: () => this.#tellParts((part) => part.hidden?.()),
      wake: () => (this.#line ? this.#line.kick() : this.#dial()),
    })
    endWithBlock(this, 'dispose', () => this.leave())
    this.#tellLater(tellAfter.first)
    this.#dial()
  }

  declare [Symbol.dispose]: () => void

  /** Vue puts no proxy around an object with a tag. A proxy cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return 'Visit'
  }

  get status(): VisitStatus {
    return this.#state.current.status
  }

  get waiting(): GuestWaiting | null {
    return this.#state.current.waiting
  }

  get error(): ComityError | null {
    return this.#state.current.error
  }

  observeStatus(): Observable<VisitState> {
    return this.#state
  }

  observe<T = Value>(name: string): Loadable<T | undefined> {
    const known = this.#parts.get(name)
    const view =
      known?.constructor === GuestView
        ? (known as GuestView)
        : this[attachKey](name, (port) => new GuestView(name, port))
    return view as Loadable<T | undefined>
  }

  game<V = Value, A = Value>(name: string, options?: GuestGameOptions): GuestGame<V, A> {
    const given = checkMembers(options, 'options')['version']
    const version = given === undefined ? null : checkInteger(given, 'options.version', 0, Number.MAX_SAFE_INTEGER)
    const { platform, ticket } = this.#lineOptions
    const create = (port: PartPort): PlayedGame => {
      const prefix = `comity-guest/${addressOf(ticket.publicKey)}/${JSON.stringify([this.user, name])}/`
      return new PlayedGame({ name, version, port, platform, prefix })
    }
    const known = this.#parts.get(name)
    const game: GuestGame<unknown, unknown> = known instanceof PlayedGame ? known : this[attachKey](name, create)
    return game as GuestGame<V, A>
  }

  /** Adds a view, a game or a document. `comity/yjs` finds this method by its symbol. */
  [attachKey]<P extends Part>(name: string, create: (port: PartPort) => P): P {
    checkText(name, 'name', 'shareName', nameMax)
    if (this.#parts.has(name))
      throw new ComityError('conflict', `this guest has opened ${JSON.stringify(name)} already`)
    if (this.#parts.size >= namesMax)
      throw new LimitExceededError(`a guest asks for at most ${namesMax} names`, 'shareNames', namesMax)
    const isOwn = (): boolean => this.#parts.get(name) === part
    const { platform, ticket } = this.#lineOptions
    const part: P = create({
      setTimer: platform.setTimer,
      isHidden: () => platform.isHidden(),
      shelf: {
        storage: () => platform.storage(),
        prefix: `${editsOf(ticket)}${JSON.stringify([this.user, name])}/`,
        ticketId: ticketIdOf(ticket),
      },
      send: (message) => isOwn() && (!this.#isOver || part.isSending) && this.#send(message),
      report: (error) => this.#report(error),
      detach: () => {
        if (!isOwn()) return
        this.#parts.delete(name)
        this.#send({ type: 'close', name })
        this.#release()
      },
    })
    this.#parts.set(name, part)
    // In a microtask, so that the caller has the part before its first event.
    if (this.#isOver) queueMicrotask(() => part.end(this.error ?? leftError()))
    else if (this.#servedSince !== null) part.linked()
    return part
  }

  leave(): void {
    this.#finish('left', null)
  }

  abort(reason: unknown): void {
    if (!this.#admission) return
    this.#admission.reject(reason)
    this.leave()
  }

  get #isOver(): boolean {
    return this.status === 'left' || this.status === 'failed'
  }

  /** Why a game gets no news although the guest has a member. */
  get #gameWait(): GuestWaiting | null {
    for (const part of this.#parts.values()) if (part instanceof PlayedGame && part.waiting) return part.waiting
    return null
  }

  #dial(wasCrowded = false): void {
    const events: LineEvents = {
      message: (bytes) => this.#receive(bytes),
      waiting: (why) => this.#wait(why),
      outage: (error) => this.#judgeOutage(error),
      stalled: (isStalled) => (isStalled ? this.#stall() : this.#resume()),
      ended: (reason, crowd) =>
        line === this.#stalled && !isTicketRefusal(reason) ? this.#loseStalled() : this.#ended(reason, crowd),
    }
    const wasUnreachable = this.#why === waits.noLink || this.#why === waits.noWay
    const line: Line = new Line({
      ...this.#lineOptions,
      lost: this.#lost,
      failures: this.#failures,
      wasUnreachable,
      wasCrowded,
      events,
    })
    this.#cancelPause()
    this.#line = line
  }

  /** The member may only be busy, and signaling may be down. So its link stays while the guest looks for another. */
  #stall(): void {
    if (this.#isOver) return
    if (this.#stalled || this.#servedSince === null) {
      this.#ended('lost')
      return
    }
    this.#stalled = this.#line
    this.#lost = this.#line?.member ?? null
    this.#failures = 1
    this.#why = waits.connecting
    this.#dial()
    this.#tellParts((part) => part.stalled?.(true))
    this.#showLoss()
  }

  /** Ends the search, and goes on with the stalled line. */
  #resume(): void {
    if (!this.#stalled) return
    this.#closeLine()
    this.#line = this.#stalled
    this.#stalled = null
    this.#tellParts((part) => part.stalled?.(false))
    this.#showQuorum(this.#hasQuorum)
  }

  /** The search goes on. A server that has refused the guest is asked again, since that refusal counts now. */
  #loseStalled(): void {
    this.#unlink()
    this.#line?.kick()
  }

  #hangUp(): void {
    const isNews = this.#servedSince !== null && !this.#stalled
    this.#closeLine()
    this.#unlink()
    if (isNews) this.#showLoss()
  }

  #closeLine(): void {
    this.#cancelPause()
    this.#line?.close()
    this.#line = null
  }

  /** The parts lose their member. */
  #unlink(): void {
    const [wasServed, stalled] = [this.#servedSince !== null, this.#stalled]
    this.#servedSince = null
    this.#stalled = null
    stalled?.close()
    this.#tellParts((part) => (this.#isOver ? part.isSending : wasServed) && part.unlinked?.())
    if (stalled) this.#tellParts((part) => part.stalled?.(false))
  }

  #showLoss(): void {
    if (this.#isOver) return
    this.#why = waits.connecting
    this.#tellLater(tellAfter.later)
    this.#state.set({ status: 'waiting', waiting: null, error: null })
  }

  /** A part's listener may add or remove parts. */
  #tellParts(tell: (part: Part) => unknown): void {
    for (const part of [...this.#parts.values()]) tell(part)
  }

  #ended(reason: Parameters<LineEvents['ended']>[0], crowd?: Crowd): void {
    const { platform, ways, ticket } = this.#lineOptions
    if (isTicketRefusal(reason) || reason === 'version') {
      const outdated = 'the members run another release of Comity than this guest: reload the older pages'
      this.#finish('failed', reason === 'version' ? new IncompatiblePeerError(outdated) : new TicketError(reason))
      if (reason === 'revoked' || reason === 'removed') forgetEdits(platform, ticket)
      return
    }
    if (!this.#stalled && platform.now() - (this.#servedSince ?? Number.POSITIVE_INFINITY) >= stableAfter)
      this.#failures = 0
    this.#lost = this.#line?.member ?? this.#lost
    // Each line subscribes anew, which a transport's service may limit. So such a guest takes the longest pauses at once.
    const waited = ways.hasTransport ? Number.POSITIVE_INFINITY : platform.now() - this.#waitingSince
    const pause = crowd ? pauseAfter(crowd, waited, platform.random()) : backOffMs(this.#failures++, platform.random())
    if (this.#stalled) this.#closeLine()
    else this.#hangUp()
    if (reason === 'full' || reason === 'no-quorum') this.#wait(reason === 'full' ? waits.full : waits.noQuorum)
    if (!this.#isOver) this.#cancelPause = platform.setTimer(() => this.#dial(reason === 'crowded'), pause)
  }

  /** A guest waits for a server that is down or full. It gives up only on one that will refuse it again. */
  #judgeOutage(error: ComityError): void {
    const { reason } = error as SignalingError
    if (this.#stalled) return
    if (error.code === 'room-auth' || reason === 'origin' || reason === 'version') this.#finish('failed', error)
  }

  #receive(bytes: Uint8Array): void {
    const message = readMemberMessage(bytes)
    if (!message) this.#ended('protocol')
    else if (isOutdated(message)) this.#ended('version')
    else if (message.type === 'candidate') this.#line?.link?.addCandidate(message.candidate)
    else if (message.type === 'status') this.#showQuorum(message.hasQuorum)
    else if (message.type === 'together') this.#group = { count: message.count, messages: [] }
    else if (message.type !== 'welcome') this.#gather(message)
    else if (this.#servedSince !== null && !this.#stalled) {
      // The handshake's answer has brought this welcome already.
      if (message.hasQuorum !== this.#hasQuorum) this.#showQuorum(message.hasQuorum)
    } else {
      if (this.#stalled) this.#unlink()
      if (this.#isOver) return
      this.#group = null
      this.user = message.user
      this.role = message.role
      this.#servedSince = this.#lineOptions.platform.now()
      for (const part of [...this.#parts.values()]) part.linked()
      this.#admission?.resolve()
      this.#admission = null
      this.#showQuorum(message.hasQuorum)
    }
  }

  #gather(message: PartMessage): void {
    const group = this.#group
    if (!group) this.#deliver(message)
    else if (group.messages.push(message) === group.count) {
      this.#group = null
      together(() => group.messages.every((one) => this.#deliver(one)))
    }
  }

  /** False if the message has ended the link. */
  #deliver(message: PartMessage): boolean {
    const part = this.#parts.get(message.name)
    if (this.#isOver && !part?.isSending) return true
    const before = this.#gameWait
    const isSound = part?.receive(message) !== false
    if (!isSound) this.#ended('protocol')
    else if (this.#gameWait !== before) this.#showQuorum(this.#hasQuorum)
    return isSound
  }

  #send(message: GuestMessage): void {
    if (this.#servedSince !== null) (this.#stalled ?? this.#line)?.link?.send(writeMessage(message))
  }

  #showQuorum(hasQuorum: boolean): void {
    if (this.#isOver) return
    this.#cancelTell()
    const why = hasQuorum ? this.#gameWait : waits.noQuorum
    this.#hasQuorum = hasQuorum
    this.#isTelling = why !== null
    if (why) this.#tell(hasQuorum ? 'waiting' : 'no-quorum', why)
    else this.#state.set({ status: 'ready', waiting: null, error: null })
  }

  /** Null keeps a reason that still holds while the next line tries the same again. */
  #wait(why: GuestWaiting | null): void {
    const isStale = this.#why.reason === 'signaling' || this.#why.reason === 'no-member'
    this.#why = why ?? (isStale ? waits.connecting : this.#why)
    if (this.#isTelling && why && !this.#isOver) this.#tell('waiting', why)
  }

  #tellLater(ms: number): void {
    this.#waitingSince = this.#lineOptions.platform.now()
    this.#cancelTell()
    this.#isTelling = false
    this.#cancelTell = this.#lineOptions.platform.setTimer(() => {
      this.#isTelling = true
      this.#tell('waiting', this.#why)
    }, ms)
  }

  #tell(status: VisitStatus, waiting: GuestWaiting): void {
    const { onWaiting = ({ message }): void => console.warn(`comity: a guest waits: ${message}`) } = this.#options
    const isNews =
      this.waiting?.reason !== waiting.reason || (waiting.reason !== 'signaling' && this.waiting !== waiting)
    if (isNews || status !== this.status) this.#state.set({ status, waiting, error: null })
    if (isNews) call(onWaiting, waiting)
  }

  #finish(status: 'left' | 'failed', error: ComityError | null): void {
    if (this.#isOver) {
      this.#release(error !== null)
      return
    }
    this.#cancelTell()
    this.#unlisten()
    this.#state.set({ status, waiting: null, error })
    this.#state.end()
    for (const part of [...this.#parts.values()]) part.end(error ?? leftError())
    this.#release(error !== null)
    if (this.#admission) this.#admission.reject(error)
    else if (error) this.#report(error)
    this.#admission = null
  }

  /** A visit that is over keeps its link only while a part sends its last edits. */
  #release(isFailed = false): void {
    const isSending = this.#servedSince !== null && [...this.#parts.values()].some((part) => part.isSending)
    if (this.#isOver && (isFailed || !isSending)) this.#hangUp()
    else if (this.#isOver) this.#resume()
  }

  #report(error: ComityError): void {
    call(this.#options.onError ?? console.error, error)
  }
}

function leftError(): RoomLeftError {
  return new RoomLeftError('this guest has left the room: call visit() again to see it')
}

/** A listener that throws must not leave the visit halfway through a change. */
function call<T>(listener: (value: T) => void, value: T): void {
  try {
    listener(value)
  } catch (error) {
    report(error)
  }
}
