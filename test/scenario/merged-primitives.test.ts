/** What a merge does with the state of each primitive that is no key of the store (`docs/reference/alone.md`, "Merges"). */
import { describe, expect, it } from 'vitest'
import { defaultSnapshotSizes } from '../../src/host/log/state-machine.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { abroad, allInOne, get, lease, night, ready, resetsOf, set, visit } from './apart.js'
import { Story, withLease } from './story.js'

/** Logs that keep about 20 entries. */
const shortLogs = { ...withLease(lease, 20), snapshotSizes: { ...defaultSnapshotSizes, tailEntries: 2 } }

function listedBy(tab: SimTab): string[] {
  return tab.page.room.unmerged.current.map(({ kind, key, value }) => `${kind} ${key} ${value}`).sort()
}

/** An office and Ann in one room. After `part` Ann works on alone, in the history that will end. */
async function together(seed: string, options = {}) {
  const story = new Story(seed, { ...abroad, ...options })
  const office = await ready(story, visit(story))
  const ann = await ready(story, visit(story, { partition: 'continue' }))
  const slots = (tab: SimTab) => tab.page.room.semaphore('slots', { permits: 5 })
  const lock = async (tab: SimTab) => story.settle((await story.acquire(tab, 'doc')).release())
  return {
    ...{ story, office, ann },
    resize: (tab: SimTab, to: number) => story.settle(slots(tab).resize(to)),
    available: (tab: SimTab) => story.settle(slots(tab).available()),
    fillLog: async (tab: SimTab) => {
      for (let i = 0; i < 15; i++) await lock(tab)
    },
    /** Dead-letters a new task. Its value is null, the only one that the checkers let a test write twice. */
    failTask: async (tab: SimTab, key: string) => {
      await story.settle(tab.page.room.store.set(key, null))
      const task = await story.settle(tab.page.room.queue('jobs/').take({ tries: 1 }))
      await story.settle(task.release())
    },
    part: async () => {
      await story.pass(1_000)
      ann.close()
      await story.pass(2_000)
      story.sim.ether.estrange('a', 'b')
      ann.reload()
      await ready(story, ann)
      // The history that has committed nothing would end.
      await lock(office)
    },
    meet: () => {
      story.sim.ether.reconcile('a', 'b')
      return allInOne(story, [office, ann])
    },
  }
}

describe('[N5] a resize in the history that ends', () => {
  it('is listed, also after a reload, until the app has repeated and dismissed it', async () => {
    const { story, office, ann, resize, available, part, meet } = await together('resize')
    await part()
    await resize(ann, 1)
    await meet()
    ann.reload()
    await ready(story, ann)
    const { room } = ann.page
    const entry = { kind: 'counter', key: 'semaphore/slots', semaphore: 'slots', value: 1, reason: 'conditional' }
    expect(room.unmerged.current).toEqual([{ ...entry, id: expect.any(String) }])
    expect(await available(office)).toBe(5)
    await resize(ann, 1)
    await story.settle(room.dismiss(room.unmerged.current.map(({ id }) => id)))
    expect([await available(office), listedBy(ann)]).toEqual([1, []])
  })

  it.each(
    everyNth(
      [
        ['to another number', 1, false],
        ['to another number, and the log is compacted', 1, true],
        ['back to the declared number', 5, false],
        ['back to the declared number, and the log is compacted', 5, true],
      ],
      4,
      3,
    ),
  )('is listed if it went %s', async (seed, to, isCompacted) => {
    const { story, office, ann, resize, fillLog, part, meet } = await together(seed, isCompacted ? shortLogs : {})
    await resize(office, 3)
    await part()
    await resize(ann, to)
    if (isCompacted) await fillLog(ann)
    ann.reload()
    await ready(story, ann)
    await meet()
    expect(listedBy(ann)).toEqual([`counter semaphore/slots ${to}`])
  })

  it('is not listed if the other history came to the same number', async () => {
    const { office, ann, resize, part, meet } = await together('same')
    await part()
    for (const tab of [office, ann]) await resize(tab, 1)
    await meet()
    expect(listedBy(ann)).toEqual([])
  })

  it.each(everyNth([false, true], 2, 1))(
    'is not confused with one from before the split (compacted: %s)',
    async (isCompacted) => {
      const made = await together('before', isCompacted ? shortLogs : {})
      const { story, office, ann, resize, available, fillLog, part, meet } = made
      await resize(office, 3)
      if (isCompacted) {
        await fillLog(office)
        // Ann's log has just been compacted, so it keeps all entries from the split on.
        const firstIndex = () => story.hostOf(ann).host.status.firstIndex
        for (let [before, i] = [firstIndex(), 0]; firstIndex() === before; i++)
          await set(story, office, 'title', `old ${i}`)
      }
      await part()
      await resize(office, 2)
      await set(story, ann, 'note', 'new')
      await meet()
      expect([await available(ann), listedBy(ann)]).toEqual([2, []])
    },
  )

  it('is listed if a leader that was cut off took it into its fork', async () => {
    const story = new Story('cut off', abroad)
    const ann = await ready(story, visit(story, { partition: 'continue' }))
    const others = await story.open(1, 1)
    expect(story.leaderOf([ann, ...others])).toBe(ann)
    for (const id of ['b', 'c']) story.sim.ether.estrange('a', id)
    await story.settle(ann.page.room.semaphore('slots', { permits: 5 }).resize(1), 30_000)
    await set(story, others[0] as SimTab, 'title', 'new')
    for (const id of ['b', 'c']) story.sim.ether.reconcile('a', id)
    await allInOne(story, [ann, ...others])
    expect(listedBy(ann)).toEqual(['counter semaphore/slots 1'])
  })

  it("[M7] reaches every page from a keeper's disk, and a page that was closed during the merge", async () => {
    const story = new Story('keeper', abroad)
    const founder = await ready(story, visit(story))
    await set(story, founder, 'title', 'old')
    await night(story, founder)
    const keeper = story.sim.openTab(story.sim.createKeeper())
    const script = await ready(story, visit(story))
    await story.settle(script.page.room.semaphore('slots', { permits: 5 }).resize(1))
    await story.pass(3_000)
    await night(story, script)
    const ann = visit(story, {}, founder)
    await allInOne(story, [ann, keeper])
    await story.until(() => listedBy(ann).length > 0, 5_000, "the keeper's entry")
    const back = await ready(story, visit(story, {}, script))
    await story.pass(2_000)
    expect(ann.page.room.unmerged.current).toMatchObject([{ semaphore: 'slots', value: 1 }])
    expect(back.page.room.unmerged.current).toEqual(ann.page.room.unmerged.current)
    await story.settle(back.page.room.dismiss(back.page.room.unmerged.current.map(({ id }) => id)))
    await story.until(() => listedBy(ann).length === 0, 5_000, 'the dismissal')
  })
})

