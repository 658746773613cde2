/** A browser calls `forget()` while it has a vote that the others need (N8). */
import { describe, expect, it } from 'vitest'
import type { Waiting } from '../../src/client/waiting.js'
import { encode } from '../../src/shared/codec.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad, accepted, allInOne, get, lineageOf, night, ready, set, storeOf, visit } from './apart.js'
import { Story } from './story.js'

type Exit = 'close' | 'leave'

async function exit(story: Story, tab: SimTab, how: Exit = 'close'): Promise<void> {
  if (how === 'leave') await story.settle(tab.page.room.leave(), 40_000)
  tab.close()
  await story.pass(2_000)
}

async function logOut(story: Story, tab: SimTab): Promise<void> {
  await exit(story, tab, 'leave')
  tab.browser.forgetRoom()
}

/** Ann, Ben and Cy go in this order. Each writes before, and Cy forgets the room. */
async function evening(seed: string, how: Exit = 'close', options: Partial<SimulationOptions> = {}) {
  const story = new Story(seed, { ...abroad, ...options })
  const [ann, ben, cy] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  await set(story, ann, 'ann', 'of three')
  await exit(story, ann, how)
  await set(story, ben, 'ben', 'of two')
  await story.settle(ben.page.room.counter('visits').add(2))
  await exit(story, ben, how)
  await set(story, cy, 'cy', 'alone')
  await logOut(story, cy)
  return { story, ann, ben, cy }
}

/** All that a browser other than Cy's had is in the room, and nothing waits for a decision of the app. */
async function expectWhole(story: Story, tabs: readonly SimTab[]): Promise<void> {
  await allInOne(story, tabs)
  for (const tab of tabs) {
    expect(await storeOf(story, tab)).toMatchObject({ ann: 'of three', ben: 'of two' })
    expect(await story.settle(tab.page.room.counter('visits').get())).toBe(2)
    expect(tab.page.room.unmerged.current).toEqual([])
    await story.settle(tab.page.room.locks.request('lock', () => {}))
  }
}

describe('[N8] the browser that left last has forgotten the room', () => {
  const orders = ['abc', 'acb', 'bac', 'bca', 'cab', 'cba']
  const mornings = orders.map((order, i) => ({ order, how: (i % 2 ? 'leave' : 'close') as Exit, isKnown: i % 3 === 1 }))

  it.each(everyNth(mornings, 6, 1))(
    'all go on: they $how, return as $order, known to the server: $isKnown',
    async (morning) => {
      const { story, ann, ben, cy } = await evening(JSON.stringify(morning), morning.how)
      if (!morning.isKnown) await night(story)
      const tabs: SimTab[] = []
      for (const letter of morning.order) {
        tabs.push(visit(story, { user: `new ${letter}` }, { a: ann, b: ben, c: cy }[letter]))
        if (tabs.length < 3) await story.pass(8_000)
      }
      await expectWhole(story, tabs)
    },
  )

  it.runIf(isThorough)('goes on within ten seconds, also if a page reloads at any instant', async () => {
    for (let at = 0; at <= 6_000; at += 750) {
      const { story, ann, ben, cy } = await evening(`reload at ${at}`)
      const tabs = [ann, ben, cy].map((tab) => visit(story, {}, tab))
      await story.pass(at)
      tabs[(at / 750) % 3]?.reload()
      await story.until(() => tabs.every(({ page }) => page.room.status === 'ready'), 10_000)
      await expectWhole(story, tabs)
    }
  })

  it.runIf(isThorough)('tells the others which voter is missing until that browser is back', async () => {
    const { story, ann, ben, cy } = await evening('says why')
    const heard: Waiting[] = []
    const tabs = [visit(story, {}, ann), visit(story, { onWaiting: (why) => heard.push(why) }, ben)]
    await story.pass(15_000)
    expect(heard.at(-1)).toEqual({ reason: 'no-quorum', missing: [cy.page.peerId] })
    await expectWhole(story, [...tabs, visit(story, {}, cy)])
  })

  it.runIf(isThorough)('still tells of its vote after it has founded a room and forgotten that too', async () => {
    const { story, ann, ben, cy } = await evening('twice')
    await night(story)
    await logOut(story, await ready(story, visit(story, {}, cy)))
    cy.browser.forgetRoom()
    await night(story)
    await expectWhole(
      story,
      [ann, ben, cy].map((tab) => visit(story, {}, tab)),
    )
  })

  it('keeps what that browser has written into a new room meanwhile', async () => {
    const { story, ann, ben, cy } = await evening('new room')
    await night(story)
    const first = await ready(story, visit(story, {}, cy))
    await set(story, first, 'morning', 'of Cy')
    await expectWhole(story, [first, visit(story, {}, ann), visit(story, {}, ben)])
    expect(await get(story, first, 'morning')).toBe('of Cy')
  })

  it.each(everyNth([1, 3], 2, 1))('two browsers go on, of which the forgetting one had %i tabs', async (count) => {
    const story = new Story(`${count} tabs`, abroad)
    const [ann, ...others] = (await story.open(1, count)) as [SimTab, SimTab, ...SimTab[]]
    await set(story, ann, 'key', 'value')
    await exit(story, ann)
    await story.pass(5_000)
    for (const tab of others) tab.crash()
    others[0].browser.forgetRoom()
    const tabs = [visit(story, {}, ann), visit(story, {}, others[0])] as const
    await allInOne(story, tabs)
    expect(await get(story, tabs[1], 'key')).toBe('value')
  })

  it.runIf(isThorough)('goes on if only a closed tab has the log', async () => {
    const story = new Story('closed tab', abroad)
    const [ann, cy] = (await story.open(1, 1)) as [SimTab, SimTab]
    await set(story, ann, 'key', 'value')
    await exit(story, ann)
    await logOut(story, cy)
    const first = visit(story, {}, ann)
    await story.pass(1_000)
    const second = visit(story, {}, ann)
    await story.pass(1_000)
    await exit(story, first)
    const back = visit(story, {}, cy)
    await allInOne(story, [second, back])
    expect(await get(story, back, 'key')).toBe('value')
  })
})

