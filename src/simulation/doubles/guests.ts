/** What simulated guests, and the members that serve them, get in place of a browser. */
import type { GuestPlatform, PageEvents } from '../../guests/platform.js'
import { GuestChannels } from './guest-channels.js'
import type { GuestGround, Visitor } from './guest-ground.js'
import { GuestServer } from './guest-server.js'
import type { Thread } from './thread.js'

/** The largest ping or acknowledgement of a link, bytes. Those also flow at rest. */
const pingBytesMax = 25
/** A guest that a member would take has found it after this long, ms: two of its longest pauses. */
const foundWithin = 10_000

export class SimGuests {
  readonly #ground: GuestGround
  readonly #server: GuestServer
  readonly #channels: GuestChannels
  /** The `localStorage` of each browser, by its id. */
  readonly #stored = new Map<string, Map<string, string>>()
  readonly #listeners = new Map<PageEvents, Thread>()
  #lastNewsAt = Number.NEGATIVE_INFINITY
  #platforms = 0

  constructor(ground: GuestGround) {
    const carried = (bytes: number): void => {
      if (bytes > pingBytesMax) this.#lastNewsAt = ground.world.now
    }
    this.#ground = ground
    this.#server = new GuestServer(ground, carried)
    this.#channels = new GuestChannels(ground, carried)
  }

  platformOf(visitor: Visitor): GuestPlatform {
    const { browserId, thread } = visitor
    const prng = this.#ground.world.prng.fork(`guests ${++this.#platforms}`)
    const stored = this.#stored.get(browserId) ?? new Map<string, string>()
    this.#stored.set(browserId, stored)
    return {
      signaling: 'ws://memory.invalid',
      createSocket: () => this.#server.dial(visitor),
      createDirect: () => this.#channels.create(visitor),
      random: () => prng.fraction(),
      now: () => thread.now.monotonic,
      setTimer: (run, ms) => thread.clock.after(ms, run).cancel,
      isHidden: () => thread.timerGrain > 0,
      afterQueued: (run) => thread.post(0, 'task', run),
      storage: () => ({
        get length() {
          return stored.size
        },
        key: (index) => [...stored.keys()][index] ?? null,
        removeItem: (key) => stored.delete(key),
        getItem: (key) => stored.get(key) ?? null,
        setItem: (key, value) => stored.set(key, value),
      }),
      listen: (events) => {
        this.#listeners.set(events, thread)
        return () => this.#listeners.delete(events)
      },
    }
  }

  /** The event `pagehide`. */
  hide(thread: Thread): void {
    for (const [events, own] of this.#listeners) if (own === thread) events.hide()
  }

  regroup(): void {
    this.#server.regroup()
    this.#channels.regroup()
  }

  /** Says what is still changing, or null. `waited`: for how long `settle` has been asking, ms. */
  unrest(quietFor: number, waited: number): string | null {
    if (this.#server.hasSeeker) return waited < foundWithin ? 'a guest is looking for a member' : null
    return this.#ground.world.now - this.#lastNewsAt < quietFor ? 'guests keep sending or getting messages' : null
  }
}
