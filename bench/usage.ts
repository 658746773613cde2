/** The side of a measured server that answers `keeper-process.ts`. */
import { existsSync, readFileSync } from 'node:fs'
import process from 'node:process'

const counters = '/proc/self/io'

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
  /** The bytes that the process has written to disks. Only Linux tells them. */
  readonly written: number | null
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
      written: existsSync(counters) ? Number(/^write_bytes: (\d+)/m.exec(readFileSync(counters, 'utf8'))?.[1]) : null,
    }
    process.send?.(usage)
  }

  process.on('message', tell)
  process.on('disconnect', () => process.exit())
  tell('collect')
}
