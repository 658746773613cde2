/**
 * Takes a task from a queue whose prefix ends in a letter or a digit. The machine hands out by prefix, and the tasks that
 * 0.15.0 pushes share theirs with the app's other keys (`shared/task-keys.ts`). So the page asks for each by its whole key.
 */
import type { QueueRecord } from '../machine/queue/view.js'
import { isTaskOf, taskPrefixOf } from '../shared/task-keys.js'
import { unlessAborted } from './aborted.js'
import { whileInRoom } from './holds/loop.js'
import type { Loadable } from './observable.js'
import type { Scope } from './scope.js'
import type { WaitBounds } from './wait.js'

interface Granted {
  readonly key: string
  giveBack(): void
}

/** Asks the machine for the oldest free key with this prefix. `queued` is called if there is none at present. */
export type Ask<T> = (prefix: string, bounds: WaitBounds, queued: () => void) => Promise<T>

/** Resolves with the oldest free task of the queue, and rejects as `ask` does. */
export function takeOwn<T extends Granted>(scope: Scope, queue: string, bounds: WaitBounds, ask: Ask<T>): Promise<T> {
  return whileInRoom(scope, bounds.signal, async ({ signal }) => {
    const consistency = scope.connection.status?.phase === 'ready' ? 'local' : 'linearizable'
    const read = scope.view<QueueRecord>('queue', queue, consistency, bounds.whenNoQuorum)
    let { unmarked = [] } = await unlessAborted(read, signal)
    /** The keys that other calls of this page ask for. */
    const asked = scope.once('asked tasks', () => new Set<string>())

    /** Resolves with null if the request waits while the queue has a task elsewhere. */
    const takeWith = (key: string | undefined) =>
      whileInRoom(scope, signal, async (stop): Promise<T | null> => {
        const follow = (now: readonly string[]): void => {
          unmarked = now
          if (key === undefined ? now.length > 0 : !now.includes(key)) stop.abort(now)
        }
        const queued = (): void => void observeUnmarked(scope, queue).subscribe(follow, { signal: stop.signal })
        /** A key that continues the key of a task is held meanwhile, or the machine would hand it out again. */
        const others: T[] = []
        try {
          for (;;) {
            const task = await ask(key ?? taskPrefixOf(queue), { ...bounds, signal: stop.signal }, queued)
            if (isTaskOf(queue)(task.key)) return task
            others.push(task)
          }
        } catch (error) {
          if (error === unmarked) return null
          throw error
        } finally {
          stop.abort()
          for (const other of others) other.giveBack()
        }
      })

    for (;;) {
      const key = unmarked.find((key) => !asked.has(key)) ?? unmarked[0]
      if (key !== undefined) asked.add(key)
      const task = await takeWith(key).finally(() => asked.delete(key as string))
      if (task) return task
    }
  })
}

/** One watch for all waiting calls of a queue. */
function observeUnmarked(scope: Scope, queue: string): Loadable<readonly string[]> {
  return scope.observe<readonly string[]>(`unmarked tasks ${queue}`, [], (value) =>
    scope.connection.watch({ type: 'part', primitive: 'queue', name: queue }, (told) => {
      if (told.type === 'part') value.set((told.view as QueueRecord).unmarked ?? [])
    }),
  )
}
