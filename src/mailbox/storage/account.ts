/** Asks a server with `identify` for the page's login (W9). */
import type { Account } from '../../signaling/mailbox-protocol.js'
import { MailboxError } from '../error.js'
import { targetOf } from './address.js'
import { post } from './http-post.js'

export type { Account }

/** Resolves with null if the server, or a proxy before it, knows no login. Rejects with `MailboxError`. */
export async function askForAccount(
  url: string | URL,
  room: string,
  token: string | undefined,
): Promise<Account | null> {
  try {
    const { account } = (await post(targetOf(url), { type: 'login', room, token })).head
    if (account === null || isAccount(account)) return account
    throw new MailboxError('unreachable', 'expected a login from the server')
  } catch (error) {
    if (error instanceof MailboxError && error.reason === 'denied' && !error.refusal) return null
    throw error
  }
}

/** Whether an answer or a stored text has all fields of an account. */
export function isAccount(value: unknown): value is Account {
  return ['user', 'name', 'space', 'secret', 'stamp'].every((field) => typeof Object(value)[field] === 'string')
}
