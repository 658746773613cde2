/**
 * Starts the worker of a page. The code for that is loaded together with the worker's code, since a
 * page needs neither before it joins.
 */

import type { Reply } from '../contract/messages.js'
import type { LossListener } from '../shared/data-loss.js'
import { chunk } from './chunk.js'
import type { WorkerPort } from './port.js'

export type { WorkerPort } from './port.js'

export const loadStart = /* @__PURE__ */ chunk("the worker's code", 'start', () => import('./start.js'))
export const loadSource = /* @__PURE__ */ chunk("the worker's code", 'default', () => import('./worker-source.js'))
let starter: Awaited<ReturnType<typeof loadStart>> | null = null

/**
 * Begins a life in the worker that `make` returns, or in the library's own. `locks` are the browser's
 * own Web Locks. A failure names the cause and how to fix it. `needsAll`: the worker's second script
 * loads beside the first.
 */
export async function startWorker(
  locks: LockManager,
  make?: () => Worker,
  needsAll = false,
  onDataLoss?: LossListener,
): Promise<Reply<WorkerPort>> {
  // After a failure the worker asks for the script, and that load reports the cause.
  if (needsAll && !make)
    loadStart()
      .then((module) => module.loadLateSource())
      .catch(() => {})
  try {
    const [module, from] = await Promise.all([loadStart(), make ?? loadSource()])
    starter = module
    return await module.start(typeof from === 'function' ? from : from.default, locks, onDataLoss)
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error)
    return { ok: false, failure: { code: 'worker-blocked', message, details: { directive: '' } } }
  }
}

/** Loads the code that the worker has started without, so that the page needs its server no longer. */
export function completeWorker(): void {
  void starter?.completeWorkers()
}
