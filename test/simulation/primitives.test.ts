/** `test/mutations` plants bugs in these primitives, to show that their models find them. */
import { expect, it } from 'vitest'
import { CoverageTable } from '../../src/simulation/doubles/coverage.js'
import { runSeed } from './run.js'
import { allPrimitives } from './users/workload.js'

const situations = [
  'election leader beaten',
  'ballot accepted',
  'ballot key-changed',
  'task rests',
  'booking refused',
  'ballot second tab',
  'barrier value',
]

/** The test ends as soon as all situations have occurred, which usually takes far fewer seeds. */
const seedsMax = 20

it('barriers, elections, ballots, queues and calendars follow their models under faults', async () => {
  const table = new CoverageTable()
  for (let seed = 1; seed <= seedsMax && table.missing(situations).length > 0; seed++) {
    const { violation, coverage } = await runSeed(seed, { users: allPrimitives })
    expect(violation?.message, `replay: npm run soak -- --seed ${seed} --all-primitives --trace`).toBeUndefined()
    table.add(coverage)
  }
  expect(table.missing(situations)).toEqual([])
}, 400_000)
