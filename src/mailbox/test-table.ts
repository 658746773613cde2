/** People who play at one barrier with the four options, in `comity/testing`. */
import type { BarrierOptions, Revealed } from '../client/barrier.js'
import type { JoinOptions } from '../client/options.js'
import type { NetworkOptions } from '../testing/index.js'
import { observeSaving } from './index.js'
import { planWitnessedTrip } from './test-trip.js'

/** The phase, the seed and the moves of a result, as text. */
export function textOf({ phase, seed, values }: Revealed<undefined, string>): string {
  return `${phase}: ${[...values.values()].join(', ')} (${seed})`
}

export async function planTable(
  usual: Partial<BarrierOptions>,
  network: NetworkOptions = {},
  joining: JoinOptions = {},
) {
  const trip = await planWitnessedTrip(network)
  const options: BarrierOptions = { parties: 2, count: 'users', timeout: Infinity, ...usual }

  /** Opens a page that shows the barrier. */
  async function sit(device: string, user = device) {
    const person = await trip.enter(device, { user, onWaiting() {}, ...joining })
    const { room } = person
    const barrier = room.barrier<string>('match', options)
    const [view, saving] = [barrier.observe(), observeSaving(room)]
    const seen = { results: [] as string[], merges: 0 }
    view.subscribe(({ last }) => last && seen.results.at(-1) !== textOf(last) && seen.results.push(textOf(last)))
    room.addEventListener('reset', ({ detail }) => detail.cause === 'merged' && seen.merges++)
    await trip.done(view.loaded)
    return {
      ...{ ...person, barrier, view, saving, seen },
      /** Resolves with the text of the result, or with the error. */
      move: (value: string, signal?: AbortSignal): Promise<string | Error> =>
        barrier.wait({ value, ...(signal && { signal }) }).then(textOf, (error: Error) => error),
      moved: () => view.current.parties.flatMap(({ user, state }) => (state === 'arrived' ? user : [])).sort(),
      /** A merge that lists a counter leaves the page `local`, although the box has all else. */
      saved: () => trip.until(() => saving.current.state === 'saved' || saving.current.error?.code === 'conflict'),
    }
  }

  /** These people are online, and the room has chosen its voters. The first one leads. */
  async function gather<const T extends readonly string[]>(...names: T) {
    const people: Awaited<ReturnType<typeof sit>>[] = []
    for (const name of names) people.push(await sit(name))
    const voters = () => people[0]?.room.members.current.filter(({ role }) => role === 'voter') ?? []
    await trip.until(() => voters().length >= Math.min(3, names.length))
    await trip.network.settle()
    return people as { [K in keyof T]: (typeof people)[0] }
  }

  return { ...trip, options, sit, gather }
}