describe('[N8] no peer that is online has a log', () => {
  /** Cy has forgotten the only vote. A newcomer learns the room's id from Ann, who then closes her tab. */
  async function hearsay(seed: string, isKeeper = false) {
    const story = new Story(seed, abroad)
    const [ann, cy] = (await story.open(1, 1)) as [SimTab, SimTab]
    await set(story, ann, 'key', 'value')
    await exit(story, ann)
    await logOut(story, cy)
    const back = visit(story, {}, ann)
    const newcomer = isKeeper ? story.sim.openTab(story.sim.createKeeper()) : visit(story)
    await story.until(() => lineageOf(newcomer) !== null)
    return { story, ann: back, cy, newcomer }
  }

  async function expectWaiting(story: Story, tabs: readonly SimTab[]): Promise<void> {
    await story.pass(20_000)
    expect(tabs.map(({ page }) => page.room.status)).not.toContain('ready')
  }

  it.each(everyNth([false, true], 2, 1))(
    'the room is founded anew if all have forgotten it, beside a keeper: %s',
    async (isKeeper) => {
      const { story, ann, cy, newcomer } = await hearsay('all forget', isKeeper)
      await exit(story, ann)
      ann.browser.forgetRoom()
      const tabs = [visit(story, {}, ann), visit(story, {}, cy)] as const
      await allInOne(story, [...tabs, newcomer])
      expect(await storeOf(story, tabs[0])).toEqual({})
      await story.settle(tabs[1].page.room.locks.request('lock', () => {}))
    },
  )

  it('is not founded by a keeper, or by a page with create: false', async () => {
    const { story, ann, cy, newcomer } = await hearsay('no founder', true)
    await exit(story, ann)
    ann.browser.forgetRoom()
    await expectWaiting(story, [newcomer, ...[ann, cy].map((tab) => visit(story, { create: false }, tab))])
  })

  it('gets the keys of a former member that returns after the founding', async () => {
    const { story, ann, cy, newcomer } = await hearsay('returns')
    await exit(story, ann)
    const first = await ready(story, visit(story, {}, cy))
    await set(story, first, 'morning', 'of Cy')
    await allInOne(story, [first, newcomer, visit(story, {}, ann)])
    expect(await storeOf(story, first)).toEqual({ key: 'value', morning: 'of Cy' })
  })

  it('waits for a peer that has reported a log', async () => {
    const { story, ann, cy, newcomer } = await hearsay('reported')
    const tabs = [newcomer, visit(story, {}, cy)]
    await story.pass(2_500)
    await exit(story, ann)
    await expectWaiting(story, tabs)
    await allInOne(story, [...tabs, visit(story, {}, ann)])
    expect(await get(story, newcomer, 'key')).toBe('value')
  })

  it.runIf(isThorough)('waits for the voters of a fork that is newer than the tombstones', async () => {
    const { story, ann, cy, newcomer } = await hearsay('fork')
    await exit(story, newcomer)
    await story.pass(5_000)
    await story.settle(ann.page.room.recover(accepted))
    const back = visit(story, {}, cy)
    await story.until(() => lineageOf(back) !== null)
    story.cutOff(back, [ann])
    await expectWaiting(story, [back])
    story.heal()
    await allInOne(story, [ann, back])
  })
})

