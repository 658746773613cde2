/** Tells why the browser has closed a database or aborted a write: it went to sleep, or the site's data was cleared (L3). */
import { openPageDatabase } from '../../../shared/page-database.js'

/** The pauses before further tries, ms. A phone that wakes up may need a second or two to start WebKit's network process. */
const pauses = [100, 400, 1_000]
/** Longest wait for one answer, ms. It takes a few, and a person is typing meanwhile. */
const answerWithin = 5_000

/**
 * Resolves with true if the page can open a database whose name ends with `ending`, and with false if there is none.
 * Undefined if the engine gives this page no database any more, and in Firefox before 126, which lists none. It creates
 * no database, since a logout may have cleared them.
 */
export async function isStillStored(
  ending: string,
  [pause, ...later]: readonly number[] = pauses,
): Promise<boolean | undefined> {
  const after = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, ms))
  try {
    return await Promise.race([opens(ending), after(answerWithin)])
  } catch {
    return pause === undefined ? undefined : after(pause).then(() => isStillStored(ending, later))
  }
}

/** The list alone proves nothing: Firefox lists a database while it clears it. An open waits for the end of that. */
async function opens(ending: string): Promise<boolean> {
  const name = (await indexedDB.databases()).find(({ name }) => name?.endsWith(ending))?.name
  if (!name) return false
  const database = await openPageDatabase(name)
  database?.close()
  return database !== undefined
}
