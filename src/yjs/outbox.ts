/** What a document has for one other page. While that page lags, its updates are merged and its messages wait. */
import { type Doc, encodeStateAsUpdate } from 'yjs'
import type { Channel } from '../client/channels/channel.js'
import { LimitExceededError } from '../client/errors.js'
import type { Context } from './context.js'
import type { Message } from './message.js'
import { mergeUpdates } from './packages.js'

/** The most unsettled messages to one page: the keys of a fast typist during a round trip of a second. */
const unsettledMax = 16
/** The pause after the page's limits for unsettled messages were reached, ms. A fast line sends megabytes meanwhile. */
const retryAfter = 250
/** Waiting updates are merged when there are this many, since `mergeUpdates` slows with the square of their number. */
const updatesMax = 100
/** An update without content. */
const noUpdate = Uint8Array.of(0, 0)

export class Outbox {
  readonly #context: Context
  readonly #channel: Channel<Message>
  readonly #peerId: string
  #updates: Uint8Array[] = []
  /** Messages, and questions of the other page. An answer is computed when it can leave. */
  readonly #waiting: (Message | { readonly answerTo: Message })[] = []
  #unsettled = 0
  #isPaused = false
  #isEnded = false

  constructor(context: Context, channel: Channel<Message>, peerId: string) {
    this.#context = context
    this.#channel = channel
    this.#peerId = peerId
  }

  addUpdate(update: Uint8Array): void {
    if (this.#updates.push(update) >= updatesMax) this.#updates = [mergeUpdates(this.#updates)]
    this.#flush()
  }

  add(message: Message): void {
    this.#waiting.push(message)
    this.#flush()
  }

  answer(question: Message): void {
    this.#waiting.push({ answerTo: question })
    this.#flush()
  }

  /** The stream has ended. The next one begins with a sync, so nothing is kept. */
  end(): void {
    this.#isEnded = true
  }

  /** The provider disconnects: sends its last edits. Another provider of this page may keep the stream, so no question stays open. */
  close(): void {
    if (this.#updates.length > 0) this.#sendUpdates()
    for (const one of this.#waiting)
      if ('answerTo' in one) this.#send({ ...one.answerTo, type: 'answer', data: noUpdate }, () => {})
    this.end()
  }

  #flush(): void {
    while (!this.#isEnded && !this.#isPaused && this.#unsettled < unsettledMax) {
      // Updates go first, so that a hash does not overtake what it covers.
      if (this.#updates.length > 0) this.#sendUpdates()
      else {
        const next = this.#waiting.shift()
        if (!next) return
        this.#send('answerTo' in next ? answerTo(next.answerTo, this.#context.doc) : next, () =>
          this.#waiting.push(next),
        )
      }
    }
  }

  #sendUpdates(): void {
    const data = mergeUpdates(this.#updates.splice(0))
    this.#send({ type: 'update', data, question: 0 }, () => this.#updates.unshift(data))
  }

  /** `keep` puts the message back, if the page has too much under way. */
  #send(message: Message, keep: () => void): void {
    this.#unsettled += 1
    void this.#channel
      .send(message, { to: this.#peerId })
      .catch((error: LimitExceededError) => {
        // Any other error means that the room has ended, which it reports itself.
        if (error.code !== 'limit-exceeded') this.end()
        else if (error.limit === 'messageBytes') this.#refuse(message, error)
        else {
          keep()
          this.#pause()
        }
      })
      .then(() => {
        this.#unsettled -= 1
        this.#flush()
      })
  }

  #refuse(message: Message, { limit, value }: LimitExceededError): void {
    if (message.type === 'answer') this.#waiting.push({ ...message, type: 'too-large', data: noUpdate })
    const text = `the Yjs document ${JSON.stringify(this.#context.name)} cannot be sent to ${this.#peerId}`
    this.#context.fail(
      new LimitExceededError(`${text}: ${message.data.length} bytes are more than ${value}`, limit, value),
    )
  }

  #pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#context.clock.after(retryAfter, () => {
      this.#isPaused = false
      this.#flush()
    })
  }
}

function answerTo({ data, question }: Message, doc: Doc): Message {
  return { type: 'answer', data: encodeStateAsUpdate(doc, data), question }
}
