/** One topic at one Nostr relay (NIP-01): a socket that is dialed again until it is closed. */
import { backOffMs } from '../signaling/client/dial-times.js'
import type { WebSocketLike } from '../signaling/client/platform.js'
import { eventKind, type NostrEvent } from './event.js'

export interface RelayListener {
  /** The relay has confirmed the subscription, or a try has failed. */
  changed(): void
  event(id: string, content: string): void
  /** The relay's answer to a published event. */
  answered(id: string, isAccepted: boolean): void
  refused(text: string): void
}

/** The longest frame that is read, characters: an event with the longest message, each character escaped. */
const frameMax = 70_000
/** The longest text of a relay that is passed on, characters: a sentence or two. */
const textMax = 200
/** A try that is not confirmed within this time has failed, ms. A socket on a dead network stays silent for minutes. */
const confirmWithin = 10_000

export class Relay {
  readonly url: string
  /** `failed` lasts until a later try is confirmed. */
  state: 'dialing' | 'up' | 'failed' = 'dialing'
  /** The last refusal or failure, as the end of a sentence. */
  trouble = 'has not answered'
  readonly #topic: string
  readonly #createSocket: (url: string) => WebSocketLike
  readonly #listener: RelayListener
  #socket: WebSocketLike | null = null
  #timer: ReturnType<typeof setTimeout> | undefined
  #failures = 0
  readonly #waiting: NostrEvent[] = []

  constructor(url: string, topic: string, createSocket: (url: string) => WebSocketLike, listener: RelayListener) {
    this.url = url
    this.#topic = topic
    this.#createSocket = createSocket
    this.#listener = listener
    this.#dial()
  }

  /** The relay has not failed. While it is dialed, the event waits. */
  publish(event: NostrEvent): void {
    if (this.state === 'up') this.#socket?.send(JSON.stringify(['EVENT', event]))
    else this.#waiting.push(event)
  }

  /** Dials again after a pause. */
  fail(trouble: string): void {
    this.close()
    this.trouble = trouble
    for (const { id } of this.#waiting.splice(0)) this.#listener.answered(id, false)
    this.#timer = setTimeout(() => this.#dial(), backOffMs(3 + this.#failures++, Math.random()))
    this.#listener.changed()
  }

  close(): void {
    clearTimeout(this.#timer)
    const socket = this.#socket
    this.#socket = null
    this.state = 'failed'
    socket?.close()
  }

  #dial(): void {
    this.#timer = setTimeout(() => this.fail(`did not answer within ${confirmWithin} ms`), confirmWithin)
    let socket: WebSocketLike
    try {
      socket = this.#createSocket(this.url)
    } catch (error) {
      this.trouble = `cannot be dialed: ${error}`
      return
    }
    this.#socket = socket
    const request = ['REQ', 'comity', { kinds: [eventKind], '#t': [this.#topic] }]
    socket.addEventListener('open', () => socket.send(JSON.stringify(request)))
    socket.addEventListener('message', ({ data }) => socket === this.#socket && this.#receive(data))
    socket.addEventListener('close', () => socket === this.#socket && this.fail('cannot be reached'))
    // `close` follows. The package `ws` throws without a listener.
    socket.addEventListener('error', () => {})
  }

  #receive(data: unknown): void {
    const [type, first, second, third] = frameOf(data)
    const { id, content } = (second ?? {}) as Record<string, unknown>
    if (type === 'EVENT' && typeof id === 'string' && typeof content === 'string')
      this.#listener.event(id.slice(0, 64), content)
    else if (type === 'EOSE') {
      clearTimeout(this.#timer)
      this.state = 'up'
      this.#failures = 0
      for (const event of this.#waiting.splice(0)) this.publish(event)
      this.#listener.changed()
    } else if (type === 'OK') {
      if (second !== true) this.#refused(third)
      this.#listener.answered(String(first), second === true)
    } else if (type === 'NOTICE') this.#refused(first)
    else if (type === 'CLOSED') {
      this.#refused(second)
      this.fail(this.trouble)
    }
  }

  #refused(text: unknown): void {
    this.trouble = `says ${JSON.stringify(typeof text === 'string' ? text.slice(0, textMax) : '')}`
    this.#listener.refused(`the Nostr relay ${this.url} ${this.trouble}`)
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
