import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Losses } from '../../contract/messages.js'
import { MemoryHub } from '../../network/memory.js'
import { foundRoom, joinRoom } from '../test-room.js'
import { sharedWith } from './ending.js'
import { InheritedLosses } from './losses.js'

const there = { roomId: 'room', epoch: 1, forkId: 'fork' }
const before = { roomId: 'room', epoch: 0, forkId: '' }
const elsewhere = { roomId: 'other', epoch: 0, forkId: '' }
const item = (key: string, revision: number) => ({ key, value: new Uint8Array([revision]), revision })
const losses = (store: Losses['store'], deleted: Losses['deleted'] = [], complete = true): Losses => ({
  ...{ store, deleted, counters: [], complete },
})
const counter = (key: string, revision: number) => ({ key, value: 10 * revision, revision })

const old = losses([item('a', 3), item('b', 5), item('c', 9)], [{ key: 'd', revision: 4 }])
const shared = sharedWith(there, [before], 9, old)

describe('[N3] what an ended history and its successor have in common', () => {
  it('consists of what is older than the index at which they part', () => {
    expect(shared).toEqual({
      lineage: there,
      left: [before],
      upTo: 8,
      ...losses([item('a', 3), item('b', 5)], [{ key: 'd', revision: 4 }]),
    })
  })

  it('is empty if nothing was lost, unless some deletions are unknown', () => {
    const lost = (of: Losses) => new InheritedLosses(sharedWith(there, [before], 3, of)).entered(elsewhere)
    expect(lost(old)).toBeNull()
    expect(lost({ ...old, complete: false })).toMatchObject({ store: [], complete: false })
  })

  it('is also in the history that has ended, but not in the ones before that', () => {
    const earlier = { ...before, epoch: 5, forkId: 'earlier' }
    const comesFrom = (...left: (typeof before)[]) => new InheritedLosses(sharedWith(there, left, 9, old))
    expect(comesFrom(earlier, before).entered(before)).toBeNull()
    expect(comesFrom(earlier, before).entered(earlier)).not.toBeNull()
  })

  it('is lost once if the peer enters another history', () => {
    const inherited = new InheritedLosses(shared)
    expect(inherited.entered(elsewhere)).toEqual(losses([item('a', 3), item('b', 5)], [{ key: 'd', revision: 4 }]))
    expect(inherited.entered(elsewhere)).toBeNull()
  })

  it('is lost in a fork of the successor', () => {
    expect(new InheritedLosses(shared).entered({ ...there, epoch: 2, forkId: 'later' })).not.toBeNull()
  })

  it('is kept while the successor lasts, and reported with this peer\u2019s own losses when that ends', () => {
    const inherited = new InheritedLosses(shared)
    expect(inherited.entered(there)).toBeNull()
    inherited.applied(7)
    const own = losses([item('a', 3), item('d', 2)], [{ key: 'b', revision: 6 }])
    expect(inherited.with(own, 1)).toEqual(
      losses(
        [item('a', 3)],
        [
          { key: 'b', revision: 6 },
          { key: 'd', revision: 4 },
        ],
      ),
    )
  })

  it('is reported only from the index at which the successor and the next history part', () => {
    const own = losses([item('e', 6)])
    expect(new InheritedLosses(shared).with(own, 5)).toEqual(losses([item('e', 6), item('b', 5)]))
  })

  it('includes counters, which are separate from keys of the store', () => {
    const counted = { ...losses([item('a', 3)]), counters: [counter('a', 3), counter('b', 5), counter('c', 9)] }
    const shared = sharedWith(there, [before], 9, counted)
    expect(shared.counters).toEqual([counter('a', 3), counter('b', 5)])
    const alone = sharedWith(there, [before], 9, { ...losses([]), counters: [counter('a', 3)] })
    expect(new InheritedLosses(alone).entered(elsewhere)).not.toBeNull()
    const own = { ...losses([item('a', 8)]), counters: [counter('b', 2), counter('a', 4)] }
    expect(new InheritedLosses(shared).with(own, 1)).toEqual({ ...own, counters: [counter('a', 4), counter('b', 5)] })
  })

  it('is dropped once this peer has applied that part itself', () => {
    const inherited = new InheritedLosses(shared)
    inherited.applied(8)
    expect(inherited.with(losses([]), 1)).toEqual(losses([]))
    expect(inherited.entered(elsewhere)).toBeNull()
  })

  it('is empty for a page without an earlier history', () => {
    const inherited = new InheritedLosses(null)
    expect([inherited.entered(there), inherited.with(old, 1)]).toEqual([null, old])
  })

  it('is reported to the page when its peer enters another history', async () => {
    const hub = new MemoryHub()
    const here = await foundRoom('a', hub)
    const peer = joinRoom('b', hub, { shared: { lineage: there, left: [before], upTo: 8, ...old } })
    onTestFinished(() => {
      for (const { host } of [peer, here]) host.leave()
    })
    await vi.waitFor(() => expect(peer.host.lineage).toEqual(here.host.lineage), 5_000)
    expect(peer.events.filter(({ type }) => type === 'reset')).toEqual([
      { type: 'reset', reset: { cause: 'merged', ...old }, successor: null },
    ])
  })
})
