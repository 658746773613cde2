/** The option `revocable`, and the options that it cannot go with. */

/** The options of Node's server or of Cloudflare's that matter here. */
interface Given {
  readonly revocable?: unknown
  readonly authorize?: unknown
  readonly keep?: unknown
  readonly redis?: unknown
}

/** Why `revocable` excludes each of these options. */
export const revocableConflicts = {
  authorize: "a page has one token, and the room's pass would take its place",
  keep: "a member's deletion would leave the keeper's copy",
  redis: 'the other processes would not learn of a new pass',
} as const

/** Throws TypeError if `revocable` cannot work. `hasOwnStore`: the server has a directory or a Durable Object. */
export function checkRevocable(options: Given, hasOwnStore: boolean): void {
  const { revocable = false } = options
  if (typeof revocable !== 'boolean') throw new TypeError(`revocable: expected a boolean, got ${typeof revocable}`)
  if (!revocable) return
  for (const name of ['authorize', 'keep', 'redis'] as const)
    if (options[name] !== undefined)
      throw new TypeError(`revocable: expected no ${name}, since ${revocableConflicts[name]}`)
  if (!hasOwnStore)
    throw new TypeError('revocable: expected mailbox.directory beside it, where the server stores the passes of rooms')
}
