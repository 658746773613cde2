import type { AnyRoom } from './any-room.js'

/**
 * At the page's first write, asks the browser to keep the site's storage. Chromium and Safari decide by themselves.
 * Firefox would show a prompt that the app has not chosen, so it is not asked. The Permissions API cannot tell the two
 * kinds apart, since Chromium also answers `prompt`.
 */
export function persistAtFirstWrite(room: AnyRoom): void {
  if (globalThis.CSS?.supports?.('-moz-appearance: none')) return
  const asked = new AbortController()
  room.unsaved.subscribe((count) => {
    if (count === 0) return
    asked.abort()
    void room.persist()
  }, asked)
}
