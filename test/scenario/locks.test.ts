import { describe, expect, it } from 'vitest'
import type { Command } from '../../src/machine/command.js'
import { observeLock } from '../../src/machine/lock/view.js'
import { acquire, permits } from '../../src/machine/test-script.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story, withLease } from './story.js'

const lease = 4_000

/**
 * Sends a request under a handle that the page's client does not know. Resolves when the room has
 * answered.
 */
async function ask(story: Story, { page }: SimTab, handle: number, command: Command): Promise<void> {
  page.connection.notify({ type: 'request', handle, command })
  // Waits until all earlier requests of this page are applied.
  await story.settle(page.connection.call({ type: 'lock.query' }))
}

const holders = (story: Story, tab: SimTab, name: string) =>
  observeLock(story.hostOf(tab).host.machine, name).holders.map(({ peerId }) => peerId)

const lastIndex = (story: Story, tab: SimTab) => story.hostOf(tab).host.status.lastIndex

describe('deadlines in the machine', () => {
  it('[C1][S6] take effect in a quiet room by one tick of the leader, and the next waiter has the lock', async () => {
    const story = new Story('due', withLease(lease))
    const [first, holder, other] = await story.open(3)
    if (!first || !holder || !other) throw new Error('three tabs')
    await ask(story, holder, 1_001, acquire('doc', { lease, maxHold: 8_000 }))
    const grantedAt = story.now
    await ask(story, other, 1_001, acquire('doc', { lease }))
    // There is no request meanwhile. Without the held lock the room would be idle.
    await story.pass(7_500)
    const index = lastIndex(story, first)
    expect(holders(story, first, 'doc')).toEqual([story.peerOf(holder)])
    await story.until(() => holders(story, first, 'doc')[0] === story.peerOf(other), 1_000)
    expect(story.now - grantedAt).toBeGreaterThan(7_900)
    expect(story.now - grantedAt).toBeLessThan(8_300)
    await story.pass(1_000)
    // The other entry raises the tokens (T1).
    expect(lastIndex(story, first)).toBe(index + 2)
  })

  it('[C1] are kept by the next leader when the one that granted the lock is gone', async () => {
    const story = new Story('due later', withLease(lease))
    const tabs = await story.open(3)
    const leader = story.leaderOf(tabs)
    const [holder, other] = tabs.filter((tab) => tab !== leader)
    if (!holder || !other) throw new Error('three tabs')
    await ask(story, holder, 1_001, acquire('doc', { lease, maxHold: 3_000 }))
    await story.until(() => holders(story, other, 'doc').length === 1)
    leader.crash()
    await story.until(() => holders(story, other, 'doc').length === 0, 10_000)
    expect(story.hostOf(other).host.machine.clusterTime).toBeGreaterThanOrEqual(3_000)
  })

  it('end a lock-delay, which blocks all requests after the death of a holder was proven', async () => {
    const story = new Story('delay', withLease(lease))
    const [first, holder, other] = await story.open(3)
    if (!first || !holder || !other) throw new Error('three tabs')
    await ask(story, holder, 1_001, acquire('doc', { lease, lockDelay: 2_000 }))
    await ask(story, other, 1_001, acquire('doc', { lease }))
    holder.crash()
    await story.until(() => holders(story, other, 'doc').length === 0, lease)
    const freeAt = story.now
    await story.until(() => holders(story, other, 'doc')[0] === story.peerOf(other), lease)
    expect(story.now - freeAt).toBeGreaterThan(1_900)
    expect(story.now - freeAt).toBeLessThan(2_300)
  })
})

describe('a revoke', () => {
  const revoke = (story: Story, tab: SimTab, grace: number) =>
    story.settle(tab.page.connection.call({ type: 'write', command: { type: 'lock.revoke', name: 'doc', grace } }))

  it("[S7] is acknowledged by the holder's peer, and its grace begins then", async () => {
    const story = new Story('revoke', withLease(lease))
    const [, holder, other] = await story.open(3)
    if (!holder || !other) throw new Error('three tabs')
    await story.acquire(holder, 'doc')
    expect(await revoke(story, other, 1_000)).toMatchObject({ asked: [{ peerId: story.peerOf(holder) }] })
    const askedAt = story.now
    await story.until(() => holders(story, other, 'doc').length === 0, lease)
    expect(story.now - askedAt).toBeGreaterThan(950)
    expect(story.now - askedAt).toBeLessThan(1_500)
  })

  it('[S7] takes nothing from a blocked page before its lease ends', async () => {
    const story = new Story('revoke blocked', withLease(lease))
    const [, holder, other] = await story.open(3)
    if (!holder || !other) throw new Error('three tabs')
    await story.acquire(holder, 'doc')
    holder.block(20_000)
    await story.pass(100)
    const askedAt = story.now
    await revoke(story, other, 100)
    await story.until(() => holders(story, other, 'doc').length === 0, 2 * lease)
    expect(story.now - askedAt).toBeGreaterThan(lease - 1_500)
  })
})

