/** What a page learns of a service from its own messages, which most services hand back: the delay, and whether some are lost. */

/** The least time that an echo gets, ms, and the multiple of the last delay that it gets on a slow service. */
const echoWithin = 1_000
const delaysOfPatience = 3
/** A lost message counts for this long, ms: several hellos of a page that has seen a loss. */
const lossCountsFor = 120_000
/** The longest delay that is believed, ms. A longer one is more likely the sleep of this page. */
const delayMax = 5_000
/** The most messages whose echo is awaited: more than a page publishes within the longest delay. */
const awaitedMax = 64

export class Echo {
  /** How long the last echo took, ms. Null before the first. */
  delay: number | null = null
  /** When each message was published, the oldest first. */
  readonly #awaited = new Map<unknown, number>()

  published(message: string, now: number): void {
    for (const [text, at] of this.#awaited)
      if (now - at > lossCountsFor || this.#awaited.size >= awaitedMax) this.#awaited.delete(text)
    this.#awaited.set(message, now)
  }

  /** The service has said that it did not take the message, so no echo is due. */
  refused(message: string): void {
    this.#awaited.delete(message)
  }

  received(message: unknown, now: number): void {
    const at = this.#awaited.get(message)
    if (at === undefined) return
    this.#awaited.delete(message)
    this.delay = Math.min(delayMax, now - at)
  }

  /** True if an echo is overdue. So a service that hands nothing back counts as one that loses messages. */
  isLossy(now: number): boolean {
    const [oldest = now] = this.#awaited.values()
    return now - oldest >= Math.max(echoWithin, delaysOfPatience * (this.delay ?? 0))
  }
}
