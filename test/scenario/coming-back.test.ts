/** Peers that return, one after the other, to a room that has continued as a fork (N3). */
import { expect, it } from 'vitest'
import type { Station } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, accepted, allInOne, get, lease, lineageOf, resetsOf, set } from './apart.js'
import { Story } from './story.js'

const isPair = (a: Station, b: Station, one: SimTab, other: SimTab) =>
  [a.browser, b.browser].sort().join() === [one.browser.id, other.browser.id].sort().join()

/**
 * Two of three browsers crash, and the third continues alone as a fork. One of the two returns and
 * joins the fork. Then the other one returns too, and neither of them reaches the fork any more.
 */
async function onItsWay(name: string) {
  const story = new Story(name, abroad)
  const tabs = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const [first, second, left] = tabs
  await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 3, 30_000, 'three voters')
  await set(story, first, 'text', 'agreed')
  await story.pass(1_000)
  first.crash()
  second.crash()
  await story.until(() => left.page.room.status === 'no-quorum', 3 * lease, 'no-quorum')
  await story.settle(left.page.room.recover(accepted))
  await set(story, left, 'fork', 'kept')
  const before = story.peerOf(first)
  story.sim.ether.signaling = (a, b) => !isPair(a, b, second, left)
  first.reload()
  const resets = resetsOf(first)
  await story.until(() => resets.length === 1, 20_000, 'the first one in the fork')
  story.sim.ether.signaling = (a, b) => !isPair(a, b, second, left) && !isPair(a, b, first, left)
  second.reload()
  await story.until(() => first.page.peerId !== before, 10_000, 'another identity')
  return { story, tabs, resets }
}

it('[N3] a peer on its way to the fork that meets a peer of the old history gets one reset and loses nothing', async () => {
  const { story, tabs, resets } = await onItsWay('one of two comes over first')
  const late = resetsOf(tabs[1])
  await story.pass(2_000)
  story.sim.ether.signaling = () => true
  await allInOne(story, tabs)
  for (const tab of tabs)
    expect([await get(story, tab, 'text'), await get(story, tab, 'fork')]).toEqual(['agreed', 'kept'])
  for (const heard of [resets, late])
    expect(heard).toMatchObject([{ cause: 'merged', lost: { store: [], deleted: [], complete: true } }])
})

it('[N3] when the fork does not return, a peer on its way there goes back to the old history, which has all the data', async () => {
  const { story, tabs, resets } = await onItsWay('the fork is gone')
  const [first, second, left] = tabs
  left.crash()
  await story.until(() => lineageOf(first)?.epoch === 0, 15_000, 'the old history')
  expect(lineageOf(first)).toEqual(lineageOf(second))
  await story.pass(1_000)
  expect(resets.map(({ lost }) => lost.store)).toEqual([[]])
})
