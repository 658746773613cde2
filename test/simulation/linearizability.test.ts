import { expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story, withLease } from '../scenario/story.js'
import { checkHistory } from './linearizability/check.js'
import { readHistory, writeHistory } from './linearizability/history.js'
import { Recorder } from './linearizability/recorder.js'
import { plantedBugs } from './planted.js'
import { runSeed } from './run.js'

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
  ['API', 'compareAndSet does not compare', 'register'],
  ['API', 'compareAndSet reads, and then writes', 'register'],
  ['API', 'compareAndSet says yes though it was not as expected', 'register'],
])(
  '[%s] %s: the history alone shows it',
  async (_rule, name, model) => {
    const bug = plantedBugs.find((bug) => bug.name === name)
    if (!bug) throw new Error(`no planted bug is called ${name}`)
    // Another checker may end the run first. The history up to then still shows the bug.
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

// A fixed story, since a random user seldom looks at its lock in the moment that shows this bug.
it.each([true, false])(
  '[S4] the history alone shows whether a page counts its lease by half of the time: %s',
  async (isPlanted) => {
    const bug = plantedBugs.find(({ name }) => isPlanted && name === 'a page counts its lease by half of the time')
    const story = new Story('half a clock', { ...withLease(5_000), registrar: true, surgery: bug?.surgery ?? {} })
    const [other, waiter, holder] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
    const recorder = new Recorder()
    const take = async ({ name: client, page }: SimTab) => {
      const asked = { client, key: 'doc', call: story.now }
      const acquired = recorder.call({ ...asked, op: 'acquire', input: { mode: 'exclusive' } })
      const lock = await story.settle(page.room.locks.acquire('doc'))
      acquired.returned({ token: lock.token }, story.now)
      return { lock, hold: recorder.call({ ...asked, op: 'release', input: { token: lock.token } }) }
    }
    const { lock, hold } = await take(holder)
    story.cutOff(holder, [other, waiter])
    await take(waiter)
    await story.pass(1)
    if (lock.state === 'held') hold.notBefore(story.now)
    expect(checkHistory(recorder.history).failures.map(({ model }) => model)).toEqual(isPlanted ? ['lock'] : [])
  },
)
