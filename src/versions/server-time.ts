/** The time by the clock of a mailbox's server, so that a wrong clock of a device neither dates nor expires a version. */
import type { MailboxParts } from '../client/page/mailbox.js'
import { MailboxError } from '../mailbox/error.js'
import { targetOf } from '../mailbox/storage/address.js'
import { silenceMax } from '../mailbox/storage/http-post.js'
import { headLine } from '../signaling/mailbox-protocol.js'

/** The page asks again when its two clocks have moved apart by this much, ms: it has slept, or its clock was set. */
const driftMax = 60_000

/**
 * The result resolves with ms since 1970, and rejects with `MailboxError`. It goes by the header `Date` of a `list`.
 * Without that header, as with an app's own storage, it goes by the page's clock.
 */
export function serverTime(peer: MailboxParts['peer']): (box: string) => Promise<number> {
  const { clock } = peer.connection
  const server = peer.platform.mailboxGround ? null : peer.joining.mailbox?.url
  /** How far the server's clock is ahead, and how far the page's two clocks were apart then, ms. */
  let known: { readonly ahead: number; readonly apart: number } | undefined

  async function ask(server: string, box: string): Promise<number> {
    const { url, ...login } = targetOf(server)
    const { keys, room, token } = peer.joining
    const body = headLine({ type: 'list', box, room: keys?.address ?? room, token: await token?.() })
    const init = { method: 'POST', credentials: 'include', referrerPolicy: 'origin', body } as const
    const response = await fetch(url, { ...init, ...login, signal: AbortSignal.timeout?.(silenceMax) })
    await response.arrayBuffer()
    return Date.parse(response.headers.get('date') ?? '') - clock.now().wall || 0
  }

  return async (box) => {
    const { wall, monotonic } = clock.now()
    const apart = wall - monotonic
    if (server && !(known && Math.abs(apart - known.apart) < driftMax)) {
      const ahead = await ask(server, box).catch((cause: unknown) => {
        throw new MailboxError('unreachable', 'the mailbox does not tell its time', { cause })
      })
      known = { ahead, apart }
    }
    return Math.round(clock.now().wall + (known?.ahead ?? 0))
  }
}
