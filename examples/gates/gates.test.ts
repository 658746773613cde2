import { createNetwork } from 'comity/testing'
import { expect, it } from 'vitest'
import { everyNth, inTurns } from '../../test/thorough.js'
import { followTally, Gate, joinVenue, settleMerges, type Tally } from './gates.js'

const names = ['east', 'north', 'west']

/** How long calls have been under way when the gates part, virtual ms. */
const instants = inTurns([75], [0, 15, 30, 45, 60, 90, 120, 150, 200], 3)
const cases = instants.flatMap((ms) => ['east', 'west'].map((away) => [away, ms] as const))

it.each(everyNth(cases, 2))(
  'all gates have each admission, sale and double if %s parts after %i ms',
  async (away, ms) => {
    await using network = createNetwork({ latency: 20 })
    const gates = new Map<string, Gate>()
    const tallies = new Map<string, Tally>()
    for (const name of names) {
      network.page(name).install()
      const room = await joinVenue('venue', 'wss://box.example/signal')
      gates.set(name, new Gate(room, name))
      followTally(room, (tally) => tallies.set(name, tally))
      void settleMerges(room)
      await network.advance(3_000)
    }
    async function atAll<T>(work: (gate: Gate, name: string) => Promise<T>): Promise<T[]> {
      const results = Promise.all([...gates].map(([name, gate]) => work(gate, name)))
      await network.advance(10_000)
      return results
    }
    const serve = (gate: Gate, ticket: string) => Promise.all([gate.admit(ticket), gate.sell(), gate.sell()])

    expect((await atAll((gate) => gate.admit('together'))).sort()).toEqual([false, false, true])
    const parting = Promise.all([...gates].map(([name, gate]) => serve(gate, `first of ${name}`)))
    await network.advance(ms)
    network.partition([away])
    await network.advance(10_000)
    expect((await parting).map(([isAdmitted]) => isAdmitted)).toEqual([true, true, true])
    await atAll((gate, name) => serve(gate, name === 'north' ? 'second of north' : 'copied'))
    network.heal()
    // The gates sell on while they merge.
    await atAll((gate) => Promise.all(Array.from({ length: 50 }, () => gate.sell())))
    await network.advance(30_000)

    for (const name of names) {
      const { tickets, sales } = tallies.get(name) as Tally
      expect([tickets.size, ...sales.values()]).toEqual([6, 54, 54, 54])
      expect([...tickets].filter(([, at]) => at.length > 1)).toEqual([['copied', ['east', 'west']]])
    }
    expect(await atAll((gate) => gate.admit(`first of ${away}`))).toEqual([false, false, false])
  },
)
