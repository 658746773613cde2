import { deletedMessage } from '../../shared/keeper.js'
import type { Authorize, AuthorizeRequest } from '../public.js'
import { hasStamp, type Logins, noLoginMessage, noStampMessage } from './logins.js'
import type { SignalingService } from './service.js'
import { refusedTokenMessage } from './users.js'

/**
 * A client may use a room's mailbox if it may enter that room as a member (X5). Resolves with null then, or else with
 * the sentence that refuses it. Rejects if a hook or Redis fails.
 */
export async function admitToMailbox(
  { users, keeper }: Pick<SignalingService, 'users' | 'keeper'>,
  authorize: Authorize | undefined,
  request: AuthorizeRequest,
  room: string,
): Promise<string | null> {
  if (keeper?.isDeleted(room)) return deletedMessage
  if (!authorize) return null
  if (!users) return (await authorize(request, room)) === true ? null : refusedTokenMessage
  const verdict = await users.judge(request, room, authorize)
  return typeof verdict === 'string' ? verdict : null
}

/** The same for a server with `identify`. */
export async function admitByLogin(logins: Logins, request: AuthorizeRequest, room: string): Promise<string | null> {
  if (!hasStamp(request.token)) return noStampMessage
  return (await logins.userAt(request, room)) === null ? noLoginMessage : null
}
