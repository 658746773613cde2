/** The code of guests and of their members, today's or a release's. */
import { importRelease } from '../../bench/release.js'
import { createSecret } from '../../src/client/secret.js'
import { visitOn } from '../../src/guests/guest/visit.js'
import { serveGuests } from '../../src/guests/index.js'
import { type GuestPlatform, installed } from '../../src/guests/platform.js'
import { replicate } from '../../src/reducer/index.js'
import { createNetwork, type TestNetwork, type TestPage } from '../../src/testing/index.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import type { Release } from './builds.js'

export const today = {
  createSecret,
  visitOn,
  serveGuests,
  installed,
  replicate,
  createNetwork,
  ComityProvider,
  GuestProvider,
}

export type GuestsCode = typeof today

/**
 * The types are today's, so use only what the release has. It has error classes of its own: compare `name` and `reason`.
 * Rejects if git lacks the release's commit, so guard the test with `isInHistory`.
 */
export function loadGuestsCode(release: Release): Promise<GuestsCode> {
  const entries = ['guests', 'reducer', 'testing', 'yjs'].map((name) => `src/${name}/index.ts`)
  return importRelease(release, [
    ...entries,
    'src/client/secret.ts',
    'src/guests/guest/visit.ts',
    'src/guests/platform.ts',
  ])
}

/** The sockets, channels and storage of a page, for the `visitOn` of any code. `code` has made the page's network. */
export function platformOf(code: GuestsCode, page: TestPage): GuestPlatform {
  const installation = page.install()
  const platform = code.installed.at(-1) as GuestPlatform
  installation.dispose()
  return platform
}

/** Lets virtual time pass until the promise has settled. Rejects after a virtual minute. */
export async function soon<T>(network: TestNetwork, promise: Promise<T>): Promise<T> {
  let isSettled = false
  promise.finally(() => (isSettled = true)).catch(() => {})
  for (let waited = 0; !isSettled; waited += 50) {
    if (waited > 60_000) throw new Error('the call has not settled within a virtual minute')
    await network.advance(50)
  }
  return promise
}
