/** Loads a chunk of the page's code, also after an attempt that has failed. */

/** The end of Chromium's and Firefox's error, which is the only place where a page learns the address of a bundler's chunk. */
const failedFetch = /dynamically imported module: (https?:\S+)$/

/**
 * Returns a function that loads the module by `load`, which is an `import()` of it. `name` is one of its
 * exports. The function rejects with an error whose message begins with `what` and says what to do.
 *
 * Chromium and Firefox remember a failed `import()` until the page is reloaded. So a later attempt asks
 * for the same file under another address. That cannot mend a failed chunk that this chunk imports
 * (see `scripts/copies.ts`). WebKit names no address, and fetches the file again by itself.
 */
export function chunk<T extends object>(what: string, name: keyof T, load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | null = null
  let failures = 0

  async function loadAgain(error: unknown): Promise<T> {
    const address = failures > 0 && failedFetch.exec((error as Error | null)?.message ?? '')?.[1]
    if (!address) throw error
    const url = new URL(address)
    url.searchParams.set('attempt', String(failures + 1))
    return import(/* @vite-ignore */ /* webpackIgnore: true */ url.href)
  }

  async function attempt(): Promise<T> {
    try {
      const module = await load().catch(loadAgain)
      // A bundler may have renamed the exports of the file.
      if (!module?.[name]) throw new Error('the file has other exports')
      return module
    } catch (error) {
      failures += 1
      loading = null
      const reason = error instanceof Error ? error.message : error
      throw new Error(
        `${what} could not be loaded (${reason}): if the network is up and it fails again, reload the page`,
      )
    }
  }

  return () => (loading ??= attempt())
}
