/** Asks a server about a room's pass, or changes it (X5). The pass is the part of a link that members can replace. */
import type { PassState } from '../../signaling/mailbox-protocol.js'
import type { MailboxError } from '../error.js'
import { targetOf } from './address.js'
import { post } from './http-post.js'

export type { PassState }

export interface PassRequest {
  /** The server's URL, in any form that the option `signaling` takes. */
  readonly url: string | URL
  /** The room's address. */
  readonly room: string
  /** The pass that the page has: 32 hex digits, or '' for the room's first link. */
  readonly token: string
  /** The new pass, 32 hex digits. Null deletes the room. Without it, the request only asks. */
  readonly next?: string | null
  /** The `proofOf` the room's secret. A change needs it while the room has no pass. */
  readonly proof?: string
}

/**
 * With `next`, `fits` means that the server has made the change, and each other state says why it has not.
 * Rejects with `MailboxError`, and with TypeError for a bad URL.
 */
export async function askForPass({ url, ...asked }: PassRequest): Promise<PassState> {
  try {
    return (await post(targetOf(url), { type: 'pass', ...asked })).head.pass ?? 'unsupported'
  } catch (error) {
    if ((error as MailboxError).reason === 'no-mailbox') return 'unsupported'
    throw error
  }
}
