/** The side of a measured server that answers `keeper-process.ts`. */
import process from 'node:process'

export interface Usage {
  readonly url: string
  readonly openRooms: number
  readonly openDocuments: number
  /** CPU time and monotonic time, ms. */
  readonly cpu: number
  readonly at: number
  /** Bytes, after a collection of garbage if the message was `collect`. */
  readonly resident: number
  readonly heap: number
}

/** Sends the usage now, and after each message. */
export function tellUsage(read: () => Pick<Usage, 'url' | 'openRooms' | 'openDocuments'>): void {
  function tell(message: unknown): void {
    if (message === 'collect') globalThis.gc?.()
    const [{ user, system }, { rss, heapUsed, arrayBuffers }] = [process.cpuUsage(), process.memoryUsage()]
    const usage: Usage = {
      ...read(),
      cpu: (user + system) / 1_000,
      at: performance.now(),
      resident: rss,
      heap: heapUsed + arrayBuffers,
    }
    process.send?.(usage)
  }

  process.on('message', tell)
  process.on('disconnect', () => process.exit())
  tell('collect')
}
