// Registers the service worker of pwa.ts. index.html loads this file, so it does not depend on the main file.
import type { Room } from 'comity'

/** The longest wait for a room, ms: enough for a first visit on a slow line. A page may also open no room at all. */
const waitMax = 20_000

function register(): void {
  if (import.meta.env.MODE === 'development') return
  navigator.serviceWorker?.register(`${import.meta.env.BASE_URL}sw.js`).catch(console.warn)
}

/** The service worker downloads the whole build, so it waits until the room is ready. */
export function keepForOffline(room: Pick<Room, 'ready'>): void {
  room.ready.then(register, () => {})
}

setTimeout(register, waitMax)
