/**
 * Guards the listeners of a document or an awareness that the app has. If a listener of a `Y.Doc` throws, Yjs never
 * ends that transaction, and reports no further update. So the keeper would store nothing more.
 */
import { inspect } from 'node:util'

/** An `Observable` of the package `lib0`. */
interface Emitter {
  readonly _observers: ReadonlyMap<string, Iterable<(...values: unknown[]) => unknown>>
}

/** From now on each listener is called whatever the others do. `log` gets a sentence for each throw and rejection. */
export function guardListeners(emitter: Emitter, subject: string, log: (text: string) => void): void {
  const emit = (event: string, values: readonly unknown[]): void => {
    const failed = (thrown: unknown): void => {
      const text = thrown instanceof Error ? thrown.message : inspect(thrown)
      log(`a listener of ${JSON.stringify(event)} on ${subject} has thrown: ${text}`)
    }
    for (const listener of [...(emitter._observers.get(event) ?? [])]) {
      try {
        const result = listener(...values)
        if (result instanceof Promise) result.catch(failed)
      } catch (thrown) {
        failed(thrown)
      }
    }
  }
  Object.assign(emitter, { emit })
}
