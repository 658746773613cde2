import * as v from 'valibot'
import { compareStrings } from '../../shared/codec.js'
import type { SessionId } from '../command.js'
import { compareDeadlines, type Deadline } from '../deadline.js'
import {
  type CommandTarget,
  type Definition,
  definePrimitive,
  type Failed,
  refuse,
  type SessionClaim,
  type Turn,
} from '../define.js'
import { natural, positive } from '../schema.js'
import { durationMax } from '../settings.js'
import { limitExceeded, type MachineState } from '../state.js'
import { storeKeyMax } from '../store/command.js'
import type { Item } from '../store/state.js'
import { commands, type QueueCommands } from './commands.js'
import { betweenTasks, queueWaitsMax, taskLeaseMax, triesMax } from './limits.js'
import { afterPause, backoffOf, busyOf, failureRank, isPausedFor, isResting } from './retries.js'
import type { Queues, TaskRecord, Wait } from './state.js'
import { viewQueue } from './view.js'

type QueueTurn = Turn<Queues, QueueCommands>

/**
 * Hands out keys of the store as tasks. Each task has at most one worker at a time, and no request
 * waits while there is a free task for it.
 */
export const queue: Definition<'queue', Queues, QueueCommands> = definePrimitive('queue', commands, {
  create: () => ({ waits: [], tasks: new Map(), finished: [] }),
  apply: {
    'queue.take': (turn, { prefix, lease }, caller) => {
      const refused = malformed(prefix, lease)
      if (refused) return refused
      const { waits, finished } = turn.state
      turn.state.finished = finished.filter(({ session, key }) => session !== caller.session || !key.startsWith(prefix))
      const wait: Wait = { ...caller, prefix, lease }
      const oldest = oldestFree(turn, wait)
      if (oldest !== null) give(turn, oldest, wait)
      else if (waits.length >= queueWaitsMax)
        return limitExceeded('queueWaits', queueWaitsMax, `${queueWaitsMax} requests wait for tasks already`)
      else waits.push(wait)
      return null
    },
    'queue.start': (turn, { request, prefix, tries, delay }, caller) => {
      const task = taskOf(turn, { session: caller.session, request })
      if (!task?.holder || !task.key.startsWith(prefix)) return notHeld()
      if (delay > durationMax) return delayTooLong(delay)
      const terms = { prefix, tries, delay }
      turn.state.tasks.set(task.key, { ...task, terms, holder: { ...task.holder, isStarted: true } })
      turn.answer(caller, { type: 'queue.noted' })
      return null
    },
    'queue.fail': (turn, { request, after }, caller) => {
      const { session } = caller
      const { sessions, clusterTime } = turn.machine
      const task = taskOf(turn, { session, request })
      if (!task) return notHeld()
      if (after !== null && after > durationMax) return delayTooLong(after)
      const others = (task.failedIn ?? []).filter((other) => other !== session && sessions.has(other))
      const failed = { ...task, holder: null, failedIn: [...others, session] }
      const pause = { at: clusterTime + (after ?? backoffOf(task)), index: turn.index, token: 0 }
      turn.state.tasks.set(task.key, isResting(failed) ? failed : { ...failed, pause })
      turn.changed(task.key)
      turn.answer(caller, { type: 'queue.noted' })
      return null
    },
    'queue.retry': (turn, { prefix, key }) => {
      const { tasks } = turn.state
      const chosen = key === null ? [...tasks.values()] : [tasks.get(key)]
      const keys = chosen.flatMap((task) => (task && isResting(task) && task.key.startsWith(prefix) ? [task.key] : []))
      for (const key of keys) {
        tasks.delete(key)
        turn.changed(key)
      }
      handOut(turn, keys)
      return { type: 'queue.retried', count: keys.length }
    },
  },
  claims: claimsOf,
  waitsExpire: true,
  ended: (turn, claims, unclean) => {
    const { waits, tasks } = turn.state
    const isOver = (one: CommandTarget) => claims.some((claim) => isSame(claim, one))
    waits.splice(0, waits.length, ...waits.filter((wait) => !isOver(wait)))
    const freed = [...tasks.values()].filter(({ holder }) => holder && isOver(holder))
    for (const task of freed) {
      const isCounted = turn.machine.version < 4 || (unclean && task.holder?.isStarted)
      const tries = isCounted ? task.tries : task.tries - 1
      if (tries === 0) tasks.delete(task.key)
      else tasks.set(task.key, { ...task, tries, holder: null })
      turn.changed(task.key)
    }
    handOut(
      turn,
      freed.map(({ key }) => key),
    )
  },
  nextDeadline: ({ tasks, finished }) => {
    let first: Deadline | null = finished[0] ?? null
    for (const { pause } of tasks.values()) if (pause && (!first || compareDeadlines(pause, first) < 0)) first = pause
    return first
  },
  fire: (turn) => {
    const { tasks } = turn.state
    const now = turn.machine.clusterTime
    turn.state.finished = turn.state.finished.filter(({ at }) => at > now)
    const due = [...tasks.values()].filter(({ pause }) => pause && pause.at <= now)
    due.sort((a, b) => compareStrings(a.key, b.key))
    // A ballot may have written a key in this entry. `stored` then hands it out as a new task.
    const keys = due.flatMap(({ key, revision }) => (itemOf(turn, key)?.revision === revision ? [key] : []))
    // Pages that have not failed a task are served first: the others' retries then wait for them.
    for (const task of due) tasks.set(task.key, { ...task, pause: { at: now, index: turn.index, token: 1 } })
    handOut(turn, keys)
    const busy = busyOf(turn.state)
    for (const task of due) {
      if (tasks.get(task.key)?.holder) continue
      tasks.set(task.key, afterPause(task, busy, now))
      turn.changed(task.key)
    }
    handOut(turn, keys)
  },
  stored: (turn, keys) => {
    const { tasks } = turn.state
    for (const key of keys) {
      const task = tasks.get(key)
      if (!task || task.revision === itemOf(turn, key)?.revision) continue
      // The worker has the old value. If it kept the task, its `done` would delete the new one.
      tasks.delete(key)
      if (task.holder) turn.lose(task.holder, 'revoked')
      noteFinished(turn, task)
    }
    handOut(turn, keys)
  },
  holds: ({ tasks }, { name, token }, session) => {
    const holder = tasks.get(name)?.holder
    return holder?.token === token && holder.session === session
  },
  hasPrefixes: true,
  view: viewQueue,
  save: ({ waits, tasks, finished }) => {
    if (waits.length + tasks.size + finished.length === 0) return undefined
    const sorted = [...tasks.values()].sort((a, b) => compareStrings(a.key, b.key))
    return { waits, tasks: sorted, ...(finished.length > 0 && { finished }) }
  },
  load: (saved, machine) => {
    const { waits, tasks, finished = [] } = v.parse(savedQueues, saved)
    return checked({ waits, tasks: new Map(tasks.map((task) => [task.key, task])), finished }, machine)
  },
})

