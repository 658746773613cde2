/**
 * Opens the demo without a network. The first visit stores every file of the build, also the chunks that Comity loads later.
 * A page comes from the server while that answers, and names its scripts by their hashes, so it never runs old code then.
 */
import { clientsClaim, type WorkboxPlugin } from 'workbox-core'
import { addRoute, type PrecacheEntry, PrecacheFallbackPlugin, precache } from 'workbox-precaching'
import { registerRoute } from 'workbox-routing'
import { NetworkOnly } from 'workbox-strategies'

/** Filled in by `../build.ts`. */
declare const manifest: { readonly files: PrecacheEntry[]; readonly pages: readonly string[] }
declare function skipWaiting(): Promise<void>

/** How long a page waits for the server, s. On a network that drops packets the browser alone would wait for a minute or more. */
const networkTimeoutSeconds = 3

/** A tunnel or a proxy answers with an error page of its own while the server is stopped. */
const failOnServerError: WorkboxPlugin = {
  async fetchDidSucceed({ response }) {
    if (response.status >= 500) throw new Error(`the server answered ${response.status}`)
    // The time-out has to cover the body, since a line can go silent after the headers.
    await response.clone().arrayBuffer()
    return response
  },
}

/** Hosts serve one page as `game.html` and `game`, or as `index.html` and its folder. */
const pageOf = ({ pathname }: URL): string => pathname.replace(/(index)?\.html$/, '')

precache(manifest.files)
// The first route that matches answers, so the pages come before the stored files.
for (const page of manifest.pages) {
  const plugins = [failOnServerError, new PrecacheFallbackPlugin({ fallbackURL: page }) as WorkboxPlugin]
  const own = pageOf(new URL(page, location.href))
  registerRoute(({ url }) => pageOf(url) === own, new NetworkOnly({ networkTimeoutSeconds, plugins }))
}
addRoute()

// A new build takes over at once. Else a reload without a network would run old code on data that the new code has stored.
void skipWaiting()
clientsClaim()
