/** The days that CI runs. */
import { expect, it } from 'vitest'
import { isThorough } from '../../thorough.js'
import { type DayOptions, runDay } from './day.js'

/** The days of a couple for each date. One takes about 3 s of CPU time on Node 24, so all fit into a minute. */
const daysInCi = { first: 6, second: 12 } as const
/** `npm run test:all` runs so many. */
const daysIfThorough = { first: 16, second: 100 } as const
const count = isThorough ? daysIfThorough : daysInCi
/** The number of files `days-N.test.ts`. Vitest gives each file to one worker. */
const parts = 3

/** Without a witness, a lone holder in a gap goes on reading `held`. */
const first: DayOptions = { defaults: '2027-01', party: 2, gaps: false }
const second: DayOptions = { defaults: '2027-02', party: 2, drafts: true }
const seedsOf = (length: number): number[] => Array.from({ length }, (_, i) => 1001 + i)

const days: readonly (DayOptions & { readonly seed: number })[] = [
  ...seedsOf(count.first).map((seed) => ({ ...first, seed })),
  ...seedsOf(count.second).map((seed) => ({ ...second, seed })),
  { ...second, party: 5, seed: 2001 },
  // A frozen page's write is only in the log of a closed tab.
  { defaults: '2027-02', drafts: true, seed: 41028 },
  // A returning page could carry the copy of a holder that is in a gap.
  { defaults: '2027-02', drafts: true, seed: 41044 },
  // A tab opens while another is closing, and gets the older of their browser's two logs.
  { defaults: '2027-02', drafts: true, seed: 41074 },
  // A call waits in the memory of one of two tabs.
  { defaults: '2027-02', drafts: true, seed: 41097 },
  { defaults: '2027-02', drafts: true, seed: 41164 },
]

/** Declares the days of one of those files, from 1. */
export function testDays(part: number): void {
  const own = days.filter((_, i) => i % parts === part % parts)
  it.each(own)('[X7][X8] saved work stays saved on day $seed with $defaults', async ({ seed, ...options }) => {
    const { failure } = await runDay(seed, options)
    expect(failure, failure ?? '').toBeNull()
  })
}
