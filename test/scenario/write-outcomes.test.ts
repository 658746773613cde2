/** What a page learns of its writes when its session ends before their answers come (S2). */
import { describe, expect, it } from 'vitest'
import { OutcomeUnknownError, type Room, RoomLeftError, StaleFenceError } from '../../src/index.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { distantRoom } from './distant-room.js'
import { withLease } from './story.js'

const lease = 1_500
const roundTrip = 80
const increment = (count = 0): number => count + 1
const slot = { start: Date.UTC(2030, 0, 1, 9), end: Date.UTC(2030, 0, 1, 10) }

/** Ann leads, Ben is beside her, and Cy is `roundTrip` away. A peer that is 20 entries behind needs a snapshot. */
async function roomOfThree(seed: string, options: Partial<SimulationOptions> = {}) {
  const sizes = { snapshotSizes: { tailEntries: 2, chunkBytes: 64 * 1024 } }
  const {
    story,
    leader: ann,
    followers,
  } = await distantRoom(seed, [4, roundTrip], {
    ...withLease(lease, 16),
    ...sizes,
    ...options,
  })
  const [ben, cy] = followers as [SimTab, SimTab]
  const writeMuch = async (): Promise<void> => {
    await story.settle(Promise.all(Array.from({ length: 40 }, () => ann.page.room.counter('other').add())))
    await story.pass(200)
  }
  const stored = async (key: string): Promise<unknown> => (await story.settle(ann.page.room.store.get(key)))?.value
  /** Breaks Cy's links, with all that is on them, until `heal`. */
  const cutOff = (): void => {
    for (const other of [ann, ben]) {
      story.sim.ether.block(story.peerOf(cy), story.peerOf(other), true)
      story.sim.ether.block(story.peerOf(other), story.peerOf(cy), true)
    }
  }
  const heal = (): void => {
    story.heal()
    story.sim.ether.slowDown(story.peerOf(ann), story.peerOf(cy), roundTrip / 2)
  }
  return { story, ann, ben, cy, cutOff, heal, writeMuch, stored }
}
type Three = Awaited<ReturnType<typeof roomOfThree>>

/** Makes each kind of write once or more. Resolves with what the calls gave. */
function writeAll(room: Room, round: number) {
  return Promise.all([
    room.store.set(`key${round}`, 'first'),
    room.counter(`count${round}`).add(),
    room.counter(`count${round}`).add(),
    room.queue(`tasks${round}/`).push('task'),
    room.store.compareAndSet(`seat${round}`, { revision: 0 }, 'Cy'),
    room.store.transact({ compare: [{ key: `pair${round}`, revision: 0 }], then: [{ set: `pair${round}`, value: 1 }] }),
    room.calendar(`desk${round}/`).book(slot),
    room.store.set(`key${round}`, 'second'),
    ...[1, 2, 3].map(() => room.store.update<number>(`n${round}`, increment).then(({ value }) => value)),
  ])
}

/** Each write of `writeAll` has resolved with its own result, and is in the room once. */
async function expectOnce({ story, ann, stored }: Three, round: number, writes: ReturnType<typeof writeAll>) {
  const [, one, two, task, swapped, transaction, , revision, ...updates] = await story.settle(writes, 30_000)
  const { room } = ann.page
  expect({ one, two, swapped, transaction, updates }, `round ${round}`).toMatchObject({
    ...{ one: 1, two: 2, swapped: true, transaction: { succeeded: true }, updates: [1, 2, 3] },
  })
  expect(await story.settle(room.store.get(`key${round}`))).toEqual({ value: 'second', revision })
  expect([await stored(`n${round}`), await story.settle(room.counter(`count${round}`).add(0))]).toEqual([3, 2])
  expect((await story.settle(room.store.entries(`tasks${round}/`))).map(({ key }) => key)).toEqual([task])
  expect(await story.settle(room.calendar(`desk${round}/`).list())).toHaveLength(1)
}

