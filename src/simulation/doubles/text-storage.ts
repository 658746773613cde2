import type { TextStorage } from '../../client/page/platform.js'
import type { Thread } from './thread.js'

/** Stands for the `localStorage` in which reducers save pending actions. */
export class SimTextStorage {
  readonly stored: Map<string, string> = new Map()

  /** The storage as the page on this thread has it. A page that has ended changes nothing. */
  of(thread: Thread): TextStorage {
    const { stored } = this
    let keys: string[] | undefined
    return {
      get length() {
        return stored.size
      },
      key: (index) => {
        keys ??= [...stored.keys()]
        return keys[index] ?? null
      },
      getItem: (key) => stored.get(key) ?? null,
      setItem: (key, value) => void (thread.isDead || stored.set(key, value)),
      removeItem: (key) => void (thread.isDead || stored.delete(key)),
    }
  }
}
