import { compareStrings } from '../../shared/codec.js'
import { type MachineState, userOf } from '../state.js'
import { isResting } from './retries.js'
import type { Queues } from './state.js'

/** A queue as a page observes it. */
export interface QueueRecord {
  /** The number of tasks that will be handed out. */
  readonly waiting: number
  /** How many of them pause after a failed try. */
  readonly delayed: number
  /** Sorted by key, as `resting` is. */
  readonly taken: readonly {
    readonly key: string
    readonly peerId: string
    readonly user: string
    readonly tries: number
  }[]
  /** The keys of the tasks that are not handed out any more. */
  readonly resting: readonly string[]
}

export function viewQueue({ tasks }: Queues, prefix: string, { store, sessions }: MachineState): QueueRecord {
  const keys = [...store.items.keys()].filter((key) => key.startsWith(prefix))
  const known = keys.flatMap((key) => tasks.get(key) ?? []).sort((a, b) => compareStrings(a.key, b.key))
  const taken = known.flatMap(({ key, tries, holder }) =>
    holder
      ? [{ key, peerId: sessions.get(holder.session)?.peerId ?? '', user: userOf({ sessions }, holder.session), tries }]
      : [],
  )
  const resting = known.filter(isResting).map(({ key }) => key)
  const delayed = known.filter(({ pause }) => pause).length
  return { waiting: keys.length - taken.length - resting.length, delayed, taken, resting }
}
