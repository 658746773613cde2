/** Opens a login's room anew for the page's records, whenever their account is back. */
import { unlessAborted } from '../../client/aborted.js'
import { writesOf } from '../../client/entry-peer.js'
import type { AnyRoom } from '../any-room.js'
import type { Visit } from '../visit.js'
import type { PageLogin } from './page-login.js'
import { isSamePerson } from './row.js'

/** A server may refuse the room while it names the account. The pause before the next try then grows between these, ms. */
const [pauseMin, pauseMax] = [1_000, 30_000]

/** Gives the page's present visit of the room, or a new one, and keeps it until `signal` aborts. */
export type Reopen = (signal: AbortSignal) => Visit

interface Keeping {
  readonly reopen: Reopen
  /** Gets the visit's own handle, so that the page can tell whether the app works with its handles. */
  enter(room: AnyRoom): void
  readonly signal: AbortSignal
}

/** Runs until `signal` aborts, or a room fails to open, which the bar tells. Never rejects. */
export async function keepOpen(first: Visit, login: PageLogin, { reopen, enter, signal }: Keeping): Promise<void> {
  const until = <T>(promise: Promise<T>): Promise<T> => unlessAborted(promise, signal)
  let [visit, use, pause] = [first, new AbortController(), 0]
  let isStale = false
  login.follow(signal)
  try {
    for (; ; pause = Math.min(pauseMax, 2 * pause || pauseMin)) {
      const openedAt = performance.now()
      await until(Promise.race([visit.lost, visit.entered]))
      // The login can change again while a visit begins.
      if (!visit.isEntering && isSamePerson(await visit.login?.known, await login.known)) {
        if (isStale) visit.offerReload()
        enter(visit.room as AnyRoom)
        await until(visit.lost)
        isStale ||= [...visit.handles.keys()].some(isInUse)
      } else use.abort()
      if (performance.now() - openedAt > 2 * pauseMax) pause = 0
      login.refused()
      await until(new Promise((resolve) => setTimeout(resolve, pause)))
      await until(whenOwn(login))
      const last = use
      use = new AbortController()
      visit = reopen(use.signal)
      first.successor = visit
      last.abort()
    }
  } catch {
    if (signal.aborted) use.abort()
  }
}

/** A handle that a logout has left is one that the app has given up. */
function isInUse(handle: AnyRoom): boolean {
  return handle.status !== 'left' && writesOf(handle).scope.isUsed
}

async function whenOwn({ standing }: PageLogin): Promise<void> {
  for await (const one of standing) if (one === 'own') return
}
