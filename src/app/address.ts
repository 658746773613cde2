/** Which room the page's address, or an app's invite, stands for. */
import { RoomAuthError } from '../client/errors.js'
import { isBare, isTakenForRoute, lacksInvite, linkTo, loadDecoded, secretInAnchor } from './links.js'
import { allRooms, cleanSecret, findRoom, isSecretOf, type KnownRoom, listAsLatest, makeRoom } from './rooms.js'
import { keepText, readText } from './texts.js'

/** Chooses the room, lists it as the latest, and writes its link. Rejects with `RoomAuthError` if a link was cut off. */
export async function roomOfAddress(name: string): Promise<KnownRoom> {
  // This page is about to end, and must not make a room meanwhile.
  if (loadDecoded((anchor) => !isBare(anchor) && secretInAnchor(anchor) !== undefined)) return new Promise(() => {})
  const anchor = location.hash.slice(1)
  const tabKey = `comity:room/${name}`
  const ofTab = readText('sessionStorage', tabKey)
  const linked = secretInAnchor(anchor)
  const isInvited = linked !== undefined && (await isSecretOf(name, linked))
  // A link that this browser has opened before is whole. The app has given its room another name since.
  const isLink = isInvited || (linked?.length === 40 && findRoom(linked) !== undefined)
  // In a tab that has a room, bare digits are an id of the app's own.
  if (linked !== undefined && !isLink && !(ofTab && isBare(anchor)))
    throw new RoomAuthError('the invite link in the address is incomplete, or belongs to another app', 'secret')

  let secret = isInvited ? cleanSecret(linked) : undefined
  if (anchor !== 'new') secret ??= await latestRoom(name, ofTab)
  const room = secret ? listAsLatest(name, secret) : await makeRoom(name)
  keepText('sessionStorage', tabKey, room.secret)

  // A router may have gone elsewhere meanwhile. An anchor with more than the invite is the app's too.
  const present = location.hash.slice(1)
  const isOnlyLink = isLink && (isBare(anchor) || /^invite/i.test(anchor) || anchor.startsWith('/'))
  if (lacksInvite(present) || (present === anchor && !isTakenForRoute(anchor) && (isOnlyLink || anchor === 'new')))
    history.replaceState(history.state, '', linkTo(room.secret))
  return room
}

/** Lists the room of an app's invite as the latest. Rejects with `RoomAuthError` if that was cut off. */
export async function roomOfInvite(name: string, secret: string): Promise<KnownRoom> {
  if (await isSecretOf(name, secret)) return listAsLatest(name, secret)
  throw new RoomAuthError('the invite is incomplete, or belongs to another app', 'secret')
}

/** The secret of the tab's room, or else that of the browser's latest one. */
async function latestRoom(name: string, ofTab: string | null): Promise<string | undefined> {
  const secrets = allRooms().map(({ secret }) => secret)
  for (const secret of [...secrets.filter((one) => one === ofTab), ...secrets])
    if (await isSecretOf(name, secret)) return secret
  return undefined
}
