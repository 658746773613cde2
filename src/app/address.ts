/** Which room the page's address stands for. The secret follows the `#`, which a browser sends to no server. */
import { RoomAuthError } from '../client/errors.js'
import { createSecret } from '../client/secret.js'
import { allRooms, cleanSecret, findRoom, isSecretOf, type KnownRoom, remember } from './rooms.js'
import { readText, writeText } from './texts.js'

/**
 * The secret in the part of a link after its `#`, whole or not. Undefined for any other anchor. Links of the starters
 * up to 0.13.0 have the bare secret, and 16 hex digits are more than an anchor such as `#face` or `#2027` has.
 */
export function secretInAnchor(anchor: string): string | undefined {
  return /^invite(?:=|%3D)(.*)/i.exec(anchor)?.[1] ?? /^[\da-f]{16}.*/i.exec(anchor)?.[0]
}

export function linkTo(secret: string): string {
  return new URL(`#invite=${secret}`, location.href).href
}

/** Chooses the room, lists it as the latest, and writes its link. Rejects with `RoomAuthError` if a link was cut off. */
export async function roomOfAddress(name: string): Promise<KnownRoom> {
  const anchor = location.hash.slice(1)
  const linked = secretInAnchor(anchor)
  const tabKey = `comity:room/${name}`
  const isInvited = linked !== undefined && (await isSecretOf(name, linked))
  // A link that this browser has opened before is whole. The app has given its room another name since.
  if (linked !== undefined && !isInvited && !(linked.length === 40 && findRoom(linked)))
    throw new RoomAuthError('the invite link in the address is incomplete, or belongs to another app', 'secret')

  let secret = isInvited ? cleanSecret(linked) : undefined
  if (anchor !== 'new') secret ??= await latestRoom(name, readText('sessionStorage', tabKey))
  const isOwn = secret === undefined
  secret ??= await createSecret(name)

  const now = Date.now()
  const known = findRoom(secret) ?? { secret, title: '', isOwn, openedAt: now }
  const room = { firstOpenedAt: known.openedAt, ...known, openedAt: now }
  remember(name, room)
  writeText('sessionStorage', tabKey, secret)
  if (anchor === '' || anchor === 'new' || linked !== undefined) history.replaceState(history.state, '', linkTo(secret))
  return room
}

/** The secret of the tab's room, or else that of the browser's latest one. */
async function latestRoom(name: string, ofTab: string | null): Promise<string | undefined> {
  const secrets = allRooms().map(({ secret }) => secret)
  for (const secret of [...secrets.filter((one) => one === ofTab), ...secrets])
    if (await isSecretOf(name, secret)) return secret
  return undefined
}

/** A pasted link changes only the anchor, which loads nothing. So the page reloads if that stands for another room. */
export function followLinks(present: () => string | undefined, signal: AbortSignal): void {
  const look = (): void => {
    const anchor = location.hash.slice(1)
    const linked = secretInAnchor(anchor)
    if (anchor === 'new' || (linked !== undefined && cleanSecret(linked) !== present())) location.reload()
  }
  addEventListener('hashchange', look, { signal })
}
