import { defineConfig } from 'vite'
import { compression } from 'vite-plugin-compression2'
import { VitePWA } from 'vite-plugin-pwa'

/**
 * Asks the network first, so that a reload gets a new build or a proxy's sign-in. The stored page opens if the server
 * is down, or has not sent the whole page in 3 s. Workbox copies this function's text into the service worker.
 */
async function openPage({ request }: { request: Request }): Promise<Response> {
  const stored = await caches.match('/index.html', { ignoreSearch: true })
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

export default defineConfig({
  plugins: [
    // Writes a brotli and a gzip file beside each script.
    compression({ include: /hashed\// }),
    // The service worker stores the build, and each photo that a member has seen, so that the app opens offline.
    VitePWA({
      manifest: false,
      injectRegister: false,
      showMaximumFileSizeToCacheInBytesWarning: true,
      workbox: {
        skipWaiting: true,
        clientsClaim: true,
        // Comity uses this second copy of its worker only under a policy that forbids `blob:`.
        globIgnores: ['**/worker-????????.js'],
        // Each visitor downloads what is stored. The build names a file above 20 MB, which then needs the network.
        maximumFileSizeToCacheInBytes: 20_000_000,
        // That would also delete the stored files of each app in a folder below this one.
        cleanupOutdatedCaches: false,
        directoryIndex: null,
        navigateFallback: null,
        runtimeCaching: [
          { urlPattern: ({ request, url }) => request.mode === 'navigate' && url.pathname === '/', handler: openPage },
          {
            urlPattern: /\/photos\/[\w-]+$/,
            handler: 'CacheFirst',
            // A proxy's sign-in page must not be stored as the photo.
            options: { cacheName: 'photos', fetchOptions: { mode: 'same-origin', redirect: 'error' } },
          },
        ],
      },
    }),
  ],
  // By default, Vite's development server would also serve the data folder.
  server: { fs: { allow: ['index.html', 'src', 'node_modules'] }, watch: { ignored: [`${process.cwd()}/data/**`] } },
  build: {
    // The oldest browsers that Comity runs in. Vite's default needs Safari 16.4.
    target: ['chrome100', 'firefox98', 'safari15.4', 'ios15.4'],
    outDir: 'dist/pages',
    // Browsers keep the files of this folder for good, so it must not get those of public/assets/.
    assetsDir: 'hashed',
    // The 'use client' of comity/react is for Next.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
  },
})
