/** What `comity/guests` and `comity/yjs` have in common. Neither may load the other's packages for an app that lacks them. */
import { createEncoder, toUint8Array, writeVarString, writeVarUint } from 'lib0/encoding'
import { onlyColors } from './cursor-colors.js'

/** The origin of the Yjs transactions and awareness changes that come from a guest. */
export const guestOrigin = 'comity:guest'

/** The key under which a `ComityProvider` has the functions of Yjs. Registered, so that it is the same in two bundles. */
export const yjsKey: unique symbol = /* @__PURE__ */ Symbol.for('comity.yjs')

/** An awareness update that sets these states, given as JSON. Its clocks follow those in `meta`, so it is always the newest. */
export function cursorUpdateOf(
  meta: ReadonlyMap<number, { readonly clock: number }>,
  states: readonly { readonly client: number; readonly state: string }[],
): Uint8Array {
  const encoder = createEncoder()
  writeVarUint(encoder, states.length)
  for (const { client, state } of states) {
    writeVarUint(encoder, client)
    writeVarUint(encoder, (meta.get(client)?.clock ?? 0) + 1)
    writeVarString(encoder, JSON.stringify(JSON.parse(state), onlyColors))
  }
  return toUint8Array(encoder)
}

/**
 * Calls `run` while the Yjs document has none of the updates that wait for missing ones. Afterwards it has the same as
 * before, so what `run` has left pending is dropped.
 */
export function withoutPending<T>(doc: { store: { pendingStructs: unknown; pendingDs: unknown } }, run: () => T): T {
  const { pendingStructs, pendingDs } = doc.store
  Object.assign(doc.store, { pendingStructs: null, pendingDs: null })
  try {
    return run()
  } finally {
    Object.assign(doc.store, { pendingStructs, pendingDs })
  }
}
