/**
 * The events of one topic for one relay. An event waits for the answer to the one before it, so that
 * a burst meets one refusal, and not the many in a row for which a relay bans the address.
 */
import type { NostrEvent } from './event.js'
import { isClockFault, type Refusal } from './refusal.js'
import type { Standing } from './standing.js'

export interface Publication {
  /** The event with this `created_at`. */
  sign(seconds: number): NostrEvent
  /** Called at most once by each relay. */
  settle(isTaken: boolean): void
}

export interface OutboxListener {
  send(event: NostrEvent): void
  /** An event has got no answer in time. */
  silent(): void
}

interface Sent {
  readonly publication: Publication
  /** The clock's shift when the event was signed. */
  readonly shift: number
  readonly timer: ReturnType<typeof setTimeout>
}

/** The time that a relay has for an answer, ms. A socket on a dead network stays silent for minutes, and Nostr has no ping that a page can see. */
export const answerWithin = 10_000
/** The longest wait for the answer to the event before, ms, so that the round trips of a slow relay do not add up. */
const turnWithin = 1_000
/** The most events that wait. A slow relay loses older ones, which would come too late. */
const waitingMax = 32

export class Outbox {
  readonly #standing: Standing
  readonly #listener: OutboxListener
  readonly #waiting: Publication[] = []
  /** By their ids. */
  readonly #sent = new Map<string, Sent>()
  #isOpen = false
  #turn: ReturnType<typeof setTimeout> | undefined

  constructor(standing: Standing, listener: OutboxListener) {
    this.#standing = standing
    this.#listener = listener
  }

  add(publication: Publication): void {
    if (this.#waiting.push(publication) > waitingMax) this.#waiting.shift()?.settle(false)
    this.review()
  }

  /** The relay has confirmed the subscription, so the page would hear the answers of other pages. */
  open(): void {
    this.#isOpen = true
    this.review()
  }

  /** The subscription is gone, and no event is taken. */
  shut(): void {
    this.#isOpen = false
    for (const publication of this.#waiting.splice(0)) publication.settle(false)
    this.#abandon()
  }

  /** Sends what waits, such as a page's goodbye, and awaits no answer. */
  end(): void {
    for (const publication of this.#waiting.splice(0)) if (this.#isOpen) this.#send(publication)
    for (const id of this.#sent.keys()) this.#take(id)
  }

  /** The relay has confirmed or echoed an event. Returns whether that event was awaited. */
  taken(id: string): boolean {
    const sent = this.#take(id)
    if (!sent) return false
    if (sent.shift === this.#standing.clock.shift) this.#standing.clock.confirm()
    this.#standing.confirm()
    sent.publication.settle(true)
    this.review()
    return true
  }

  /** `id` is null for a refusal that names no event, and then stands for the oldest one. */
  refused(id: string | null, refusal: Refusal): void {
    const [{ kind }, { clock }, [oldest = '']] = [refusal, this.#standing, this.#sent.keys()]
    const sent = this.#take(id ?? oldest)
    // Some relays refuse one event twice, by `NOTICE` and by `OK`.
    if (!sent && kind !== 'limit' && kind !== 'final') return
    if (sent && isClockFault(kind) && (sent.shift !== clock.shift || clock.correct(kind))) {
      this.#waiting.unshift(sent.publication)
      this.review()
      return
    }
    this.#standing.obey(refusal)
    sent?.publication.settle(false)
    if (id === null) this.#abandon()
  }

  /** Awaits no answer to the events that were sent. */
  #abandon(): void {
    for (const id of this.#sent.keys()) this.#take(id)?.publication.settle(false)
  }

  /** Sends the next event if it is its turn, or gives up those that wait if the relay is paused. */
  review(): void {
    if (this.#standing.wait > 0) for (const publication of this.#waiting.splice(0)) publication.settle(false)
    const next = this.#isOpen && this.#turn === undefined && this.#waiting.shift()
    if (!next) return
    this.#turn = setTimeout(() => {
      this.#turn = undefined
      this.review()
    }, turnWithin)
    this.#send(next)
  }

  #send(publication: Publication): void {
    const { clock } = this.#standing
    const event = publication.sign(clock.now)
    const timer = setTimeout(() => this.#listener.silent(), answerWithin)
    this.#sent.set(event.id, { publication, shift: clock.shift, timer })
    this.#listener.send(event)
  }

  #take(id: string): Sent | undefined {
    const sent = this.#sent.get(id)
    clearTimeout(sent?.timer)
    if (this.#sent.delete(id) && this.#sent.size === 0) {
      clearTimeout(this.#turn)
      this.#turn = undefined
    }
    return sent
  }
}
