/** Joins the parts that arrive over one link to frames. */
import type { Flow } from './flows.js'
import type { Part } from './frame.js'
import { endOf } from './part-sender.js'

interface Unfinished {
  readonly frame: number
  readonly size: number
  /** Grows with what arrives: the announced size alone reserves no memory. */
  bytes: Uint8Array
  received: number
}

export class PartReceiver {
  readonly #unfinished = new Map<Flow, Unfinished>()
  readonly #movedAt = new Map<Flow, number>()

  /** The bytes that the flow's present frame still lacks. */
  missing(flow: Flow): number {
    const unfinished = this.#unfinished.get(flow)
    return unfinished ? unfinished.size - unfinished.received : 0
  }

  /** When the last part came, ms. */
  movedAt(flow: Flow): number {
    return this.#movedAt.get(flow) ?? Number.NEGATIVE_INFINITY
  }

  /** Returns the frame that this part completes, or null. A frame with a gap is dropped. */
  add(part: Part, now: number): Uint8Array | null {
    const { flow, frame, size, offset, data } = part
    this.#movedAt.set(flow, now)
    const whole = offset === 0 ? { frame, size, bytes: data, received: 0 } : this.#unfinished.get(flow)
    if (whole?.frame !== frame || whole.size !== size || offset < whole.received) return null
    this.#unfinished.delete(flow)
    if (offset > whole.received) return null
    whole.received = endOf(part)
    if (whole.received > whole.bytes.length) {
      const grown = new Uint8Array(Math.min(size, 4 * whole.received))
      grown.set(whole.bytes)
      whole.bytes = grown
    }
    if (offset > 0) whole.bytes.set(data, offset)
    if (whole.received === size) return whole.bytes
    this.#unfinished.set(flow, whole)
    return null
  }
}
