/** Which room the page's address, or an app's invite, stands for. */
import { RoomAuthError } from '../../client/errors.js'
import { keepText, readText } from '../storage.js'
import { isBarred } from './history.js'
import { type Invite, inviteIn, parseInvite } from './invite.js'
import {
  allRooms,
  findRoom,
  isSecretOf,
  type KnownRoom,
  listAsLatest,
  makeRoom,
  remember,
  tabKeyOf,
} from './known-rooms.js'
import { isBare, isTakenForRoute, lacksInvite, linkTo, loadDecoded, secretInAnchor } from './links.js'
import { inviteOf, withPassOf } from './passes.js'

/** Chooses the room, lists it as the latest, and writes its link. Rejects with `RoomAuthError` if a link was cut off. */
export async function roomOfAddress(name: string): Promise<KnownRoom> {
  // This page is about to end, and must not make a room meanwhile.
  if (loadDecoded((anchor) => !isBare(anchor) && secretInAnchor(anchor) !== undefined)) return new Promise(() => {})
  const anchor = location.hash.slice(1)
  const tabKey = tabKeyOf(name)
  const ofTab = readText('sessionStorage', tabKey)
  const linked = secretInAnchor(anchor)
  const parsed = parseInvite(linked ?? '')
  const isInvited = parsed !== undefined && (await isSecretOf(name, parsed.secret))
  // A link that this browser has opened before is whole. The app has given its room another name since.
  const isLink = isInvited || (parsed !== undefined && findRoom(parsed.secret) !== undefined)
  // In a tab that has a room, bare digits are an id of the app's own.
  if (isLink ? parsed?.isCut : linked !== undefined && !(ofTab && isBare(anchor)))
    throw new RoomAuthError('the invite link in the address is incomplete, or belongs to another app', 'secret')

  let invite: Invite | undefined = isInvited ? parsed : undefined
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
  const parsed = parseInvite(invite)
  if (parsed && isBarred(parsed.secret))
    throw new RoomAuthError('this room was removed, so Back does not open it: use its link', 'secret')
  if (parsed && !parsed.isCut && (await isSecretOf(name, parsed.secret))) return listInvite(name, parsed)
  throw new RoomAuthError('the invite is incomplete, or belongs to another app', 'secret')
}

function listInvite(name: string, { secret, pass }: Invite): KnownRoom {
  const room = withPassOf(listAsLatest(name, secret), pass)
  if (room.passes) remember(name, room)
  return room
}

/** A person may copy the address, so one that has the room's secret gets its present pass. A router is not told. */
export function showPassInAddress(secret: string): void {
  const [invite, shown] = [inviteOf(secret), inviteIn(location.hash, secret)]
  if (invite === secret || !shown || shown.isCut || shown.spelling === invite) return
  history.replaceState(history.state, '', new URL(location.hash.replace(shown.spelling, invite), location.href))
}

/** The tab's room, or else the browser's latest one. */
async function latestRoom(name: string, ofTab: string | null): Promise<Invite | undefined> {
  const secrets = allRooms().map(({ secret }) => secret)
  for (const secret of [...secrets.filter((one) => one === ofTab), ...secrets])
    if (await isSecretOf(name, secret)) return { secret, pass: '' }
  return undefined
}
