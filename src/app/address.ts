/** Which room the page's address, or an app's invite, stands for. */
import { RoomAuthError } from '../client/errors.js'
import { isBare, isTakenForRoute, lacksInvite, linkTo, loadDecoded, secretInAnchor } from './links.js'
import { inviteOf, withPassOf } from './passes.js'
import {
  allRooms,
  cleanSecret,
  findRoom,
  isSecretOf,
  type KnownRoom,
  listAsLatest,
  makeRoom,
  remember,
  tabKeyOf,
} from './rooms.js'
import { keepText, readText } from './texts.js'

/** Chooses the room, lists it as the latest, and writes its link. Rejects with `RoomAuthError` if a link was cut off. */
export async function roomOfAddress(name: string): Promise<KnownRoom> {
  // This page is about to end, and must not make a room meanwhile.
  if (loadDecoded((anchor) => !isBare(anchor) && secretInAnchor(anchor) !== undefined)) return new Promise(() => {})
  const anchor = location.hash.slice(1)
  const tabKey = tabKeyOf(name)
  const ofTab = readText('sessionStorage', tabKey)
  const linked = secretInAnchor(anchor)
  const isInvited = linked !== undefined && (await isSecretOf(name, linked))
  // A link that this browser has opened before is whole. The app has given its room another name since.
  const isLink = isInvited || (linked?.length === 40 && findRoom(linked) !== undefined)
  // In a tab that has a room, bare digits are an id of the app's own.
  if (linked !== undefined && !isLink && !(ofTab && isBare(anchor)))
    throw new RoomAuthError('the invite link in the address is incomplete, or belongs to another app', 'secret')

  let invite = isInvited ? linked : undefined
  if (anchor !== 'new') invite ??= await latestRoom(name, ofTab)
  const room = invite ? listInvite(name, invite) : await makeRoom(name)
  keepText('sessionStorage', tabKey, room.secret)

  // A router may have gone elsewhere meanwhile. An anchor with more than the invite is the app's too.
  const present = location.hash.slice(1)
  const isOnlyLink = isLink && (isBare(anchor) || /^invite/i.test(anchor) || anchor.startsWith('/'))
  if (lacksInvite(present) || (present === anchor && !isTakenForRoute(anchor) && (isOnlyLink || anchor === 'new')))
    history.replaceState(history.state, '', linkTo(room.secret))
  return room
}

/** Lists the room of an app's invite as the latest. Rejects with `RoomAuthError` if that was cut off. */
export async function roomOfInvite(name: string, invite: string): Promise<KnownRoom> {
  if (await isSecretOf(name, cleanSecret(invite))) return listInvite(name, invite)
  throw new RoomAuthError('the invite is incomplete, or belongs to another app', 'secret')
}

function listInvite(name: string, invite: string): KnownRoom {
  const room = withPassOf(listAsLatest(name, cleanSecret(invite)), invite)
  if (room.passes) remember(name, room)
  return room
}

/** A person may copy the address, so one that has the room's secret gets its present pass. A router is not told. */
export function showPassInAddress(secret: string): void {
  const invite = inviteOf(secret)
  const hash = location.hash.replace(new RegExp(`${secret}(-[\\da-f]{32})?`, 'i'), invite)
  if (invite !== secret && hash !== location.hash) history.replaceState(history.state, '', new URL(hash, location.href))
}

/** The secret of the tab's room, or else that of the browser's latest one. */
async function latestRoom(name: string, ofTab: string | null): Promise<string | undefined> {
  const secrets = allRooms().map(({ secret }) => secret)
  for (const secret of [...secrets.filter((one) => one === ofTab), ...secrets])
    if (await isSecretOf(name, secret)) return secret
  return undefined
}
