/** Stores a copy if its box, its room, its server and its network address have room for it. */
import { dayMs, type Limits } from './limits.js'
import { MailboxRefusal, overLimit } from './refusal.js'
import { type BoxStore, type Day, type DayStore, passPrefix, prefixLength } from './store.js'
import { Turns } from './turns.js'

/** The network addresses whose day is remembered: about 5 MB. The one whose day began first is forgotten. */
const addressesMax = 30_000

export interface Upload {
  readonly box: string
  readonly id: string
  readonly bytes: Uint8Array
  readonly replaces: readonly string[]
}

export class Quotas {
  readonly #store: BoxStore
  readonly #limits: Limits
  readonly #storedDays: DayStore | undefined
  /** No other `put` of a room comes between the checks of a copy and its write. */
  readonly #turns = new Turns()
  readonly #days = new Map<string, Day>()
  /** The bytes that the writes under way will add to the store. */
  #promised = 0

  constructor(store: BoxStore, limits: Limits, storedDays?: DayStore) {
    this.#storedDays = storedDays
    this.#store = store
    this.#limits = limits
  }

  /**
   * Resolves with the box's list after the write (X5), or with undefined if only that listing has failed. Rejects with
   * `MailboxRefusal` at a limit, and with the store's error.
   */
  put(address: string, upload: Upload): Promise<string[] | undefined> {
    return this.#turns.run(upload.box.slice(0, prefixLength), async () => {
      await this.#put(address, upload)
      return this.#store.list(upload.box).catch(() => undefined)
    })
  }

  /** Counts the stored pieces of an upload for the day of their address. Returns false if that day has no room for them. */
  charge(address: string, boxes: number, bytes: number): boolean {
    const [day, { addressBoxesPerDay, addressBytesPerDay }] = [this.#dayOf(address), this.#limits]
    if (day.boxes + boxes > addressBoxesPerDay || day.bytes + bytes > addressBytesPerDay) return false
    day.boxes += boxes
    day.bytes += bytes
    return true
  }

  /** So many bytes of pieces are removed. */
  refund(address: string, bytes: number): void {
    const day = this.#dayOf(address)
    day.bytes = Math.max(0, day.bytes - bytes)
  }

  async #put(address: string, { box, id, bytes, replaces }: Upload): Promise<void> {
    const limits = this.#limits
    const sizes = await this.#store.sizes(box)
    const replaced = [...sizes].filter(([one]) => one === id || replaces.includes(one))
    const growth = Math.max(0, bytes.length - replaced.reduce((sum, [, size]) => sum + size, 0))
    const boxes = sizes.size === 0 ? 1 : 0
    const isNewInRoom = boxes > 0 && !box.startsWith(passPrefix)
    const roomBoxes = isNewInRoom ? ((await this.#store.countBoxes?.(box.slice(0, prefixLength))) ?? 0) : 0
    const fitsCounts = roomBoxes < limits.roomBoxes && (replaced.length > 0 || sizes.size < limits.copies)
    if (growth > 0 && fitsCounts) await this.#makeSpace(address, box, boxes, growth)
    const spareBytes = growth > 0 ? await this.#store.spareBytes?.() : undefined
    const day = this.#dayOf(address)
    if (roomBoxes >= limits.roomBoxes)
      throw overLimit(limits, 'roomBoxes', "the room has too many other boxes, which the server's operator can delete")
    if (spareBytes !== undefined && this.#promised + growth > spareBytes)
      throw new MailboxRefusal('bytes', "the disk of the server's mailboxes is nearly full")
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
    if (boxes + growth > 0) this.#storeDay(address, day)
  }

  /** Lets unused boxes go if the server lacks the space for a copy that the address may add. With `unusedMs`, that alone decides. */
  async #makeSpace(address: string, box: string, boxes: number, growth: number): Promise<void> {
    const { bytes, unusedMs, addressBoxesPerDay, addressBytesPerDay } = this.#limits
    const day = this.#dayOf(address)
    if (Number.isFinite(unusedMs) || day.boxes + boxes > addressBoxesPerDay || day.bytes + growth > addressBytesPerDay)
      return
    const onDisk = (await this.#store.spareBytes?.()) ?? Number.POSITIVE_INFINITY
    const lacking = this.#promised + growth - Math.min(onDisk, bytes - this.#store.bytes)
    if (lacking > 0) await this.#store.makeSpace?.(lacking, box.slice(0, prefixLength))
  }

  #storeDay(address: string, day: Day): void {
    try {
      this.#storedDays?.write(address, day)
    } catch {
      // The copy is stored, and its page has to hear that. The next copy stores the day.
    }
  }

  #dayOf(address: string): Day {
    const now = Date.now()
    for (const [oldest, { began }] of this.#days) {
      if (now - began < dayMs && this.#days.size <= addressesMax) break
      this.#days.delete(oldest)
    }
    const known = this.#days.get(address) ?? this.#storedDays?.read(address)
    const day = known && now - known.began < dayMs ? known : { began: now, boxes: 0, bytes: 0 }
    this.#days.set(address, day)
    return day
  }
}
