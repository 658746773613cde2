import { describe, expect, it } from 'vitest'
import type { PagePeer } from '../peer.js'
import { untilReady } from './until-ready.js'

/** The time at which `join` resolves, on a page whose timers are that late and whose keeper leads from `keptAt` on. */
async function joinedAt(lateBy: number, keptAt: number): Promise<number> {
  let now = 0
  const clock = {
    now: () => ({ monotonic: now, wall: now }),
    after: (ms: number, run: () => void) => {
      const immediate = setImmediate(() => {
        now += ms + lateBy
        run()
      })
      return { cancel: () => clearImmediate(immediate) }
    },
  }
  const peer = {
    connection: { clock },
    members: [],
    onfailure: () => () => {},
    get awaitsKeeper() {
      return now < keptAt
    },
  }
  const room = { ready: Promise.resolve(), dispatchEvent: () => true, locks: { query: async () => ({}) } }
  await untilReady(peer as unknown as PagePeer, room as never)
  return now
}

describe("[M7] a founder's join", () => {
  it('waits for a keeper that takes 12 s on an overloaded machine', async () => {
    expect(await joinedAt(230, 12_000)).toBe(12_000)
  })

  it('gives up on a keeper after 5 s, and after 30 s in a tab whose timers are throttled', async () => {
    expect([await joinedAt(0, Infinity), await joinedAt(980, Infinity)]).toEqual([5_000, 30_000])
  })
})
