/** Optimistic views (S17) and edits (S18), 80 ms from the leader. */
import { describe, expect, it, vi } from 'vitest'
import { editKey, LimitExceededError, LockLostError, RoomLeftError, type Store } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { distantRoom } from './distant-room.js'
import { withLease } from './story.js'

const lease = 2_000
const optimistic = { optimistic: true }
const tick = (count = 0): number => count + 1

/** The different values that an optimistic view of the key shows, one after the other. */
function record<T>(store: Store, key = 'k') {
  const seen: (T | undefined)[] = []
  store.observe<T>(key, optimistic).subscribe((found) => found?.value !== seen.at(-1) && seen.push(found?.value))
  return seen
}

async function open(seed: string, first?: string | number) {
  const { story, leader: ann, followers } = await distantRoom(seed, [4, 80], withLease(lease))
  const [ben, cy] = followers as [SimTab, SimTab]
  const [{ store }, other] = [cy.page.room, ann.page.room.store]
  if (first !== undefined) await story.settle(store.set('k', first))
  const seen = record(store)
  await story.pass(100)
  const stored = async () => (await story.settle(other.get('k')))?.value
  return { story, ann, ben, cy, store, other, seen, stored, view: store.observe('k', optimistic) }
}

describe('[S17] an optimistic view', () => {
  it('shows each kind of write within its call, and no comparison', async () => {
    const { story, store, view } = await open('kinds', 1)
    const [all, plain] = [store.observeAll('', optimistic), store.observeAll('')]
    await story.settle(Promise.all([all.loaded, plain.loaded]))
    const { revision } = view.current ?? {}
    const writes: Promise<unknown>[] = [store.update('k', tick)]
    expect(view.current).toEqual({ value: 2, revision, pending: true })
    writes.push(store.set('a', 'new'))
    expect([...all.current][0]).toEqual(['a', { value: 'new', revision: 0, pending: true }])
    writes.push(store.transact({ then: [{ delete: 'a' }, { set: 'b', value: 1 }] }), store.delete('k'))
    writes.push(store.compareAndSet('c', { revision: 0 }, 1))
    writes.push(store.transact({ compare: [{ key: 'd', exists: false }], then: [{ set: 'd', value: 1 }] }))
    expect([[...all.current.keys()], [...plain.current.keys()]]).toEqual([['b'], ['k']])
    await story.settle(Promise.all(writes))
    expect([...all.current.keys()]).toEqual(['b', 'c', 'd'])
    expect(all.current).toStrictEqual(plain.current)
  })

  it('runs a function once for all views and the write', async () => {
    const { story, store, seen, stored } = await open('once')
    await story.settle(store.observeAll('', optimistic).loaded)
    let runs = 0
    await story.settle(store.update('k', () => `run ${++runs}`))
    expect([seen, await stored(), runs]).toEqual([['run 1'], 'run 1', 1])
  })

  it('takes a refused write back, and skips a function that throws', async () => {
    const { story, store, seen } = await open('refused', 1)
    const throws = () => {
      throw new Error('no')
    }
    const writes = [
      store.set('k', 10, { fence: { name: 'k', token: 1 } }),
      store.update('k', throws),
      store.update('k', tick),
    ]
    const results = await story.settle(Promise.allSettled(writes))
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'fulfilled'])
    expect(seen).toEqual([1, 10, 11, 2])
  })

  it.runIf(isThorough)('counts each click of five people at once, never twice, and never steps back', async () => {
    const { story, leader, followers } = await distantRoom('five', [80, 80, 80, 80])
    const pages = [leader, ...followers].map(({ page: { room } }) => ({
      store: room.store,
      seen: record<number>(room.store),
    }))
    await story.pass(100)
    const clicks: Promise<unknown>[] = []
    for (let round = 0; round < 10; round++)
      for (const { store, seen } of pages) {
        const before = seen.at(-1) ?? 0
        clicks.push(store.update('k', tick, { batch: true }))
        expect(seen.at(-1)).toBe(before + 1)
        await story.pass(30)
      }
    await story.settle(Promise.all(clicks))
    await story.pass(300)
    for (const { seen } of pages) expect([seen, seen.at(-1)]).toEqual([[...seen].sort((a = 0, b = 0) => a - b), 50])
  })

  it('does not show a write twice in the views of a grant that this write causes', async () => {
    const { story, cy, store } = await open('grant')
    const seen = record(store, 'jobs/1')
    const taken = cy.page.room.queue('jobs/').take()
    await story.pass(200)
    await story.settle(Promise.all([store.update('jobs/1', tick), taken]))
    expect(seen).toEqual([1])
  })
})

