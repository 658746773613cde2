import { describe, expect, it } from 'vitest'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 3_000

class KeptRoom extends Story {
  keeper: SimTab = this.sim.openTab(this.sim.createKeeper())

  constructor(seed: string) {
    super(seed, { ...withLease(lease), registrar: true })
  }

  get voters(): readonly string[] {
    return this.sim.leader?.host.status.configuration.voters ?? []
  }

  /** Opens one tab in each of so many new browsers, and waits until the keeper leads. */
  async gather(count: number): Promise<[SimTab, SimTab, ...SimTab[]]> {
    const tabs = await this.open(...Array.from({ length: count }, () => 1))
    await this.pass(5_000)
    expect(this.leaderOf([this.keeper, ...tabs])).toBe(this.keeper)
    return tabs as [SimTab, SimTab]
  }

  visit(options: SimBrowser['joinOptions'] = {}): SimTab {
    const browser = this.sim.createBrowser()
    browser.joinOptions = options
    return this.sim.openTab(browser)
  }

  write(tab: SimTab, key: string, within = 2_000): Promise<unknown> {
    return this.settle(tab.page.room.store.set(key, tab.name), within)
  }

  async keysOf(tab: SimTab, consistency: 'local' | 'linearizable' = 'linearizable'): Promise<string[]> {
    return (await this.settle(tab.page.room.store.entries('', { consistency }), 2_000)).map(({ key }) => key)
  }
}

