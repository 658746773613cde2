/**
 * The signals between two peers, in order and once each, over messages that may be lost. They are
 * lines of one text, of which each message has the beginning that is not acknowledged yet.
 */
import type { ChannelPlatform } from '../client/platform.js'
import { dataBytesMax } from '../protocol.js'
import { asciiJson, type Data } from './messages.js'

export interface StreamListener {
  send(data: Data): void
  signal(text: string): void
  /** The other peer has acknowledged nothing for too long. */
  silent(): void
}

/** The text of one message, characters. Escaped once more and sealed, it stays below `messageMax`. */
const textMax = 10_000
/** The most text that waits, characters: many times the signals of a connection, and above one signal in escapes. */
const waitingMax = 16 * dataBytesMax
/** Signals wait this long for others, ms. A browser finds its own candidates within it. */
const batchFor = 15
/** An acknowledgement waits this long for a signal that it can travel with, ms. */
const acknowledgeAfter = 100
/** The first and the longest pause before a message is repeated, ms: a round trip of a near service, and of a slow one. */
const repeatAfter = 400
const repeatAfterMax = 1_500
/** So many repetitions without an answer end the stream: about 15 s, which loss alone hardly explains. */
const repeatsMax = 12

export class Stream {
  readonly #id: number
  readonly #platform: ChannelPlatform
  readonly #listener: StreamListener
  #offset = 0
  #unacknowledged = ''
  /** False until the other peer has shown that it knows this stream. */
  #isKnown = false
  #repeats = 0
  /** True if the next message has news, and is no mere repetition. */
  #isDue = false
  #theirs: { readonly id: number; received: number; line: string } | null = null
  #timer: { readonly at: number; readonly cancel: () => void } | null = null

  /** `id` is above those of this peer's earlier streams. */
  constructor(id: number, platform: ChannelPlatform, listener: StreamListener) {
    this.#id = id
    this.#platform = platform
    this.#listener = listener
    this.introduce()
  }

  /** The other peer does not know this stream, or no longer. */
  introduce(): void {
    this.#isKnown = false
    this.#sendWithin(batchFor)
  }

  /** False if too much is waiting already. */
  add(signal: string): boolean {
    if (this.#unacknowledged.length > waitingMax) return false
    this.#unacknowledged += `${asciiJson(signal)}\n`
    this.#sendWithin(batchFor)
    return true
  }

  receive({ stream, offset, text, acknowledges, isUrgent }: Data): void {
    if (stream < (this.#theirs?.id ?? 0)) return
    // A new stream may begin within a line, which is then dropped.
    if (stream !== this.#theirs?.id) this.#theirs = { id: stream, received: offset, line: '' }
    const theirs = this.#theirs
    if (acknowledges?.[0] === this.#id) this.#acknowledged(acknowledges[1])
    if (isUrgent) this.#sendWithin(acknowledgeAfter)
    if (offset > theirs.received) return
    const news = text.slice(theirs.received - offset)
    const lines = (theirs.line + news).split('\n')
    theirs.received += news.length
    theirs.line = (lines.pop() ?? '').slice(-waitingMax)
    for (const line of lines) {
      const signal = signalOf(line)
      if (signal !== null) this.#listener.signal(signal)
    }
  }

  /** Sends what waits for the last time, such as a goodbye. */
  flush(): void {
    if (this.#unacknowledged !== '') this.#listener.send(this.#data())
  }

  close(): void {
    this.#timer?.cancel()
    // No later call sets a timer.
    this.#timer = { at: Number.NEGATIVE_INFINITY, cancel: () => {} }
  }

  #acknowledged(upTo: number): void {
    const count = Math.min(upTo - this.#offset, this.#unacknowledged.length)
    if (count > 0 || !this.#isKnown) this.#repeats = 0
    this.#isKnown = true
    if (count <= 0) return
    this.#offset += count
    const wasCut = this.#unacknowledged.length > textMax
    this.#unacknowledged = this.#unacknowledged.slice(count)
    if (wasCut) this.#sendWithin(0)
  }

  #data(): Data {
    const theirs = this.#theirs
    return {
      stream: this.#id,
      offset: this.#offset,
      text: this.#unacknowledged.slice(0, textMax),
      acknowledges: theirs && [theirs.id, theirs.received],
      isUrgent: this.#isWaiting,
    }
  }

  get #isWaiting(): boolean {
    return !this.#isKnown || this.#unacknowledged !== ''
  }

  /** `isRepetition`: the message is left out if all is acknowledged by then. */
  #sendWithin(ms: number, isRepetition = false): void {
    const at = this.#platform.now() + ms
    if (!isRepetition) this.#isDue = true
    if (this.#timer && this.#timer.at <= at) return
    this.#timer?.cancel()
    this.#timer = { at, cancel: this.#platform.setTimer(() => this.#send(), ms) }
  }

  #send(): void {
    this.#timer = null
    const isDue = this.#isDue
    this.#isDue = false
    if (!isDue && !this.#isWaiting) return
    if (!isDue && ++this.#repeats > repeatsMax) {
      this.#listener.silent()
      return
    }
    if (this.#isWaiting) this.#sendWithin(Math.min(repeatAfterMax, repeatAfter * 1.4 ** this.#repeats), true)
    this.#listener.send(this.#data())
  }
}

function signalOf(line: string): string | null {
  try {
    const signal: unknown = JSON.parse(line)
    return typeof signal === 'string' ? signal : null
  } catch {
    return null
  }
}
