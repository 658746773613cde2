import { describe, expect, it } from 'vitest'
import { inTurns, range } from '../thorough.js'
import { plantedBugs } from './planted.js'
import { runSeed } from './run.js'

/** Each run plants the bugs that show within this many seeds. The others take up to a minute each, so they take turns. */
const seedsMax = 20
/** A seed takes about two seconds of one core, and several times as long on a busy machine. */
const seedMs = 20_000
const due = inTurns([], range(plantedBugs.length), 3)
const bugs = plantedBugs.filter(({ within }, index) => within <= seedsMax || due.includes(index))

describe('a planted bug is caught', () => {
  it.each(bugs.map((bug) => [bug.rule, bug.name, bug.within, bug] as const))(
    '[%s] %s, within %i seeds',
    async (_rule, _name, within, { surgery, faults = {}, users = {}, shows, besides = [] }) => {
      for (let seed = 1; seed <= within; seed++) {
        const { violation } = await runSeed(seed, { surgery, faults, users })
        if (!violation || besides.includes(violation.rule)) continue
        expect(shows).toContain(violation.rule)
        return
      }
      throw new Error(`${within} seeds did not show it`)
    },
    Math.max(...bugs.map(({ within }) => within)) * seedMs,
  )
})