function isSame(a: CommandTarget, b: CommandTarget): boolean {
  return a.session === b.session && a.request === b.request
}

function itemOf({ machine }: QueueTurn, key: string): Item | undefined {
  return machine.store.items.get(key)
}

function taskOf({ state }: QueueTurn, hold: CommandTarget): TaskRecord | undefined {
  return [...state.tasks.values()].find(({ holder }) => holder && isSame(holder, hold))
}

/** Lets the holder count as busy until its next `take`, unless the queue is empty. */
function noteFinished({ state, machine, index }: QueueTurn, { key, holder, terms }: TaskRecord): void {
  if (!holder?.isStarted || !terms) return
  const { session, token } = holder
  for (const other of machine.store.items.keys()) {
    if (!other.startsWith(terms.prefix)) continue
    state.finished = [...state.finished, { key, session, token, at: machine.clusterTime + betweenTasks, index }]
    return
  }
}

function isFree(turn: QueueTurn, key: string): boolean {
  const task = turn.state.tasks.get(key)
  return itemOf(turn, key) !== undefined && (!task || (task.holder === null && !isResting(task)))
}

/** The older task goes first. The keys of one transaction are equally old, and go by their names. */
function compareAges(turn: QueueTurn, a: string, b: string): number {
  return (itemOf(turn, a)?.revision ?? 0) - (itemOf(turn, b)?.revision ?? 0) || compareStrings(a, b)
}

function oldestFree(turn: QueueTurn, { prefix, session }: Wait): string | null {
  let oldest: string | null = null
  for (const key of turn.machine.store.items.keys()) {
    if (!key.startsWith(prefix) || !isFree(turn, key) || isPausedFor(turn.state.tasks.get(key), session)) continue
    if (oldest === null || compareAges(turn, key, oldest) < 0) oldest = key
  }
  return oldest
}

