/** The keys that a page's forms show. `comity/forms` knows their controls, and a merge and its question need them (N13). */
import { peerOf } from '../../client/entry-peer.js'
import type { Controls } from '../../shared/controls.js'
import type { AnyRoom } from '../any-room.js'

export interface ShownKey {
  readonly kinds: Controls
  /** True while the person is changing the key, or its controls show a text that the room lacks. */
  readonly isChanging: boolean
}

/** The bar and the app have a handle each, and the handles of one room have one peer. */
const byPeer = /* @__PURE__ */ new WeakMap<object, Map<string, Set<ShownKey>>>()

/** Returns a function that takes it back. */
export function showKey(room: AnyRoom, key: string, shown: ShownKey): () => void {
  const keys = byPeer.get(peerOf(room)) ?? new Map<string, Set<ShownKey>>()
  const all = keys.get(key) ?? new Set()
  byPeer.set(peerOf(room), keys.set(key, all.add(shown)))
  return () => void (all.delete(shown) && all.size === 0 && keys.delete(key))
}

/** One for each form that shows the key. */
export function formsOf(room: AnyRoom, key: string): ShownKey[] {
  return [...(byPeer.get(peerOf(room))?.get(key) ?? [])]
}

/** The controls in which this browser has last changed the key, and in their place those that the page shows now. */
export function controlsOf(room: AnyRoom, key: string): Controls {
  const all = [...peerOf(room).unmerged.controlsOf(key), ...formsOf(room, key).flatMap(({ kinds }) => kinds)]
  return [...new Map(all.map((control) => [control.member, control])).values()]
}
