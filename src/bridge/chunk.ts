/** Loads a chunk of the page's code, also after an attempt that has failed. */

/** The end of Chromium's and Firefox's error, which has the address of a bundler's chunk. WebKit's has none. */
const failedFetch = /dynamically imported module: (https?:\S+)$/

/**
 * Returns a function that loads the module by `load`, which is an `import()` of it. `name` is one of its
 * exports. The function rejects with an error whose message begins with `what` and says what to do.
 *
 * Chromium and Firefox remember a failed `import()` until the page is reloaded, and WebKit a failed preload.
 * So a later attempt asks for the same file under another address. That cannot mend a failed chunk that
 * this chunk imports (see `scripts/copies.ts`).
 */
export function chunk<T extends object>(what: string, name: keyof T, load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | null = null
  let failures = 0
  /** The address in the first `<link>` that `load` has added to the page. Vite preloads the chunk by it. */
  let preloaded: string | undefined

  async function loadAgain(error: unknown): Promise<T> {
    const address = failures > 0 && (failedFetch.exec((error as Error | null)?.message ?? '')?.[1] ?? preloaded)
    if (!address) throw error
    const url = new URL(address)
    url.searchParams.set('attempt', String(failures + 1))
    return import(/* @vite-ignore */ /* webpackIgnore: true */ url.href)
  }

  async function attempt(): Promise<T> {
    try {
      const last = globalThis.document?.head?.lastElementChild
      const loaded = load()
      preloaded ??= (last?.nextElementSibling as HTMLLinkElement | null | undefined)?.href
      const module = await loaded.catch(loadAgain)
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
