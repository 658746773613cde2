/** A room whose quorum has gone over to another founding (N2). */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { inTurns, range } from '../thorough.js'
import { abroad, allInOne, get, night, ready, set, visit } from './apart.js'
import { Story } from './story.js'

/** The instants of the death, ms after the call of the first write. The write takes less than the last one. */
const instants = inTurns([2], range(81, 0, 0.5), 7)

/** Two founders. One dies during the first write, the other one closes, and a newcomer founds the room again. */
async function foundedAgain(seed: string, dies: 'leader' | 'follower', after: number) {
  const story = new Story(seed, abroad)
  const founders = await story.open(1, 1)
  const leader = story.leaderOf(founders)
  const follower = founders.find((tab) => tab !== leader) as SimTab
  const [dead, closed] = dies === 'leader' ? [leader, follower] : [follower, leader]
  // The frames that are under way at the death do not arrive.
  const written = story.watch(leader.page.room.store.set('first', 'of a founder'))
  await story.pass(after)
  story.cutOff(dead, [closed])
  dead.crash()
  await night(story, closed)
  story.heal()
  const newcomer = await ready(story, visit(story))
  await set(story, newcomer, 'second', 'of the newcomer')
  return { story, dead, closed, newcomer, isAcknowledged: written.value !== undefined }
}

describe.each(['leader', 'follower'] as const)('[N2] of two founders the %s dies during the first write', (dies) => {
  it.each(instants)('after %f ms: when all are online, all are ready', async (after) => {
    for (const order of ['dead first', 'closed first']) {
      const { story, dead, closed, newcomer, isAcknowledged } = await foundedAgain(`${order} ${after}`, dies, after)
      const tabs = [newcomer]
      for (const before of order === 'dead first' ? [dead, closed] : [closed, dead]) {
        tabs.push(visit(story, {}, before))
        await story.pass(5_000)
      }
      await allInOne(story, tabs)
      expect(await get(story, newcomer, 'second')).toBe('of the newcomer')
      if (isAcknowledged) expect(await get(story, newcomer, 'first')).toBe('of a founder')
    }
  })
})

describe('[N2] an older room without its quorum', () => {
  it('waits beside a younger one while its voters can come back, and then goes on', async () => {
    const story = new Story('patient', abroad)
    const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
    await story.settle(a.page.room.counter('sold').add(3))
    a.crash()
    b.crash()
    await night(story)
    const newcomer = await ready(story, visit(story))
    await set(story, newcomer, 'second', 'of the newcomer')
    const first = visit(story, {}, a)
    await story.pass(20_000)
    expect(first.page.room.status).not.toBe('ready')
    await allInOne(story, [newcomer, first, visit(story, {}, b)])
    expect(await story.settle(newcomer.page.room.counter('sold').get())).toBe(3)
  })

  it('is merged from the log of a closed tab, which cannot reach the voters of other browsers', async () => {
    const story = new Story('stray', abroad)
    const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
    await set(story, a, 'first', 'of a founder')
    b.crash()
    // The first tab hangs, so the second one of its browser enters the newcomer's room.
    a.page.worker?.thread.die()
    a.browser.roomId = null
    await night(story)
    const newcomer = await ready(story, visit(story))
    await set(story, newcomer, 'second', 'of the newcomer')
    const second = visit(story, { create: false }, a)
    await allInOne(story, [newcomer, second])
    a.crash()
    await story.until(() => story.hostOf(newcomer).host.machine.store.items.has('first'), 20_000, 'the first key')
    await allInOne(story, [newcomer, second, visit(story, {}, b)])
  })
})
