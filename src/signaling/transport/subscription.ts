/** One transport's subscription to a topic. It is up once it has published, and begins again after a failure. */
import { backOffMs, dialLimitMs } from '../client/dial-times.js'
import type { ChannelPlatform } from '../client/platform.js'
import { directOf } from './direct.js'
import type { SignalingTransport } from './transport.js'

export interface SubscriptionListener {
  receive(message: unknown): void
  /** The first message, which shows that publishing works. */
  hello(): string
  /** `up` has changed, or a try has failed. */
  changed(): void
  /** The transport reaches more devices than before. */
  reached(): void
}

/** So many failed calls of `publish` in a row end a subscription. Fewer count as lost messages, as under a rate limit. */
const refusalsMax = 5

export class Subscription {
  up = false
  /** Tries that have failed since the subscription was last up. */
  failures = 0
  lastFailure = 'not tried yet'
  readonly #transport: SignalingTransport
  readonly #topic: string
  readonly #platform: ChannelPlatform
  readonly #listener: SubscriptionListener
  /** Null between two tries. */
  #try: AbortController | null = null
  #isSubscribed = false
  #refusals = 0
  #cancelTimer = (): void => {}

  constructor(transport: SignalingTransport, topic: string, platform: ChannelPlatform, listener: SubscriptionListener) {
    this.#transport = transport
    this.#topic = topic
    this.#platform = platform
    this.#listener = listener
  }

  /** True if the transport knows that no other device gets its messages. */
  get isAlone(): boolean {
    return directOf(this.#transport)?.isAlone() ?? false
  }

  /** Tries now, unless a try is under way or has worked. */
  connect(): void {
    if (this.#try) return
    const own = new AbortController()
    const { signal } = own
    const limitMs = dialLimitMs(this.failures)
    this.#try = own
    this.#arm(limitMs, () => this.#fail(`did not answer within ${limitMs} ms`))
    const begin = async (): Promise<void> => {
      await this.#transport.subscribe(
        this.#topic,
        (message) => void (signal.aborted || this.#listener.receive(message)),
        { signal },
      )
      if (signal.aborted) return
      this.#isSubscribed = true
      directOf(this.#transport)?.onReach(() => this.#listener.reached(), signal)
      await this.#transport.publish(this.#topic, this.#listener.hello())
    }
    begin().then(
      () => signal.aborted || this.#succeed(),
      (error: unknown) => signal.aborted || this.#fail(reasonOf(error)),
    )
  }

  publish(message: string): void {
    const own = this.#try
    if (!this.#isSubscribed) return
    const publish = async (): Promise<void> => this.#transport.publish(this.#topic, message)
    publish().then(
      () => {
        this.#refusals = 0
      },
      (error: unknown) => own === this.#try && ++this.#refusals >= refusalsMax && this.#fail(reasonOf(error)),
    )
  }

  close(): void {
    this.#cancelTimer()
    this.up = false
    this.#isSubscribed = false
    this.#refusals = 0
    this.#try?.abort()
    this.#try = null
  }

  #succeed(): void {
    this.#cancelTimer()
    this.up = true
    this.failures = 0
    this.#listener.changed()
  }

  #fail(reason: string): void {
    this.close()
    this.lastFailure = reason
    this.#arm(backOffMs(this.failures++, this.#platform.random()), () => this.connect())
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
