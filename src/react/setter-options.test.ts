// @vitest-environment jsdom
import { createElement as h } from 'react'
import { expect, it, onTestFinished } from 'vitest'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { RoomProvider, useEdit, useReplicated, useStore, useVariable } from './index.js'
import { eventually, render } from './test-render.js'

const rules = { initial: 0, reduce: (sum: number, more: number) => sum + more }

it("a setter refuses a lock and the store's options, and takes what an input passes beside its value", async () => {
  const network = createRepeatingNetwork()
  onTestFinished(() => network.close())
  const room = await network.page().join('r')
  const lock = await room.locks.acquire('x')
  let now = { values: [] as unknown[], setters: [] as ((value: number) => unknown)[] }
  function Probe(): null {
    const [[stored, setStored], [variable, setVariable]] = [useStore('a', rules), useVariable('b', { initial: 0 })]
    const [edit, game] = [useEdit('c', rules), useReplicated('d', rules)]
    now = {
      values: [stored, variable, edit.value, game.current],
      setters: [setStored, setVariable, edit.set, game.dispatch],
    }
    return null
  }
  render(h(RoomProvider, { room }, h(Probe)))
  const call = async (set: (value: number) => unknown, ...given: unknown[]) => Reflect.apply(set, null, given)

  for (const set of now.setters)
    for (const options of [lock, { lock }, { fence: lock }])
      await expect(call(set, 1, options)).rejects.toThrow(/fence/)
  await eventually(() => expect(now.values).toEqual([0, 0, 0, 0]))

  for (const [i, set] of now.setters.entries()) void call(set, 2, i < 3 ? { label: 'Two' } : new Event('click'))
  await eventually(() => expect(now.values).toEqual([2, 2, 2, 2]))
})
