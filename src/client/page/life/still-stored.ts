/** Tells why the browser has closed a database: WebKit's network process has ended, or the site's data was cleared (L3). */

/** The pauses before further tries, ms. A phone that wakes up may need a second or two to start that process. */
const pauses = [100, 400, 1_000]
/** Longest wait for one answer, ms. It takes a few, and a person is typing meanwhile. */
const answerWithin = 5_000

/**
 * Resolves with true if the page can open a database whose name ends with `ending`. False if there is none, if the engine
 * gives this page no database any more, and in Firefox before 126, which lists none. It creates no database, since a
 * logout may have cleared them.
 */
export async function isStillStored(ending: string, [pause, ...later]: readonly number[] = pauses): Promise<boolean> {
  const after = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, ms))
  try {
    const all = await Promise.race([indexedDB.databases?.(), after(answerWithin)])
    return Boolean(all?.some(({ name }) => name?.endsWith(ending)))
  } catch {
    return pause !== undefined && after(pause).then(() => isStillStored(ending, later))
  }
}
