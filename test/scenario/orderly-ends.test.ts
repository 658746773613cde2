/** A page that ends in order has not crashed, also if no peer hears its goodbye or can commit it (S11). */
import { describe, expect, it } from 'vitest'
import type { Task } from '../../src/client/queue.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story } from './story.js'

async function take(story: Story, tab: SimTab): Promise<Task> {
  await story.until(() => tab.page.room.status === 'ready', 30_000, `${tab.name} ready`)
  return story.settle(tab.page.room.queue('jobs/').take({ delay: 0 }), 30_000)
}

/** Gives the tab the only task of the room. */
async function work(story: Story, tab: SimTab): Promise<void> {
  await story.settle(tab.page.room.store.set('jobs/1', 'work'))
  expect((await take(story, tab)).tries).toBe(1)
}

/** Each ends the tab's page, and returns the tab in which the app runs next. */
const ends: Record<string, (story: Story, tab: SimTab) => Promise<SimTab>> = {
  async 'a reload'(_story, tab) {
    tab.reload()
    return tab
  },
  async 'a closed tab, and a new one an hour later'(story, tab) {
    tab.close()
    await story.pass(3_600_000)
    return story.sim.openTab(tab.browser)
  },
  async 'leave()'(story, tab) {
    await story.settle(tab.page.release())
    tab.reload()
    return tab
  },
  async 'the back/forward cache'(story, tab) {
    tab.putAside()
    await story.pass(1_000)
    tab.comeBack()
    await story.until(() => !tab.page.suspended)
    return tab
  },
  async 'a frozen page that the browser discards'(story, tab) {
    tab.freezeAnnounced(60_000, 100)
    await story.pass(1_000)
    tab.crash()
    return story.sim.openTab(tab.browser)
  },
}

describe.each(Object.entries(ends))('[S11] a tab alone, after %s,', (name, end) => {
  it('gets its task as the first try, six times', async () => {
    const story = new Story(name)
    let [tab] = (await story.open(1)) as [SimTab]
    await work(story, tab)
    for (let i = 0; i < 6; i++) {
      tab = await end(story, tab)
      expect((await take(story, tab)).tries).toBe(1)
    }
    expect(tab.browser.notes.stored.size, 'notes that are left').toBe(0)
  })

  it('gets its lock without the lockDelay', async () => {
    const story = new Story(name)
    const [tab] = (await story.open(1)) as [SimTab]
    await story.acquire(tab, 'disk', { lockDelay: 9_000 })
    const next = await end(story, tab)
    const since = story.now
    await story.acquire(next, 'disk')
    expect(story.now - since).toBeLessThan(3_000)
  })
})

it('[S11] a task that crashes its page is dead-lettered, whatever orderly ends lie between', async () => {
  const story = new Story('poison')
  const [tab] = (await story.open(1)) as [SimTab]
  await work(story, tab)
  for (let tries = 1; tries <= 5; tries++) {
    tab.reload()
    expect((await take(story, tab)).tries).toBe(tries)
    tab.crash()
    tab.reload()
    await story.until(() => tab.page.room.status === 'ready')
  }
  expect(await story.settle(tab.page.room.queue('jobs/').drained())).toEqual({ resting: ['jobs/1'] })
})

it('[S11] a crash counts after a freeze from which the page has woken', async () => {
  const story = new Story('woken')
  const [tab] = (await story.open(1)) as [SimTab]
  await work(story, tab)
  tab.freezeAnnounced(1_000, 100)
  await story.pass(2_000)
  tab.crash()
  tab.reload()
  expect((await take(story, tab)).tries).toBe(2)
})

it('[S11] a frozen page keeps its task, although the other tabs have its note', async () => {
  const story = new Story('frozen holder')
  const [, , tab] = (await story.open(3)) as [SimTab, SimTab, SimTab]
  await story.settle(tab.page.room.store.set('jobs/1', 'work'))
  const task = await take(story, tab)
  tab.freezeAnnounced(4_000, 100)
  await story.pass(6_000)
  expect(task.state).toBe('held')
})

/** The tabs of each browser. */
const rooms = [[2], [3], [1, 1], [1, 1, 1], ...(isThorough ? [[4], [2, 1], [2, 2]] : [])]
const seats = rooms.flatMap((room) =>
  Array.from({ length: room.reduce((a, b) => a + b) }, (_, holder) => ({ room, holder })),
)
const hows = [
  { how: 'close', tries: 1 },
  { how: 'crash', tries: 2 },
] as const

describe.each(hows)('[S11] after a $how of the holder the next try is number $tries', ({ how, tries }) => {
  async function begin(seed: string, room: number[], holder: number, goodbyeLost: number) {
    const story = new Story(`${seed} ${room} ${holder}`, { goodbyeLost, registrar: true })
    const tabs = await story.open(...room)
    const tab = tabs[holder] as SimTab
    await work(story, tab)
    return { story, tabs, tab }
  }

  it.each(everyNth(seats, 10, 8))(
    'when no goodbye arrives and tab $holder of $room loads again',
    async ({ room, holder }) => {
      const { story, tab } = await begin('unheard', room, holder, 1)
      tab[how]()
      tab.reload()
      expect((await take(story, tab)).tries).toBe(tries)
    },
  )

  it.each(
    everyNth(
      seats.filter(({ room }) => room.length === 1 && room[0] !== 1),
      5,
      2,
    ),
  )('when no goodbye of tab $holder of $room arrives, and another tab goes on', async ({ room, holder }) => {
    const { story, tabs, tab } = await begin('survivor', room, holder, 1)
    tab[how]()
    expect((await take(story, tabs.find((other) => other !== tab) as SimTab)).tries).toBe(tries)
  })

  it.each(everyNth(seats, 10, 3))(
    'when all of $room end at once, tab $holder too, and come back',
    async ({ room, holder }) => {
      const { story, tabs, tab } = await begin('all', room, holder, 0)
      tab[how]()
      for (const other of tabs) if (other !== tab) other.close()
      await story.pass(60_000)
      // One tab for each browser, which carries on the logs of the others.
      const [next] = [...new Set(tabs.map(({ browser }) => browser))].map((browser) => story.sim.openTab(browser))
      expect((await take(story, next as SimTab)).tries).toBe(tries)
    },
  )

  it.each(everyNth([[[1]], [[3]], [[1, 1, 1]]], 3))(
    'when the next page in %j is reloaded at any instant of its start',
    async (room) => {
      for (let after = 0; after <= 300; after += isThorough ? 10 : 90) {
        const { story, tab } = await begin(`twice ${after}`, room, room.length - 1, 0)
        tab[how]()
        tab.reload()
        await story.pass(after)
        tab.reload()
        expect((await take(story, tab)).tries, `after ${after} ms`).toBe(tries)
      }
    },
  )
})

it.runIf(isThorough)(
  '[S11] a leader that heard the goodbye without a quorum needs no note when the next life brings one',
  async () => {
    const story = new Story('heard', { registrar: true })
    const tabs = await story.open(1, 1, 1)
    const leader = story.leaderOf(tabs)
    const [tab, third] = tabs.filter((other) => other !== leader) as [SimTab, SimTab]
    await work(story, tab)
    third.crash()
    await story.pass(1_500)
    tab.close()
    tab.browser.notes.stored.clear()
    await story.pass(5_000)
    tab.reload()
    expect((await take(story, tab)).tries).toBe(1)
  },
)
