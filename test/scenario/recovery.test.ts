import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { abroad, accepted, lease, lineagesOf, resetsOf } from './apart.js'
import { Story } from './story.js'

async function withoutQuorum(story: Story, left: readonly SimTab[]): Promise<void> {
  for (const tab of left)
    await story.until(() => tab.page.room.status === 'no-quorum', 3 * lease, `${tab.name} without a quorum`)
}

/** Opens browsers with a tab each, and crashes all but the last `left`. */
async function survivors(name: string, browsers: number, left: number) {
  const story = new Story(name, abroad)
  const tabs = await story.open(...Array<number>(browsers).fill(1))
  await story.until(
    () => (story.sim.leader?.host.status.configuration.voters.length ?? 0) === browsers,
    30_000,
    'voters',
  )
  const lock = await story.acquire(tabs[browsers - 1] as SimTab, 'held')
  await story.settle((tabs[0] as SimTab).page.room.store.set('text', 'kept'))
  await story.pass(1_000)
  const gone = tabs.slice(0, browsers - left)
  const rest = tabs.slice(browsers - left)
  for (const tab of gone) tab.crash()
  await withoutQuorum(story, rest)
  return { story, gone, rest, lock }
}

describe('[N3] recover()', () => {
  it('continues alone with the last of three browsers, which keeps its data and its locks', async () => {
    const { story, rest, lock } = await survivors('one of three', 3, 1)
    const [tab] = rest as [SimTab]
    const resets = resetsOf(tab)
    const { room } = tab.page
    await story.settle(room.recover(accepted))
    await story.until(() => room.status === 'ready', 2_000, 'ready')
    expect((await story.settle(room.store.get('text')))?.value).toBe('kept')
    expect(lock.state).toBe('held')
    expect(resets).toEqual([
      { cause: 'forked', lost: { locks: [], store: [], deleted: [], counters: [], complete: true } },
    ])
    const other = await story.acquire(tab, 'other')
    // T1: above all tokens that the old history may have granted since.
    expect(other.token - lock.token).toBeGreaterThan(2 ** 32)
  })

  it.each(everyNth([0, 1], 2))(
    'brings the two that are left of five into one new history, in which both vote, when survivor %i calls it',
    async (asks) => {
      const { story, rest } = await survivors(`two of five ${asks}`, 5, 2)
      await story.settle((rest[asks] as SimTab).page.room.recover(accepted))
      for (const { page } of rest) await story.until(() => page.room.status === 'ready', lease, 'ready')
      expect(lineagesOf(rest).size).toBe(1)
      expect(rest[0]?.page.worker?.record?.host.lineage).toMatchObject({ epoch: 1 })
      await story.settle((rest[0] as SimTab).page.room.store.set('text', 'after'))
      expect((await story.settle((rest[1] as SimTab).page.room.store.get('text')))?.value).toBe('after')
      await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 2, 30_000, 'both vote')
    },
  )

  it('gives one new history when both remaining peers call it at the same time', async () => {
    const { story, rest } = await survivors('both at once', 5, 2)
    const done = rest.map(({ page }) => story.watch(page.room.recover(accepted)))
    await story.until(() => done.every(({ at }) => at !== null), 15_000, 'both answers')
    expect(done.map(({ error }) => error)).toEqual([undefined, undefined])
    expect(lineagesOf(rest).size).toBe(1)
  })

  it('lets the peer with the longest log lead, whichever calls it: no write that a remaining peer knows to be agreed is lost', async () => {
    const story = new Story('longest log', abroad)
    const tabs = await story.open(1, 1, 1, 1, 1)
    await story.until(() => (story.sim.leader?.host.status.configuration.voters.length ?? 0) === 5, 30_000, 'voters')
    const leader = story.leaderOf(tabs)
    const others = tabs.filter((tab) => tab !== leader)
    const [behind, ahead] = others as [SimTab, SimTab]
    story.cutOff(behind, tabs)
    await story.settle(leader.page.room.store.set('text', 'the one behind does not know'))
    await story.pass(500)
    for (const tab of tabs) if (tab !== behind && tab !== ahead) tab.crash()
    story.heal()
    await withoutQuorum(story, [behind, ahead])
    await story.settle(behind.page.room.recover(accepted))
    expect((await story.settle(behind.page.room.store.get('text')))?.value).toBe('the one behind does not know')
  })

  it('frees a lock of a dead peer after a full lease', async () => {
    const story = new Story('lock of the dead', abroad)
    const [first, second, third] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
    await story.until(() => (story.sim.leader?.host.status.configuration.voters.length ?? 0) === 3, 30_000, 'voters')
    await story.acquire(first, 'doc')
    const next = story.ask(third, 'doc')
    await story.pass(1_000)
    first.crash()
    second.crash()
    await withoutQuorum(story, [third])
    const recoveredAt = story.now
    await story.settle(third.page.room.recover(accepted))
    await story.until(() => next.at !== null, 3 * lease, 'the grant')
    expect((next.at ?? 0) - recoveredAt).toBeGreaterThanOrEqual(lease)
  })

  it('is refused while there is a quorum, and unless data loss is accepted; nothing changes by that', async () => {
    const story = new Story('refused', abroad)
    const [tab] = (await story.open(1, 1)) as [SimTab]
    const before = lineagesOf([tab])
    await expect(story.settle(tab.page.room.recover(accepted))).rejects.toMatchObject({ code: 'conflict' })
    for (const options of [undefined, {}, { acceptDataLoss: false }, { acceptDataLoss: 'true' }]) {
      await expect(tab.page.room.recover(options as never)).rejects.toThrow(TypeError)
    }
    expect(lineagesOf([tab])).toEqual(before)
  })

  it('is refused while a peer in reach has a quorum, even if this peer cannot hear the leader', async () => {
    const story = new Story('in reach', abroad)
    const tabs = await story.open(1, 1, 1)
    await story.until(() => (story.sim.leader?.host.status.configuration.voters.length ?? 0) === 3, 30_000, 'voters')
    const leader = story.leaderOf(tabs)
    const [one, other] = tabs.filter((tab) => tab !== leader) as [SimTab, SimTab]
    story.cutOff(one, [leader])
    await withoutQuorum(story, [one])
    await expect(story.settle(one.page.room.recover(accepted))).rejects.toMatchObject({ code: 'conflict' })
    expect(other.page.room.status).toBe('ready')
    expect(lineagesOf(tabs).size).toBe(1)
  })

  it.each(everyNth([0, 500, 1_000], 3))(
    'works %i ms after the status says no-quorum, although a peer on a busy machine still counts on the dead leader',
    async (after) => {
      const story = new Story(`a busy peer ${after}`, abroad)
      const tabs = await story.open(1, 1, 1)
      const leader = story.leaderOf(tabs)
      const [ann, bob] = tabs.filter((tab) => tab !== leader) as [SimTab, SimTab]
      await story.settle(Promise.all([ann, bob].map((tab) => tab.page.room.setRole('learner'))))
      await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 1, 30_000, 'one voter')
      // Stalls lengthen his election time-out (M5).
      const { thread } = story.hostOf(bob)
      for (let stall = 0; stall < 3; stall += 1) {
        thread.block()
        await story.pass(950)
        thread.unblock()
        await story.settle(bob.page.room.store.set('stall', stall))
      }
      leader.crash()
      await withoutQuorum(story, [ann])
      await story.pass(after)
      await story.settle(ann.page.room.recover(accepted))
      await story.settle(bob.page.room.store.set('text', 'after'))
      expect(lineagesOf([ann, bob]).size).toBe(1)
    },
  )

  it.each(everyNth([1, 2], 2, 1))(
    'stalls no peer that had agreed, if %i pages call it and it is refused',
    async (calls) => {
      const story = new Story('withdrawn', abroad)
      const tabs = await story.open(1, 1, 1, 1)
      const leader = story.leaderOf(tabs)
      const others = tabs.filter((tab) => tab !== leader)
      // A voter that reaches all peers would take over the lead.
      await story.settle(Promise.all(others.map((tab) => tab.page.room.setRole('learner'))))
      await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 1, 30_000, 'one voter')
      const apart = others.slice(1)
      story.cutOff(leader, apart)
      await withoutQuorum(story, apart)
      const attempts = apart.slice(0, calls).map((tab) => tab.page.room.recover(accepted))
      await expect(story.settle(Promise.race(attempts))).rejects.toMatchObject({ code: 'conflict' })
      story.heal()
      await story.settle(Promise.all(apart.map((tab) => tab.page.room.store.set(tab.name, 'written'))), 2_000)
      expect(lineagesOf(tabs).size).toBe(1)
    },
  )

  it('works when the leader of the new history restarts at any moment of it', async () => {
    for (const after of everyNth([0, 1, 3, 10, 30, 100, 300], 7, 3)) {
      const { story, rest } = await survivors(`restart after ${after}`, 3, 1)
      const [tab] = rest as [SimTab]
      tab.page.room.recover(accepted).catch(() => {})
      await story.pass(after)
      tab.crash()
      tab.reload()
      await story.until(() => tab.page.room.status !== 'joining', 10_000, 'an end of joining')
      if (tab.page.room.status === 'no-quorum') await story.settle(tab.page.room.recover(accepted))
      await story.until(() => tab.page.room.status === 'ready', 10_000, 'ready')
      expect((await story.settle(tab.page.room.store.get('text')))?.value).toBe('kept')
    }
  })
})
