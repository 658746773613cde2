/** `comity.js`, for a page without a bundler: `comity/app`, `comity/forms` and `comity`. See docs/reference/deployment.md. */
import { allowEarlyRooms } from '../app/split/early.js'
import { loadRest, rest } from '../app/split/load.js'
import type * as Core from '../index.js'

export * from '../app/split/index.js'
export * from '../client/errors.js'
export { createSecret, roomAddress } from '../client/secret.js'
export { editKey } from '../client/store/edit.js'
export { createFence } from '../client/store/fence.js'
export { asStore } from '../client/svelte-store.js'
export { bind } from '../forms/index.js'

allowEarlyRooms()

/** As in `comity`. The first call loads the code of a peer, and rejects if that fails. */
export const join: typeof Core.join = async (room, options) => (rest ?? (await loadRest())).join(room, options)

/** As in `comity`. The first call loads the code of a peer, and rejects if that fails. */
export const forget: typeof Core.forget = async (room, options) => (rest ?? (await loadRest())).forget(room, options)
