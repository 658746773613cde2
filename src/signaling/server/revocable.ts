/** The option `revocable`, and the options that it cannot go with. */

/** The options of Node's server or of Cloudflare's that matter here. */
interface Given {
  readonly revocable?: unknown
  readonly authorize?: unknown
  readonly identify?: unknown
  readonly keep?: unknown
  readonly redis?: unknown
}

/** By this key a command names the directory of its mailboxes while they are off, so that its passes still count. */
export const passDirectory: unique symbol = Symbol('passDirectory')

export interface WithPassDirectory {
  readonly [passDirectory]?: string
}

/** Why `revocable` excludes each of these options. */
export const revocableConflicts = {
  authorize: "a page has one token, and the room's pass would take its place",
  identify: 'a room with logins has no link',
  keep: "a member's deletion would leave the keeper's copy",
  redis: 'the other processes would not learn of a new pass',
} as const

/**
 * Whether members may change passes: by default wherever that can work. `hasOwnStore`: the server has a directory or a
 * Durable Object. Throws TypeError for a `revocable: true` that cannot work.
 */
export function isRevocable(options: Given, hasOwnStore: boolean): boolean {
  const { revocable } = options
  const conflict = (['authorize', 'identify', 'keep', 'redis'] as const).find((name) => options[name] !== undefined)
  if (revocable === undefined) return hasOwnStore && !conflict
  if (typeof revocable !== 'boolean') throw new TypeError(`revocable: expected a boolean, got ${typeof revocable}`)
  if (!revocable) return false
  if (conflict) throw new TypeError(`revocable: expected no ${conflict}, since ${revocableConflicts[conflict]}`)
  if (!hasOwnStore)
    throw new TypeError('revocable: expected mailbox.directory beside it, where the server stores the passes of rooms')
  return true
}
