import { expect, it, vi } from 'vitest'
import { ManualClock } from '../tabs/test-locks.js'
import { CoalescingClock } from './coalescing-clock.js'

function begin() {
  const real = new ManualClock()
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 10) await real.pass(10)
  }
  return { real, clock: new CoalescingClock(real), pass }
}

it('runs each timer within its slack, and 20 periodic ones in a few wake-ups', async () => {
  const { real, clock, pass } = begin()
  const wakeUps = new Set<number>()
  const waits: number[] = []
  const repeat = (): void => {
    const since = real.time
    const run = (): void => {
      wakeUps.add(real.time)
      waits.push(real.time - since)
      repeat()
    }
    clock.after(1_000, run, 200)
  }
  for (let room = 0; room < 20; room += 1) {
    repeat()
    await pass(50)
  }
  await pass(3_000)
  expect(waits.length).toBeGreaterThan(50)
  expect(waits.length / wakeUps.size).toBeGreaterThan(4)
  expect(Math.min(...waits)).toBeGreaterThanOrEqual(1_000)
  expect(Math.max(...waits)).toBeLessThanOrEqual(1_210)
})

it('does not delay a timer that is alone, or one without slack', async () => {
  const { clock, pass } = begin()
  const [alone, exact] = [vi.fn(), vi.fn()]
  clock.after(5_000, () => {}, 5_000)
  clock.after(100, alone, 1_000)
  clock.after(50, exact)
  await pass(50)
  expect([exact.mock.calls.length, alone.mock.calls.length]).toEqual([1, 0])
  await pass(60)
  expect(alone).toHaveBeenCalledOnce()
})

it('runs no cancelled timer, and goes on after one that throws', async () => {
  const { real, clock, pass } = begin()
  const [cancelled, later] = [vi.fn(), vi.fn()]
  const fail = (): never => {
    timer.cancel()
    throw new Error('planted')
  }
  clock.after(10, fail, 10)
  const timer = clock.after(10, cancelled, 10)
  clock.after(10, later, 10)
  await expect(real.pass(20)).rejects.toThrow('planted')
  await pass(10)
  expect([cancelled.mock.calls.length, later.mock.calls.length]).toEqual([0, 1])
})

it('has no real timer once the last one is cancelled', () => {
  const cancel = vi.fn()
  const clock = new CoalescingClock({ now: () => ({ monotonic: 0, wall: 0 }), after: () => ({ cancel }) })
  clock.after(10, () => {}, 10).cancel()
  expect(cancel).toHaveBeenCalledOnce()
})
