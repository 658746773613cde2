/** The days that CI runs. */
import { expect, it } from 'vitest'
import { inTurns, isThorough, range } from '../../thorough.js'
import { type DayOptions, runDay } from './day.js'

/** The days of a couple. One takes about 5 s of CPU time. */
const seeds = inTurns(isThorough ? [1001, 1002] : [], range(100, 1001), 7)
/** The number of files `days-N.test.ts`. Vitest gives each file to one worker. */
const parts = 3

const days: readonly (DayOptions & { readonly seed: number })[] = [
  ...seeds.map((seed) => ({ party: 2, seed })),
  ...(isThorough ? [{ party: 5, seed: 2001 }] : []),
  // A frozen page's write is only in the log of a closed tab. A sole voter returns to a learner that has forked.
  { seed: 41028 },
  // A returning page could carry the copy of a holder that is in a gap.
  { seed: 41044 },
  // A tab opens while another is closing, and gets the older of their browser's two logs.
  { seed: 41074 },
  // A call waits in the memory of one of two tabs.
  { seed: 41097 },
  { seed: 41164 },
]

/** Declares the days of one of those files, from 1. */
export function testDays(part: number): void {
  const own = days.filter((_, i) => i % parts === part % parts)
  it.each(own)('[X7][X8] saved work stays saved on day $seed', async ({ seed, ...options }) => {
    const { failure } = await runDay(seed, options)
    expect(failure, failure ?? '').toBeNull()
  })
}
