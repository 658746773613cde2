import type { Room } from 'comity'

/** Registers the service worker of pwa.ts. It downloads the whole build, so it waits until the room is ready. */
export function keepForOffline(room: Room): void {
  if (import.meta.env.MODE === 'development') return
  room.ready.then(() => navigator.serviceWorker?.register(`${import.meta.env.BASE_URL}sw.js`)).catch(console.warn)
}
