/** Outages of a page that waits for a lock, for the recipes that give a holder the last holder's changes. */
import type { SimTab } from '../../src/simulation/tab.js'
import type { Watched } from '../scenario/story.js'
import { inTurns, range } from '../thorough.js'
import type { RecipeStory } from './harness.js'

/** One outage is shorter than the lease, and one is longer, ms. With an odd seed the links break. */
export const waiterOutages = [2_000, 16_000].flatMap((ms) =>
  inTurns([0, 1], range(30), 5).map((seed) => ({ ms, seed })),
)

/** Cuts the tab off for so many ms. The others then come back in their order, half a second apart. */
export async function outage(
  story: RecipeStory,
  tab: SimTab,
  others: readonly SimTab[],
  ms: number,
  breaksLinks: boolean,
): Promise<void> {
  const { ether } = story.sim
  const own = story.peerOf(tab)
  const peers = others.map((other) => story.peerOf(other))
  story.cutOff(tab, others)
  if (breaksLinks) for (const peer of peers) ether.breakLinks(own, peer)
  await story.pass(ms)
  story.healServer()
  for (const peer of peers) {
    ether.unblock(own, peer)
    ether.unblock(peer, own)
    await story.pass(500)
  }
}

/**
 * Ben and Cy wait for the lock `name`, and Cy is offline during Ben's turn. `prepare` resolves with a function that
 * starts a person's turn. Resolves with the result of Cy's turn.
 */
export async function takeTurnsThroughOutage(
  story: RecipeStory,
  name: string,
  { ms, seed }: (typeof waiterOutages)[number],
  prepare: (tab: SimTab, person: string) => Promise<() => Watched<unknown>>,
): Promise<unknown> {
  const [ann, ben, cy] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const [startBen, startCy] = [await prepare(ben, 'Ben'), await prepare(cy, 'Cy')]
  const lock = await story.acquire(ann, name)
  const ofBen = startBen()
  await story.pass(500)
  const ofCy = startCy()
  await story.pass(500)
  void lock.release()
  await outage(story, cy, [ann, ben], ms, seed % 2 === 1)
  await story.end(ofBen)
  return story.end(ofCy)
}
