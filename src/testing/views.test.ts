import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { asStore, type Observable, type Room } from '../index.js'
import { createNetwork, type TestNetwork, type TestPage } from './index.js'

type View = { readonly isLive?: boolean }

let network: TestNetwork
let pages: TestPage[]
let ann: Room
let ben: Room

beforeEach(async () => {
  network = createNetwork({ latency: 20 })
  pages = ['ann', 'ben', 'cy'].map((browser) => network.page(browser))
  const rooms: Room[] = []
  for (const page of pages) rooms.push(await page.join('r', { onWaiting: () => {} }))
  ;[ann, ben] = rooms as [Room, Room]
  await network.settle()
})
afterEach(() => network.close())

/** Each value that a subscriber gets, or a part of it as of that moment. */
function hear<T, R>(source: Observable<T>, select: (value: T) => R): R[] {
  const heard: R[] = []
  source.subscribe((value) => heard.push(select(value)))
  return heard
}

async function cutOffBen(): Promise<void> {
  network.partition(['ben'])
  await network.advance(4_000)
  expect(ben.status).toBe('no-quorum')
}

describe('a view says whether it is live', () => {
  it('of a lock, an election, a barrier, a queue and a conflict, through the loss of the majority', async () => {
    await ann.locks.acquire('x')
    await ann.election('x').stand()
    await ann.barrier('x', { parties: 2 }).join()
    await ann.queue('x/').push(1)
    await ann.queue('x/').take()
    await network.settle()
    const views: Observable<View>[] = [
      ben.locks.observe('x'),
      ben.election('x').observe(),
      ben.barrier('x', { parties: 2 }).observe(),
      ben.queue('x/').observe(),
    ]
    expect(views.map(({ current }) => current.isLive)).toEqual([false, false, false, false])
    const heard = views.map((view) => hear(view, ({ isLive }) => isLive))
    const { conflicts } = await ben.intents.announce({ resource: 'x', action: 'edit' })
    await network.settle()
    heard.push(hear(conflicts, ([lock]) => (lock as View).isLive))
    await cutOffBen()
    network.heal()
    await network.advance(3_000)
    expect(heard).toEqual(Array(5).fill([true, false, true]))
  })

  it("and never shows last night's holder as live", async () => {
    const lock = await ann.locks.acquire('x')
    await network.settle()
    const heard = hear(ben.locks.observe('x'), ({ holder, isLive }) => [holder, isLive])
    await cutOffBen()
    await lock.release()
    await network.advance(20_000)
    network.heal()
    await network.advance(10_000)
    expect(heard).toEqual([
      [ann.peerId, true],
      [ann.peerId, false],
      [null, true],
    ])
  })

  it('in a page that opens the room alone', async () => {
    await ann.locks.acquire('x')
    await network.settle()
    for (const page of pages) page.crash()
    await network.advance(60_000)
    const room = await network.page('ben').join('r', { until: 'local', onWaiting: () => {} })
    const heard = hear(room.locks.observe('x'), ({ holder, isLive }) => [holder, isLive])
    await network.advance(5_000)
    expect(heard).toEqual([[ann.peerId, false]])
  })

  it('with one call of its subscriber in an ordinary start, and none at leave()', async () => {
    const room = await network.page().join('r', { until: 'local' })
    const view = room.locks.observe('x')
    const heard = hear(view, ({ isLive }) => isLive)
    await network.settle()
    await room.leave()
    expect([heard, view.current.isLive]).toEqual([[true], false])
  })

  it('and still equals a view that a test has built', async () => {
    const view = ben.election('x').observe()
    await view.loaded
    expect(view.current).toStrictEqual({ leader: null, candidates: [] })
    expect(view.current.isLive).toBe(true)
  })
})

it('observeStatus() follows the status until the page has left', async () => {
  const source = ben.observeStatus()
  expect(ben.observeStatus()).toBe(source)
  expect(source.current).toEqual({ status: 'ready', missing: [], error: null, peerId: ben.peerId })
  const heard: string[] = []
  asStore(source).subscribe(({ status }) => heard.push(status))
  await ann.store.set('k', 1)
  await network.settle()
  expect(heard).toEqual(['ready'])
  await cutOffBen()
  expect(source.current.missing).toBe(ben.missing)
  network.heal()
  await network.advance(3_000)
  await ben.leave()
  expect(heard.filter((status, i) => status !== heard[i - 1])).toEqual(['ready', 'no-quorum', 'ready', 'left'])
  for await (const { status } of source) expect(status).toBe('left')
})
