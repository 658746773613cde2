/**
 * Calls `run` when the signal aborts. Returns a function that ends this. A listener of the page can
 * stop the event before it arrives here, but not that of a dependent signal, so both are observed
 * and `run` may be called twice.
 */
export function whenAborted(signal: AbortSignal, run: () => void): () => void {
  const dependent = AbortSignal.any?.([signal])
  const runWeakly = callWeakly(new WeakRef(run))
  signal.addEventListener('abort', run)
  dependent?.addEventListener('abort', runWeakly)
  return () => {
    signal.removeEventListener('abort', run)
    dependent?.removeEventListener('abort', runWeakly)
  }
}

/** Node never collects a dependent signal that has a listener, so that listener must not keep a room. */
function callWeakly(run: WeakRef<() => void>): () => void {
  return () => run.deref()?.()
}
