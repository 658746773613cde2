import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Member, Room } from '../index.js'
import { createNetwork, type TestNetwork } from './index.js'

let network: TestNetwork
beforeEach(() => {
  network = createNetwork()
})
afterEach(() => network.close())

const ownOf = (members: readonly Member[]): Member | undefined => members.find(({ self }) => self)

/** Each own member that the room shows, from now on. */
function watchOwn(room: Room): Member[] {
  const shown: Member[] = []
  room.members.subscribe((members) => shown.push(...members.filter(({ self }) => self)))
  return shown
}

describe("the page's own member", () => {
  it('of a founder has the id of its browser when join resolves', async () => {
    const room = await network.page().join('r')
    expect(room.user).not.toBe('')
    expect(room.members.current).toMatchObject([{ self: true, browserId: room.user, user: room.user }])
  })

  it.each([0, 2])('is complete when join resolves, after %i other pages', async (others) => {
    for (let i = 0; i < others; i += 1) await network.page().join('r', { user: `user ${i}`, state: i })
    const room = await network.page().join('r', { user: 'ann', state: { color: 'red' } })
    const atOnce = room.members.current
    await network.settle()
    const lasting = (members: readonly Member[]) =>
      members.map(({ peerId, browserId, user, state }) => ({ peerId, browserId, user, state }))
    expect(ownOf(atOnce)).toMatchObject({ peerId: room.peerId, user: 'ann', state: { color: 'red' }, connected: true })
    expect(lasting(atOnce)).toEqual(expect.arrayContaining(lasting(room.members.current)))
  })

  it.each([0, 1])("is complete in each list with until: 'local', after %i other pages", async (others) => {
    for (let i = 0; i < others; i += 1) await network.page().join('r')
    const room = await network.page().join('r', { until: 'local', user: 'ann', state: 'red' })
    const shown = watchOwn(room)
    await network.settle()
    const browserId = expect.stringMatching(/./)
    expect(shown).not.toEqual([])
    for (const own of shown) expect(own).toMatchObject({ peerId: room.peerId, browserId, user: 'ann', state: 'red' })
  })

  it.each(['ready', 'local'] as const)(
    'shows nothing of a crashed tab whose id it has taken over, with until: %j',
    async (until) => {
      const page = network.page()
      const { peerId } = await page.join('r', { user: 'ann', state: 'red' })
      await network.settle()
      page.crash()
      await network.advance(100)
      const room = await network.page(page.browser).join('r', { until, user: 'ben', state: 'blue' })
      const shown = watchOwn(room)
      await network.settle()
      expect(shown).not.toEqual([])
      for (const own of shown) expect(own).toMatchObject({ peerId, user: 'ben', state: 'blue' })
    },
  )
})
