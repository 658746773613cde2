/** For tests with real sockets and disks in which a peer waits for one of its own timers. */
import { onTestFinished, vi } from 'vitest'

/** The clocks advance by this much for each real millisecond of a hurry, ms. To sockets and disks that is a busy machine. */
const hurryStep = 10
/** The clocks advance in such steps at other times, ms: far below the peers' shortest timer. */
const ordinaryStep = 2

const real = { setInterval, clearInterval }

/** Lets time pass quickly until the promise has settled, and settles as it does. */
export type Hurry = <T>(awaited: Promise<T>) => Promise<T>

/**
 * Replaces the timers and clocks of this process until the test has ended. They keep the real pace except in a hurry.
 * Call it before the test starts a server or a peer. `vitest.config.ts` gives such a file a process of its own.
 */
export function useQuickTime(): Hurry {
  vi.useFakeTimers({
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
    shouldAdvanceTime: true,
    advanceTimeDelta: ordinaryStep,
    shouldClearNativeTimers: true,
  })
  const hurries = new Set<NodeJS.Timeout>()
  onTestFinished(() => {
    for (const timer of hurries) real.clearInterval(timer)
    vi.useRealTimers()
  })
  // No timer runs between the end of `awaited` and the caller's next line, which may add a listener.
  return (awaited) => {
    const timer = real.setInterval(() => vi.advanceTimersByTime(hurryStep), 1)
    hurries.add(timer)
    return awaited.finally(() => real.clearInterval(timer))
  }
}
