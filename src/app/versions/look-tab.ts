/** The way into a tab that looks at a version, and out of it. A key of `sessionStorage` marks that tab, so a reload keeps it. */

export interface Look {
  readonly id: string
  /** When the version was filed, ms since 1970. */
  readonly at: number
  /** True if the tab was opened for this look, and so ends with it. */
  readonly isNewTab: boolean
}

/** Looks at the version in a new tab, or else in this one. Returns false if the storage has refused the mark. */
export function openLook(key: string, id: string, at: number): boolean {
  const mark = (isNewTab: boolean): void => sessionStorage.setItem(key, JSON.stringify({ id, at, isNewTab }))
  const unmark = (): void => sessionStorage.removeItem(key)
  try {
    mark(true)
  } catch {
    return false
  }
  // The new tab begins with a copy of this tab's `sessionStorage`.
  const tab = isInstalled() ? null : window.open(location.href)
  // A WebView has no tabs, and returns its own window.
  if (tab && tab !== window) {
    unmark()
    tab.opener = null
    return true
  }
  mark(false)
  // A person with unsaved work can refuse the reload. She then works on, and her next reload has to show the real room.
  for (const type of ['pointerdown', 'keydown']) addEventListener(type, unmark, { capture: true, once: true })
  location.reload()
  return true
}

/** A mark that cannot be read names no version, so the bar says that this is gone, and offers "Close". */
export function readLook(key: string): Look {
  try {
    const { id, at, isNewTab } = JSON.parse(sessionStorage.getItem(key) ?? '')
    if (typeof id === 'string' && Number.isFinite(at)) return { id, at, isNewTab: isNewTab === true }
  } catch {
    // Another program has written the key.
  }
  return { id: '', at: 0, isNewTab: false }
}

/** Closes a tab that was opened for the look. Any other tab loads the real room, and gets `undoId` from `takeUndo`. */
export function closeLook(key: string, { isNewTab }: Look, undoId: string | undefined): void {
  sessionStorage.removeItem(key)
  // The mark has just made room for this.
  if (undoId) sessionStorage.setItem(undoKeyOf(key), undoId)
  if (isNewTab) window.close()
  // A browser may refuse to close a tab.
  if (!window.closed) location.reload()
}

/** Returns the version that a restore has replaced during this tab's last look, once. */
export function takeUndo(key: string): string | null {
  try {
    const id = sessionStorage.getItem(undoKeyOf(key))
    sessionStorage.removeItem(undoKeyOf(key))
    return id
  } catch {
    // A tab without that storage has had no look.
    return null
  }
}

function undoKeyOf(key: string): string {
  return `${key}/undo`
}

/** An installed app would open a browser, which may have another storage, and has no way back. */
function isInstalled(): boolean {
  const modes = ['standalone', 'minimal-ui', 'fullscreen', 'window-controls-overlay']
  return modes.some((mode) => globalThis.matchMedia?.(`(display-mode: ${mode})`).matches)
}
