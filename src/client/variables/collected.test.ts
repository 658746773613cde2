import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it, vi } from 'vitest'
import { whenCollected } from './handles.js'

it('an owner that is collected right after its target stops no other finalizer', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  // The fault shows only while no other registry has work.
  for (let i = 0; i < 5; i++) await setImmediate(collect())
  const owners = [{}, {}]
  const watch = (run: () => void): void => whenCollected(owners.at(-1) as object, {}, run)
  watch(() => {})
  collect()
  owners.pop()
  collect()
  await setImmediate()

  const run = vi.fn()
  watch(run)
  await vi.waitUntil(() => collect() ?? run.mock.calls.length > 0, 10_000)
  expect(run).toHaveBeenCalledOnce()
  expect(owners).toHaveLength(1)
})
