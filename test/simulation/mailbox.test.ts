import { expect, it } from 'vitest'
import { inTurns, isThorough, range } from '../thorough.js'
import { runNights } from './nights/nights.js'

/** A seed takes one to three seconds of one core, and more with a game. */
const weeks = range(40, 1)

// In week 20 a merge answers a write that no history has committed.
it.each(inTurns([3, 8, 20], weeks, 7))(
  '[X1][X4] saved work is in the box and reaches each later visit in week %i',
  async (seed) => {
    const { violation } = await runNights(seed, { mailbox: true })
    expect(violation, `replay: npm run soak -- --nights --mailbox --seed ${seed} --trace`).toBeNull()
  },
)

it.each(inTurns([2], weeks, 7))('[X11] the same holds with changes in week %i', async (seed) => {
  const { violation } = await runNights(seed, { mailbox: true, changes: true })
  expect(violation, `replay: npm run soak -- --nights --mailbox --box changes --seed ${seed} --trace`).toBeNull()
})

it.runIf(isThorough)('[X2][X3] people who come in turn share one room, and the seed repeats their week', async () => {
  const { violation, mailed, hash } = await runNights(5, { mailbox: 'turns' })
  expect(violation, 'replay: npm run soak -- --nights --turns --seed 5 --trace').toBeNull()
  expect(mailed).toBeGreaterThan(0)
  expect((await runNights(5, { mailbox: 'turns' })).hash).toBe(hash)
})
