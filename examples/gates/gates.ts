/**
 * Gates that admit people and sell drinks, also while they are out of each other's range. Connected gates admit a ticket
 * once. Gates that are apart may both admit it, and all gates show that when they meet again. The room has no other keys.
 */
import { join, OutcomeUnknownError, type Room, type Unmerged } from 'comity'

/** `id` tells two scans of a ticket apart. */
export type Admission = { ticket: string; gate: string; id: string }

export interface Tally {
  /** The gates that have admitted each ticket. More than one is a double. */
  tickets: Map<string, string[]>
  /** The drinks that each gate has sold. */
  sales: Map<string, number>
}

/** A gate goes on alone after so much silence, ms: people in a line wait that long, and a hiccup of the Wi-Fi is shorter. */
const continueAfter = 3_000

/** Resolves without waiting for other gates. Only writes of the same key conflict in a merge. */
export function joinVenue(name: string, signaling: string): Promise<Room> {
  return join(name, { signaling, until: 'local', partition: 'continue', continueAfter })
}

export class Gate {
  readonly #room: Room
  readonly #name: string
  #lastSale: Promise<void> = Promise.resolve()
  #sold = 0

  /** No two open pages may have the same `name`. */
  constructor(room: Room, name: string) {
    this.#room = room
    this.#name = name
  }

  /** Resolves with false if the ticket is known to be used. */
  admit(ticket: string): Promise<boolean> {
    return claim(this.#room, { ticket, gate: this.#name, id: crypto.randomUUID() })
  }

  /** Counts one drink in this gate's own key. A count that all gates share would conflict in each merge. */
  sell(): Promise<void> {
    const count = () => this.#countSale()
    this.#lastSale = this.#lastSale.then(count, count)
    return this.#lastSale
  }

  async #countSale(): Promise<void> {
    const [room, key] = [this.#room, `sales/${this.#name}`]
    const stored = await untilKnown(() => room.store.get<number>(key))
    // Just after a merge, the store may have an older count of this gate.
    const listed = room.unmerged.current.filter((write) => write.key === key).map(({ value }) => Number(value))
    const total = Math.max(this.#sold, stored?.value ?? 0, ...listed) + 1
    await raise(room, key, total)
    this.#sold = total
  }
}

/** Puts what a merge has listed in this browser into the store, where all gates see it. Runs until the room is left. */
export async function settleMerges(room: Room): Promise<void> {
  for await (const [write] of room.unmerged) {
    if (!write) continue
    await untilKnown(() => keep(room, write))
    await untilKnown(() => room.dismiss([write.id]))
  }
}

/** Calls `show` with the last known tally, and after each change. Returns the function that ends this. */
export function followTally(room: Room, show: (tally: Tally) => void): () => void {
  return room.store.observeAll<Admission | number>('').subscribe((entries) => {
    const tally: Tally = { tickets: new Map(), sales: new Map() }
    const admissions = new Map<string, Admission>()
    for (const [key, { value }] of entries) {
      if (typeof value === 'number') tally.sales.set(key.slice('sales/'.length), value)
      else admissions.set(value.id, value)
    }
    for (const { ticket, gate } of admissions.values())
      tally.tickets.set(ticket, [...(tally.tickets.get(ticket) ?? []), gate].sort())
    show(tally)
  })
}

/** Several browsers may list the same write, so a second call changes nothing. */
async function keep(room: Room, { key, value }: Unmerged): Promise<void> {
  if (typeof value === 'number') await raise(room, key, value)
  else {
    const admission = value as Admission
    if (!(await claim(room, admission))) await room.store.set(`double/${admission.id}`, admission)
  }
}

/** Writes a total instead of adding one, so a repeated call counts no drink twice. */
async function raise({ store }: Room, key: string, total: number): Promise<void> {
  await untilKnown(() => store.update<number>(key, (sold = 0) => Math.max(sold, total)))
}

/** Resolves with true if the ticket's key has this admission, also from an earlier try. */
function claim({ store }: Room, admission: Admission): Promise<boolean> {
  const key = `ticket/${admission.ticket}`
  return untilKnown(
    async () =>
      (await store.compareAndSet(key, { revision: 0 }, admission)) ||
      (await store.get<Admission>(key))?.value.id === admission.id,
  )
}

/** Repeats a call that was under way when the gates parted or met. */
async function untilKnown<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call()
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error
    }
  }
}
