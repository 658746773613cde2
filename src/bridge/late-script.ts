/** The text of the worker's second script, which a page loads once. */
import { chunk } from './chunk.js'

/** The waits after a failed load, ms: they double from the first to the last, which is short beside a session. */
const retryFirst = 500
const retryMax = 8_000

const load = chunk("the rest of the worker's code", 'default', () => import('./late-worker-source.js'))
const listeners = new Set<(source: string) => void>()
let source: string | null = null
/** True once a room has been joined, or has needed the text. */
let isWanted = false
let isLoading = false

/** Null until the text has been loaded. */
export function lateSource(): string | null {
  return source
}

/** Makes one attempt. Rejects with an error that says what to do. */
export async function loadLateSource(): Promise<string> {
  source ??= (await load()).default
  for (const listener of listeners) listener(source)
  listeners.clear()
  return source
}

/** Calls the listener once with the text, unless `signal` is aborted before. */
export function whenLateSource(listener: (source: string) => void, signal: AbortSignal): void {
  listeners.add(listener)
  signal.addEventListener('abort', () => listeners.delete(listener))
  if (isWanted || source) void completeWorkers()
}

/** Loads the text if a worker lacks it, and tries again for as long as one does. */
export async function completeWorkers(): Promise<void> {
  isWanted = true
  if (isLoading) return
  isLoading = true
  for (let wait = retryFirst; listeners.size > 0; wait = Math.min(2 * wait, retryMax)) {
    await loadLateSource().catch(({ message }: Error) => {
      if (wait === retryFirst)
        console.warn(`comity: ${message}. Variables, presence, channels, backups, merges and relays wait for it`)
      return new Promise((resolve) => setTimeout(resolve, wait))
    })
  }
  isLoading = false
}
