import { compareStrings } from '../../shared/codec.js'
import { isTaskOf, taskPrefixOf } from '../../shared/task-keys.js'
import { type MachineState, userOf } from '../state.js'
import { isResting } from './retries.js'
import type { Queues, TaskRecord } from './state.js'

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
  /** The next free tasks, the oldest first, as far as their keys lack the queue's `taskPrefixOf`. Absent if there is none. */
  readonly unmarked?: readonly string[]
}

/** The most keys of `unmarked`. With several, the calls of a page need not compete for one. */
const unmarkedMax = 64

export function viewQueue({ tasks }: Queues, prefix: string, { store, sessions }: MachineState): QueueRecord {
  const keys = [...store.items.keys()].filter(isTaskOf(prefix))
  const known = keys.flatMap((key) => tasks.get(key) ?? []).sort((a, b) => compareStrings(a.key, b.key))
  const taken = known.flatMap(({ key, tries, holder }) =>
    holder
      ? [{ key, peerId: sessions.get(holder.session)?.peerId ?? '', user: userOf({ sessions }, holder.session), tries }]
      : [],
  )
  const resting = known.filter(isResting).map(({ key }) => key)
  const delayed = known.filter(({ pause }) => pause).length
  const record = { waiting: keys.length - taken.length - resting.length, delayed, taken, resting }
  const marked = taskPrefixOf(prefix)
  if (keys.every((key) => key.startsWith(marked))) return record
  const isFree = (task: TaskRecord | undefined): boolean => !task || !(task.holder || task.pause || isResting(task))
  const ageOf = (key: string): number => store.items.get(key)?.revision ?? 0
  const next = keys
    .filter((key) => isFree(tasks.get(key)))
    .sort((a, b) => ageOf(a) - ageOf(b) || compareStrings(a, b))
    .slice(0, unmarkedMax)
  const end = next.findIndex((key) => key.startsWith(marked))
  const unmarked = end < 0 ? next : next.slice(0, end)
  return unmarked.length > 0 ? { ...record, unmarked } : record
}
