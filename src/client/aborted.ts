/** The waits on each signal. They share one listener, since Node warns of more than ten. */
const waits = new WeakMap<AbortSignal, readonly [runs: Set<() => void>, unlisten: () => void]>()

/**
 * Calls `run` when the signal aborts. Returns a function that ends this. A listener of the page can
 * stop the event before it arrives here, but not that of a dependent signal, so both are observed
 * and `run` may be called twice. It must not throw.
 */
export function whenAborted(signal: AbortSignal, run: () => void): () => void {
  const [runs, unlisten] = waits.get(signal) ?? listen(signal)
  runs.add(run)
  return () => runs.delete(run) && runs.size === 0 && unlisten()
}

function listen(signal: AbortSignal): readonly [Set<() => void>, () => void] {
  const runs = new Set<() => void>()
  const runAll = (): void => {
    for (const run of [...runs]) if (runs.has(run)) run()
  }
  const dependent = AbortSignal.any?.([signal])
  const runWeakly = callWeakly(new WeakRef(runAll))
  const unlisten = (): void => {
    waits.delete(signal)
    signal.removeEventListener('abort', runAll)
    dependent?.removeEventListener('abort', runWeakly)
  }
  signal.addEventListener('abort', runAll)
  dependent?.addEventListener('abort', runWeakly)
  waits.set(signal, [runs, unlisten])
  return [runs, unlisten]
}

/** Node never collects a dependent signal that has a listener, so that listener must not keep a room. */
function callWeakly(run: WeakRef<() => void>): () => void {
  return () => run.deref()?.()
}

/** Settles as the promise does, or rejects with the reason of the signal if that aborts first. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason)
    promise.then(resolve, reject).finally(whenAborted(signal, () => reject(signal.reason)))
  })
}

/** `AbortSignal.timeout`, which the oldest promised browsers lack. */
export function abortsAfter(ms: number): AbortSignal {
  const timeout = new AbortController()
  setTimeout(() => timeout.abort(), ms)
  return timeout.signal
}
