import type { RoomKeys } from '../shared/secret.js'
import { checkMembers } from './arguments.js'
import { checkRoomName } from './options.js'
import { secretIn } from './secret.js'

/** Checks the arguments of `hasUnsentWork`, and resolves with the room's local name. */
export async function localNameFor(
  name: unknown,
  options: unknown,
  keysOf: (name: string, secret: string) => Promise<RoomKeys>,
): Promise<string> {
  checkRoomName(name)
  const secret = secretIn(checkMembers(options, 'options'))
  return secret === null ? name : (await keysOf(name, secret)).localName
}
