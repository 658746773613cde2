/**
 * All tabs of the room's only browser end at once, and one tab opens later. No peer saw the others
 * die, and their leases are longer than any time limit of the test.
 */
import { expect, it } from 'vitest'
import { Story, withLease } from './story.js'

it.each([4, 33, 64, 85, 91, 112])(
  '[L2][L4] a tab that opens after all others have ended gets their locks (%i)',
  async (n) => {
    const story = new Story(`three closed ${n}`, withLease(600_000))
    const tabs = await story.open(3)
    await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 3, 10_000, 'three voters')
    const [a, b] = tabs
    if (!a || !b) throw new Error('three tabs')
    const { token } = await story.acquire(a, 'paragraph 1')
    for (const tab of tabs) await story.acquire(tab, tab.name)
    await story.settle(a.page.room.store.set('p1', 1))
    await story.settle(b.page.room.store.set('p2', 1))
    for (const tab of tabs) {
      if (n % 3 === 0) tab.crash()
      else tab.close()
    }
    await story.pass(300)
    const alone = story.sim.openTab(a.browser)
    await story.until(() => alone.page.room.status === 'ready', 20_000, 'ready')
    expect((await story.acquire(alone, 'paragraph 1')).token).toBeGreaterThan(token)
    for (const tab of tabs) await story.acquire(alone, tab.name)
    expect((await story.settle(alone.page.room.store.get('p2')))?.value).toBe(1)
  },
)
