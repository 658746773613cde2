/** The limits of a server's mailboxes (X5). */

/**
 * Each is a positive integer. A refusal names its limit.
 *
 * The `reason` of the page's `MailboxError` is `too-large` for `copyBytes`, and `unreachable` for `requests`,
 * `transferBytes` and `stalledMs`. For the other limits it is `limit`.
 */
export interface MailboxLimits {
  /** The bytes of one copy. Default: 8 MiB. */
  copyBytes?: number
  /** The copies in one box. Default: 32. */
  copies?: number
  /**
   * The boxes of one room. Its pages use one, and its versions the second. Default: 2.
   *
   * A client that may enter a room can take both places before the room's first copy arrives. `deleteMailbox` frees
   * them.
   */
  roomBoxes?: number
  /**
   * The bytes of all copies. A full server still takes a copy that is no larger than those it replaces. Default: 10
   * GiB.
   *
   * Each file and folder counts as at least 4 KiB.
   */
  bytes?: number
  /**
   * A box is deleted after this long without a use, ms, and no earlier. Only the time in which the server runs counts.
   * Default: a box goes only when a full server needs its space, and after at least 365 days without a use.
   */
  unusedMs?: number
  /** The boxes that one network address may begin in a day. Default: 1,000. */
  addressBoxesPerDay?: number
  /**
   * The bytes by which one network address may let boxes grow in a day. Default: 256 MiB.
   *
   * A copy of 101 KB that replaces one of 100 KB counts 1 KB. A restart of a Node server begins the day anew.
   */
  addressBytesPerDay?: number
  /**
   * An upload is refused after this long without a byte, ms. Default: 15,000.
   *
   * The same holds for one that lags this long behind 5 KB/s. A download has four times as long for each 256 KiB.
   */
  stalledMs?: number
  /**
   * The bytes in memory of all uploads and downloads under way. One network address gets half. Default: 64 MiB.
   *
   * A further copy waits for half of `stalledMs`, and is then refused.
   */
  transferBytes?: number
  /** The requests under way. Default: 1,024. */
  requests?: number
  /** The requests under way of one network address. Default: 128, and 512 with `identify`. */
  addressRequests?: number
}

export type Limits = Readonly<Required<MailboxLimits>>

/** One day, ms. */
export const dayMs = 86_400_000
/** A full server without `unusedMs` may delete a box after this long without a use, ms. So uploads cannot push out a room in use. */
export const dispensableMs: number = 365 * dayMs
/** The longest `stalledMs`, ms. No client waits for an hour, and a timer overflows at 24 days. */
const stalledMsMax = 3_600_000

export const defaultMailboxLimits: Limits = {
  copyBytes: 8 * 2 ** 20,
  // One `put` can replace them all.
  copies: 32,
  // One to spare. With more, a single room could fill a Durable Object.
  roomBoxes: 2,
  bytes: 10 * 2 ** 30,
  unusedMs: Number.POSITIVE_INFINITY,
  // A school behind one address.
  addressBoxesPerDay: 1_000,
  // One address then needs 40 days to fill a server.
  addressBytesPerDay: 256 * 2 ** 20,
  // A page gives up after the same time.
  stalledMs: 15_000,
  transferBytes: 64 * 2 ** 20,
  requests: 1_024,
  // Two for each connection that signaling allows an address.
  addressRequests: 128,
}

/** The defaults of a server with `identify`. Each request waits for the hook there, and pages also ask for their login. */
export function withLogins(defaults: Limits): Limits {
  return { ...defaults, addressRequests: defaults.requests / 2 }
}

/** Throws TypeError for an unknown name, and RangeError for a value that is no positive integer. */
export function completeMailboxLimits(given: MailboxLimits = {}, defaults: Limits = defaultMailboxLimits): Limits {
  if (typeof given !== 'object' || given === null) throw new TypeError('mailbox.limits: expected an object')
  const limits = { ...defaults }
  for (const [name, value] of Object.entries(given)) {
    if (!Object.hasOwn(limits, name))
      throw new TypeError(`mailbox.limits.${name}: expected one of ${Object.keys(limits).join(', ')}`)
    if (value === undefined) continue
    if (!Number.isSafeInteger(value) || value <= 0)
      throw new RangeError(`mailbox.limits.${name}: expected a positive integer, got ${value}`)
    limits[name as keyof Limits] = value
  }
  if (limits.stalledMs > stalledMsMax)
    throw new RangeError(`mailbox.limits.stalledMs: expected at most ${stalledMsMax}, got ${limits.stalledMs}`)
  return limits
}
