import { defineConfig } from 'vite'
import { VitePWA } from 'vite-plugin-pwa'

export default defineConfig({
  // The service worker stores the whole build, and each photo that a member has seen, so that the app opens offline.
  plugins: [
    VitePWA({
      manifest: false,
      injectRegister: false,
      workbox: {
        clientsClaim: true,
        navigateFallbackDenylist: [/^\/api\//],
        runtimeCaching: [{ urlPattern: /\/photos\/[\w-]+$/, handler: 'CacheFirst', options: { cacheName: 'photos' } }],
      },
    }),
  ],
  // By default, Vite's development server would also serve the data folder.
  server: { fs: { allow: ['index.html', 'src', 'node_modules'] }, watch: { ignored: [`${process.cwd()}/data/**`] } },
  // The 'use client' of comity/react is for Next.
  build: { outDir: 'dist/pages', rolldownOptions: { checks: { moduleLevelDirective: false } } },
})
