/** What the records use of their browser. The tests give each simulated tab its own. */
import { journal } from '../app/draft-journal.js'
import { isStored, keepText, keysIn, readText, writeText } from '../app/storage.js'
import { abortsAfter, whenAborted } from '../client/aborted.js'
import { browserLocks } from '../shared/browser-locks.js'
import { createTurns } from '../shared/in-turn.js'
import type { Clock } from '../shared/instant.js'
import { systemClock } from '../shared/system-clock.js'

export interface Surroundings {
  readonly clock: Clock
  /** The window. A server that renders the app has none. */
  readonly events: Pick<EventTarget, 'addEventListener'> | undefined
  /** `localStorage`. A text that it refuses stays in memory, and `isStored` is false. */
  readonly texts: {
    keys(): string[]
    read(key: string): string | null
    write(key: string, text: string | null): void
    isStored(key: string): boolean
    /** Resolves with true when the disk has the present text of that key. */
    flush(key: string): Promise<boolean>
  }
  /** Runs while no other call with that name does, in any tab. */
  exclusively<T>(name: string, run: () => Promise<T>): Promise<T>
  /** Holds that name until `signal` aborts. Resolves with false if another holder keeps it, in any tab. */
  claim(name: string, signal: AbortSignal): Promise<boolean>
}

/** A page that reloads, or a form that is opened again, lets go of its claim within this time, ms. */
const claimWithin = 300

export function ofBrowser(): Surroundings {
  const inTurn = createTurns()
  return {
    clock: systemClock,
    events: globalThis.window,
    texts: {
      keys: () => keysIn('localStorage'),
      read: (key) => readText('localStorage', key),
      write: (key, text) => void (text === null ? writeText : keepText)('localStorage', key, text as string),
      isStored: (key) => isStored('localStorage', key),
      flush: journal,
    },
    // A page without HTTPS has no such locks and no room, and its forms still save.
    exclusively: (name, run) => (browserLocks ? browserLocks.request(name, run) : inTurn(run)),
    claim: (name, signal) =>
      new Promise((resolve) => {
        const hold = (): Promise<void> => {
          resolve(true)
          return new Promise((release) => (signal.aborted ? release() : whenAborted(signal, release)))
        }
        if (!browserLocks) resolve(true)
        else browserLocks.request(name, { signal: abortsAfter(claimWithin) }, hold).catch(() => resolve(false))
      }),
  }
}

/** Calls `run` when the page is shown or gets its network back. */
export function whenWoken({ events }: Surroundings, run: () => void, signal: AbortSignal): void {
  events?.addEventListener('online', run, { signal })
  events?.addEventListener('visibilitychange', () => globalThis.document?.visibilityState === 'hidden' || run(), {
    signal,
  })
}

/** The wait after that many failures in a row, ms: from 2 s up to 30 s. */
export function pauseAfter(failures: number): number {
  return Math.min(2_000 * 1.5 ** failures, 30_000)
}
