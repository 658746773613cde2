/** The page on which the calls of `comity/app` act: the browser's, or the one that `comity/testing` has installed. */
import { installed, join } from '../client/join.js'
import type { PageRooms } from '../client/page-rooms.js'

export type Page = Pick<PageRooms, 'join'>

const ofBrowser = { join } as Page

export function presentPage(): Page {
  return installed.at(-1) ?? ofBrowser
}

/** True for a page of `comity/testing`, which has no real server. */
export function isTestPage(): boolean {
  return presentPage() !== ofBrowser
}

/** The options of `join` for a room that no person looks at. */
export const quietly = { until: 'local', warnOfUnsaved: false, linger: 0, onWaiting(): void {} } as const
