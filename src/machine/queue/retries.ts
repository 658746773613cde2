/** When a task that has failed is handed out again, and to which pages. */
import type { SessionId } from '../command.js'
import { backoffMax, reservedFor, retryDelay, triesMax } from './limits.js'
import type { FinishedTask, Queues, TaskRecord } from './state.js'

/** Whether the task is dead-lettered. */
export function isResting({ tries, holder, terms }: TaskRecord): boolean {
  return holder === null && tries >= (terms?.tries ?? triesMax)
}

/** The delay after the present try has failed, ms. */
export function backoffOf({ tries, terms }: TaskRecord): number {
  const first = terms?.delay ?? retryDelay
  return Math.max(first, Math.min(backoffMax, first * (1 << Math.min(tries - 1, 30))))
}

/** 0 for a session that has not failed the task. The later its failure, the higher. */
export function failureRank(task: TaskRecord | undefined, session: SessionId): number {
  return (task?.failedIn?.indexOf(session) ?? -1) + 1
}

/** Whether a pause keeps the task from this session. */
export function isPausedFor(task: TaskRecord | undefined, session: SessionId): boolean {
  return task?.pause !== undefined && (task.pause.token === 0 || failureRank(task, session) > 0)
}

/** A task that a session has, or has just finished. */
type Busy = Pick<FinishedTask, 'key' | 'session' | 'token'>

export function busyOf({ tasks, finished }: Queues): Busy[] {
  return [...finished, ...[...tasks.values()].flatMap(({ key, holder }) => (holder ? [{ key, ...holder }] : []))]
}

/**
 * The task when its pause is over. It is reserved for the other pages of its queue as long as they
 * go on taking tasks. A page that fails at once is always the first to ask, and would otherwise use
 * up all tries while the others are busy.
 */
export function afterPause({ pause, ...task }: TaskRecord, busy: readonly Busy[], now: number): TaskRecord {
  let token = 0
  for (const other of busy)
    if (task.terms && other.key.startsWith(task.terms.prefix) && failureRank(task, other.session) === 0)
      token = Math.max(token, other.token)
  return pause && token > pause.token ? { ...task, pause: { at: now + reservedFor, index: pause.index, token } } : task
}
