/** The step from one event of the world to the next. */

type Schedule = (run: () => void) => unknown

/**
 * A module of Node, also where Jest's jsdom hides Node's globals. Undefined in a browser.
 * An `import` would keep bundlers from building this code for a browser.
 */
export function nodeModule<T>(name: string): T | undefined {
  const { process } = globalThis as { process?: { getBuiltinModule?(name: string): unknown } }
  return process?.getBuiltinModule?.(name) as T | undefined
}

/** The fastest macrotask without throttling. Taken at import, before a test can fake it. */
let macrotask: Schedule | undefined =
  nodeModule<{ setImmediate: Schedule }>('node:timers')?.setImmediate ??
  (globalThis as { setImmediate?: Schedule }).setImmediate

/**
 * Resolves when no microtask is left, since a macrotask begins only then. So all consequences of an
 * event's promises happen before the next event, and the list alone decides the order.
 */
export function settled(): Promise<void> {
  macrotask ??= byMessages()
  const schedule = macrotask
  return new Promise((resolve) => schedule(resolve))
}

/** A browser has no `setImmediate`, but a message to the own port is as quick. */
function byMessages(): Schedule {
  const { port1, port2 } = new MessageChannel()
  const waiting: (() => void)[] = []
  port1.onmessage = () => waiting.shift()?.()
  return (run) => {
    waiting.push(run)
    port2.postMessage(null)
  }
}