/** Ways for Cy's page to lose its session, and to come back. */
const absences = {
  'is cut off': {
    go: ({ cutOff }: Three) => cutOff(),
    back: ({ heal }: Three) => heal(),
  },
  'is cut off, and then frozen': {
    go: async ({ story, cy, cutOff }: Three) => {
      cutOff()
      await story.pass(100)
      cy.putAside()
    },
    back: ({ cy, heal }: Three) => {
      heal()
      cy.comeBack()
    },
  },
}

describe.each(everyNth(Object.entries(absences), 2, 1))('[S2] a page that %s', (_name, { go, back }) => {
  it.each(everyNth(['the log', 'a snapshot'], 2, 1))(
    'learns the outcome of each write by %s, whenever the link has ended',
    async (by) => {
      const three = await roomOfThree(by)
      const { story, cy } = three
      // Before the writes leave, on their way, after the leader has them, and among the later updates.
      for (const instant of [0, 30, 60, 100, 140, 190]) {
        const writes = writeAll(cy.page.room, instant)
        writes.catch(() => {})
        await story.pass(instant)
        await go(three)
        await story.pass(3 * lease)
        if (by === 'a snapshot') await three.writeMuch()
        back(three)
        await expectOnce(three, instant, writes)
        await story.pass(lease)
      }
    },
  )

  it('never repeats a fenced write, nor a plain one that it made under a lock', async () => {
    const three = await roomOfThree('fenced')
    const { story, ann, cy, stored } = three
    const { store } = cy.page.room
    const fence = await story.acquire(cy, 'doc')
    three.cutOff()
    const refused = [
      store.set('text', 'of Cy', { fence }),
      store.transact({ then: [{ set: 'text', value: 'of Cy', fence }] }),
      store.update('text', () => 'of Cy', { fence }),
      store.set('text', 'of Cy'),
      store.delete('text'),
    ].map((write) => story.watch<unknown>(write))
    const counted = cy.page.room.counter('count').add()
    await go(three)
    await story.acquire(ann, 'doc')
    await story.settle(ann.page.room.store.set('text', 'of Ann'))
    await story.pass(2 * lease)
    back(three)
    expect(await story.settle(counted, 30_000)).toBe(1)
    await story.until(() => refused.every(({ at }) => at !== null))
    for (const { error } of refused) {
      expect(error).toBeInstanceOf(StaleFenceError)
      expect(error).toMatchObject({ outcomeUnknown: false })
    }
    expect(await stored('text')).toBe('of Ann')
  })

  it('hears that a fenced write was applied before its lock was lost', async () => {
    const three = await roomOfThree('fenced, applied')
    const { story, ann, cy } = three
    const write = story.watch(cy.page.room.store.set('text', 'of Cy', { fence: await story.acquire(cy, 'doc') }))
    await story.pass(0.6 * roundTrip)
    await go(three)
    await story.pass(3 * lease)
    await three.writeMuch()
    back(three)
    await story.until(() => write.at !== null, 30_000)
    expect(await story.settle(ann.page.room.store.get('text'))).toEqual({ value: 'of Cy', revision: write.value })
  })
})

