/** The worker's side of its second script: asks the page for the text, and runs it. */

import type { WorkerNews } from '../contract/protocol.js'
import { Late } from '../shared/late.js'
import type { WorkerCode } from './worker-late.js'

/** `import()`. The page adds this function to a worker that lacks its second script (`start.ts`). */
declare const comityImport: ((url: string) => Promise<unknown>) | undefined

let hasAsked = false

export const workerCode: Late<WorkerCode> = new Late(() => {
  if (!hasAsked) self.postMessage({ comity: 'late' } satisfies WorkerNews)
  hasAsked = true
})

/** Runs a script in this worker. Rejects if a policy or the browser refuses that. Does nothing in a worker that is whole. */
export async function runScript(source: string): Promise<void> {
  if (typeof comityImport === 'undefined') return
  const url = URL.createObjectURL(new Blob([source], { type: 'text/javascript' }))
  await comityImport(url).finally(() => URL.revokeObjectURL(url))
}
