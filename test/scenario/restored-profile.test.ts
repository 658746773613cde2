/** A browser's profile is restored from a backup, or copied to another device. */
import { describe, expect, it } from 'vitest'
import type { ComityError } from '../../src/client/errors.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, inTurns, isThorough, range } from '../thorough.js'
import { abroad, ready, set, storeOf } from './apart.js'
import { Story } from './story.js'

class Team extends Story {
  /** The `error` events of the pages that `visit` has opened. */
  readonly errors: ComityError[] = []

  constructor(seed: string) {
    super(seed, abroad)
  }

  visit(browser = this.sim.createBrowser()): Promise<SimTab> {
    const tab = this.sim.openTab(browser)
    tab.page.room.addEventListener('error', (event) => this.errors.push((event as CustomEvent).detail))
    return ready(this, tab)
  }

  async close(tab: SimTab): Promise<void> {
    await this.pass(1_000)
    tab.close()
    await this.pass(1_000)
  }

  backUp({ browser }: SimTab): SimBrowser {
    const copy = this.sim.createBrowser()
    for (const peerId of browser.disks.keys()) copy.copyIdentity(peerId, browser)
    copy.copiedId = browser.id
    return copy
  }

  /** Resolves when the tab is ready under an id that the original's browser never had. */
  renewed(tab: SimTab, original: SimTab): Promise<void> {
    const isNew = () => tab.page.room.status === 'ready' && !original.browser.disks.has(tab.page.peerId)
    return this.until(isNew, 30_000, 'a new identity')
  }

  /** The checkers take a copy that commits alone for a second leader of its term, which no rule can prevent. */
  allowSecondLog(): void {
    const { world } = this.sim
    const convict = world.convict.bind(world)
    world.convict = (rule, sentence) => void (['uncaught', 'invariant'].includes(rule) && convict(rule, sentence))
  }
}

/** Ann was the only voter at the backup. Her copy has written offline since, in the same term as the room. */
async function afterWritesAlone(seed: string) {
  const team = new Team(seed)
  team.allowSecondLog()
  let [ann, bob] = [await team.visit(), await team.visit()]
  await team.close(bob)
  for (const key of ['hers', 'theirs', 'both', 'gone']) await set(team, ann, key, 'old')
  await team.close(ann)
  const copy = team.backUp(ann)
  ann = await team.visit(ann.browser)
  bob = await team.visit(bob.browser)
  for (const key of ['theirs', 'both', 'later']) await set(team, bob, key, 'of Bob')
  await team.settle(bob.page.room.store.delete('gone'))
  await team.close(ann)
  await team.close(bob)
  const alone = await team.visit(copy)
  for (const key of ['hers', 'both', 'new']) await set(team, alone, key, 'of the copy')
  await team.close(alone)
  bob = await team.visit(bob.browser)
  const expectMerged = async (restored: SimTab): Promise<void> => {
    await team.renewed(restored, ann)
    const store = { hers: 'of the copy', new: 'of the copy', theirs: 'of Bob', both: 'of Bob', later: 'of Bob' }
    for (const tab of [restored, bob]) expect(await storeOf(team, tab)).toEqual(store)
    expect(copy.merges?.unmerged).toMatchObject([{ key: 'both', reason: 'changed' }])
  }
  return { team, restored: team.sim.openTab(copy), expectMerged }
}

describe('[N10] a restored profile', () => {
  it.each(everyNth([0, 3, 6], 3, 2))(
    'is a new peer after %i offline visits, and its colleagues get no error',
    async (visits) => {
      const team = new Team(`restored ${visits}`)
      const [bob, ann] = [await team.visit(), await team.visit()]
      await team.close(ann)
      const copy = team.backUp(ann)
      for (let i = 0; i < 4; i++) await team.close(await team.visit(ann.browser))
      await set(team, bob, 'title', 'later')
      await team.close(bob)
      for (let i = 0; i < visits; i++) await team.close(team.sim.openTab(copy))
      await team.visit(bob.browser)

      const restored = await team.visit(copy)

      const { peerId } = restored.page
      expect(peerId).not.toBe(ann.page.peerId)
      expect(restored.page.room.user).not.toBe(ann.page.room.user)
      await team.acquire(restored, 'doc')
      expect(await storeOf(team, restored)).toEqual({ title: 'later' })
      expect([team.errors, copy.merges?.unmerged ?? []]).toEqual([[], []])
      await team.close(restored)
      expect((await team.visit(copy)).page.peerId).toBe(peerId)
    },
  )

  const seeds = inTurns([0], range(20), 5)
  it.each(seeds)(
    'gives up all its identities, reports none as gone, and leaves its twin the lock (%i)',
    async (seed) => {
      const team = new Team(`twins ${seed}`)
      const [bob, ann] = [await team.visit(), await team.visit()]
      for (const tab of [await team.visit(ann.browser), await team.visit(ann.browser), ann]) await team.close(tab)
      const copy = team.backUp(ann)
      const twin = await team.visit(ann.browser)
      const held = await team.acquire(twin, 'doc')

      const tabs = [team.sim.openTab(copy), team.sim.openTab(copy)]
      for (const tab of tabs) await team.renewed(tab, ann)

      const asked = [bob, ...tabs].map((tab) => team.ask(tab, 'doc'))
      await team.pass(15_000)
      expect([held.state, ...asked.map(({ at }) => at)]).toEqual(['held', null, null, null])
      expect(new Set(copy.disks.keys())).toEqual(new Set(tabs.map((tab) => tab.page.peerId)))
      expect([...copy.archived, ...(copy.merges?.archived ?? [])]).toEqual([])
    },
  )

  it('carries or lists what it has written as the only voter', async () => {
    const { restored, expectMerged } = await afterWritesAlone('alone')
    await expectMerged(restored)
  })

  const steps = inTurns(isThorough ? [0, 15, 30] : [15], range(60, 0, 4), 7)
  it.each(steps)('loses none of that in a crash %i events after it has heard', async (events) => {
    const { team, restored, expectMerged } = await afterWritesAlone(`crash ${events}`)
    let passed = 0
    await team.until(() => restored.browser.merges?.copies !== undefined && passed++ >= events)
    restored.crash()
    restored.reload()
    await expectMerged(restored)
  })
})

