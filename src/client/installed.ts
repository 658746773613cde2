import type { PageRooms } from './page-rooms.js'

/** The pages that `comity/testing` has installed. The last one stands in for the browser's page. */
export const installed: PageRooms[] = []
