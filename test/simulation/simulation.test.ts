import { availableParallelism } from 'node:os'
import { describe, expect, it } from 'vitest'
import { CoverageTable } from '../../src/simulation/doubles/coverage.js'
import { isThorough, range } from '../thorough.js'
import { branches, faults } from './coverage.js'
import { defects } from './faults/minority.js'
import { drawPlan } from './plan.js'
import { runSeed } from './run.js'
import { allPrimitives } from './users/workload.js'

/** A seed takes about two seconds of one core. 300 are enough to meet every fault and branch. */
const seeds = isThorough ? range(300, 1) : [2]

async function passes(seed: number): Promise<ReadonlyMap<string, number>> {
  const { violation, tail, coverage } = await runSeed(seed)
  if (!violation) return coverage
  const story = tail.slice(-60).join('\n')
  throw new Error(`${violation.message}\n\nreplay: npm run soak -- --seed ${seed} --trace\n\n${story}`)
}

/** The tests of the simulator itself take short runs in CI. */
const length = isThorough ? {} : { chaosMs: 2_000 }

describe('a run', () => {
  it.runIf(isThorough).each(isThorough ? [3, 12, 97] : [12])(
    'of seed %i is the same twice, to the last event',
    async (seed) => {
      const first = await runSeed(seed, { users: allPrimitives, ...length })
      const second = await runSeed(seed, { users: allPrimitives, ...length })
      expect(second.hash).toBe(first.hash)
      expect(second.events).toBe(first.events)
    },
  )

  it.runIf(isThorough)('with a keeper is led by it', async () => {
    const { violation, coverage } = await runSeed(1, { keeper: true, chaosMs: 5_000 })
    expect(violation).toBeNull()
    expect(coverage.get('keeper leads')).toBeGreaterThan(0)
  })

  // Too few seeds break a voter for chance to pick each defect.
  it.runIf(isThorough).each(Object.keys(defects))('goes on beside a voter that is for ever %s', async (defect) => {
    for (const seed of seeds.filter((seed) => drawPlan(String(seed)).breaksMinority)) {
      const { violation, coverage } = await runSeed(seed, { defect, chaosMs: 2_000 })
      expect(violation, `seed ${seed}`).toBeNull()
      if (coverage.has(`for ever ${defect}`)) return
    }
    expect.fail('no seed has a voter to spare')
  })

  it.runIf(isThorough)('differs from that of another seed', async () => {
    const [first, second] = [await runSeed(3, length), await runSeed(5, length)]
    expect(first.hash).not.toBe(second.hash)
  })
})

describe(`random rooms under faults, then without (${availableParallelism()} cores here)`, () => {
  const table = new CoverageTable()
  let runs = 0

  it.each(seeds)('seed %i', async (seed) => {
    table.add(await passes(seed))
    runs += 1
  })

  // A fault or branch that no run reaches is untested. `npm test` has too few seeds to check this.
  it.runIf(isThorough)('have met every fault and gone through every branch', (context) => {
    if (runs < seeds.length) context.skip(`only ${runs} of ${seeds.length} seeds have passed`)
    expect({ faults: table.missing(faults), branches: table.missing(branches) }).toEqual({ faults: [], branches: [] })
  })
})
