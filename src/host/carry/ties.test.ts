import { describe, expect, it, vi } from 'vitest'
import type { Tie } from '../../contract/merges.js'
import { MemoryRecord } from '../../storage/shared-record.js'
import { BrowserMerges } from '../../tabs/merges.js'
import { keepTies } from './ties.js'

const tie = (index: number, ...keys: string[]): Tie => ({ dot: ['w.1', index], keys })

/** What the disk has after these calls of `keepTies`. */
async function stored(...calls: Tie[][]) {
  const merges = new BrowserMerges(new MemoryRecord(), { changed() {}, failed: expect.unreachable as never })
  for (const ties of calls.map((ties) => new Set(ties))) {
    keepTies(ties, merges)
    await vi.waitUntil(() => ties.size === 0, { interval: 1 })
  }
  return merges.current.ties
}

describe('[N4] a browser stores', () => {
  it('the latest tie of the same keys, also if another tab is behind', async () => {
    const ties = [tie(1, 'a', 'b'), tie(2, 'b', 'c'), tie(3, 'b', 'a')]
    expect(await stored(ties, ties.slice(0, 1))).toEqual(ties.slice(1))
  })

  it('nothing for the keys of a reducer', async () => {
    expect(await stored([tie(1, 'reducer/game/state/head', 'reducer/game/state/0')])).toBeUndefined()
  })

  it('only the last ties', async () => {
    const ties = Array.from({ length: 600 }, (_, i) => tie(i + 1, 'k', `${i}`.padEnd(991)))
    expect((await stored(ties))?.map(({ dot }) => dot[1])).toEqual(ties.slice(-512).map(({ dot }) => dot[1]))
  })
})
