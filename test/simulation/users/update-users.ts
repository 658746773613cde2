/** A page starts several updates of one key at once, and checks their order. */
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { type UserTools, waitOptions } from './user-tools.js'

/** The key keeps so many of the latest marks: more than all pages add while one page's updates run. */
const marksMax = 40

/** Each update appends its mark to a list that all pages share. No list may have a mark twice, or before an earlier one. */
export async function updateAtOnce(
  world: World,
  page: SimPage,
  prng: Prng,
  tools: Pick<UserTools, 'value'>,
): Promise<void> {
  const marks = Array.from({ length: prng.integer(2, 7) }, () => tools.value())
  const share = prng.pick([0, 0.6, 1])
  const results = await Promise.allSettled(
    marks.map(async (mark) => {
      const options = { batch: prng.chance(share), ...waitOptions(page, prng) }
      const { value } = await page.room.store.update<string[]>(
        'marks',
        (list = []) => [...list, mark].slice(-marksMax),
        options,
      )
      const own = value.filter((one) => marks.includes(one))
      if (value.at(-1) !== mark || own.join() !== marks.filter((one) => own.includes(one)).join())
        world.convict('update-order', `a page has called ${marks}, and ${mark} has resolved with ${value}`)
    }),
  )
  for (const result of results) if (result.status === 'rejected') throw result.reason
}
