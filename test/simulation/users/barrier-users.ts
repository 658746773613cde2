import type { Barrier } from '../../../src/client/barrier.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { goesOn, type UserTools, waitOptions } from './user-tools.js'

/** The arrivals that a round needs. */
const parties = 2
/**
 * A round ends after this much cluster time, ms. Most work takes less, but many rounds end by it.
 */
const timeout = 3_000

/**
 * One user of a barrier. It takes part in rounds with the users of other pages, and writes under
 * each round's fence.
 */
export async function useBarrier(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
  const { room } = page
  const barrier = room.barrier('round', { parties, timeout })
  await page.thread.sleep(prng.between(0, 1_000))
  while (goesOn(page, tools)) {
    if (prng.chance(0.2))
      await tools.tolerate('round alone', async () => void (await barrier.wait(waitOptions(page, prng))))
    else await tools.tolerate('rounds', () => play(page, barrier, prng, tools))
    await page.thread.sleep(prng.tail(200, 2_000))
  }
}

async function play(page: SimPage, barrier: Barrier, prng: Prng, tools: UserTools): Promise<void> {
  const party = await barrier.join(waitOptions(page, prng))
  try {
    for (let left = prng.integer(1, 6); left > 0 && !tools.isOver; left--) {
      await page.thread.sleep(prng.tail(200, 4_000))
      const { phase } = party
      // The checkers know whether the phase had passed by then.
      await tools.tolerate('round write', async () => {
        await page.room.store.set('round', tools.value(), { fence: party })
      })
      const passed = await party.arrive(waitOptions(page, prng))
      if (passed.phase < phase || party.phase <= passed.phase)
        throw new Error(`arrived at ${phase}, passed ${passed.phase}, works on ${party.phase}`)
    }
  } finally {
    await party.release()
  }
}