describe('[S2] a write whose session has ended', () => {
  it('is applied at most once, whenever the page is frozen again while it sends it anew', async () => {
    const { story, ann, cy, cutOff, heal } = await roomOfThree('frozen twice')
    let resolved = 0
    for (let instant = 0; instant <= 900; instant += 45) {
      const counter = `count${instant}`
      cutOff()
      const add = story.watch(cy.page.room.counter(counter).add())
      await story.pass(100)
      cy.putAside()
      heal()
      await story.pass(100)
      cy.comeBack()
      await story.pass(instant)
      cy.putAside()
      await story.pass(100)
      cy.comeBack()
      await story.until(() => add.at !== null && cy.page.room.status === 'ready', 30_000)
      await story.settle(cy.page.room.store.get('k'))
      const count = await story.settle(ann.page.room.counter(counter).add(0))
      if (add.error) expect([add.error, count <= 1], `at ${instant}`).toEqual([expect.any(OutcomeUnknownError), true])
      else expect([add.value, count], `at ${instant}`).toEqual([1, 1])
      if (!add.error) resolved++
    }
    expect(resolved).toBeGreaterThan(16)
  })

  it('is answered by a follower, if the leader has come later', async () => {
    const { story, ann, cy, cutOff, heal, writeMuch } = await roomOfThree('new leader')
    const add = story.watch(cy.page.room.counter('count').add())
    await story.pass(0.6 * roundTrip)
    cutOff()
    await story.pass(3 * lease)
    await writeMuch()
    ann.reload()
    await story.until(() => ann.page.room.status === 'ready')
    heal()
    await story.until(() => add.at !== null, 30_000)
    expect([add.value, await story.settle(ann.page.room.counter('count').add(0))]).toEqual([1, 1])
  })

  it('has an unknown outcome if no peer remembers the session, and later writes go on', async () => {
    const { story, ann, ben, cy, cutOff, heal, writeMuch } = await roomOfThree('forgotten')
    const add = story.watch(cy.page.room.counter('count').add())
    await story.pass(0.6 * roundTrip)
    cutOff()
    await story.pass(3 * lease)
    await writeMuch()
    for (const tab of [ann, ben]) {
      tab.reload()
      await story.until(() => tab.page.room.status === 'ready')
    }
    heal()
    await story.until(() => add.at !== null, 30_000)
    expect(add.error).toBeInstanceOf(OutcomeUnknownError)
    expect(add.error).toMatchObject({ outcomeUnknown: true })
    expect(await story.settle(cy.page.room.counter('count').add())).toBe(2)
  })
})

describe('an error that ends a write', () => {
  it('says that the write may be stored, whenever the link ends after leave()', async () => {
    const outcomes = new Set<string>()
    for (const instant of [20, 45, 70, 200]) {
      const { story, cy, cutOff, stored } = await roomOfThree('leave')
      const write = story.watch(cy.page.room.store.set('k', 1))
      const left = cy.page.room.leave()
      await story.pass(instant)
      cutOff()
      await story.settle(left, 60_000)
      await story.until(() => write.at !== null, 60_000)
      outcomes.add(`${write.error ? 'rejected' : 'resolved'}, ${(await stored('k')) ? 'stored' : 'not stored'}`)
      if (!write.error) continue
      expect(write.error).toBeInstanceOf(RoomLeftError)
      expect(write.error).toMatchObject({ code: 'room-left', outcomeUnknown: true, retryable: false })
      expect(String(write.error)).toContain('may or may not')
      await expect(cy.page.room.store.set('k', 2)).rejects.toMatchObject({ code: 'room-left', outcomeUnknown: false })
    }
    expect([...outcomes]).toEqual(expect.arrayContaining(['rejected, stored', 'resolved, stored']))
  })

  it('says so if the disk fails, and for a proposal or an arrival that leave() ends', async () => {
    const { story, ben, cy } = await roomOfThree('others')
    const { room } = ben.page
    const calls = [room.ballots.propose('k', 1), room.barrier('b', { parties: 2 }).wait()].map((call) =>
      story.watch<unknown>(call),
    )
    void room.leave()
    const write = story.watch(cy.page.room.store.set('k', 1))
    await story.pass(10)
    story.hostOf(cy).host.fail({ code: 'storage', message: 'the disk is full' })
    await story.pass(1_000)
    for (const { error } of calls) expect(error).toMatchObject({ name: 'RoomLeftError', outcomeUnknown: true })
    expect(write.error).toMatchObject({ name: 'StorageError', outcomeUnknown: true })
    expect(cy.page.room.error).toMatchObject({ name: 'StorageError', outcomeUnknown: false })
  })
})
