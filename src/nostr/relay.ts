/** One topic at one Nostr relay (NIP-01): a socket that is dialed again after a failure, until it is closed or the relay is dropped. */
import { backOffMs } from '../signaling/client/dial-times.js'
import { hideLogin } from '../signaling/client/login.js'
import type { WebSocketLike } from '../signaling/client/platform.js'
import { eventKind, type ReceivedEvent, readEvent } from './event.js'
import { answerWithin, Outbox, type Publication } from './outbox.js'
import { type Refusal, readRefusal } from './refusal.js'
import type { Standing } from './standing.js'

export interface RelayListener {
  /** The relay has confirmed the subscription or refused something, or a try has failed. */
  changed(): void
  /** The relay has confirmed the subscription after a break, in which events may have been missed. */
  reconnected(): void
  /** A live event, never a stored one. */
  event(event: ReceivedEvent): void
}

/** The longest frame that is read, characters: an event with the longest message, each character escaped. */
const frameMax = 70_000
/** A subscription that has lasted this long ends a series of failures, ms. A relay that turns a page away does so sooner. */
const stableAfter = 5_000
/** The time between two frames that keep a socket open, ms. nginx closes one after 60 s of silence, and some proxies after 30 s. */
const keepAliveEvery = 25_000
/**
 * The id that such a frame closes. No subscription has it, so the frame costs a relay nothing. A `REQ` would
 * count against the limit of the page's address, which newcomers need. So only a relay that objects gets one first.
 */
const keepAliveId = 'keep-alive'

export class Relay {
  readonly standing: Standing
  /** `failed` lasts until a later try is confirmed. `subscribing` includes the wait for the end of a pause. */
  state: 'subscribing' | 'up' | 'failed' = 'subscribing'
  readonly #topic: string
  readonly #createSocket: (url: string) => WebSocketLike
  readonly #listener: RelayListener
  readonly #outbox: Outbox
  #socket: WebSocketLike | null = null
  #timer: ReturnType<typeof setTimeout> | undefined
  /** Failed tries since the relay last took an event, or kept the subscription for `stableAfter`. */
  #failures = 0
  /** True from a failed try or the end of a subscription until the next one is confirmed. */
  #hasBreak = false
  /** True if an event was sent since the last confirmation, and the relay has taken none since. */
  #isOwing = false
  /** The breaks in a row that came while the relay was owing. */
  #breaksAtEvents = 0
  /** Why the state is `failed`, as the end of a sentence. */
  #failure = ''
  /** An unknown `NOTICE` since the last frame that was sent. It is a refusal if no other answer follows. */
  #notice: Refusal | null = null
  /** True if the last frame that was sent closed no subscription. */
  #hasClosedStray = false

