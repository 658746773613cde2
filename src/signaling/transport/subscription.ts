/** One transport's subscription to a topic. It is up once it has published, and begins again after a failure. */
import { backOffMs, dialLimitMs } from '../client/dial-times.js'
import type { ChannelPlatform } from '../client/platform.js'
import { directOf } from './direct.js'
import { Echo } from './echo.js'
import type { SignalingTransport } from './transport.js'

export interface SubscriptionListener {
  receive(message: unknown): void
  /** Resolves when the first message can be written. */
  prepare(): Promise<void> | void
  /** The first message, which shows that publishing works, or null for none. `wasPaused`: the subscription has lasted. */
  hello(wasPaused: boolean): string | null
  /** True: `receive` is also called while the service wants no messages. */
  readonly hearsInPause?: boolean
  /** What the page adds to a pause that the service demands, ms. */
  extraPause?(pause: number): number
  /** `up` has changed, or a try has failed. */
  changed(): void
  /** The transport reaches more devices than before. */
  reached(): void
  /** The transport has reconnected by itself, and may have missed messages. */
  reconnected(): void
}

/** The key of a method of Comity's own transports, which says what has become of a topic's connections. */
const trouble: unique symbol = Symbol.for('comity.trouble')

/** So many failed calls of `publish` in a row end a subscription. Fewer count as lost messages. */
const refusalsMax = 5
/** The longest pause after a refusal, ms. Timers overflow at 25 days, and a transport that still refuses says so again. */
const pauseMax = 3_600_000

export class Subscription {
  up = false
  /** Tries that have failed since the subscription was last up. Infinite if the service has refused for good. */
  failures = 0
  lastFailure = 'not tried yet'
  readonly #transport: SignalingTransport
  readonly #topic: string
  readonly #platform: ChannelPlatform
  readonly #listener: SubscriptionListener
  readonly #echo = new Echo()
  /** Null between two tries. */
  #try: AbortController | null = null
  #isSubscribed = false
  /** True while the service wants no messages. The subscription stays, so that the transport does not dial again. */
  #isPaused = false
  #refusals = 0
  #cancelTimer = (): void => {}

  constructor(transport: SignalingTransport, topic: string, platform: ChannelPlatform, listener: SubscriptionListener) {
    this.#transport = transport
    this.#topic = topic
    this.#platform = platform
    this.#listener = listener
  }

  /** True if no service stands between the devices, so that messages cost nothing and are not lost. */
  get isDirect(): boolean {
    return directOf(this.#transport) !== undefined
  }

  /** True if the transport knows that no other device gets its messages. */
  get isAlone(): boolean {
    return directOf(this.#transport)?.isAlone() ?? false
  }

  /** The time that a message takes from one page to another, ms. Null while no echo has come. */
  get delay(): number | null {
    return this.isDirect ? 0 : this.#echo.delay
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  get isLossy(): boolean {
    return !this.isDirect && this.#echo.isLossy(this.#platform.now())
  }

  /** Tries now, unless a try is under way or has worked. */
  connect(): void {
    if (this.#try) return
    const own = new AbortController()
    const { signal } = own
    this.#try = own
    const receive = (message: unknown): void => {
      if (signal.aborted) return
      this.#echo.received(message, this.#platform.now())
      if (!this.#isPaused || this.#listener.hearsInPause) this.#listener.receive(message)
    }
    const onReconnect = (): void => {
      if (!signal.aborted && this.up) this.#listener.reconnected()
    }
    this.#begin(signal, async () => {
      await this.#transport.subscribe(this.#topic, receive, { signal, onReconnect })
      if (signal.aborted) return
      this.#isSubscribed = true
      directOf(this.#transport)?.onReach(() => this.#listener.reached(), signal)
    })
  }

  publish(message: string): void {
    const own = this.#try
    if (!this.#isSubscribed || this.#isPaused) return
    this.#send(message).then(
      () => {
        this.#refusals = 0
      },
      (error: unknown) => {
        if (own !== this.#try || this.#isPaused) return
        if (pauseOf(error) !== undefined || ++this.#refusals >= refusalsMax) this.#fail(reasonOf(error), pauseOf(error))
      },
    )
  }

  /** Another page has answered, so publishing works, whatever the promise of the first hello does. */
  confirm(): void {
    if (this.#isSubscribed && !this.#isPaused && !this.up) this.#succeed()
  }

  close(): void {
    this.#cancelTimer()
    this.up = false
    this.#isSubscribed = false
    this.#isPaused = false
    this.#refusals = 0
    this.#try?.abort()
    this.#try = null
  }

  /** Runs `prepare`, and publishes the first hello. */
  #begin(signal: AbortSignal, prepare: () => Promise<void> | void): void {
    const wasPaused = this.#isPaused
    const limitMs = dialLimitMs(this.failures)
    this.#arm(limitMs, () => {
      const state = (this.#transport as { [trouble]?: (topic: string) => string })[trouble]?.(this.#topic)
      this.#fail(`did not answer within ${limitMs} ms${state ? `: ${state}` : ''}`)
    })
    const begin = async (): Promise<void> => {
      await Promise.all([this.#listener.prepare(), prepare()])
      const hello = !signal.aborted && this.#listener.hello(wasPaused)
      if (hello) await this.#send(hello)
    }
    begin().then(
      () => signal.aborted || this.#isPaused || this.#succeed(),
      (error: unknown) => signal.aborted || this.#fail(reasonOf(error), pauseOf(error)),
    )
  }

  async #send(message: string): Promise<void> {
    if (!this.isDirect) this.#echo.published(message, this.#platform.now())
    try {
      await this.#transport.publish(this.#topic, message)
    } catch (error) {
      if (pauseOf(error) !== undefined) this.#echo.refused(message)
      throw error
    }
  }

  #succeed(): void {
    this.#cancelTimer()
    this.up = true
    this.failures = 0
    this.#listener.changed()
  }

  /** `pause`: the time for which the service has refused messages, ms. */
  #fail(reason: string, pause?: number): void {
    const signal = this.#try?.signal
    const ms = Math.max(backOffMs(this.failures, this.#platform.random()), Math.min(pauseMax, pause ?? 0))
    this.lastFailure = reason
    this.failures = pause === Number.POSITIVE_INFINITY ? pause : this.failures + 1
    if (pause !== undefined && this.#isSubscribed && signal) {
      this.up = false
      this.#isPaused = true
      this.#arm(ms + (this.#listener.extraPause?.(ms) ?? 0), () =>
        this.#begin(signal, () => {
          this.#isPaused = false
        }),
      )
    } else {
      this.close()
      this.#arm(ms, () => this.connect())
    }
    this.#listener.changed()
  }

  #arm(ms: number, run: () => void): void {
    this.#cancelTimer()
    this.#cancelTimer = this.#platform.setTimer(run, ms)
  }
}

function reasonOf(error: unknown): string {
  return `failed: ${error instanceof Error ? error.message : String(error)}`
}

/** The `retryAfter` of an error of `comity/nostr`, ms. */
function pauseOf(error: unknown): number | undefined {
  const { retryAfter } = (error ?? {}) as { retryAfter?: unknown }
  return typeof retryAfter === 'number' && retryAfter >= 0 ? retryAfter : undefined
}
