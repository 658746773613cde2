import { expect, it, vi } from 'vitest'
import type { HostContext } from '../context.js'
import { OnlyKeepers } from './only-keepers.js'

it('[N9] a history ends if it loses whatever it commits, or still loses after the empty command', () => {
  const [raft, submit] = [{ lastIndex: 9 }, vi.fn()]
  const keeper = new OnlyKeepers({ raft } as HostContext, submit, { monotonic: 0, wall: 0 })
  const refuses = (forkId: string, lastCommand: number | null) =>
    keeper.refusesEnd({ type: 'yield', to: { roomId: 'room', epoch: 1, forkId, foundation: null }, lastCommand })
  expect([refuses('a', null), refuses('a', 9)]).toEqual([false, true])
  expect(submit).toHaveBeenCalledOnce()
  raft.lastIndex = 10
  expect([refuses('a', 10), refuses('b', 10)]).toEqual([false, true])
})
