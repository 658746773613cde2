import type { Scope } from './scope.js'

/** What each view of holders, parties and leaders says about its own age. */
export interface Liveness {
  /**
   * True while the room has a quorum and this peer has caught up with it. False: the view is the
   * last known state, which can be hours old. Subscribers hear of each change, except at `leave()`.
   * Offline, the view of an edit's lock is live while another tab of this browser holds it.
   *
   * Each view of a room has it. It is not enumerable, so a spread, JSON and `toEqual` leave it out.
   *
   * A guest does not get it either, and reads the `status` of its visit instead.
   */
  readonly isLive?: boolean
}

/** Gives the view its `isLive`: what the host has said, until the handle is left. Returns the same object. */
export function withLiveness<T extends object>(view: T, scope: Scope, isLive: boolean = false): T & Liveness {
  return Object.defineProperty(view, 'isLive', { get: () => isLive && !scope.isLeft })
}
