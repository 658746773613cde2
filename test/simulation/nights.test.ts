import { expect, it } from 'vitest'
import { inTurns, isFull, isThorough, range } from '../thorough.js'
import { runNights } from './nights/nights.js'

/** A seed takes one to three seconds of one core, and up to ten with guests. Planted bugs need week 7. */
const fixed = isThorough ? [5, 7, 8] : [7]
const seeds = inTurns(fixed, range(200, 1), 9)
let merged = 0

it.each(seeds)('[N4][N5] no acknowledged write, deletion or action disappears in week %i', async (seed) => {
  const keeper = seed % 2 === 0
  const { violation, histories, unmerged } = await runNights(seed, keeper ? { keeper } : {})
  expect(violation, `replay: npm run soak -- --nights${keeper ? ' --keeper' : ''} --seed ${seed} --trace`).toBeNull()
  if (histories > 1 && unmerged > 0) merged += 1
})

it('these weeks had merges with conflicts', () => {
  expect(merged).toBeGreaterThan((isFull ? seeds : fixed).length / 2)
})

it.runIf(isThorough)('[U10] guests play in a week, and its seed repeats it', async () => {
  const first = await runNights(1, { guests: true })
  expect(first.violation, 'replay: npm run soak -- --nights --guests --seed 1 --trace').toBeNull()
  expect(first.guestActions).toBeGreaterThan(0)
  expect((await runNights(1, { guests: true })).hash).toBe(first.hash)
})

it.runIf(isThorough).each(seeds.slice(0, seeds.length / 2))(
  "[N11][N12] pages with 'reopen' keep their promise and each write in week %i",
  async (seed) => {
    const { violation } = await runNights(seed, { reopens: true })
    expect(violation, `replay: npm run soak -- --nights --reopens --seed ${seed} --trace`).toBeNull()
  },
)
