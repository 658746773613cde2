/** Loads the later chunk of `comity/app`. */
import { chunk } from '../../bridge/chunk.js'
import { prefetchBehind } from '../../client/page/downloads.js'

export type Rest = typeof import('./rest.js')

/** The pause after a failed load, ms. */
const againAfter = 2_000

const load = /* @__PURE__ */ chunk('the rest of comity/app', 'openRoom', () => import('./rest.js'))

/** Set once it has come. */
export let rest: Rest | undefined

/** Rejects with an error that says what to do. `withWorker`: also begins the downloads that a room with a server waits for. */
export async function loadRest(withWorker = false): Promise<Rest> {
  const loading = load()
  if (withWorker) prefetchBehind()
  rest = await loading
  return rest
}

/** A person may be typing, so this never gives up. `onFailure` hears of each failed load. */
export async function loadPatiently(onFailure: (error: unknown) => void): Promise<Rest> {
  for (;;) {
    try {
      return await loadRest(true)
    } catch (error) {
      onFailure(error)
      await new Promise((resolve) => setTimeout(resolve, againAfter))
    }
  }
}
