import { describe, expect, it } from 'vitest'
import type { Room } from '../../src/client/room.js'
import { lifeLockName } from '../../src/shared/life.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { Story } from './story.js'

/** The events between two instants of a sweep. */
const stride = isThorough ? 1 : 5

/** Lets this many events of the simulation happen. */
async function step(story: Story, events: number): Promise<void> {
  const end = story.sim.world.events + events
  if (events > 0) await story.until(() => story.sim.world.events >= end)
}

/** The identities whose last life lock is held. */
async function living(story: Story, { browser }: SimTab): Promise<string[]> {
  const locks = browser.locks.of(story.sim.createThread('observer', browser))
  const peerIds: string[] = []
  for (const [peerId, { memory }] of browser.disks) {
    const lock = await story.settle(locks.hold(lifeLockName(peerId, memory.incarnation), { ifAvailable: true }))
    if (lock) lock.release()
    else peerIds.push(peerId)
  }
  return peerIds
}

/** Calls `check` once for each instant of a life's start, with a new room that has got so far. */
async function atEachStep(life: string, check: (story: Story, tab: SimTab) => Promise<void>): Promise<void> {
  for (let events = 0; ; events += stride) {
    const story = new Story('interrupted start')
    const tab = story.sim.openTab(story.sim.createBrowser())
    await story.until(() => tab.page.room.status === 'ready')
    if (life === 'first') tab.reload()
    else {
      tab.page.freeze()
      tab.page.show()
    }
    await step(story, events)
    if (tab.page.room.status === 'ready' && events > 0) return
    await check(story, tab)
  }
}

describe.each(['first', 'next'])('[L3] a page whose %s life is still starting', (life) => {
  it('keeps no worker and no life lock when it is frozen', () =>
    atEachStep(life, async (story, tab) => {
      tab.page.freeze()
      await story.pass(200)
      expect(tab.page.worker?.thread.name).toBeUndefined()
      expect(await living(story, tab)).toEqual([])
    }))

  it('has one host and its own identity after a freeze and a resume', () =>
    atEachStep(life, async (story, tab) => {
      const identities = [...tab.browser.disks.keys()]
      tab.page.freeze()
      tab.page.show()
      await story.settle(tab.page.room.store.set('key', 1))
      await story.pass(1_500)
      expect(story.sim.hosts.map(({ self }) => self.peerId)).toEqual(identities)
      expect([tab.page.peerId]).toEqual(identities)
    }))
})

it('[L3] a lost write begins a new life, and a second one within a minute ends the room', async () => {
  const story = new Story('lost writes')
  const [tab] = await story.open(1)
  const disk = tab?.browser.disks.get(tab.page.peerId)
  if (!tab || !disk) throw new Error('no tab with a disk')
  const { room } = tab.page
  disk.condition.aborts = true
  await expect(story.settle(room.store.set('key', 1))).rejects.toMatchObject({ code: 'outcome-unknown' })
  await story.settle(room.store.set('key', 2))
  expect(story.hostOf(tab).self.incarnation.counter).toBe(2)
  disk.condition.aborts = true
  await expect(story.settle(room.store.set('key', 3))).rejects.toMatchObject({ code: 'storage', reason: 'failed' })
  expect(room.status).toBe('failed')
})

it.each([true, false])('[L3] a closed database begins a new life only if it is still stored: %s', async (isStored) => {
  const story = new Story('closed database')
  const [tab] = await story.open(1)
  const disk = tab?.browser.disks.get(tab.page.peerId)
  if (!tab || !disk) throw new Error('no tab with a disk')
  const { room, peer } = tab.page
  let answer = (): void => {}
  peer.platform.isStillStored = () =>
    new Promise((resolve) => {
      answer = () => resolve(isStored)
    })
  await story.settle(room.store.set('before', 1))
  disk.disconnect()
  await story.pass(100)
  const typed = room.store.set('meanwhile', 2).then(() => room.store.entries(''))
  answer()
  if (isStored) expect(await story.settle(typed)).toMatchObject([{ value: 1 }, { value: 2 }])
  else await expect(typed).rejects.toMatchObject({ code: 'storage', reason: 'closed' })
  expect(room.status).toBe(isStored ? 'ready' : 'failed')
})

it('[L3] a write that a logout has aborted begins no new life', async () => {
  const story = new Story('aborted by a logout')
  const [tab] = await story.open(1)
  const disk = tab?.browser.disks.get(tab.page.peerId)
  if (!tab || !disk) throw new Error('no tab with a disk')
  const { room, peer } = tab.page
  peer.platform.isStillStored = async () => false
  disk.condition.aborts = true
  room.store.set('key', 1).catch(() => {})
  await story.pass(1_000)
  expect([room.status, room.error]).toMatchObject(['failed', { code: 'storage', reason: 'closed' }])
})

describe('[L3] a lost write at any instant', () => {
  /** The disk of a lone tab aborts one write, after each number of events that follow the start of `use`. */
  async function sweep(use: (room: Room) => Promise<unknown>, check: (story: Story, room: Room) => Promise<void>) {
    for (let events = 0; events < 40; events += stride) {
      const story = new Story('lost write')
      const [tab] = await story.open(1)
      const disk = tab?.browser.disks.get(tab.page.peerId)
      if (!tab || !disk) throw new Error('no tab with a disk')
      const { room } = tab.page
      await story.settle(room.queue('jobs/').push(1))
      const used = story.watch(use(room))
      await step(story, events)
      disk.condition.aborts = true
      await story.pass(1_000)
      disk.condition.aborts = false
      expect(used.error, `after ${events} events`).toBeUndefined()
      await check(story, room)
    }
  }

  it('does not end a responder', () =>
    sweep(
      (room) => room.ballots.respond('motion', () => ({ vote: 'accept' })),
      async (story, room) => expect((await story.settle(room.ballots.propose('motion', 1))).votes).toHaveLength(1),
    ))

  it('does not end the work on a queue', () =>
    sweep(
      (room) => room.queue('jobs/').work(() => {}),
      async (story, room) => expect(await story.settle(room.queue('jobs/').drained())).toEqual({ resting: [] }),
    ))

  it('does not reject a request for a lock', () =>
    sweep(
      (room) => room.locks.acquire('door'),
      async (story, room) => expect((await story.settle(room.locks.acquire('gate'))).state).toBe('held'),
    ))
})

it.each(['quota', 'failed'])('a disk that ends the room (%s) rejects an upgrade with StorageError', async (reason) => {
  const story = new Story('last write')
  const [tab] = await story.open(1)
  const disk = tab?.browser.disks.get(tab.page.peerId)
  if (!tab || !disk) throw new Error('no tab with a disk')
  const { room } = tab.page
  disk.condition.aborts = true
  const lock = await story.settle(room.locks.acquire('door', { mode: 'shared' }))
  disk.condition[reason === 'quota' ? 'isFull' : 'aborts'] = true
  await expect(story.settle(lock.upgrade())).rejects.toMatchObject({ name: 'StorageError', reason })
})
