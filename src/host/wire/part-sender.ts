/** Sends the large frames of one link in parts, as fast as its window allows. The flows take turns. */
import { frameBytesMax } from '../../network/link.js'
import type { Flow } from './flows.js'
import type { Part, PartReply } from './frame.js'
import { type Sample, SendWindow } from './send-window.js'

/** The smallest part, bytes, of which the head of its frame is about 3 %. Less content needs no window. */
export const partBytesMin = 4 * 1024
/** The most bytes that wait in one flow: as many as in a lane of a link. */
export const unsentMax = 2 * frameBytesMax
/** A window has this many parts, so that the line stays busy while a reply travels. */
const partsPerWindow = 4
/** A flow without a reply for this long, ms, asks for one by an empty part. As often as a ping. */
const askAfter = 1_000

interface Queue {
  readonly flow: Flow
  readonly frames: { readonly number: number; readonly data: Uint8Array; sent: number }[]
  readonly inFlight: (Sample & { readonly part: Part })[]
  unsent: number
  /** The time of the last part or reply, ms. */
  movedAt: number
}

export class PartSender {
  readonly #now: () => number
  readonly #send: (part: Part) => void
  readonly #window = new SendWindow()
  /** The flow whose turn is next comes first. */
  readonly #queues = new Map<Flow, Queue>()
  #inFlight = 0

  /** `now`: monotonic time, ms. */
  constructor(now: () => number, send: (part: Part) => void) {
    this.#now = now
    this.#send = send
  }

  /** The bytes that wait for the window. */
  unsent(flow: Flow): number {
    return this.#queues.get(flow)?.unsent ?? 0
  }

  /** True until the receiver has confirmed the whole flow. */
  isBusy(flow: Flow): boolean {
    const queue = this.#queues.get(flow)
    return queue !== undefined && queue.frames.length + queue.inFlight.length > 0
  }

  movedAt(flow: Flow): number {
    return this.#queues.get(flow)?.movedAt ?? Number.NEGATIVE_INFINITY
  }

  /**
   * `number` grows with each frame of this life. A receiver that is `unsentMax` behind loses the
   * frame, which Raft, sessions and variables repair as they do after a lost link.
   */
  add(flow: Flow, number: number, data: Uint8Array): void {
    const queue = this.#queues.get(flow) ?? { flow, frames: [], inFlight: [], unsent: 0, movedAt: this.#now() }
    this.#queues.set(flow, queue)
    if (data.length > frameBytesMax || queue.unsent + data.length > unsentMax) return
    queue.frames.push({ number, data, sent: 0 })
    queue.unsent += data.length
    if (this.#inFlight === 0) this.#window.resume(this.#now())
    this.#fill(this.#window.bytes)
  }

  /** Gives the frames of that flow that have not left in full to another link's sender. */
  moveTo(other: PartSender, flow: Flow): void {
    const queue = this.#queues.get(flow)
    if (!queue) return
    queue.unsent = 0
    for (const { number, data } of queue.frames.splice(0)) other.add(flow, number, data)
  }

  /** A reply also stands for the earlier parts of its flow. */
  replied({ flow, frame, end }: PartReply): void {
    const queue = this.#queues.get(flow)
    if (!queue) return
    const last = queue.inFlight.findIndex(({ part }) => part.frame === frame && endOf(part) === end)
    for (const sample of queue.inFlight.splice(0, last + 1)) {
      queue.movedAt = this.#now()
      this.#inFlight -= sample.bytes
      this.#window.acknowledged(sample, queue.movedAt)
    }
    this.#fill(this.#window.bytes)
  }

  /** Call it regularly. A receiver drops parts that overtake the greeting, and the window must not stay full of those. */
  askIfSilent(): void {
    for (const queue of this.#queues.values()) {
      const last = queue.inFlight.at(-1)?.part
      if (!last || this.#now() - queue.movedAt < askAfter) continue
      queue.movedAt = this.#now()
      this.#send({ ...last, offset: endOf(last), data: new Uint8Array() })
    }
  }

  /** Hands everything to the link, since this peer leaves and will read no reply. */
  drain(): void {
    this.#fill(Number.POSITIVE_INFINITY)
  }

  #fill(window: number): void {
    const partBytes = Math.max(partBytesMin, Math.floor(window / partsPerWindow))
    // A queue that has sent a part moves to the end of the map, so this loop comes to it again.
    for (const [flow, queue] of this.#queues) {
      const [frame] = queue.frames
      if (!frame) continue
      const room = Math.floor(window - this.#inFlight)
      if (room < Math.max(partBytesMin, partBytes / 2)) return
      const data = frame.data.subarray(frame.sent, frame.sent + Math.min(partBytes, room))
      const part: Part = { type: 'part', flow, frame: frame.number, size: frame.data.length, offset: frame.sent, data }
      frame.sent += data.length
      if (frame.sent === part.size) queue.frames.shift()
      queue.unsent -= data.length
      queue.movedAt = this.#now()
      this.#inFlight += data.length
      queue.inFlight.push({ part, bytes: data.length, inFlight: this.#inFlight, sentAt: queue.movedAt })
      this.#queues.delete(flow)
      this.#queues.set(flow, queue)
      this.#send(part)
    }
  }
}

export function endOf({ offset, data }: Part): number {
  return offset + data.length
}
