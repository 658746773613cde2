/** Where a member meets guests: it answers their handshakes, and hands over each link whose guest has spoken (U3, U5). */
import { randomText } from '../../shared/random-text.js'
import { TokenBucket } from '../../signaling/bucket.js'
import { handshakeRate, handshakesMax } from '../limits.js'
import { Link, type LinkEvents } from '../link.js'
import {
  type Answer,
  type Hello,
  prologue,
  type Refusal,
  readHello,
  readSignal,
  type Signal,
  writeMessage,
  writeSignal,
} from '../messages.js'
import { type Heard, hearHandshake } from '../noise.js'
import { MemberTopic } from '../places/member-topic.js'
import type { Place, PlaceSettings, Route } from '../places/place.js'
import { outageOf, type Ways } from '../places/ways.js'
import { ticketIdOf, userOf } from '../ticket.js'
import type { MemberContext } from './context.js'

/** The most answered handshakes whose guests have not spoken yet. Each holds a connection of the browser. */
const unconfirmedMax = 64
/** An answer waits this long for candidates, ms, if later ones can follow through the relay, and if they cannot. */
const gatherFor = { relayed: 0, direct: 1_000 } as const
/** A member that a server has refused asks it again after this long, ms. The app may have a valid token by then. */
const askAgainAfter = 30_000

/** A guest that has shown a ticket. */
export interface Applicant {
  readonly ticket: string
  /** Its user, unless the ticket names one. */
  readonly browser: string
}

export interface DoorEvents {
  /** True while no game goes on at this member. */
  readonly isStuck: boolean
  /** Why this member does not take the guest now, or null. */
  refusalOf(applicant: Applicant, hasChoice: boolean): Refusal | null
  /** The `welcome` that the guest may have with the handshake's answer. It gives no seat, since the hello may be a replay. */
  earlyWelcomeOf?(applicant: Applicant): Uint8Array | null
  /** The guest has spoken on its link. Returns the listeners for the rest of that link. */
  entered(applicant: Applicant, link: Link): Pick<Required<LinkEvents>, 'message' | 'idle' | 'ended'>
}

interface Knock {
  readonly place: Place
  readonly signal: Signal
}

/** A handshake that this member has taken, until its link has ended or needs the place no longer. */
interface Caller extends Knock {
  answer?: string
  link?: Link
  route?: Route | null
  isConfirmed?: true
}

export class Door {
  readonly #context: MemberContext
  readonly #ways: Ways
  readonly #events: DoorEvents
  readonly #places: readonly Place[]
  readonly #bucket: TokenBucket
  /** Both by the ids under which the guests have entered. */
  readonly #waiting = new Map<string, Knock>()
  readonly #callers = new Map<string, Caller>()
  #cancelPause: (() => void) | null = null
  #cancelRetry: (() => void) | null = null
  #hasToldOutage = false
  #isClosed = false

