/** What the doubles for guests run on: a week of nights provides it, and so does a network of `comity/testing`. */
import type { SimInternet } from './internet.js'
import type { Thread } from './thread.js'
import type { World } from './world.js'

export interface GuestGround {
  readonly world: World
  /** Between two browsers, in one direction, ms. */
  readonly latency: number
  /** Absent if the server is always in reach. */
  readonly internet?: SimInternet
  /** Is equal for browsers that reach each other. */
  groupOf(browserId: string): number | string
}

/** The page of a guest or of a member. */
export interface Visitor {
  readonly browserId: string
  readonly thread: Thread
}