  constructor(
    standing: Standing,
    topic: string,
    createSocket: (url: string) => WebSocketLike,
    listener: RelayListener,
  ) {
    this.standing = standing
    this.#topic = topic
    this.#createSocket = createSocket
    this.#listener = listener
    this.#outbox = new Outbox(standing, {
      send: (event) => {
        this.#isOwing = true
        this.#send(['EVENT', event])
      },
      silent: () => this.#silent(),
    })
    standing.watchers.add(this.#obey)
    this.#subscribe()
  }

  /** False if the relay has failed, is paused or is dropped. */
  get isUsable(): boolean {
    return this.state !== 'failed' && this.standing.wait === 0
  }

  /** A sentence that says why the relay has taken no event. */
  get trouble(): string {
    const { url, refusal, wait } = this.standing
    const hasFailed = this.state === 'failed' && wait === 0
    return `the Nostr relay ${hideLogin(url)} ${hasFailed ? this.#failure : (refusal ?? 'has not answered')}`
  }

  /** The relay is usable. Until it is up, the event waits. */
  publish(publication: Publication): void {
    this.#outbox.add(publication)
  }

  /** The network may be back, so a relay that has failed is dialed without its back-off. */
  hurry(): void {
    if (this.state === 'failed' && !this.#socket) this.#subscribe()
  }

  close(): void {
    this.#outbox.end()
    this.#hangUp()
    this.standing.watchers.delete(this.#obey)
  }

  readonly #obey = (): void => {
    if (this.standing.wait === Number.POSITIVE_INFINITY) this.#fail('')
    this.#outbox.review()
    this.#listener.changed()
  }

  /** Asks for the topic once no pause forbids it, on the open socket if there is one. */
  #subscribe(): void {
    const { wait } = this.standing
    this.#arm(wait || answerWithin, () => (wait > 0 ? this.#subscribe() : this.#silent()))
    if (wait > 0) return
    if (this.#socket) this.#request()
    else this.#dial()
  }

  #dial(): void {
    let socket: WebSocketLike
    try {
      socket = this.#createSocket(this.standing.url)
    } catch (error) {
      this.#arm(0, () => this.#fail(`cannot be dialed: ${error}`))
      return
    }
    this.#socket = socket
    socket.addEventListener('open', () => socket === this.#socket && this.#request())
    socket.addEventListener('message', ({ data }) => socket === this.#socket && this.#receive(data))
    socket.addEventListener('close', ({ reason }) => socket === this.#socket && this.#closed(readRefusal(reason)))
    // `close` follows. The package `ws` throws without a listener.
    socket.addEventListener('error', () => {})
  }

  /** With `limit: 0` some relays send no `EOSE`, and a wrong clock would make `since` hide live events. */
  #request(id = 'comity', topic = this.#topic): void {
    this.#send(['REQ', id, { kinds: [eventKind], '#t': [topic], limit: 1 }])
  }

  #send(frame: readonly unknown[]): void {
    this.#notice = null
    this.#hasClosedStray = false
    this.#socket?.send(JSON.stringify(frame))
  }

  #receive(data: unknown): void {
    const [type, first, second, third] = frameOf(data)
    if (first === keepAliveId) return
    if (type === 'EVENT') this.#event(readEvent(second))
    else if (type === 'EOSE') this.#confirmed()
    else if (type === 'OK' && second === true) this.#taken(String(first))
    else if (type === 'OK') this.#outbox.refused(String(first), readRefusal(third))
    else if (type === 'CLOSED') this.#unsubscribed(readRefusal(second))
    else if (type === 'NOTICE') this.#noticed(readRefusal(first))
  }

  /** Events before `EOSE` are stored ones. A page would answer them, and their senders may be long gone. */
  #event(event: ReceivedEvent | null): void {
    if (!event) return
    const isLive = this.state === 'up'
    this.#taken(event.id)
    if (event.pubkey !== this.standing.pubkey) this.standing.clock.hear(event.created_at, !isLive)
    if (isLive) this.#listener.event(event)
  }

  #taken(id: string): void {
    if (!this.#outbox.taken(id)) return
    this.#failures = 0
    this.#isOwing = false
    this.#breaksAtEvents = 0
  }

  #confirmed(): void {
    if (this.state === 'up') return
    // Else a relay that breaks at each event would cause hellos for ever, which the other relays count too.
    const isNews = this.#hasBreak && !(this.#isOwing && ++this.#breaksAtEvents > 1)
    this.#hasBreak = false
    this.#isOwing = false
    this.#arm(stableAfter, () => {
      this.#failures = 0
      this.#keepAlive(keepAliveEvery - stableAfter)
    })
    this.state = 'up'
    this.#outbox.open()
    this.#listener.changed()
    if (isNews) this.#listener.reconnected()
  }

  #keepAlive(ms: number): void {
    this.#arm(ms, () => {
      this.#keepAlive(keepAliveEvery)
      if (this.standing.mindsStrayClose && this.standing.wait > 0) return
      if (this.standing.mindsStrayClose) this.#request(keepAliveId, keepAliveId)
      else this.#hasClosedStray = true
      this.#socket?.send(JSON.stringify(['CLOSE', keepAliveId]))
    })
  }

  #noticed(notice: Refusal): void {
    if (notice.kind === 'unknown' && this.#hasClosedStray) {
      this.standing.mindsStrayClose = true
      this.#hasClosedStray = false
    } else if (notice.kind === 'unknown') {
      this.#notice = notice
      this.standing.tell(notice)
    } else if (this.state === 'up') this.#outbox.refused(null, notice)
    else this.#unsubscribed(notice)
  }

  /** The relay has refused or ended the subscription. An open socket stays. */
  #unsubscribed(refusal: Refusal | null): void {
    this.state = 'subscribing'
    this.#hasBreak = true
    this.#arm(0, () => this.#subscribe())
    if (refusal) this.standing.obey(refusal)
    this.#outbox.shut()
    this.#listener.changed()
  }

  #silent(): void {
    const notice = this.#notice
    if (!notice) this.#fail(`did not answer within ${answerWithin} ms`)
    else if (this.state === 'up') this.#outbox.refused(null, notice)
    else this.#unsubscribed(notice)
  }

  #closed(reason: Refusal): void {
    this.#hangUp()
    if (reason.kind !== 'unknown') this.#unsubscribed(reason)
    else if (this.standing.wait > 0) this.#unsubscribed(null)
    else this.#fail('cannot be reached')
  }

  /** Dials again after a back-off. */
  #fail(failure: string): void {
    this.#hangUp()
    this.state = 'failed'
    this.#hasBreak = true
    this.#failure = failure
    this.#outbox.shut()
    this.#arm(Math.max(this.standing.wait, backOffMs(3 + this.#failures++, Math.random())), () => this.#subscribe())
    this.#listener.changed()
  }

  #hangUp(): void {
    clearTimeout(this.#timer)
    const socket = this.#socket
    this.#socket = null
    this.#notice = null
    socket?.close()
  }

  #arm(ms: number, run: () => void): void {
    clearTimeout(this.#timer)
    if (Number.isFinite(ms)) this.#timer = setTimeout(run, ms)
  }
}

/** Empty for anything but a list in JSON. */
function frameOf(data: unknown): unknown[] {
  try {
    const frame: unknown = typeof data === 'string' && data.length <= frameMax ? JSON.parse(data) : null
    return Array.isArray(frame) ? frame : []
  } catch {
    return []
  }
}
