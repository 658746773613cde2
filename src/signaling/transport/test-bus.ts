import type { SignalingTransport } from './transport.js'

// For tests: a publish/subscribe service that loses, repeats, reorders and echoes.

export interface BusOptions {
  /** The share of deliveries that are lost. A tenth of the others comes twice. */
  readonly loss?: number
  /** The time that a delivery takes beyond its 5 to 80 ms. */
  readonly delay?: number
  readonly random?: () => number
  readonly after?: (ms: number, run: () => void) => unknown
}

export class Bus implements SignalingTransport {
  readonly published: { readonly topic: string; readonly message: string }[] = []
  isStopped = false
  readonly #options: Required<BusOptions>
  readonly #receivers = new Set<{ readonly topic: string; readonly receive: (message: string) => void }>()

  constructor({
    loss = 0,
    delay = 0,
    random = Math.random,
    after = (ms, run) => setTimeout(run, ms),
  }: BusOptions = {}) {
    this.#options = { loss, delay, random, after }
  }

  get subscriptions(): number {
    return this.#receivers.size
  }

  subscribe(topic: string, receive: (message: string) => void, { signal }: { signal: AbortSignal }): void {
    const receiver = { topic, receive }
    this.#receivers.add(receiver)
    signal.addEventListener('abort', () => this.#receivers.delete(receiver))
  }

  publish(topic: string, message: string): void {
    const { loss, delay, random, after } = this.#options
    if (this.isStopped) throw new Error('the bus has stopped')
    this.published.push({ topic, message })
    for (const receiver of this.#receivers) {
      if (receiver.topic !== topic || random() < loss) continue
      const deliver = (): unknown => this.#receivers.has(receiver) && receiver.receive(message)
      for (let copies = random() < 0.1 ? 2 : 1; copies > 0; copies--) after(delay + 5 + 75 * random(), deliver)
    }
  }
}
