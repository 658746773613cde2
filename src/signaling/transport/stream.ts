/**
 * The signals between two peers, in order and once each, over messages that may be lost. They are
 * lines of one text, of which each message has the beginning that is not acknowledged yet.
 */
import type { ChannelPlatform } from '../client/platform.js'
import { dataBytesMax } from '../protocol.js'
import { asciiJson, type Data } from './messages.js'
import type { Pace } from './waits.js'

export interface StreamListener {
  send(data: Data): void
  signal(text: string): void
  /** The other peer has acknowledged nothing for too long. */
  silent(): void
  pace(): Pace
}

/** The text of one message, characters. Escaped once more and sealed, it stays below `messageMax`. */
export const textMax = 10_000
/** The most text that waits, characters: many times the signals of a connection, and above one signal in escapes. */
const waitingMax = 16 * dataBytesMax
/** Signals wait this long for others, ms. A page hands over those of one attempt together. */
const batchFor = 5
/**
 * The waits of a stream, ms, to which the delay of the service is added. An acknowledgement waits for a signal that it can
 * travel with, and a repetition for the acknowledgement. The quiet waits outlast the making of a link, which saves both.
 * `sendsMax` messages without an answer end the stream after about 15 s, which loss alone hardly explains.
 */
const eager = { acknowledgeAfter: 100, repeatAfter: 400, repeatAfterMax: 1_500, sendsMax: 13 } as const
const quiet = { acknowledgeAfter: 3_000, repeatAfter: 5_000, repeatAfterMax: 5_000, sendsMax: 3 } as const
/** No stream ends before it has waited this long, ms, however many signals its page has added. */
const silentAfter = 12_000

export class Stream {
  #id: number
  readonly #nextId: () => number
  readonly #platform: ChannelPlatform
  readonly #listener: StreamListener
  #offset = 0
  #unacknowledged = ''
  /** False until the other peer has shown that it knows this stream. */
  #isKnown = true
  /** The messages since the last acknowledgement, and the time of the first, ms. */
  #sends = 0
  #firstSendAt = 0
  /** True if the next message has news, and is no mere repetition. */
  #isDue = false
  #theirs: { readonly id: number; received: number; line: string } | null = null
  #timer: { readonly at: number; readonly cancel: () => void } | null = null

  /** `nextId` gives a number above those of this peer's earlier streams. */
  constructor(nextId: () => number, platform: ChannelPlatform, listener: StreamListener) {
    this.#id = nextId()
    this.#nextId = nextId
    this.#platform = platform
    this.#listener = listener
  }

  /** The other peer does not know this stream, or no longer. The message waits so many ms for a first signal. */
  introduce(withinMs = 0): void {
    this.#isKnown = false
    this.#sendWithin(this.#unacknowledged === '' ? Math.max(batchFor, withinMs) : batchFor)
  }

  /** The two peers are linked, so neither needs a repetition or an acknowledgement of what it has sent. */
  settle(): void {
    this.#timer?.cancel()
    this.#timer = null
    // The receiver would wait for the dropped text, so a new stream begins.
    if (this.#unacknowledged !== '') this.#id = this.#nextId()
    this.#unacknowledged = ''
    this.#isKnown = true
    this.#isDue = false
    this.#sends = 0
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
    const { delay, isEager } = this.#listener.pace()
    // A message that is full has more behind it, and one that comes again has a sender that waits.
    const isAwaited = text.length >= textMax || (text !== '' && offset + text.length <= theirs.received)
    if (isUrgent) this.#sendWithin(isEager || isAwaited ? eager.acknowledgeAfter : quiet.acknowledgeAfter + delay)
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
    if (count > 0 || !this.#isKnown) this.#sends = 0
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
    const { delay, isEager } = this.#listener.pace()
    const { repeatAfter, repeatAfterMax, sendsMax } = isEager ? eager : quiet
    const now = this.#platform.now()
    if (this.#sends === 0) this.#firstSendAt = now
    if (this.#sends >= sendsMax && now - this.#firstSendAt >= silentAfter + 3 * delay) {
      this.#listener.silent()
      return
    }
    if (this.#isWaiting)
      this.#sendWithin(Math.min(repeatAfterMax, repeatAfter * 1.4 ** this.#sends++) + 3 * delay, true)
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
