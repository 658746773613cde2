/** `records.js`, for a page without a bundler: `comity/records`, and as a script tag the forms that a server renders. */
import { forbidEarlyRooms } from '../app/split/early.js'
import { openRoom } from '../app/split/index.js'
import { startPages } from '../pages/index.js'

export * from '../records/index.js'

forbidEarlyRooms()
startPages(import.meta.url, openRoom)
