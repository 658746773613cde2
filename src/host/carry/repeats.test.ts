import { describe, expect, it } from 'vitest'
import { encodeInstruction } from '../../machine/instruction.js'
import { numbersAtFork } from './repeats.js'

/** A log in which those sessions delete those keys in turn, from index 10 on. Its fork begins at `forkAt`. */
function numbersOf(writes: readonly (readonly [session: number, key: string])[], forkAt?: number) {
  const entries = writes.map(([session, key], i) => {
    const command = { type: 'store.delete', key, fence: null } as const
    const data = encodeInstruction({ type: 'numbered', session, number: i + 1, answered: 0, command } as never)
    return { type: 'command', index: 10 + i, term: 1, data }
  })
  const raft = {
    status: () => ({ firstIndex: 10 }),
    entriesAfter: (after: number) => (after < 9 ? [] : entries.filter(({ index }) => index > after)),
  }
  const deleted = new Map(writes.map(([, key], i) => [key, { revision: 10 + i }]))
  const machine = { store: { origins: { keys: new Map(), deleted } } }
  return Object.fromEntries(
    numbersAtFork(raft as never, machine as never, { foundation: forkAt && { index: forkAt } } as never),
  )
}

describe('[N4] a letter names the writes next to its fork', () => {
  it("that of an absent peer, behind which the leader's own have piled up", () => {
    const own = Array.from({ length: 30 }, () => [6, 'ann'] as const)
    expect(numbersOf([[9, 'ben'], ...own], 41)).toEqual({ ben: [9, 1, true], ann: [6, 31, true] })
  })

  it('one that the fork has taken again, also after later writes of its key', () => {
    const typed = Array.from({ length: 30 }, () => [9, 'ben'] as const)
    expect(numbersOf(typed, 9)).toEqual({ ben: [9, 8, false] })
  })

  it('none of a later session, and none without a fork', () => {
    expect([numbersOf([[10, 'ben']], 9), numbersOf([[9, 'ben']])]).toEqual([{}, {}])
  })
})
