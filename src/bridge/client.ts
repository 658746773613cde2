/**
 * Starts the worker of a page. The code for that is loaded together with the worker's code, since a
 * page needs neither before it joins.
 */
import type { Reply } from './messages.js'
import type { WorkerPort } from './port.js'

export type { WorkerPort } from './port.js'

/**
 * Begins a life in the worker that `make` returns, or in the library's own. `locks` are the browser's
 * own Web Locks. A failure names the cause and how to fix it.
 */
export async function startWorker(locks: LockManager, make?: () => Worker): Promise<Reply<WorkerPort>> {
  try {
    const [{ start }, from] = await Promise.all([import('./start.js'), make ?? import('./worker-source.js')])
    return await start(typeof from === 'function' ? from : from.default, locks)
  } catch (error) {
    const message = `the worker's code could not be loaded: ${error instanceof Error ? error.message : error}`
    return { ok: false, failure: { code: 'worker-blocked', message, details: { directive: '' } } }
  }
}
