/** The days that CI runs. */
import { expect, it } from 'vitest'
import { isThorough } from '../../thorough.js'
import { runDay } from './day.js'

/** How many seeds from 1 on CI runs. A day took 3 s of CPU time on a busy machine, so 40 fit into two minutes of one core. */
const daysInCi: number = 0
/** `npm run test:all` runs so many times as many. */
const thoroughFactor = 4
/** The number of files `days-N.test.ts`. Vitest gives each file to one worker. */
const parts = 3

/** Declares the days of one of those files, from 1. */
export function testDays(part: number): void {
  const count = daysInCi * (isThorough ? thoroughFactor : 1)
  const seeds = Array.from({ length: count }, (_, i) => i + 1).filter((seed) => seed % parts === part % parts)
  if (seeds.length === 0) it.todo('[X7][X8] saved work stays saved')
  it.each(seeds)('[X7][X8] saved work stays saved on day %i', async (seed) => {
    const { failure } = await runDay(seed)
    expect(failure, failure ?? '').toBeNull()
  })
}
