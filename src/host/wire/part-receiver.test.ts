import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { frameBytesMax } from '../../network/link.js'
import type { Part } from './frame.js'
import { PartReceiver } from './part-receiver.js'

const frames = fc.array(fc.uint8Array({ minLength: 1, maxLength: 40, size: 'max' }), { minLength: 1, maxLength: 3 })

function partsOf(whole: Uint8Array, frame: number, partBytes: number): Part[] {
  return Array.from({ length: Math.ceil(whole.length / partBytes) }, (_, i) => {
    const offset = i * partBytes
    return {
      type: 'part',
      flow: 'log',
      frame,
      size: whole.length,
      offset,
      data: whole.slice(offset, offset + partBytes),
    }
  })
}

it('parts that are lost, repeated or out of order give a frame as it was sent, or none', async () => {
  const fault = fc.record({ at: fc.nat(), removed: fc.nat(1), again: fc.option(fc.nat()) })
  await fc.assert(
    fc.property(frames, fc.integer({ min: 1, max: 16 }), fc.array(fault, { maxLength: 3 }), (frames, size, faults) => {
      const sent = frames.flatMap((whole, frame) => partsOf(whole, frame, size))
      const parts = [...sent]
      for (const { at, removed, again } of faults)
        parts.splice(at % sent.length, removed, ...sent.filter((_, i) => again !== null && i === again % sent.length))
      const receiver = new PartReceiver()
      const joined = parts.flatMap((part) => {
        const whole = receiver.add(part, 0)
        if (whole) expect(whole).toEqual(frames[part.frame])
        return whole ? [whole] : []
      })
      if (faults.length === 0) expect(joined).toEqual(frames)
    }),
    { numRuns: 500 },
  )
})

it('parts of any size and offset that a frame can carry take memory by what has arrived, not by what they announce', async () => {
  const part = fc
    .record({
      frame: fc.nat(1),
      size: fc.constantFrom(8, 64, frameBytesMax),
      offset: fc.constantFrom(0, 0, 4, 4, 8, 12, frameBytesMax - 4),
      data: fc.constantFrom(0, 4, 4, 8).map((length) => new Uint8Array(length)),
    })
    .filter(({ size, offset, data }) => offset + data.length <= size)
  // Each buffer is filled by `set`.
  const set = vi.spyOn(Uint8Array.prototype, 'set')
  onTestFinished(() => set.mockRestore())
  let grown = 0
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 30, size: 'max' }), (parts) => {
      const receiver = new PartReceiver()
      set.mockClear()
      for (const part of parts) {
        const whole = receiver.add({ type: 'part', flow: 'log', ...part }, 0)
        if (whole) expect(whole.length).toBe(part.size)
      }
      const arrived = parts.reduce((sum, { data }) => sum + data.length, 0)
      for (const buffer of set.mock.contexts as Uint8Array[]) expect(buffer.length).toBeLessThanOrEqual(4 * arrived)
      grown += set.mock.contexts.length
    }),
    { numRuns: 500 },
  )
  expect(grown).toBeGreaterThan(0)
})
