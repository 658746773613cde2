import type { Instant } from '../../shared/instant.js'
import type { World } from './world.js'

/** The present at the beginning of a run: a day in 2026, in ms since 1970. */
export const epoch = 1_780_000_000_000

export interface DeviceClockOptions {
  /** Device ms per true ms: within 1 % of 1 (C2). */
  readonly rate: number
  /** The error of its wall clock at the beginning, ms. */
  readonly wallOffset: number
  /** Whether `performance.now` counts the time in which the device sleeps. Platforms differ. */
  readonly countsSleep: boolean
}

/** The clocks of one device: one oscillator, and a wall clock that can be set. */
export class DeviceClock {
  readonly #world: World
  readonly #options: DeviceClockOptions
  #wallOffset: number
  #rate: number
  /** Device time at the last change of the rate, and the true time of that change. */
  #drifted = { device: 0, at: 0 }
  #slept = 0
  #asleepSince: number | null = null
  /** Set during a deep sleep. */
  #whenAwake: (() => void)[] | null = null

  constructor(world: World, options: DeviceClockOptions) {
    this.#world = world
    this.#options = options
    this.#wallOffset = options.wallOffset
    this.#rate = options.rate
  }

  get rate(): number {
    return this.#rate
  }

  get countsSleep(): boolean {
    return this.#options.countsSleep
  }

  get now(): Instant {
    const { now } = this.#world
    const asleep = this.#slept + (this.#asleepSince === null ? 0 : now - this.#asleepSince)
    const { device, at } = this.#drifted
    return {
      monotonic: device + (now - at - (this.#options.countsSleep ? 0 : asleep)) * this.#rate,
      wall: Math.floor(epoch + device + (now - at) * this.#rate + this.#wallOffset),
    }
  }

  /** Changes the rate, as a change of temperature does. Neither clock jumps. */
  drift(rate: number): void {
    if (this.#asleepSince !== null) return
    const { now } = this.#world
    const { device, at } = this.#drifted
    const slept = this.#options.countsSleep ? 0 : this.#slept
    // Sleep that the monotonic clock has not counted stays on the wall clock.
    this.#wallOffset += slept * this.#rate
    this.#drifted = { device: device + (now - at - slept) * this.#rate, at: now }
    this.#slept = 0
    this.#rate = rate
  }

  /** Sets the wall clock, as a user or NTP does. */
  stepWall(ms: number): void {
    this.#wallOffset += ms
  }

  /** In a deep sleep the timers that wait for this clock cause no events, so it may last for days. */
  fallAsleep(isDeep = false): void {
    this.#asleepSince ??= this.#world.now
    if (isDeep) this.#whenAwake ??= []
  }

  /** Calls `run` now, or at the end of a deep sleep. */
  whenAwake(run: () => void): void {
    if (this.#whenAwake) this.#whenAwake.push(run)
    else run()
  }

  wakeUp(): void {
    if (this.#asleepSince !== null) this.#slept += this.#world.now - this.#asleepSince
    this.#asleepSince = null
    const waiting = this.#whenAwake ?? []
    this.#whenAwake = null
    for (const run of waiting) run()
  }
}
