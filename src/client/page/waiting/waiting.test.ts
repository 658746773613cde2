import { afterEach, expect, it, vi } from 'vitest'
import type { MemberRecord } from '../../../contract/messages.js'
import type { RoomConnection } from '../connection/connection.js'
import { WaitWatch } from './waiting.js'

const clock = {
  now: () => ({ monotonic: Date.now(), wall: Date.now() }),
  after(ms: number, run: () => void) {
    const timer = setTimeout(run, ms)
    return { cancel: () => clearTimeout(timer) }
  },
}

afterEach(() => vi.useRealTimers())

/** Returns the reasons that the founder hears from now on. */
function watchFounder(isClaiming: () => boolean) {
  const watch = new WaitWatch({
    connection: { clock, listen: () => {}, status: { phase: 'joining' } } as unknown as RoomConnection,
    surroundings: () => ({ hasIdentity: true, others: [], shown: [], dialing: [], isClaiming: isClaiming() }),
    continues: () => false,
    start: { review: (why) => why },
    warn: () => {},
    isLeft: () => false,
  })
  const reasons: string[] = []
  watch.listen(({ reason }) => reasons.push(reason))
  watch.start(false)
  watch.workerStarted()
  return reasons
}

it('a founder whose claim has just ended is loading, and misses members only two seconds later', () => {
  vi.useFakeTimers({ now: 0 })
  const reasons = watchFounder(() => Date.now() < 3_000)
  vi.advanceTimersByTime(4_500)
  expect(reasons).toEqual(['loading'])
  vi.advanceTimersByTime(1_000)
  expect(reasons).toEqual(['loading', 'no-member'])
})

it('a founder is loading between its look for members and its claim, whenever the look ends', () => {
  for (let lookEnds = 1_700; lookEnds < 3_600; lookEnds += 50) {
    vi.useFakeTimers({ now: 0 })
    const isWithin = (from: number, ms: number) => Date.now() >= from && Date.now() < from + ms
    const reasons = watchFounder(() => isWithin(lookEnds - 1_700, 1_700) || isWithin(lookEnds + 200, 1_000))
    vi.advanceTimersByTime(lookEnds + 1_400)
    expect(reasons, `the look ends after ${lookEnds} ms`).toEqual(['loading'])
    vi.useRealTimers()
  }
})

it.each([
  ['has told nothing yet', null],
  ['has not begun its look', { phase: 'joining' }],
])('with continueAfter, a page is loading while its new worker %s', (_what, status) => {
  vi.useFakeTimers({ now: 0 })
  const watch = new WaitWatch({
    connection: { clock, listen: () => {}, status } as unknown as RoomConnection,
    surroundings: () => ({
      hasIdentity: true,
      others: status ? [{ peerId: 'laptop', role: 'voter', connected: false } as MemberRecord] : [],
      shown: ['laptop'],
      dialing: [],
    }),
    continues: () => false,
    continueAfter: 2_000,
    start: { review: (why) => why },
    warn: () => {},
    isLeft: () => false,
  })
  const reasons: string[] = []
  watch.listen(({ reason }) => reasons.push(reason))
  watch.start(false)
  vi.advanceTimersByTime(2_400)
  watch.workerStarted()
  vi.advanceTimersByTime(2_900)
  expect(reasons).toEqual(['loading'])
  vi.advanceTimersByTime(500)
  expect(reasons).toEqual(['loading', 'no-quorum'])
})

it('with continueAfter, a page is loading while all voters are linked and elect their first leader', () => {
  vi.useFakeTimers({ now: 10_000 })
  const others = [{ peerId: 'laptop', role: 'voter', connected: true } as MemberRecord]
  const watch = new WaitWatch({
    connection: { clock, listen: () => {}, status: { phase: 'joining' } } as unknown as RoomConnection,
    surroundings: () => ({ hasIdentity: true, others, shown: ['laptop'], dialing: [] }),
    continues: () => false,
    continueAfter: 2_000,
    start: { review: (why) => why },
    warn: () => {},
    isLeft: () => false,
  })
  expect(watch.reason).toBe('loading')
})
