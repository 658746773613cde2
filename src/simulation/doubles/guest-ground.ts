/** What the doubles for guests run on: a week of nights provides it, and so does a network of `comity/testing`. */
import type { Thread } from './thread.js'
import type { World } from './world.js'

export interface GuestGround {
  readonly world: World
  /** Between two browsers, in one direction, ms. */
  readonly latency: number
  /** The number of the browser's group in the present partition. */
  groupOf(browserId: string): number
}

/** The page of a guest or of a member. */
export interface Visitor {
  readonly browserId: string
  readonly thread: Thread
}
