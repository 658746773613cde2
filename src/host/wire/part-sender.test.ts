import { describe, expect, it } from 'vitest'
import type { Part } from './frame.js'
import { PartReceiver } from './part-receiver.js'
import { endOf, PartSender, unsentMax } from './part-sender.js'

/** A sender and a receiver on a line with an endless buffer, in virtual time. */
class Line {
  now = 0
  /** The longest wait in the line's buffer, ms. */
  longestWait = 0
  readonly frames: Uint8Array[] = []
  readonly underWay: { readonly at: number; readonly part: Part }[] = []
  readonly #receiver = new PartReceiver()
  #freeAt = 0
  readonly sender = new PartSender(
    () => this.now,
    (part) => {
      this.longestWait = Math.max(this.longestWait, this.#freeAt - this.now)
      this.#freeAt = Math.max(this.#freeAt, this.now) + (8 * part.data.length) / this.kbit
      this.underWay.push({ at: this.#freeAt + this.roundTrip, part })
    },
  )

  readonly kbit: number
  public roundTrip: number

  constructor(kbit: number, roundTrip: number) {
    this.kbit = kbit
    this.roundTrip = roundTrip
  }

  run(): void {
    for (let next = this.underWay.shift(); next; next = this.underWay.shift()) {
      const { at, part } = next
      this.now = at
      const frame = this.#receiver.add(part, at)
      if (frame) this.frames.push(frame)
      this.sender.replied({ type: 'partReply', flow: part.flow, frame: part.frame, end: endOf(part) })
    }
  }
}

const large = new Uint8Array(8_000_000)

describe('parts', () => {
  it.each([
    [256, 250],
    [2_000, 80],
    [20_000, 250],
    [100_000, 20],
    [1_000_000, 1],
  ])('fill a line of %i kbit/s and %i ms, and not its buffer', (kbit, roundTrip) => {
    const line = new Line(kbit, roundTrip)
    line.sender.add('variables', 1, large)
    line.run()
    expect(line.frames.map(({ length }) => length)).toEqual([large.length])
    expect(line.now).toBeLessThan((1.05 * 8 * large.length) / kbit + 8 * roundTrip)
    expect(line.longestWait).toBeLessThan(1.5 * roundTrip + 50)
  })

  it('fill the line again after its path has become longer', () => {
    const line = new Line(2_000, 10)
    line.sender.add('log', 1, large)
    line.roundTrip = 400
    line.run()
    expect(line.now).toBeLessThan((1.25 * 8 * large.length) / line.kbit)
  })

  it('keep the bytes and the order of a flow, and let another flow pass', () => {
    const line = new Line(2_000, 80)
    const frames = [90_001, 7, 5_000].map((length) => Uint8Array.from({ length }, (_, i) => i % 251))
    for (const [i, frame] of frames.entries()) line.sender.add(i < 2 ? 'variables' : 'log', i, frame)
    line.run()
    expect(line.frames.map(String)).toEqual([frames[2], frames[0], frames[1]].map(String))
  })

  it('go on after a whole window was dropped, without the damaged frame', () => {
    const line = new Line(2_000, 80)
    line.sender.add('log', 1, new Uint8Array(100_000))
    line.sender.add('log', 2, Uint8Array.of(1))
    line.underWay.length = 0
    line.now = 1_000
    line.sender.askIfSilent()
    line.run()
    expect(line.frames).toEqual([Uint8Array.of(1)])
  })

  it('take bounded memory while no reply comes, and all leave with the peer', () => {
    const { sender } = new Line(2_000, 80)
    for (let i = 0; i < 20; i++) sender.add('log', i, large)
    expect(sender.unsent('log')).toBeLessThanOrEqual(unsentMax)
    sender.drain()
    expect(sender.unsent('log')).toBe(0)
  })
})
