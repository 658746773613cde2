/** Stores a copy if its box, its server and its network address have room for it. */
import { dayMs, type Limits } from './limits.js'
import { overLimit } from './refusal.js'
import type { BoxStore } from './store.js'
import { Turns } from './turns.js'

/** The network addresses whose day is remembered: about 5 MB. The one whose day began first is forgotten. */
const addressesMax = 30_000

/** What one network address has added since `began`, which is in ms since 1970. */
interface Day {
  readonly began: number
  boxes: number
  bytes: number
}

export interface Upload {
  readonly box: string
  readonly id: string
  readonly bytes: Uint8Array
  readonly replaces: readonly string[]
}

export class Quotas {
  readonly #store: BoxStore
  readonly #limits: Limits
  /** No other `put` comes between the checks of a box and its write. */
  readonly #turns = new Turns()
  readonly #days = new Map<string, Day>()
  /** The bytes that the writes under way will add to the store. */
  #promised = 0

  constructor(store: BoxStore, limits: Limits) {
    this.#store = store
    this.#limits = limits
  }

  /**
   * Resolves with the box's list after the write (X7), or with undefined if only that listing has failed. Rejects with
   * `MailboxRefusal` at a limit, and with the store's error.
   */
  put(address: string, upload: Upload): Promise<string[] | undefined> {
    return this.#turns.run(upload.box, async () => {
      await this.#put(address, upload)
      return this.#store.list(upload.box).catch(() => undefined)
    })
  }

  async #put(address: string, { box, id, bytes, replaces }: Upload): Promise<void> {
    const limits = this.#limits
    const sizes = await this.#store.sizes(box)
    const replaced = [...sizes].filter(([one]) => one === id || replaces.includes(one))
    const growth = Math.max(0, bytes.length - replaced.reduce((sum, [, size]) => sum + size, 0))
    const boxes = sizes.size === 0 ? 1 : 0
    const day = this.#dayOf(address)
    if (replaced.length === 0 && sizes.size >= limits.copies)
      throw overLimit(limits, 'copies', "the room's box has too many copies")
    if (growth > 0 && this.#store.bytes + this.#promised + growth > limits.bytes)
      throw overLimit(limits, 'bytes', "the server's mailboxes are full")
    if (day.boxes + boxes > limits.addressBoxesPerDay)
      throw overLimit(limits, 'addressBoxesPerDay', 'the network address of this page has begun too many boxes today')
    if (day.bytes + growth > limits.addressBytesPerDay)
      throw overLimit(limits, 'addressBytesPerDay', 'the network address of this page has added too many bytes today')
    day.boxes += boxes
    day.bytes += growth
    this.#promised += growth
    try {
      const others = [...new Set(replaces)].filter((one) => one !== id)
      await this.#store.put(box, id, bytes, others)
    } catch (error) {
      // A page tries again and again while the store fails, which must not use up its day.
      day.boxes -= boxes
      day.bytes -= growth
      throw error
    } finally {
      this.#promised -= growth
    }
  }

  #dayOf(address: string): Day {
    const now = Date.now()
    for (const [oldest, { began }] of this.#days) {
      if (now - began < dayMs && this.#days.size <= addressesMax) break
      this.#days.delete(oldest)
    }
    const day = this.#days.get(address) ?? { began: now, boxes: 0, bytes: 0 }
    this.#days.set(address, day)
    return day
  }
}
