/** The time that one relay takes. No frame of NIP-01 tells it, so a page guesses it from events, or searches for it. */
import type { ClockFault } from './refusal.js'

/** The refusals that end a search. They cover 5 hours either way at strfry, and stay below the 10 that noteguard bans. */
const refusalsMax = 8
/** The first step of a search, s, and its growth. The step is within the 960 s that strfry takes, and the second try is one hour. */
const stepFirst = 600
const stepGrowth = 5
/** A guess has to differ from a refused shift by more than this, s: the delay of a slow network. */
const guessApart = 10
/** The most that a stored event is taken to be old, s: strfry keeps it so long. Relays take a time ahead more readily than one behind. */
const storedFor = 300

const secondsNow = (): number => Math.floor(Date.now() / 1_000)

export class RelayClock {
  /** What is added to the device's time, s. */
  shift = 0
  /** The shift that the last event of another page suggests, until it is tried. */
  #heard: number | null = null
  #search: Generator<number, void, ClockFault> | null = null
  #refusals = 0
  /** A search has failed since the relay last took an event. Then only guesses are tried. */
  #isLost = false

  /** The time for an event, s since 1970. */
  get now(): number {
    return secondsNow() + this.shift
  }

  /** The relay has passed on another page's event with this `created_at`. */
  hear(createdAt: unknown, isStored: boolean): void {
    if (Number.isSafeInteger(createdAt)) this.#heard = Number(createdAt) - secondsNow() + (isStored ? storedFor : 0)
  }

  /** The relay has taken an event with the present shift. */
  confirm(): void {
    this.#endSearch(false)
  }

  /** The relay has refused the present shift. Returns whether there is another one to try. */
  correct(fault: ClockFault): boolean {
    this.#search ??= this.#shifts(fault)
    const { done, value } = this.#search.next(fault)
    const isOver = done || ++this.#refusals >= refusalsMax
    this.shift = isOver ? 0 : value
    if (isOver) this.#endSearch(true)
    return !isOver
  }

  #endSearch(isLost: boolean): void {
    this.#search = null
    this.#refusals = 0
    this.#isLost = isLost
  }

  /** The guesses, then growing steps until one is too far, then halves. Each `yield` returns the fault of that shift. */
  *#shifts(first: ClockFault): Generator<number, void, ClockFault> {
    const [start, heard] = [this.shift, this.#heard]
    let low = first === 'slow' ? start : Number.NEGATIVE_INFINITY
    let high = first === 'fast' ? start : Number.POSITIVE_INFINITY
    this.#heard = null
    // The shift 0 is right once the user has set the clock.
    for (const guess of new Set([heard ?? 0, 0]))
      if (guess > low && guess < high && Math.abs(guess - start) > guessApart) yield guess
    if (this.#isLost || first === 'wrong') return
    for (let step = stepFirst; ; step *= stepGrowth) {
      const outward = first === 'slow' ? low + step : high - step
      const shift = Number.isFinite(high - low) ? Math.round((low + high) / 2) : outward
      if ((yield shift) === 'slow') low = shift
      else high = shift
    }
  }
}