describe('[N8] a voter that is only away is waited for', () => {
  /** The tabs begin no new history, and go on in the old one when `absent` is back. */
  async function expectWait(story: Story, present: readonly SimTab[], absent: SimTab): Promise<SimTab> {
    const tabs = present.map((tab) => visit(story, {}, tab))
    await story.pass(12_000)
    expect(tabs.map(({ page }) => page.room.status)).not.toContain('ready')
    const back = visit(story, {}, absent)
    await allInOne(story, [...tabs, back])
    expect(lineageOf(back)?.epoch).toBe(0)
    return back
  }

  it.runIf(isThorough)('if a majority with it is possible', async () => {
    const story = new Story('majority', abroad)
    const [ann, ben, cy] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
    for (const tab of [ann, ben, cy]) tab.crash()
    cy.browser.forgetRoom()
    await expectWait(story, [ann, cy], ben)
  })

  it.each(['close', 'leave'] as const)('if only the deleted log knew of it, after a %s', async (how) => {
    const story = new Story('heir', abroad)
    const [ann, cy] = (await story.open(1, 1)) as [SimTab, SimTab]
    await exit(story, ann)
    const [ben] = (await story.open(1)) as [SimTab]
    await exit(story, cy, how)
    cy.browser.forgetRoom()
    await set(story, ben, 'seat', 'Ben')
    await exit(story, ben)
    expect(await get(story, await expectWait(story, [ann, cy], ben), 'seat')).toBe('Ben')
  })

  it.runIf(isThorough)('if the best remaining log names it, and an older one does not', async () => {
    const story = new Story('older log', abroad)
    const [ann, cy] = (await story.open(1, 1)) as [SimTab, SimTab]
    await exit(story, ann)
    const [ben, dan] = (await story.open(1, 1)) as [SimTab, SimTab]
    await exit(story, ben)
    await story.settle(dan.page.room.counter('visits').add(2))
    await exit(story, dan)
    await logOut(story, cy)
    const tabs = [ann, ben, cy].map((tab) => visit(story, {}, tab))
    await story.pass(12_000)
    expect(tabs.map(({ page }) => page.room.status)).not.toContain('ready')
    const back = visit(story, {}, dan)
    await allInOne(story, [...tabs, back])
    expect(await story.settle(back.page.room.counter('visits').get())).toBe(2)
  })

  it('whatever a malformed report says', async () => {
    const story = new Story('malformed', abroad)
    const [ann, ben, cy] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
    await exit(story, ann)
    await exit(story, ben)
    await exit(story, cy)
    const [from, to] = [visit(story, {}, ann), visit(story, {}, ben)]
    await story.pass(2_000)
    const gone = [cy.page.peerId]
    for (const body of [Uint8Array.of(255), encode(null), encode({ gone }), encode({ gone, own: null, ends: [1] })])
      story.say(from, to, [{ type: 'forgotten', body }])
    await story.pass(10_000)
    expect([from, to].map(({ page }) => page.room.status)).toEqual(['no-quorum', 'no-quorum'])
  })
})
