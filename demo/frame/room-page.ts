/** Opens the room of a page, and connects what each page has around its content. */
import { type OpenRoomOptions, observePeople, openRoom } from '../../src/app/index.js'
import type { Room } from '../../src/index.js'
import { byId, messageOf, setText } from './dom.js'
import { connectFaults } from './faults.js'
import { hasServer, hideOtherHosting, signalingUrl } from './hosting.js'
import { showMembers } from './members.js'
import { takeInvitation } from './pairing/address.js'
import { connectPairing } from './pairing/connect.js'
import { claimUser, drawName } from './person.js'
import { showQrCode } from './qr-code.js'
import { appName, inviteTo, keepRoomInLinks, nameIn, privateRoomIn } from './room-link.js'
import { connectServer } from './server-switch.js'

const unreachable = hasServer
  ? 'This room cannot be reached, and this browser has no copy of it yet. It opens when the server answers, or when you pair a device that has it.'
  : 'This room cannot be reached, and this browser has no copy of it yet. It opens when you pair a device that has it.'

/** Calls `show` once the room is open. Until then, and if it fails to open, the page says why. */
export function openRoomPage(show: (room: Room) => void, words: OpenRoomOptions['words'] = {}): void {
  enter(words)
    .then((room) => {
      setText(byId('closed', HTMLElement), '')
      byId('content', HTMLElement).hidden = false
      show(room)
    })
    .catch((error: unknown) => setText(byId('closed', HTMLElement), `The room did not open: ${messageOf(error)}.`))
}

async function enter(words: OpenRoomOptions['words']): Promise<Room> {
  hideOtherHosting()
  const pairing = connectPairing(takeInvitation())
  const faults = connectFaults()
  const server = hasServer ? connectServer() : null
  keepRoomInLinks()

  const [named, linked] = [nameIn(location.hash), privateRoomIn(location.hash)]
  if (named) history.replaceState(null, '', await inviteTo(named))
  // `openRoom` follows only its own links, and none with the option `secret`.
  addEventListener(
    'hashchange',
    () => (linked || nameIn(location.hash) || privateRoomIn(location.hash)) && location.reload(),
  )
  const sayUnreachable = (): void => setText(byId('closed', HTMLElement), unreachable)
  const room: Room = await openRoom(linked?.name ?? appName, {
    bar: byId('bar', HTMLElement),
    words,
    user: await claimUser(),
    askName: drawName,
    signaling: server ? [signalingUrl, pairing.transport] : pairing.transport,
    ...(!server && { server: false }),
    ...(linked && { secret: linked.secret }),
    // No browser owns such a room. Without its server, a new one could hide the room that others have made.
    ...((named || linked) && { create: !pairing.isInvited && (server ? await server.isRunning : true) }),
    links: faults.links,
    onWaiting: ({ reason }) => reason === 'loading' || !byId('content', HTMLElement).hidden || sayUnreachable(),
  })

  showMembers(room)
  for (const part of [pairing, faults, server]) part?.follow(room)
  showLink(room)
  return room
}

function showLink(room: Room): void {
  keepRoomInLinks()
  // A first visitor has to open a second tab before there is anything to see.
  const another = byId('another', HTMLAnchorElement)
  another.search = location.search
  room.members.subscribe((members) => another.classList.toggle('primary', members.length < 2))
  observePeople(room).subscribe((people) => setText(byId('me', HTMLElement), people.get(room.user)?.name ?? ''))
  // A phone's browser gives an http page neither Web Locks nor WebCrypto.
  byId('phone', HTMLElement).hidden = !hasServer || location.protocol !== 'https:'
  showQrCode(byId('phone-code', HTMLImageElement), location.href)
}
