/** Remembers the workers that this page starts, so that one can be ended as a crash would end it. */

const alive = new Set<Worker>()

class RememberedWorker extends Worker {
  constructor(url: string | URL, options?: WorkerOptions) {
    super(url, options)
    alive.add(this)
  }

  override terminate(): void {
    alive.delete(this)
    super.terminate()
  }
}

export function rememberWorkers(): void {
  globalThis.Worker = RememberedWorker
}

export function endWorkers(): void {
  for (const worker of [...alive]) worker.terminate()
}
