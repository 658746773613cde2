import { expect, it, onTestFinished, vi } from 'vitest'
import { checkHistory } from '../../src/simulation/linearizability/check.js'
import { readHistory, writeHistory } from '../../src/simulation/linearizability/history.js'
import { runSeed } from '../../src/simulation/run.js'
import { World } from '../../src/simulation/world.js'
import { plantedBugs } from './planted.js'

it('a run without bugs has a linearizable history, which survives writing and reading', async () => {
  const { history, undecided } = await runSeed(3)
  expect(undecided).toEqual([])
  const kinds = new Set(history.map(({ op }) => op))
  for (const op of ['get', 'set', 'compareAndSet', 'acquire', 'release']) expect(kinds).toContain(op)
  const read = readHistory(writeHistory(history))
  expect(read).toEqual(history)
  expect(checkHistory(read).verdict).toBe('linearizable')
})

it.each([
  ['S4', 'a page counts its lease by half of the time', 'lock'],
  ['API', 'compareAndSet does not compare', 'register'],
  ['API', 'compareAndSet reads, and then writes', 'register'],
  ['API', 'compareAndSet says yes though it was not as expected', 'register'],
])(
  '[%s] %s: the history alone shows it',
  async (_rule, name, model) => {
    const bug = plantedBugs.find((bug) => bug.name === name)
    if (!bug) throw new Error(`no planted bug is called ${name}`)
    // Another checker would end the run before a user has seen the bug.
    const others = vi.spyOn(World.prototype, 'convict').mockImplementation(() => {})
    onTestFinished(() => others.mockRestore())
    for (let seed = 1; seed <= bug.within; seed++) {
      const { history } = await runSeed(seed, { surgery: bug.surgery, ...(bug.faults && { faults: bug.faults }) })
      const { failures } = checkHistory(readHistory(writeHistory(history)))
      if (failures.length === 0) continue
      expect(failures.map(({ model }) => model)).toContain(model)
      return
    }
    throw new Error(`${bug.within} seeds did not show it`)
  },
  400_000,
)
