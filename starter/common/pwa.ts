// Lets a build open offline and be installed. src/offline.ts registers the service worker.
// Workbox copies the text of the functions below into that worker, so they can use nothing else of this file.
import type { Plugin } from 'vite'
import { VitePWA } from 'vite-plugin-pwa'

type Call = { request: Request; url: URL }

/** Each address opens the app, except `/signal`. Also leave out your server's own pages here, such as a login. */
function isPage({ request, url }: Call): boolean {
  return request.mode === 'navigate' && !/\/signal(\/|$)/.test(url.pathname)
}

/**
 * Asks the network first, so that a deploy shows at the next visit. The stored page opens if the server is down, or
 * has not sent the whole page in 3 s.
 */
async function openPage({ request }: Call): Promise<Response> {
  const stored = await caches.match('index.html', { ignoreSearch: true })
  if (!stored) return fetch(request)
  const fresh = fetch(request).then(async (response) => {
    if (response.status >= 500) return stored
    if (response.headers.get('content-type')?.includes('html')) await response.clone().arrayBuffer()
    return response
  })
  return Promise.race([
    fresh.catch(() => stored),
    new Promise<Response>((resolve) => setTimeout(resolve, 3000, stored)),
  ])
}

/** A page of a new build gets the files that the next service worker has stored, while that worker still waits. */
async function openAsset({ request, url }: Call): Promise<Response> {
  return (await caches.match(url.pathname)) ?? fetch(request)
}

/** Writes the manifest, and a service worker that stores the build. */
export function pwa(): Plugin[] {
  return VitePWA({
    injectRegister: false,
    manifest: {
      name: 'Stand-up',
      short_name: 'Stand-up',
      theme_color: '#4353d4',
      background_color: '#f4f5f8',
      icons: [
        { src: 'icon-192.png', sizes: '192x192', type: 'image/png' },
        { src: 'icon-512.png', sizes: '512x512', type: 'image/png' },
      ],
    },
    workbox: {
      // Add the files of public/ that the app needs offline.
      globPatterns: ['index.html', 'assets/**'],
      // Comity uses this second copy of its worker only under a policy that forbids `blob:`.
      globIgnores: ['**/worker-????????.js', '**/*.map'],
      // A new service worker deletes the old build's files, so it waits until no page is open.
      skipWaiting: false,
      clientsClaim: true,
      // With these three, Workbox leaves each address of the page to `openPage`.
      modifyURLPrefix: { 'index.html': 'index.html?stored' },
      directoryIndex: null,
      navigateFallback: null,
      runtimeCaching: [
        { urlPattern: isPage, handler: openPage },
        { urlPattern: ({ sameOrigin, url }) => sameOrigin && url.pathname.includes('/assets/'), handler: openAsset },
      ],
    },
  })
}