describe('[S18] an edit', () => {
  it('never snaps back on either page, also if the next drag begins while the last one saves', async () => {
    const { story, ann, store, other, seen } = await open('drag', 0)
    const theirs = record<number>(other)
    const saved: Promise<boolean>[] = []
    for (let drop = 0; drop < 12; drop++) {
      const edit = editKey<number>(store, 'k')
      for (let frame = 0; frame < 5; frame++) {
        edit.update(tick)
        await story.pass(16)
      }
      saved.push(edit.finish())
      edit.update(() => -1)
      await story.pass(drop * 25)
    }
    expect(await story.settle(Promise.all(saved))).toEqual(Array(12).fill(true))
    await story.pass(200)
    expect(seen).toEqual(Array.from({ length: 61 }, (_, i) => i))
    expect([theirs, theirs.at(-1)]).toEqual([[...theirs].sort((a = 0, b = 0) => a - b), 60])
    expect((await story.settle(ann.page.room.locks.query())).held).toEqual([])
  })

  it.each(everyNth(['holds the lock', 'has changed the value and left'], 2, 1))(
    'is refused if another page %s',
    async (how) => {
      const { story, store, other, seen, stored } = await open(how, 'old')
      const [own, theirs] = [editKey<string>(store, 'k'), editKey<string>(other, 'k')]
      const states = vi.fn()
      own.subscribe(states)
      own.update(() => 'old, Cy')
      own.update((text) => `${text}!`)
      theirs.update(() => 'of Ann')
      if (how !== 'holds the lock') void theirs.finish()
      expect(await story.settle(own.finish())).toBe(false)
      expect([states.mock.calls.flat(), own.draft, own.error]).toEqual([['asking', 'refused'], 'old, Cy!', null])
      expect([await story.settle(theirs.finish()), await stored()]).toEqual([true, 'of Ann'])
      expect(seen).toEqual(['old', 'old, Cy', 'old, Cy!', 'of Ann'])
    },
  )

  it.runIf(isThorough)('without `resume` is unsure and then lost in an outage, and keeps the draft', async () => {
    const { story, ann, ben, cy, store, seen, stored } = await open('lost')
    const edit = editKey<string>(store, 'k', { resume: false })
    const states = vi.fn()
    edit.subscribe(states)
    edit.update(() => 'saved')
    await story.pass(500)
    story.cutOff(cy, [ann, ben])
    edit.update((text) => `${text}, and more`)
    await story.pass(3 * lease)
    story.heal()
    await story.until(() => edit.state === 'lost')
    expect(states.mock.calls.flat()).toEqual(['asking', 'held', 'unsure', 'lost'])
    expect([edit.draft, edit.error, await edit.finish()]).toEqual(['saved, and more', expect.any(LockLostError), false])
    expect([seen, await stored()]).toEqual([['saved', 'saved, and more', 'saved'], 'saved'])
  })

  it('is lost with the error of a failed write, and frees the lock', async () => {
    const { story, ann, store } = await open('large')
    const edit = editKey<string>(store, 'k')
    edit.update(() => 'x'.repeat(70_000))
    expect(await story.settle(edit.finish())).toBe(false)
    expect([edit.state, edit.error]).toEqual(['lost', expect.any(LimitExceededError)])
    await story.acquire(ann, 'k')
  })

  it('comes before a later deletion, and after an earlier release of its lock', async () => {
    const { story, cy, store, stored } = await open('order')
    const lock = await story.settle(cy.page.room.locks.acquire('k'))
    void [store.update('k', tick), store.set('k', 5), lock.release()]
    const edit = editKey<number>(store, 'k')
    edit.update(tick)
    expect(await story.settle(Promise.all([edit.finish(), store.delete('k')]))).toEqual([true, true])
    expect([edit.draft, await stored()]).toEqual([6, undefined])
  })

  it.each(everyNth([0, 60, 120, 300], 4, 1))('is finished by a `leave()` after %i ms', async (after) => {
    const { story, cy, store, stored } = await open('leave')
    await story.acquire(cy, 'another')
    const edit = editKey<number>(store, 'k')
    edit.update(tick)
    await story.pass(after)
    edit.update(tick)
    expect(cy.page.room.unsaved.current).toBeGreaterThan(0)
    await story.settle(cy.page.room.leave())
    expect([edit.state, await stored()]).toEqual(['finished', 2])
    expect(editKey(store, 'k')).toMatchObject({ state: 'refused', error: expect.any(RoomLeftError) })
  })

  it('names a wrong argument, and finishes at once without a change', async () => {
    const { cy, store } = await open('arguments')
    expect(() => editKey(cy.page.room as never, 'k')).toThrow(/store: expected room.store/)
    expect(() => editKey(store, 1 as never)).toThrow(/key: expected a string/)
    const edit = editKey(store, 'k')
    expect(() => edit.update('text' as never)).toThrow(/change: expected a function/)
    expect(await edit.finish()).toBe(true)
  })
})