describe('[M7] a keeper', () => {
  it('founds no room, leads the one that a page founds, and is marked in members', async () => {
    const story = new KeptRoom('marked')
    await story.pass(20_000)
    expect(story.sim.leader).toBeNull()
    const ann = story.visit()
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 2_000, 'the keeper as leader')
    await story.pass(80_000)
    expect(story.leaderOf([story.keeper, ann])).toBe(story.keeper)
    const marks = ann.page.room.members.current.map(({ self, keeper, role }) => ({ self, keeper, role }))
    expect(marks).toContainEqual({ self: false, keeper: true, role: 'voter' })
    expect(marks).toContainEqual({ self: true, keeper: undefined, role: 'voter' })
  })

  it.each(everyNth([1, 2, 3, 5], 2))('moves into a room of %i browsers, and leads it', async (count) => {
    const story = new KeptRoom(`moves in ${count}`)
    story.keeper.crash()
    await story.open(...Array.from({ length: count }, () => 1))
    await story.pass(6_000)
    story.keeper.reload()
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 3_000, 'the keeper as leader')
  })

  describe.each(isThorough ? [1, 2, 3, 5] : [2])('with %i browsers', (count) => {
    it.each([
      ['leave', 500, (tab: SimTab) => tab.close()],
      ['fall silent', lease + 1_500, (tab: SimTab) => tab.freeze(3_600_000)],
    ])('that %s one after the other: the next visitor goes on', async (title, pause, end) => {
      const story = new KeptRoom(`${count} ${title}`)
      const tabs = await story.gather(count)
      for (const tab of tabs) {
        await story.write(tab, tab.name)
        await story.settle(tab.page.room.variable('last').set(tab.name))
        await story.pass(200)
        end(tab)
        await story.pass(pause)
      }
      expect(story.voters).toEqual([story.peerOf(story.keeper)])
      const next = story.visit()
      expect(await story.keysOf(next)).toEqual(tabs.map(({ name }) => name))
      const last = next.page.room.variable('last')
      await story.until(() => last.current === tabs.at(-1)?.name, 1_000, 'the variable')
      await story.write(next, 'next')
    })
  })

  it.each(everyNth([0, 40, 400], 3, 2))(
    'goes on if the last browser closes as soon as its members no longer list the other, with disks that stall %i ms',
    async (stallMs) => {
      const story = new KeptRoom(`listed ${stallMs}`)
      const [ann, bob] = await story.gather(2)
      await story.write(ann, 'last night')
      for (const { browser } of [bob, story.keeper])
        for (const disk of browser.disks.values()) disk.condition.stallMs = stallMs
      ann.close()
      await story.until(() => bob.page.room.members.current.length === 2, 5_000, 'two members')
      bob.close()
      await story.until(() => story.voters.length === 1, 5_000, 'the keeper as the only voter')
      const next = story.visit()
      await story.write(next, 'morning', 10_000)
      expect(await story.keysOf(next)).toEqual(['last night', 'morning'])
    },
  )

  describe('whose voters fall silent at once', () => {
    async function deserted(seed: string) {
      const story = new KeptRoom(seed)
      const [ann, bob] = await story.gather(2)
      await story.write(ann, 'last night')
      await story.settle(ann.page.room.variable('theme').set('dark'))
      await story.pass(500)
      for (const tab of [ann, bob]) tab.crash()
      await story.pass(4 * lease)
      return { story, ann }
    }

    it('gives a visitor its last state and variables, and writes wait for one of those voters', async () => {
      const { story, ann } = await deserted('deserted')
      const next = story.visit()
      const theme = next.page.room.variable('theme')
      await story.until(() => theme.current === 'dark', 2_000, 'the variable')
      // The state comes on another lane than the variables, before or after them.
      await story.until(() => next.page.room.members.current.length > 0, 500, 'the last state')
      expect(await story.keysOf(next, 'local')).toEqual(['last night'])
      const written = story.watch(next.page.room.store.set('morning', 1))
      await story.pass(5 * lease)
      expect(written.at).toBeNull()
      ann.reload()
      await story.until(() => written.at !== null, 2 * lease, 'the write')
      expect(await story.keysOf(next)).toEqual(['last night', 'morning'])
    })

    it.runIf(isThorough)(
      'gives its last state to a browser that had left before, and after its own restart',
      async () => {
        const story = new KeptRoom('returns')
        const [ann, bob, cat] = (await story.gather(3)) as [SimTab, SimTab, SimTab]
        cat.close()
        await story.pass(1_000)
        await story.write(ann, 'last night')
        await story.pass(500)
        for (const tab of [ann, bob, story.keeper]) tab.crash()
        story.keeper.reload()
        cat.reload()
        await story.pass(2_000)
        expect(await story.keysOf(cat, 'local')).toEqual(['last night'])
        bob.reload()
        await story.write(cat, 'morning', 2 * lease)
      },
    )

    it.runIf(isThorough)("goes on with a visitor that has chosen 'continue'", async () => {
      const { story, ann } = await deserted('continued')
      const next = story.visit({ partition: 'continue' })
      await story.write(next, 'morning', lease + 8_000)
      expect(await story.keysOf(next)).toEqual(['last night', 'morning'])
      ann.reload()
      await story.until(() => ann.page.room.status === 'ready', 10_000, 'Ann ready')
      expect(await story.keysOf(ann)).toEqual(['last night', 'morning'])
    })
  })

  it.each(everyNth([1, 2, 3], 3))('says goodbye: %i browsers go on, and it catches up later', async (count) => {
    const story = new KeptRoom(`goodbye ${count}`)
    const tabs = await story.gather(count)
    await story.settle(story.keeper.page.release())
    await story.write(tabs[0], 'meanwhile', 1_000)
    story.keeper.reload()
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 3_000, 'the keeper as leader')
    expect(await story.keysOf(story.keeper)).toEqual(['meanwhile'])
  })

  it.each(everyNth([2, 3, 4], 3))('crashes: %i browsers go on', async (count) => {
    const story = new KeptRoom(`crash ${count}`)
    const [ann] = await story.gather(count)
    story.keeper.crash()
    await story.write(ann, 'meanwhile', lease)
  })

  it('crashes: a single browser waits for its restart', async () => {
    const story = new KeptRoom('crash 1')
    const [ann] = await story.gather(1)
    story.keeper.crash()
    const written = story.watch(ann.page.room.store.set('meanwhile', 1))
    await story.pass(3 * lease)
    expect(written.at).toBeNull()
    expect(ann.page.warnings.join()).toContain('a keeper')
    story.keeper.reload()
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 3_000, 'the keeper as leader')
    await story.write(ann, 'afterwards')
  })

  it("crashes: a single browser goes on with 'continue', and the keeper follows it", async () => {
    const story = new KeptRoom('crash and continue')
    const ann = story.visit({ partition: 'continue' })
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 3_000, 'the keeper as leader')
    await story.write(ann, 'before')
    story.keeper.crash()
    await story.write(ann, 'meanwhile', lease + 10_000)
    story.keeper.reload()
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 10_000, 'the keeper as leader')
    await story.pass(500)
    ann.close()
    await story.pass(500)
    expect(await story.keysOf(story.visit())).toEqual(['before', 'meanwhile'])
  })

  it('with an empty disk joins as a new peer, and gets the room from the pages', async () => {
    const story = new KeptRoom('wiped')
    const tabs = await story.gather(2)
    await story.write(tabs[0], 'before')
    story.keeper.crash()
    story.keeper = story.sim.openTab(story.sim.createKeeper())
    // The old keeper keeps its seat until its link counts as dead, and for a lease after that.
    await story.until(() => story.keeper.page.connection.status?.role === 'leader', 3 * lease, 'the keeper as leader')
    await story.pass(2 * lease)
    for (const tab of tabs) {
      tab.close()
      await story.pass(500)
    }
    expect(await story.keysOf(story.visit())).toEqual(['before'])
  })
})
