/** The types of limits that a program may declare. The options and `defaultSignalingLimits` have the exact ones. */
import type { KeepLimits as AllKeepLimits } from './keeping.js'
import type { SignalingLimits as AllSignalingLimits } from './limits.js'

/**
 * Requires only the members `First`, which the type had when it was first released. A program from before a later
 * member leaves it out, and a program from after it reads it as a number. No type but `any` allows both.
 */
type Growing<All, First extends keyof All> = Pick<All, First> & {
  // biome-ignore lint/suspicious/noExplicitAny: an optional number would be read as possibly undefined
  [Name in keyof Omit<All, First>]?: any
}

/** The option `keep.limits`. Each member is a number. */
export interface KeepLimits extends Growing<AllKeepLimits, 'rooms' | 'openRooms' | 'bytes' | 'lingerMs'> {}

/** The option `limits`. Each member is a number. */
export interface SignalingLimits
  extends Growing<
    AllSignalingLimits,
    | 'connections'
    | 'connectionsPerAddress'
    | 'rooms'
    | 'peersPerRoom'
    | 'messagesPerSecond'
    | 'messagesBurst'
    | 'frameBytes'
    | 'bufferedBytes'
    | 'enterMs'
    | 'pingMs'
    | 'roomIdleMs'
  > {}
