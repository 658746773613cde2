import { setImmediate as quiet } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LocalLocks } from '../node/locks.js'
import { LifeScope } from './worker-scope.js'

it('[L1] a life frees its locks after its databases and links have closed, even if a part throws or releases early', async () => {
  const locks = new LocalLocks()
  const steps: unknown[] = []
  const scope = new LifeScope((error) => steps.push(error), {
    heldNames: () => locks.heldNames(),
    hold: async () => ({ onlost: null, release: () => steps.push('lock') }),
  })
  const lock = await scope.locks.hold('identity')
  scope.signal.addEventListener('abort', () => steps.push('databases'))
  scope.atEnd(() => steps.push('links'))
  scope.atEnd(() => {
    lock?.release()
    throw 'planted'
  })
  scope.end()
  expect(steps).toEqual(['databases', 'planted', 'links', 'lock'])
})

it('a life that has ended gets no lock, not even one that was just granted', async () => {
  const locks = new LocalLocks()
  const taken = await locks.hold('taken')
  const scope = new LifeScope(() => {}, locks)
  const settled = vi.fn()
  for (const name of ['taken', 'free']) scope.locks.hold(name).then(settled, settled)
  scope.end()
  scope.locks.hold('late').then(settled, settled)
  taken?.release()
  await quiet()
  expect(await locks.heldNames()).toEqual([])
  expect(settled).not.toHaveBeenCalled()
})

it("the timers of a life end with it, and their exceptions are that life's alone", () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const seen: unknown[] = []
  const [faulty, ended] = ['faulty', 'ended'].map(
    (name) => new LifeScope((error) => seen.push(`${name}: ${error}`), new LocalLocks()),
  ) as [LifeScope, LifeScope]
  faulty.clock.after(1, () => {
    throw 'planted'
  })
  ended.clock.after(1, () => seen.push('before'))
  ended.end()
  ended.clock.after(1, () => seen.push('after'))
  expect(vi.getTimerCount()).toBe(1)
  vi.runAllTimers()
  expect(seen).toEqual(['faulty: planted'])
})
