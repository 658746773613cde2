import { keptMessage } from '../../signaling/rooms/kept-names.js'
import type { Registrar } from '../../tabs/browser.js'
import type { Prng } from './prng.js'
import type { Thread } from './thread.js'
import type { World } from './world.js'

/**
 * A server that has restarted registers no new id for this long, ms. By then the peers that have
 * the room are back (N1).
 */
const settleMs = 4_000
/** The longest time until a client has reconnected, ms. */
const backInMs = 2_000

interface Carrier {
  readonly thread: Thread
  readonly roomId: string
  readonly isKeeper: boolean
}

/** The signaling server's register of room ids, and the part of its clients in N1. */
export class SimRegistrar {
  readonly #world: World
  readonly #prng: Prng
  readonly #delay: readonly [typical: number, max: number]
  #roomId: string | null = null
  #settledAt = 0
  #isUp = true
  /** True once a keeper has registered the room. No page founds it again then (M7). */
  #isKept = false
  /** The clients whose founding waits for that reason. */
  readonly #refused = new WeakSet<Thread>()
  readonly #carriers: Carrier[] = []

  /** `delay` is the typical time from a client to the server, ms. */
  constructor(world: World, delay = 15) {
    this.#delay = [delay, 20 * delay]
    this.#world = world
    this.#prng = world.prng.fork('registrar')
  }

  get isUp(): boolean {
    return this.#isUp
  }

  get isKept(): boolean {
    return this.#isUp && this.#isKept
  }

  of(thread: Thread, isKeeper = false): Registrar {
    return {
      lookUp: () => this.#ask(thread, 'look up', () => ({ value: this.#roomId })),
      register: async (roomId, existing) => {
        const client = { thread, roomId, isKeeper }
        const winner = await this.#ask(thread, `register ${roomId}`, () => this.#register(client, existing))
        this.#carriers.push({ ...client, roomId: winner })
        return winner
      },
    }
  }

  /** Why the server does not let this client found the room, if it has said so. */
  objectionTo(thread: Thread): string | undefined {
    return this.#isUp && this.#roomId === null && this.#refused.has(thread) ? keptMessage : undefined
  }

  /** How long a signal takes from one client to another, ms. */
  signalDelay(): number {
    return this.#prng.tail(...this.#delay) + this.#prng.tail(...this.#delay)
  }

  goDown(): void {
    this.#isUp = false
  }

  /**
   * The server comes back, possibly without its memory. Clients reconnect and register the ids that
   * they know.
   */
  comeUp(forgets: boolean): void {
    this.#isUp = true
    const living = this.#carriers.filter(({ thread }) => !thread.isDead)
    // If the server forgot the id and no living peer has the room, the next founding would be a
    // second one, which is the subject of N2.
    if (!forgets || living.length === 0) return
    this.#roomId = null
    this.#isKept = false
    this.#settledAt = this.#world.now + settleMs
    for (const [i, { thread, roomId, isKeeper }] of living.entries()) {
      this.#world.after(this.#prng.between(0, backInMs), `${thread.name} registers again`, () => {
        if (i === 0 || !thread.isDead) this.#roomId ??= roomId
        this.#isKept ||= isKeeper && !thread.isDead
      })
    }
  }

  /**
   * The server forgets the room, and no client registers it again. So the next founder founds a
   * second room (N2), unless the server has seen a keeper of the room.
   */
  forget(): void {
    this.#roomId = null
  }

  /** The operator frees the name, so that the server no longer waits for the room's keeper (M7). */
  free(): void {
    this.#isKept = false
  }

  /** Null if the client has to ask again later. */
  #register({ thread, roomId, isKeeper }: Carrier, existing: boolean): { readonly value: string } | null {
    if (this.#roomId === null && !existing && this.#isKept) {
      this.#refused.add(thread)
      return null
    }
    this.#refused.delete(thread)
    this.#isKept ||= isKeeper && existing
    if (this.#roomId === null && !existing && this.#world.now < this.#settledAt) return null
    this.#roomId ??= roomId
    return { value: this.#roomId }
  }

  #ask<T>(thread: Thread, label: string, answer: () => { readonly value: T } | null): Promise<T> {
    return new Promise((resolve) => {
      const attempt = () => {
        if (thread.isDead) return
        const result = this.#isUp ? answer() : null
        if (result)
          thread.post(this.#prng.tail(...this.#delay), `registrar answers ${label}`, () => resolve(result.value))
        else this.#world.after(300, `${thread.name} asks again`, attempt)
      }
      this.#world.after(this.#prng.tail(...this.#delay), `${thread.name} asks registrar`, attempt)
    })
  }
}