describe.each(inTurns([0], range(10), 5))('[N11] a backup of an open room (%i)', (seed) => {
  /** All tabs have this store, and only one of them gets a lock. */
  async function expectOneRoom(team: Team, tabs: readonly SimTab[], store: object): Promise<void> {
    await team.pass(15_000)
    for (const tab of tabs) expect(await storeOf(team, tab)).toEqual(store)
    const asked = tabs.map((tab) => team.ask(tab, 'doc'))
    await team.pass(2_000)
    expect(asked.filter(({ at }) => at !== null)).toHaveLength(1)
  }

  it.each(
    everyNth(
      [
        { tabs: 1, writesAlone: 0 },
        { tabs: 1, writesAlone: 40 },
        { tabs: 3, writesAlone: 1 },
      ],
      3,
      1,
    ),
  )(
    'counts as a copy if its $tabs tabs were the only voters, after $writesAlone writes alone',
    async ({ tabs, writesAlone }) => {
      const team = new Team(`open ${seed}`)
      team.allowSecondLog()
      const ann = await team.visit()
      const more: SimTab[] = []
      while (more.length < tabs - 1) more.push(await team.visit(ann.browser))
      await team.pass(6_000)
      await set(team, ann, 'before', 'of Ann')
      const copy = team.backUp(ann)
      let bob = await team.visit()
      await team.pass(6_000)
      await set(team, ann, 'after', 'of Ann')
      for (const tab of [...more, ann]) await team.close(tab)
      await set(team, bob, 'later', 'of Bob')
      if (writesAlone > 0) {
        await team.close(bob)
        const alone = await team.visit(copy)
        for (let i = writesAlone; i > 0; i--) await set(team, alone, 'alone', `${i}`)
        await team.close(alone)
        bob = await team.visit(bob.browser)
      }
      const held = await team.acquire(bob, 'of Bob')

      const restored = team.sim.openTab(copy)

      await team.renewed(restored, ann)
      const store = { before: 'of Ann', after: 'of Ann', later: 'of Bob', ...(writesAlone > 0 && { alone: '1' }) }
      await expectOneRoom(team, [restored, bob], store)
      expect(held.state).toBe('held')
    },
  )

  it.each(everyNth(['at once', 'later'], 2, 1))(
    'loses no write by a majority with a voter that was behind: the third returns %s',
    async (when) => {
      const team = new Team(`three ${seed}`)
      team.allowSecondLog()
      const [ann, bob, cid] = (await team.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
      const copy = team.backUp(ann)
      cid.crash()
      await set(team, bob, 'seat', 'of Bob')
      await team.pass(1_000)
      for (const tab of [ann, bob]) tab.crash()
      // A tab that opens before the crashed one has freed its identity gets a new one, without the log.
      await team.pass(1_000)
      const { user } = bob.page.room

      const [restored, behind] = [team.sim.openTab(copy), team.sim.openTab(cid.browser)]
      const written = team.watch(behind.page.room.store.set('note', 'of Cid'))
      if (when === 'later') await team.until(() => written.at !== null, 30_000)
      const third = team.sim.openTab(bob.browser)

      await expectOneRoom(team, [restored, behind, third], { seat: 'of Bob', note: 'of Cid' })
      expect(third.page.room.user).toBe(user)
    },
  )

  it('catches up under its old id if it could commit nothing without a peer that knows more', async () => {
    const team = new Team(`pair ${seed}`)
    const [bob, ann] = (await team.open(1, 1)) as [SimTab, SimTab]
    team.allowSecondLog()
    const copy = team.backUp(ann)
    await set(team, ann, 'after', 'of Ann')
    ann.crash()

    const restored = team.sim.openTab(copy)

    await expectOneRoom(team, [restored, bob], { after: 'of Ann' })
    expect(restored.page.peerId).toBe(ann.page.peerId)
  })
})
