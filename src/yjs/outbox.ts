/** What a document has for one other page. While that page lags, its updates are merged and its messages wait. */
import { LimitExceededError } from '../client/errors.js'
import { noUpdate } from './content.js'
import type { DocumentContext } from './context.js'
import type { Message } from './message.js'
import type { PeerChannel } from './peer-channel.js'

/** The most unsettled messages to one page: the keys of a fast typist during a round trip of a second. */
const unsettledMax = 16
/** The pause after the page's limits for unsettled messages were reached, ms. A fast line sends megabytes meanwhile. */
const retryAfter = 250
/** Waiting updates are merged when there are this many, since `mergeUpdates` slows with the square of their number. */
const updatesMax = 100

/** Hears whether the other page has the message, or the error of a message that is too large. */
export type Settled = (outcome: boolean | LimitExceededError) => void

interface Waiting {
  /** A function makes the message when it can leave. */
  readonly message: Message | (() => Message)
  readonly settled?: Settled | undefined
  /** Set for an answer. */
  readonly question?: number
}

export class Outbox {
  readonly #context: DocumentContext
  readonly #channel: PeerChannel<Message>
  readonly #peerId: string
  #updates: Uint8Array[] = []
  readonly #waiting: Waiting[] = []
  #unsettled = 0
  #isPaused = false
  #isHolding = false
  #isEnded = false

  constructor(context: DocumentContext, channel: PeerChannel<Message>, peerId: string) {
    this.#context = context
    this.#channel = channel
    this.#peerId = peerId
  }

  /** True if the other page has confirmed all that it was given. */
  get isSettled(): boolean {
    return this.#unsettled === 0 && !this.#isPaused
  }

  release(): void {
    this.#isHolding = false
    this.#sendWaiting()
  }

  /** With `holds` the updates wait for `release`, or for the next message. */
  addUpdate(update: Uint8Array, holds = false): void {
    this.#isHolding = holds
    if (this.#updates.push(update) >= updatesMax) this.#updates = [this.#context.yjs.mergeUpdates(this.#updates)]
    this.#sendWaiting()
  }

  /** The message follows all earlier updates. `settled` is not called if the stream ends before it leaves. */
  add(message: Waiting['message'], settled?: Settled): void {
    this.#waiting.push({ message, settled })
    this.#sendWaiting()
  }

  answer({ data, question }: Message, settled?: Settled): void {
    const message = (): Message => ({ type: 'answer', data: this.#context.content.diff(data), question })
    this.#waiting.push({ message, question, settled })
    this.#sendWaiting()
  }

  /** The stream has ended. The next one begins with a sync, so nothing is kept. */
  end(): void {
    this.#isEnded = true
  }

  /** The provider disconnects: sends its last edits. Another provider of this page may keep the stream, so no question stays open. */
  close(): void {
    if (this.#updates.length > 0) this.#sendUpdates()
    for (const { question, settled } of this.#waiting.splice(0)) {
      if (question === undefined) continue
      this.#send({ type: 'answer', data: noUpdate, question })
      settled?.(false)
    }
    this.end()
  }

  #sendWaiting(): void {
    while (!this.#isEnded && !this.#isPaused && this.#unsettled < unsettledMax) {
      if (this.#isHolding && this.#waiting.length === 0) return
      // Updates go first, so that a hash does not overtake what it covers.
      if (this.#updates.length > 0) this.#sendUpdates()
      else {
        const next = this.#waiting.shift()
        if (!next) return
        const { message, settled } = next
        if (!this.#send(typeof message === 'function' ? message() : message, settled)) this.#waiting.unshift(next)
      }
    }
  }

  #sendUpdates(): void {
    const data = this.#context.yjs.mergeUpdates(this.#updates.splice(0))
    if (!this.#send({ type: 'update', data, question: 0 })) this.#updates.unshift(data)
  }

  /** False: the page has too much under way, and the message has to wait. */
  #send(message: Message, settled?: Settled): boolean {
    this.#unsettled += 1
    try {
      this.#channel.send(message, [this.#peerId], (isDelivered) => {
        this.#unsettled -= 1
        settled?.(isDelivered)
        this.#sendWaiting()
      })
      return true
    } catch (error) {
      if (!isLimitError(error)) throw error
      this.#unsettled -= 1
      if (error.limit === 'messageBytes') this.#refuse(message, error, settled)
      else this.#pause()
      return !this.#isPaused
    }
  }

  #refuse({ type, data, question }: Message, { limit, value }: LimitExceededError, settled?: Settled): void {
    if (type === 'answer') this.#waiting.push({ message: { type: 'too-large', data: noUpdate, question } })
    const text = `the Yjs document ${JSON.stringify(this.#context.name)} cannot be sent to ${this.#peerId}`
    const error = new LimitExceededError(`${text}: ${data.length} bytes are more than ${value}`, limit, value)
    if (settled) settled(error)
    else this.#context.fail(error)
  }

  #pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#context.clock.after(retryAfter, () => {
      this.#isPaused = false
      this.#sendWaiting()
    })
  }
}

/** By its code, since the room may come from another bundle than the provider, with its own copy of the class. */
function isLimitError(error: unknown): error is LimitExceededError {
  return (error as Partial<LimitExceededError> | null)?.code === 'limit-exceeded'
}
