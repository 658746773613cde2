/** `records.js`, for a page without a bundler: `comity/records`. The `openRoom` of `comity.js` is in `app/split/index.ts`. */
import { forbidEarlyRooms } from '../app/split/early.js'

export * from '../records/index.js'

forbidEarlyRooms()
