/**
 * Three gates split and merge at random, also within a merge, and write the same keys under both rules. Each
 * write appends its id to a list, so a value shows which writes it has seen, without the machine's origins.
 */
import { expect, it } from 'vitest'
import { decodeValue } from '../../src/shared/value.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { inTurns, range } from '../thorough.js'
import { storeOf } from './apart.js'
import { type Gates, openGates } from './gates.js'

/** Resolves with the keys and ids of the acknowledged writes, once all gates have met. */
async function workApart({ story, gates, part, connect, meet }: Gates, prng: Prng): Promise<[string, number][]> {
  const acknowledged: [string, number][] = []
  const errors: unknown[] = []
  let ids = 0
  const write = ({ page, name }: SimTab): void => {
    const id = ++ids
    const key = prng.pick([`own ${name}`, `shared ${prng.integer(1, 6)}`, `shared ${prng.integer(1, 6)}`])
    const merge = key.startsWith('own') || prng.chance(0.7) ? 'keys' : 'store'
    page.room.store
      .update<number[]>(key, (seen = []) => [...seen, id], { merge })
      .then(
        () => acknowledged.push([key, id]),
        (error) => error.outcomeUnknown || errors.push(error),
      )
  }
  for (let step = 0; step < 12; step++) {
    for (let count = prng.integer(1, 5); count > 0; count--) write(prng.pick(gates))
    // Some writes are still under way at the next change.
    await story.pass(prng.between(0, 30))
    const gate = prng.pick(gates)
    if (prng.chance(0.5)) part(gate)
    else {
      const archived = gates.map(({ browser }) => browser.archived.size)
      const merging = () => gates.find(({ browser }, i) => browser.archived.size !== archived[i])
      connect(prng.chance(0.5) ? gates : gates.filter((other) => other !== gate))
      await story.sim.world.run(3_000, () => merging() !== undefined)
      await story.pass(prng.between(0, 300))
      if (merging() && prng.chance(0.6)) part(merging() ?? gate)
    }
    if (prng.chance(0.1)) gate.reload()
    await story.pass(prng.pick([500, 5_000, 13_000]))
  }
  await meet()
  await story.pass(5_000)
  expect(errors).toEqual([])
  return acknowledged
}

const idsOf = (item: { readonly value: Uint8Array } | null): number[] =>
  item ? (decodeValue(item.value) as number[]) : []

it.each(inTurns([0, 1], range(30), 5).map((i) => `splits ${i}`))(
  '[N4] no write is lost unlisted, applied twice or replaced unseen: %s',
  async (seed) => {
    const venue = await openGates(seed)
    const { story, gates } = venue
    const acknowledged = await workApart(venue, new Prng(seed))
    const stored = await storeOf(story, gates[0])
    const listed = gates.flatMap(({ page }) => page.room.unmerged.current)
    expect(acknowledged.length).toBeGreaterThan(0)
    for (const [key, id] of acknowledged)
      expect([stored[key], ...listed.filter((one) => one.key === key).map(({ value }) => value)].flat(), key).toContain(
        id,
      )
    for (const { key, now, previous } of story.sim.checkers.all.flatMap(({ log }) => log.changes.all))
      expect(idsOf(now), key).toEqual([...new Set([...idsOf(previous), ...idsOf(now)])])
    // A key of one gate conflicts only with a write whose answer that gate has missed, as by a reload.
    const isAnswered = (id: unknown): boolean => acknowledged.some(([, other]) => other === id)
    for (const [key, id] of acknowledged)
      if (key.startsWith('own') && [stored[key] ?? []].flat().every(isAnswered)) expect(stored[key], key).toContain(id)
  },
)
