import type { Barrier, Passed } from '../../../src/client/barrier.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { abortAfter, goesOn, type UserTools } from './user-tools.js'

type Table = Barrier<undefined, string>

/** One player at a barrier that counts users and carries values. */
export async function useTurns(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
  while (goesOn(page, tools)) {
    await tools.tolerate('turns', () => takeTurns(page, prng, tools))
    await page.thread.sleep(prng.tail(300, 2_000))
  }
}

/**
 * Some turns: by a party, or by a call of `wait()`,
 * which may be a double click. Each call gives up after a while, since a phase may have no time-out.
 */
async function takeTurns(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
  const options = { parties: 2, count: 'users', timeout: prng.pick([3_000, Infinity]) } as const
  const table: Table = page.room.barrier<string>('table', options)
  const move = () => ({ value: tools.value(), signal: abortAfter(page, prng.between(500, 8_000)) })
  if (prng.chance(0.5)) {
    const clicks = Array.from({ length: prng.pick([1, 2]) }, () => table.wait(move()))
    const [first, second = first] = await Promise.all(clicks)
    if (first?.phase !== second?.phase) throw new Error('a double click has arrived at two phases')
    if (first) check(page, first, first.phase)
    return
  }
  const party = await table.join({ signal: move().signal })
  try {
    for (let left = prng.integer(1, 6); left > 0 && !tools.isOver; left--) {
      await page.thread.sleep(prng.tail(200, 4_000))
      const { phase } = party
      check(page, await party.arrive(move()), phase)
    }
  } finally {
    await party.release()
  }
}

/** `own` is the phase at which the page has arrived. */
function check({ room }: SimPage, { phase, late, values }: Passed<undefined, string>, own: number): void {
  if (values && phase !== own) throw new Error(`arrived at ${own}, and got the values of ${phase}`)
  if (values && !late && !values.has(room.user)) throw new Error(`phase ${phase} has no value of ${room.user}`)
}