it('[T2][S10] an upgrade that was granted and taken back within the entries of a snapshot leaves the lock its token', async () => {
  const story = new Story('withdrawn in a snapshot', {
    ...withLease(lease, 5),
    registrar: true,
    snapshotSizes: { tailEntries: 4, chunkBytes: 65_536 },
  })
  const tabs = await story.open(1, 1, 1)
  const leader = story.leaderOf(tabs)
  const [away, other] = tabs.filter((tab) => tab !== leader)
  if (!away || !other) throw new Error('three tabs')
  const lock = await story.acquire(away, 'doc', { mode: 'shared' })
  const beside = await story.acquire(leader, 'doc', { mode: 'shared' })
  const controller = new AbortController()
  const upgrade = story.watch(lock.upgrade({ signal: controller.signal }))
  await story.pass(200)
  // The tab receives nothing any more, and is still heard for a moment.
  for (const tab of [leader, other]) story.sim.ether.block(story.peerOf(tab), story.peerOf(away), false)
  void beside.release()
  await story.pass(30)
  controller.abort()
  await story.pass(60)
  for (const tab of [leader, other]) story.sim.ether.breakLinks(story.peerOf(away), story.peerOf(tab))
  story.cutOff(away, [leader, other])
  for (let i = 0; i < 60; i += 1) await story.settle(leader.page.room.store.set(`key ${i}`, i))
  story.heal()
  await story.settle(away.page.room.store.get('key 59'))
  expect(upgrade.error).toMatchObject({ name: 'AbortError' })
  expect([lock.state, lock.mode]).toEqual(['held', 'shared'])
  const { held } = await story.settle(other.page.room.locks.query())
  expect(held).toMatchObject([{ clientId: story.peerOf(away), token: lock.token }])
  await story.settle(lock.verify())
  await story.settle(away.page.room.store.set('fenced', 1, { fence: lock }))
})

describe('after the back/forward cache, when the new host knows less than the old one did', () => {
  async function three(seed: string) {
    const story = new Story(seed, withLease(lease))
    const [away, holder, other] = await story.open(3)
    if (!away || !holder || !other) throw new Error('three tabs')
    const lock = await story.acquire(holder, 'doc')
    const comesBack = async () => {
      await story.pass(200)
      away.page.hide(true)
      await story.pass(1_000)
      away.page.show()
      await story.pass(2_000)
    }
    return { story, away, other, lock, comesBack }
  }

  it('[S10] a watch reports no release that did not happen, and no event twice', async () => {
    const { story, away, other, comesBack } = await three('a watch that comes back')
    const events: string[] = []
    void (async () => {
      for await (const { type, name } of away.page.room.locks.watch()) events.push(`${type} ${name}`)
    })()
    await story.pass(200)
    await story.settle((await story.acquire(other, 'old')).release())
    await comesBack()
    expect(events).toEqual(['granted doc', 'granted old', 'released old'])
  })

  it('[S7] a revoke resolves when the lock is released, and not before', async () => {
    const { story, away, lock, comesBack } = await three('a revoke that comes back')
    const revoked = story.watch(away.page.room.locks.revoke('doc', { grace: 60_000 }))
    await comesBack()
    expect([lock.state, revoked.at]).toEqual(['held', null])
    await story.settle(lock.release())
    await story.until(() => revoked.at !== null, 1_000, 'the end of the revoke')
    expect(revoked.error).toBeUndefined()
  })

  it('[S7] a revoke resolves if the lock was released meanwhile', async () => {
    const { story, away, lock } = await three('a revoke that is over')
    const revoked = story.watch(away.page.room.locks.revoke('doc', { grace: 60_000 }))
    await story.pass(200)
    away.page.hide(true)
    await story.settle(lock.release())
    away.page.show()
    await story.until(() => revoked.at !== null, 5_000, 'the end of the revoke')
    expect(revoked.error).toBeUndefined()
  })
})

