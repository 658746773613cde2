/** No write that a page has made as a holder overwrites the next holder, however many of them wait (S2). */
import { describe, expect, it } from 'vitest'
import { type Room, StaleFenceError } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { distantRoom } from './distant-room.js'
import { type Watched, withLease } from './story.js'

const lease = 1_500
const roundTrip = 80
/** More than the 128 writes that a session has under way. */
const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`)

/** From the calls until the cut, ms: before the room has any write, when it has some, and when it has all. */
const instants = isThorough ? Array.from({ length: 28 }, (_, i) => 10 * i) : [0, 45, 90, 170]

const holds = {
  'a lock': (room: Room) => room.locks.acquire('doc'),
  permits: (room: Room) => room.semaphore('doc', { permits: 1 }).acquire(),
  'a leadership': (room: Room) => room.election('doc').stand(),
  'a task': (room: Room) => room.queue('tasks/').take({ delay: 0 }),
}

const writes = {
  set: (room: Room, key: string) => room.store.set(key, 'of Cy'),
  delete: (room: Room, key: string) => room.store.delete(key),
  transact: (room: Room, key: string) => room.store.transact({ then: [{ set: key, value: 'of Cy' }] }),
  push: (room: Room) => room.queue('key /').push('of Cy'),
}

/** Cy holds, `roundTrip` away from Ann, who leads and is the next holder. */
async function holder(hold: keyof typeof holds) {
  const { story, leader: ann, followers } = await distantRoom(hold, [4, roundTrip], withLease(lease))
  const [ben, cy] = followers as [SimTab, SimTab]
  await story.settle(ann.page.room.queue('tasks/').push('task'))
  const held = await story.settle<{ readonly signal: AbortSignal; release(): Promise<unknown> }>(
    holds[hold](cy.page.room),
  )
  const cutOff = (): void => {
    for (const other of [ann, ben]) {
      story.sim.ether.block(story.peerOf(cy), story.peerOf(other), true)
      story.sim.ether.block(story.peerOf(other), story.peerOf(cy), true)
    }
  }
  /** Resolves with the store as the next holder leaves it. */
  const takeOver = async (): Promise<unknown> => {
    await story.settle<unknown>(holds[hold](ann.page.room))
    await story.settle(Promise.all(keys.map((key) => ann.page.room.store.set(key, 'of Ann'))))
    return stored()
  }
  const stored = (): Promise<unknown> => story.settle(ann.page.room.store.entries('key '))
  /** Resolves with the number of refusals. Any other error fails the test. */
  const refusals = async (calls: readonly Watched<unknown>[]): Promise<number> => {
    await story.until(() => calls.every(({ at }) => at !== null), 30_000)
    const errors = calls.flatMap(({ error }) => error ?? [])
    expect(errors.filter((error) => !(error instanceof StaleFenceError) || error.outcomeUnknown)).toEqual([])
    return errors.length
  }
  return { story, cy, held, cutOff, takeOver, stored, refusals }
}

describe('[S2] a holder that is cut off', () => {
  const pairs = [
    ...Object.keys(holds).map((hold) => [hold, 'set']),
    ...['delete', 'transact', 'push'].map((write) => ['a lock', write]),
  ] as [keyof typeof holds, keyof typeof writes][]

  const duePairs = isThorough ? pairs : pairs.slice(0, 1)

  it.each(duePairs)('with %s has each `%s` refused that the room has not applied', async (hold, write) => {
    const isSwept = isThorough || (hold === 'a lock' && write === 'set')
    const counts = new Set<number>()
    for (const instant of isSwept ? instants : [0]) {
      const { story, cy, cutOff, takeOver, stored, refusals } = await holder(hold)
      const calls = keys.map((key) => story.watch<unknown>(writes[write](cy.page.room, key)))
      await story.pass(instant)
      cutOff()
      const ofNextHolder = await takeOver()
      story.heal()
      const refused = await refusals(calls)
      expect(await stored(), `cut after ${instant} ms`).toEqual(ofNextHolder)
      counts.add(refused)
    }
    const some = write === 'set' || write === 'delete' ? 72 : expect.toSatisfy((count) => count > 0 && count < 200)
    expect([...counts]).toEqual(isSwept ? expect.arrayContaining([200, some, 0]) : [200])
  })

  it('has its writes refused until it hears of the loss, and not after that', async () => {
    const { story, cy, held, cutOff, takeOver, stored, refusals } = await holder('a lock')
    const { room } = cy.page
    cutOff()
    // The worker catches up while the page is busy, so it knows of the loss first.
    cy.block(10_000)
    const ofNextHolder = await takeOver()
    const calls: Watched<unknown>[] = []
    let later: Promise<unknown> | undefined
    held.signal.addEventListener('abort', () => {
      later = room.store.set('draft', 'of Cy')
    })
    story.heal()
    for (let i = 0; !held.signal.aborted; i++) {
      calls.push(story.watch(writes.set(room, `key ${i % keys.length}`)))
      await story.pass(50)
    }
    expect(calls).not.toEqual([])
    expect(await refusals(calls)).toBe(calls.length)
    expect(await stored()).toEqual(ofNextHolder)
    expect(await story.settle(later ?? Promise.resolve())).toBeGreaterThan(0)
  })

  it.runIf(isThorough)('still has the waiting writes applied that overwrite nothing', async () => {
    const { story, cy, cutOff, takeOver } = await holder('a lock')
    const sums = Promise.all(keys.map(() => cy.page.room.counter('count').add()))
    cutOff()
    await takeOver()
    story.heal()
    expect(await story.settle(sums, 30_000)).toEqual(keys.map((_, i) => i + 1))
  })

  it.each(everyNth(['after its release', 'as updates'], 2))(
    'has unrelated writes applied that it makes %s',
    async (how) => {
      const { story, cy, held, cutOff, takeOver, refusals } = await holder('a lock')
      const { store } = cy.page.room
      cutOff()
      await takeOver()
      if (how === 'after its release') void held.release()
      const write = (key: string): Promise<unknown> =>
        how === 'as updates' ? store.update(key, () => 1) : store.set(key, 1)
      const calls = keys.map((key) => story.watch(write(`own ${key}`)))
      await story.pass(lease)
      story.heal()
      expect(await refusals(calls)).toBe(0)
      expect(await story.settle(store.entries('own '))).toHaveLength(keys.length)
    },
  )

  it.runIf(isThorough)('overwrites nothing after a time in the back/forward cache', async () => {
    const { story, cy, cutOff, takeOver, stored } = await holder('a lock')
    const calls = keys.map((key) => story.watch(writes.set(cy.page.room, key)))
    cutOff()
    await story.pass(100)
    cy.putAside()
    const ofNextHolder = await takeOver()
    story.heal()
    cy.comeBack()
    await story.until(() => calls.every(({ error }) => error) && cy.page.room.status === 'ready', 30_000)
    expect(await stored()).toEqual(ofNextHolder)
  })
})
