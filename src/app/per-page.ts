import { installed } from '../client/installed.js'

/** Returns a function that gives the present page its own result of `make`, always the same. */
export function perPage<T>(make: () => T): () => T {
  const made = new WeakMap<object, T>()
  return () => {
    // The list itself stands for the browser's page.
    const page = installed.at(-1) ?? installed
    if (!made.has(page)) made.set(page, make())
    return made.get(page) as T
  }
}