it('[R1] the wait graph is read as of the call, with the handles of the page that asks', async () => {
  const story = new Story('graph', withLease(lease))
  const [, holder, other] = await story.open(3)
  if (!holder || !other) throw new Error('three tabs')
  await ask(story, holder, 1_001, acquire('doc', { lease }))
  await ask(story, other, 1_007, acquire(['doc', 'more'], { lease, owner: 'me' }))
  await ask(story, holder, 1_002, permits('seats', 1, { permits: 1 }))
  await ask(story, other, 1_008, permits('seats', 1, { permits: 1 }))
  const { waits } = await story.settle(other.page.connection.call({ type: 'lock.waitGraph' }))
  expect(waits).toEqual([
    {
      ...{ peerId: story.peerOf(other), owner: 'me', handle: 1_007, kind: 'lock', names: ['doc', 'more'] },
      ...{ mode: 'exclusive', position: 1 },
      behind: [{ peerId: story.peerOf(holder), owner: null, name: 'doc', state: 'held' }],
    },
    {
      ...{ peerId: story.peerOf(other), owner: null, handle: 1_008, kind: 'semaphore', names: ['seats'] },
      ...{ mode: null, position: 1 },
      behind: [{ peerId: story.peerOf(holder), owner: null, name: 'seats', state: 'held' }],
    },
  ])
})

it.each([
  ['the leader to a follower', 0, 1],
  ['a follower to the leader', 1, 0],
  ['one follower to the other', 1, 2],
  ['a tab to itself', 1, 1],
])('a release passes the lock from %s within one entry', async (title, from, to) => {
  const story = new Story(`hand-over from ${title}`, { registrar: true })
  const tabs = await story.open(1, 1, 1)
  const leader = story.leaderOf(tabs)
  const ranked = [leader, ...tabs.filter((tab) => tab !== leader)]
  const [holder, waiter] = [ranked[from], ranked[to]]
  if (!holder || !waiter) throw new Error('three tabs')
  const { host } = story.hostOf(leader)
  const lock = await story.acquire(holder, 'doc')
  const next = story.ask(waiter, 'doc')
  await story.pass(500)
  const before = host.status.lastIndex
  void lock.release()
  await story.until(() => next.at !== null, 1_000, 'the next grant')
  // The other entry raises the tokens (T1), in the same message.
  expect(host.status.lastIndex - before).toBe(2)
  expect(next.value?.token).toBeGreaterThan(lock.token)
})

describe('re-entering a lock', () => {
  async function three(title: string) {
    const story = new Story(title, withLease(lease))
    const [a, b, c] = await story.open(3)
    if (!a || !b || !c) throw new Error('three tabs')
    return { story, a, b, c }
  }

  it('gives an owner the names that it holds already, though other requests wait for them', async () => {
    const { story, a, b } = await three('a part of several')
    const held = await story.acquire(a, 'x', { owner: 'o' })
    story.ask(b, 'x')
    await story.pass(200)
    const all = a.page.room.locks.requestAll(['x', 'y'], { owner: 'o' }, (locks) => locks?.map(({ token }) => token))
    const [x, y] = (await story.settle(all)) ?? []
    expect(x).toBe(held.token)
    expect(y).toBeGreaterThan(held.token)
  })

  it("by stealing keeps the owner's own waiting request", async () => {
    const { story, a, b, c } = await three('steals what it waits for')
    await story.acquire(b, 'doc')
    story.ask(c, 'doc')
    await story.pass(200)
    const waiting = story.ask(a, 'doc', { owner: 'o' })
    await story.pass(200)
    await story.acquire(a, 'doc', { owner: 'o', steal: true })
    await story.until(() => waiting.at !== null, 1_000, 'its other request')
    expect(waiting.error).toBeUndefined()
  })

  it('[S7] during a revoke does not extend it: revoke() resolves, and the next waiter has the lock', async () => {
    const { story, a, b, c } = await three('asked back twice')
    const first = await story.acquire(a, 'x', { owner: 'o' })
    const next = story.ask(b, 'x')
    await story.pass(100)
    const revoked = story.watch(c.page.room.locks.revoke('x', { grace: 1_000 }))
    await story.pass(300)
    const again = await story.acquire(a, 'x', { owner: 'o' })
    expect([again.state, again.revoking.aborted]).toEqual(['held', true])
    expect(again.deadline).toBeLessThan(first.deadline + 50)
    await story.until(() => next.at !== null, 2_000, 'the next one')
    expect([first, again].map(({ state }) => state)).not.toContain('held')
    for (const lock of [first, again]) expect(() => lock.assertHeld()).toThrow(/revoked/)
    await story.until(() => [first, again].every(({ state }) => state === 'lost'), 1_000, 'both lost')
    expect(again.signal.reason).toMatchObject({ code: 'lock-lost', reason: 'revoked' })
    await story.until(() => revoked.at !== null, 1_000, 'the revoke')
  })
})
