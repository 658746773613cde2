import { describe, expect, it } from 'vitest'
import type { Waiting } from '../../src/client/waiting.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { Story, type Watched, withLease } from './story.js'

const lease = 3_000

class Outage extends Story {
  readonly keeper: SimTab = this.sim.openTab(this.sim.createKeeper())

  constructor(seed: string) {
    super(seed, { ...withLease(lease), registrar: true })
  }

  visit(options: SimBrowser['joinOptions'] = {}): SimTab {
    const browser = this.sim.createBrowser()
    browser.joinOptions = options
    return this.sim.openTab(browser)
  }

  /** The first page of a room that its keeper leads. */
  async founder(): Promise<SimTab> {
    const tab = this.visit()
    await this.until(() => this.keeper.page.connection.status?.phase === 'ready', 5_000, 'the keeper in the room')
    await this.until(() => this.keeper.page.connection.status?.role === 'leader', 5_000, 'the keeper as leader')
    await this.pass(500)
    return tab
  }

  book(tab: SimTab): Watched<boolean> {
    return this.watch(tab.page.room.store.compareAndSet('seat', { revision: 0 }, tab.name))
  }

  async stopKeeper(how: 'stops' | 'crashes'): Promise<void> {
    if (how === 'stops') await this.settle(this.keeper.page.release(), 35_000)
    this.keeper.crash()
  }

  /** Ann wins the seat and leaves, the keeper stops, and the server forgets the room's id. */
  async desert(): Promise<void> {
    const ann = await this.founder()
    const booked = this.book(ann)
    await this.until(() => booked.value === true)
    ann.close()
    await this.pass(1_000)
    await this.stopKeeper('stops')
    this.sim.registrar?.forget()
  }
}

describe('[M7] a room whose keeper is down', () => {
  it('lets a newcomer wait and hear why, and then has its seat taken', async () => {
    const story = new Outage('waits')
    await story.desert()
    const ben = story.visit()
    const heard: Waiting[] = []
    ben.page.peer.waiting.listen((why) => heard.push(why))
    const booked = story.book(ben)
    await story.pass(70_000)
    expect(booked.at).toBeNull()
    expect(heard).toEqual([{ reason: 'no-member', missing: [], message: expect.stringContaining('a keeper has') }])
    story.keeper.reload()
    await story.until(() => booked.at !== null, 5_000, 'the answer')
    expect(booked.value).toBe(false)
  })

  it('is founded by the waiting newcomer once its name is free', async () => {
    const story = new Outage('freed')
    await story.desert()
    const booked = story.book(story.visit())
    await story.pass(10_000)
    expect(booked.at).toBeNull()
    story.sim.registrar?.free()
    await story.until(() => booked.value === true, 3_000, 'the seat')
  })

  it("lets a page with 'continue' go on alone, and lists its seat as unmerged later", async () => {
    const story = new Outage('continues')
    await story.desert()
    const ben = story.visit({ partition: 'continue' })
    const booked = story.book(ben)
    await story.until(() => booked.value === true, 5_000, 'the seat')
    story.keeper.reload()
    const { unmerged } = ben.page.room
    await story.until(() => unmerged.current.some(({ reason }) => reason !== 'pending'), 20_000, 'the list')
    expect(unmerged.current).toMatchObject([{ key: 'seat', value: ben.name }])
  })

  describe.each(['stops', 'crashes'] as const)('since it %s', (how) => {
    it.each(everyNth([0, 10, 20, 40, 80, 640], 6, 2))(
      '%i ms after a booking began, gives the seat once',
      async (after) => {
        const story = new Outage(`${how} ${after}`)
        const ann = await story.founder()
        const bookings = [story.book(ann)]
        await story.pass(after)
        await story.stopKeeper(how)
        await story.pass(after)
        ann.close()
        story.sim.registrar?.forget()
        // Newcomers arrive all through the outage, and around its end.
        for (const pause of [3_000, after, 0]) {
          bookings.push(story.book(story.visit()))
          await story.pass(pause)
        }
        story.keeper.reload()
        await story.pass(after)
        bookings.push(story.book(story.visit()))
        // The room may need Ann's vote.
        await story.pass(lease)
        ann.reload()
        await story.until(() => bookings.slice(1).every(({ at }) => at !== null), 30_000, 'all answers')
        expect(bookings.slice(1).map(({ error }) => error)).toEqual(Array(4).fill(undefined))
        const winners = bookings.filter(({ value }) => value)
        expect(winners.length).toBeLessThanOrEqual(1)
        expect(await story.settle(ann.page.room.store.get('seat'))).toBeTruthy()
      },
    )
  })
})