  constructor(context: MemberContext, ways: Ways, events: DoorEvents) {
    this.#context = context
    this.#ways = ways
    this.#events = events
    this.#bucket = new TokenBucket({ ...handshakeRate, now: context.platform.now() })
    const settings: Omit<PlaceSettings, 'platform'> = {
      address: context.address,
      id: randomText(),
      side: 'member',
      events: {
        changed: () => queueMicrotask(() => this.#review()),
        signal: (place, from, text) => this.#hear(place, from, text),
        frame: (place, from, frame) => {
          const caller = this.#callers.get(from)
          // Any page can enter under the id of a guest that has left the server.
          if (caller?.place === place && caller.route?.isOpen) caller.link?.receive(frame)
        },
      },
    }
    const isReluctant = (): boolean =>
      (events.isStuck || context.platform.isHidden()) && (this.seesMembers || context.peer.members.length > 1)
    this.#places = ways.open(settings, (transport, full) => new MemberTopic(transport, full, isReluctant))
  }

  /** True if a guest could now find another member. */
  get seesMembers(): boolean {
    return this.#places.some(({ trouble, members }) => !trouble && members.length > 0)
  }

  /** The page has its network back. */
  kick(): void {
    for (const place of this.#places) place.kick()
  }

  /** Close the links of admitted guests first, so that their last frames can take the relay. */
  close(): void {
    this.#isClosed = true
    this.#cancelPause?.()
    this.#cancelRetry?.()
    for (const { link } of this.#callers.values()) link?.close('closed')
    this.#callers.clear()
    this.#waiting.clear()
    for (const place of this.#places) place.close()
  }

  #review(): void {
    if (this.#isClosed) return
    for (const [id, { link, route }] of this.#callers) {
      if (!route || route.isOpen) continue
      link?.loseRelay()
      if (this.#callers.get(id)?.isConfirmed) this.#callers.delete(id)
    }
    this.#takeTurns()
    const outage = outageOf(this.#places)
    if (outage && !this.#hasToldOutage) this.#context.fail(outage)
    this.#hasToldOutage = this.#places.every(({ trouble }) => trouble) && (this.#hasToldOutage || outage !== null)
    if (!this.#places.some(({ trouble }) => trouble?.refusal === 'unauthorized')) return
    this.#cancelRetry ??= this.#context.platform.setTimer(() => {
      this.#cancelRetry = null
      this.kick()
    }, askAgainAfter)
  }

  #hear(place: Place, from: string, text: string): void {
    const signal = readSignal(text)
    const caller = this.#callers.get(from)
    if (signal?.type === 'more') caller?.link?.addLateCandidates(signal.bytes)
    if (caller?.isConfirmed || (signal?.type !== 'hello' && signal?.type !== 'last')) return
    if (caller && caller.signal.bytes.join() === signal.bytes.join()) {
      // A transport may have lost the answer.
      if (caller.answer) place.signal(from, caller.answer)
    } else if (this.#waiting.size >= handshakesMax && !this.#waiting.has(from)) {
      place.signal(from, writeSignal({ type: 'busy', bytes: new Uint8Array() }))
    } else {
      this.#waiting.set(from, { place, signal })
      this.#takeTurns()
    }
  }

  #takeTurns(): void {
    const { platform } = this.#context
    for (const [from, knock] of this.#waiting) {
      if (knock.place.isPaused) continue
      const unconfirmed = [...this.#callers.values()].filter(({ isConfirmed }) => !isConfirmed)
      if (this.#cancelPause || unconfirmed.length >= unconfirmedMax) return
      if (this.#bucket.take(platform.now())) {
        this.#waiting.delete(from)
        this.#answer(from, knock)
        continue
      }
      this.#cancelPause = platform.setTimer(() => {
        this.#cancelPause = null
        this.#takeTurns()
      }, this.#bucket.waitMs(platform.now()))
    }
  }

  #answer(from: string, knock: Knock): void {
    const { key } = this.#context
    const heard = !this.#callers.get(from)?.isConfirmed && hearHandshake(prologue, key, knock.signal.bytes)
    const hello = heard && readHello(heard.payload)
    if (!heard || !hello) return
    const refuse = (reason: Refusal): void =>
      knock.place.signal(from, answerOf(heard, { type: 'refused', reason }).text)
    if (hello === 'version') {
      refuse(hello)
      return
    }
    const { publicKey } = key
    const applicant = {
      ticket: ticketIdOf({ publicKey, secret: hello.ticket }),
      browser: userOf(publicKey, hello.browser),
    }
    const refusal = this.#events.refusalOf(applicant, knock.signal.type === 'hello')
    if (refusal) {
      refuse(refusal)
      return
    }
    const caller: Caller = { ...knock }
    this.#callers.get(from)?.link?.close('closed')
    this.#callers.set(from, caller)
    void this.#connect(from, caller, { heard, hello, applicant })
  }

  async #connect(
    from: string,
    caller: Caller,
    { heard, hello, applicant }: { heard: Heard; hello: Hello; applicant: Applicant },
  ): Promise<void> {
    const { platform } = this.#context
    const { place } = caller
    const route = place.routeTo(from)
    const made = hello.offer && (await this.#ways.createDirect(this.#places))
    const answer =
      (await made?.describe(hello.offer, gatherFor[route ? 'relayed' : 'direct']).catch(() => null)) ?? null
    const isWanted = this.#callers.get(from) === caller
    if (!answer || !isWanted) made?.close()
    if (!isWanted) return
    const welcome = route && this.#events.earlyWelcomeOf?.(applicant)
    const { text, keys } = answerOf(heard, { type: 'taken', answer, ...(welcome && { welcome }) })
    const forget = (): void => {
      if (this.#callers.get(from) === caller) this.#callers.delete(from)
      this.#takeTurns()
    }
    let seat: ReturnType<DoorEvents['entered']> | undefined
    const events: LinkEvents = {
      confirmed: () => {
        caller.isConfirmed = true
        seat = this.#events.entered(applicant, link)
        if (route?.isOpen) this.#takeTurns()
        else forget()
      },
      message: (bytes) => seat?.message(bytes),
      idle: () => seat?.idle(),
      direct: forget,
      candidate: (candidate) => link.send(writeMessage({ type: 'candidate', candidate })),
      ended: (reason) => {
        // The transport may have refused the answer. The guest still waits, and gets a new one after the pause.
        const isOwed = !caller.isConfirmed && place.isPaused && this.#waiting.size < handshakesMax
        if (isOwed && !this.#waiting.has(from)) this.#waiting.set(from, { place, signal: caller.signal })
        forget()
        seat?.ended(reason)
      },
    }
    const link = new Link({
      side: 'member',
      platform,
      keys,
      direct: answer && made,
      relay: route?.send ?? null,
      signal: (more) => place.signal(from, more),
      events,
    })
    Object.assign(caller, { link, route, answer: text })
    place.signal(from, text)
  }
}

function answerOf(heard: Heard, answer: Answer): { text: string; keys: ReturnType<Heard['answer']>['keys'] } {
  const { message, keys } = heard.answer(writeMessage(answer))
  return { text: writeSignal({ type: 'answer', bytes: message }), keys }
}
