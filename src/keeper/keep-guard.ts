/** Turns the errors of the app's callbacks into lines of the keeper's log. Node would end the process for them (W3). */
import { inspect } from 'node:util'
import { type Guard, setGuard } from '../client/guard.js'
import { report, tell } from '../client/observable.js'

type Log = (line: string) => void

/** A line is logged again after this long, ms, and at most so many lines within that time. Pages choose names and values. */
const repeatAfter = 60_000
const linesMax = 100
/** The longest text of an error, characters: a message and a few frames of its stack. */
const textMax = 1_000

/** The logs of this process's keepers. An error does not tell from which of them it comes. */
const logs = new Set<Log>()

const guard: Guard = {
  report(error) {
    for (const log of logs) log(`a callback or a member's message has failed, and its room goes on: ${textOf(error)}`)
  },
  result(returned) {
    if (returned instanceof Promise) returned.catch(report)
  },
  listeners(target) {
    const { addEventListener, removeEventListener } = target
    /** Each listener has one guarded function, so that it can be removed again. */
    const known = new WeakMap<object, EventListener>()
    const guarded = (listener: EventListenerOrEventListenerObject): EventListener => {
      const call: EventListener = (event) =>
        typeof listener === 'function' ? listener.call(target, event) : listener.handleEvent(event)
      const own = known.get(listener) ?? ((event) => tell(call, event))
      // Node removes the guarded function itself, when the signal of its listener aborts.
      known.set(listener, own).set(own, own)
      return own
    }
    for (const [name, method] of Object.entries({ addEventListener, removeEventListener })) {
      const value: typeof addEventListener = (type, listener, options) =>
        method.call(target, type, listener && guarded(listener), options)
      Object.defineProperty(target, name, { value, writable: true, configurable: true })
    }
  },
}

/** Guards the callbacks of all rooms of this process, until the returned function is called. */
export function guardCallbacks(log: Log): () => void {
  const own = withoutRepeats(log)
  logs.add(own)
  setGuard(guard)
  return () => {
    logs.delete(own)
    if (logs.size === 0) setGuard(undefined)
  }
}

/** The app's log, for single lines. If it throws or rejects, the console gets the line. */
export function guardLog(log: Log): Log {
  return (text) => {
    const line = text.replace(/[\p{Cc}\u2028\u2029]\s*/gu, ' ')
    const write = async (): Promise<void> => log(line)
    write().catch(() => console.warn(`comity keeper: keep.log has failed for this line: ${line}`))
  }
}

/** A log that a page cannot flood. */
export function withoutRepeats(log: Log): Log {
  const logged = new Set<string>()
  let since = 0
  return (line) => {
    if (performance.now() - since > repeatAfter) {
      logged.clear()
      since = performance.now()
    }
    if (logged.has(line) || logged.size >= linesMax) return
    logged.add(line)
    log(line)
  }
}

/** The app may throw any value. An error's stack leads to the callback. */
function textOf(thrown: unknown): string {
  return inspect(thrown).slice(0, textMax)
}
