import type { SessionId } from '../command.js'
import type { Deadline } from '../deadline.js'
import type { CommandTarget } from '../define.js'

/**
 * The tasks themselves are in the store: a key is a task of each queue whose prefix it begins with.
 * A task without a record here is free, and was never handed out.
 */
export interface Queues {
  /** The requests that wait for a task, the oldest first. */
  readonly waits: Wait[]
  /** By key. Ends when the key is written or deleted. */
  readonly tasks: Map<string, TaskRecord>
  /** The tasks whose workers have not asked for the next one yet. Came with machine version 4. */
  finished: readonly FinishedTask[]
}

/** A task that has just ended. Until the deadline its worker still counts as busy with the queue. */
export interface FinishedTask extends Deadline {
  readonly key: string
  readonly session: SessionId
  readonly token: number
}

export interface Wait extends CommandTarget {
  readonly prefix: string
  readonly lease: number
}

export interface TaskRecord {
  readonly key: string
  /** The revision of the key that was handed out. */
  readonly revision: number
  /** The tries since then, the present one included. In machine version 3 each handout is one. */
  readonly tries: number
  /** Null while no worker has the task. */
  readonly holder: TaskHolder | null
  /** Those of the last page that started it. This and the next fields came with machine version 4. */
  readonly terms?: RetryTerms
  /** The sessions whose tries have failed, the latest last. */
  readonly failedIn?: readonly SessionId[]
  readonly pause?: Pause
}

export interface RetryTerms {
  /** The queue from which the page took the task. */
  readonly prefix: string
  /** The task is dead-lettered after so many tries. */
  readonly tries: number
  /** The delay after the first failed try, ms. */
  readonly delay: number
}

/** The time after a failed try: first a delay, and then perhaps a reservation for other pages. */
export interface Pause extends Deadline {
  /** 0 during the delay. Else the newest token that those pages had when the task was reserved. */
  readonly token: number
}

export interface TaskHolder extends CommandTarget {
  /** How long the task stays with a silent page, ms. */
  readonly lease: number
  readonly token: number
  /** The page has confirmed that it has the task. */
  readonly isStarted?: true
}