describe('[N5] a task that is dead-lettered in the history that continues', () => {
  it.each(everyNth(['retry(key)', 'retry()', 'retry() and a compacted log', 'a write of the same value'], 4, 2))(
    'is listed after %s in the other one, and writing it gives it new tries',
    async (how) => {
      const made = await together(how, how.includes('compacted') ? shortLogs : {})
      const { story, office, ann, failTask, fillLog, part, meet } = made
      await failTask(office, 'jobs/1')
      await part()
      if (how.includes('write')) await story.settle(ann.page.room.store.set('jobs/1', null))
      else await story.settle(ann.page.room.queue('jobs/').retry(how === 'retry(key)' ? 'jobs/1' : undefined))
      if (how.includes('compacted')) await fillLog(ann)
      await meet()
      expect(listedBy(ann)).toEqual(['key jobs/1 null'])
      await story.settle(ann.page.room.store.set('jobs/1', null))
      expect(await story.settle(office.page.room.queue('jobs/').take())).toMatchObject({ key: 'jobs/1', tries: 1 })
    },
  )

  it('is not listed if the other history has not retried it', async () => {
    const { story, office, ann, failTask, part, meet } = await together('not retried')
    await failTask(office, 'jobs/1')
    await story.settle(office.page.room.store.set('jobs/2', null))
    await part()
    await story.settle((await story.settle(office.page.room.queue('jobs/').take({ tries: 1 }))).release())
    await story.settle(ann.page.room.queue('mails/').retry())
    await meet()
    expect(listedBy(ann)).toEqual([])
  })
})

describe('[N3] the reset event', () => {
  it('names the barriers, tried tasks and lock-delays that end with the history', async () => {
    const { story, office, ann, failTask, part, meet } = await together('named', withLease(15_000))
    await part()
    await story.settle(ann.page.room.barrier('round', { parties: 1 }).wait({ value: 'rock' }))
    await failTask(ann, 'jobs/1')
    const holder = await ready(story, visit(story, { partition: 'continue' }, ann))
    await story.acquire(holder, 'printer', { lockDelay: 15_000 })
    holder.crash()
    await story.until(() => Boolean(story.hostOf(ann).host.machine.locks.resources.get('printer')?.delays), 40_000)
    const resets = resetsOf(ann)
    await meet()
    expect(resets[0]?.lost.dropped).toEqual({ barriers: ['round'], tasks: ['jobs/1'], lockDelays: ['printer'] })
    expect(await story.settle(office.page.room.queue('jobs/').take())).toMatchObject({ key: 'jobs/1', tries: 1 })
  })
})

it("[N4] a ballot's value and a booking reach the history that continues", async () => {
  const { story, office, ann, part, meet } = await together('carried')
  await part()
  const { room } = ann.page
  await story.settle(room.calendar('hall/').book({ start: 0, end: 10 }))
  story.watch(room.ballots.respond('motion', () => ({ vote: 'accept' })))
  await story.pass(500)
  expect(await story.settle(room.ballots.propose('motion', 'adjourn'))).toMatchObject({ outcome: 'accepted' })
  await meet()
  await story.pass(1_000)
  expect(await get(story, office, 'motion')).toBe('adjourn')
  expect(await story.settle(office.page.room.calendar('hall/').list())).toMatchObject([{ start: 0, end: 10 }])
})
