/** When a guest asks for a member on a transport. A public service takes only a few messages a minute from an address. */
import type { GuestPlatform } from '../platform.js'

/**
 * The pauses after questions without an answer, ms. The first ones make up for lost messages. The last one is
 * repeated, and is long, since a member that comes says so by itself.
 */
const pauses = {
  own: [2_500, 2_500, 5_000, 10_000, 30_000, 60_000, 300_000],
  public: [5_000, 15_000, 120_000, 300_000],
} as const
/** The first pause after a refusal or a lost link, ms: about the time that a member takes to reload. */
const backOffFirst = 4_000
/** On a public service that pause doubles up to this, ms, which comes to about one message a minute. */
const backOffMax = 120_000
/** On a public service a page that wakes asks only if its last question is so old, ms. Phones wake often. */
const hurryEvery = 30_000

export class Questions {
  /** The questions since the guest last had cause to expect an answer. */
  count = 0
  readonly #platform: GuestPlatform
  readonly #isPublic: boolean
  readonly #ask: () => void
  #refusals = 0
  #askedAt = Number.NEGATIVE_INFINITY
  #dueAt = Number.POSITIVE_INFINITY
  #cancelTimer = (): void => {}

  constructor(platform: GuestPlatform, isPublic: boolean, ask: () => void) {
    this.#platform = platform
    this.#isPublic = isPublic
    this.#ask = ask
  }

  /** True while the first question is put off. */
  get isPutOff(): boolean {
    return this.#askedAt === Number.NEGATIVE_INFINITY && Number.isFinite(this.#dueAt)
  }

  asked(): void {
    const list = pauses[this.#isPublic ? 'public' : 'own']
    this.stop()
    this.#askedAt = this.#platform.now()
    this.askWithin(list[Math.min(this.count++, list.length - 1)] ?? 0)
  }

  /** A member is there, and has not taken this guest. */
  refused(): void {
    if (this.#isPublic) this.stop()
    this.backOff(this.#isPublic ? this.#refusals++ : 0)
  }

  /** `failures`: those in a row before the present one. */
  backOff(failures: number): void {
    this.askWithin(Math.min(backOffMax, backOffFirst * 2 ** failures) * (1 - this.#platform.random() / 4))
  }

  /** A message may have been missed. */
  hurry(): void {
    if (!this.#isPublic) this.count = 0
    this.askWithin(this.#isPublic ? this.#askedAt + hurryEvery - this.#platform.now() : 0)
  }

  askWithin(ms: number): void {
    const wait = Math.max(0, ms)
    const dueAt = this.#platform.now() + wait
    if (dueAt >= this.#dueAt) return
    this.#cancelTimer()
    this.#dueAt = dueAt
    this.#cancelTimer = this.#platform.setTimer(() => {
      this.stop()
      this.#ask()
    }, wait)
  }

  stop(): void {
    this.#cancelTimer()
    this.#dueAt = Number.POSITIVE_INFINITY
  }
}