/** Gives those of these tasks that are free to waiting requests. */
function handOut(turn: QueueTurn, keys: readonly string[]): void {
  const { waits, tasks } = turn.state
  const free = keys.filter((key) => isFree(turn, key)).sort((a, b) => compareAges(turn, a, b))
  if (waits.length === 0 || free.length === 0) return
  /** How many tasks each session has. */
  const loads = new Map<SessionId, number>()
  const loadOf = ({ session }: CommandTarget) => loads.get(session) ?? 0
  for (const { holder } of tasks.values()) if (holder) loads.set(holder.session, loadOf(holder) + 1)
  for (const key of free) {
    const task = tasks.get(key)
    const compare = (a: Wait, b: Wait) =>
      failureRank(task, a.session) - failureRank(task, b.session) || loadOf(a) - loadOf(b)
    let next: Wait | null = null
    for (const wait of waits)
      if (key.startsWith(wait.prefix) && !isPausedFor(task, wait.session) && (!next || compare(wait, next) < 0))
        next = wait
    if (!next) continue
    waits.splice(waits.indexOf(next), 1)
    loads.set(next.session, loadOf(next) + 1)
    give(turn, key, next)
  }
}

function give(turn: QueueTurn, key: string, { session, request, lease }: Wait): void {
  const { tasks } = turn.state
  const item = itemOf(turn, key) as Item
  const { pause: _, ...before }: Partial<TaskRecord> = tasks.get(key) ?? {}
  // `ended` takes back a try that has neither failed nor crashed.
  const tries = (before.tries ?? 0) + 1
  const holder = { session, request, lease, token: turn.token() }
  const task = { ...before, key, revision: item.revision, tries, holder }
  tasks.set(key, task)
  turn.answer(holder, answerOf(task, holder.token, item))
  turn.changed(key)
}

function answerOf({ key, tries }: TaskRecord, token: number, { value }: Item) {
  return { type: 'queue.taken', key, value, tries, token } as const
}

function claimsOf({ waits, tasks }: Queues, session: SessionId, { store }: MachineState): SessionClaim[] {
  const waiting = waits.flatMap(({ request, lease, ...wait }) =>
    wait.session === session ? [{ session, request, lease, answer: null }] : [],
  )
  const held = [...tasks.values()].flatMap((task) => {
    const item = store.items.get(task.key)
    if (task.holder?.session !== session) return []
    const { request, lease, token } = task.holder
    // Without the item the task is taken from its worker at the end of this entry.
    return [{ session, request, lease, answer: item ? answerOf(task, token, item) : null }]
  })
  return [...waiting, ...held].sort((a, b) => a.request - b.request)
}

function notHeld(): Failed {
  return refuse('lock-lost', 'this page does not have the task')
}

function delayTooLong(delay: number): Failed {
  return limitExceeded('delay', durationMax, `a delay is at most ${durationMax} ms, not ${delay}`)
}

function malformed(prefix: string, lease: number): Failed | null {
  if (prefix.length > storeKeyMax)
    return limitExceeded('storeKey', storeKeyMax, `the prefix of a queue has at most ${storeKeyMax} code units`)
  if (lease < 1 || lease > taskLeaseMax)
    return limitExceeded('lease', taskLeaseMax, `a lease is 1 to ${taskLeaseMax} ms, not ${lease}`)
  return null
}

const request = { session: positive, request: positive, lease: positive }

/** The tasks are sorted by key. */
const savedQueues = v.strictObject({
  waits: v.array(v.strictObject({ ...request, prefix: v.string() })),
  tasks: v.array(
    v.strictObject({
      key: v.string(),
      revision: positive,
      tries: positive,
      holder: v.nullable(v.strictObject({ ...request, token: positive, isStarted: v.exactOptional(v.literal(true)) })),
      terms: v.exactOptional(v.strictObject({ prefix: v.string(), tries: positive, delay: natural })),
      failedIn: v.exactOptional(v.array(positive)),
      pause: v.exactOptional(v.strictObject({ at: natural, index: positive, token: natural })),
    }),
  ),
  finished: v.exactOptional(
    v.array(v.strictObject({ key: v.string(), session: positive, token: positive, at: natural, index: positive })),
  ),
})

/** Throws on a state that no sequence of commands can produce. */
function checked(queues: Queues, { sessions, store }: MachineState): Queues {
  const tasks = [...queues.tasks.values()]
  if ([...queues.waits, ...tasks.flatMap(({ holder }) => holder ?? [])].some(({ session }) => !sessions.has(session)))
    throw new TypeError('a snapshot has a worker of an unknown session')
  if (tasks.some(({ key, revision }) => store.items.get(key)?.revision !== revision))
    throw new TypeError('a snapshot has the record of a task that is not in the store')
  if (tasks.some(({ tries, terms }) => !terms && tries > triesMax))
    throw new TypeError('a snapshot has a task with too many tries')
  return queues
}
