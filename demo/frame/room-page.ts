/** What every page of the demo has around its own content: the room, and the parts that show it, share its link and break it. */
import { join, type Room, type RoomStatus } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { agreeOnColors } from './colors.js'
import { showDelivery } from './delivery.js'
import { byId } from './dom.js'
import { enterByLink } from './entrance.js'
import { EventLog } from './event-log.js'
import { connectFaults, connectLinksSwitch, SignalingSwitch } from './faults.js'
import { hasServer, signalingUrl } from './hosting.js'
import { MemberNews } from './member-news.js'
import { takeInvitation } from './pairing/address.js'
import { Devices } from './pairing/devices.js'
import { Panel } from './panel.js'
import { chip, claimPerson, Directory, type Person, userOf } from './person.js'
import { connectRecovery, decideWithoutServer } from './recovery.js'
import { type Describe, listUnmerged, tellOfResets } from './reset-notice.js'
import { roomBehind } from './room-link.js'
import { StatusLine } from './status-line.js'
import { rememberWorkers } from './workers.js'

export interface RoomPage {
  readonly room: Room<Person>
  readonly isPrivate: boolean
  readonly self: Person
  readonly directory: Directory
  readonly log: EventLog
  readonly panel: Panel
  readonly status: StatusLine
}

export interface Content {
  /** Put before the names of its rooms, so that each page has rooms of its own. */
  readonly rooms: string
  /** Puts the page's own content there. Returns what saves and releases all that this page edits. */
  readonly show: (page: RoomPage) => () => Promise<unknown>
  /** Called when the name or the colour of a member has changed. */
  readonly render: () => void
  /** Names what a merge has not carried over. Without it the content shows `room.unmerged` itself. */
  readonly describe?: Describe
  /** For a static host, which has no mailbox. `continue`: a call that waits for a majority makes the room go on without one. Default: the person is asked. */
  readonly partition?: 'pause' | 'continue'
  /** What it means for the person that the room has no majority, in a sentence. */
  readonly pause: string
  /** False: the person can go on without one. */
  readonly needsMajority?: boolean
  /** Each tab's person is a user of its own. Default: the browser is the user. */
  readonly countsPeople?: boolean
}

/** Joins the room that the address names. A failure is shown in the status line. */
export async function openRoomPage(content: Content): Promise<void> {
  const { rooms, show, render, describe, pause, needsMajority = true } = content
  const partition = hasServer ? 'reopen' : (content.partition ?? 'pause')
  rememberWorkers()
  connectSkipLink()
  const invitation = takeInvitation()
  byId('another', HTMLAnchorElement).href = location.href
  const link = await enterByLink()
  if (link === null) return

  const status = new StatusLine(pause, needsMajority, partition === 'continue')
  const directory = new Directory()
  const log = new EventLog(directory)
  const server = hasServer ? new SignalingSwitch(log, status) : null
  if (!server) status.hint('Pair a device that has it.')
  const devices = new Devices(log, status)
  const links = connectLinksSwitch()
  const self = await claimPerson()
  const showSelf = (peerId: string) => {
    directory.setSelf(peerId, self)
    byId('me', HTMLElement).replaceChildren(chip(directory.show(peerId)))
  }
  showSelf('')

  let room: Room<Person>
  try {
    const { name, ...secret } = await roomBehind(link, rooms)
    // 'local': the page shows the room from the first moment, also while the room has no majority.
    room = await join<Person>(name, {
      ...secret,
      signaling: hasServer ? [signalingUrl, devices.transport] : devices.transport,
      // The inviter has the room.
      create: invitation === null,
      links,
      state: self,
      ...(content.countsPeople && { user: userOf(self) }),
      until: 'local',
      partition,
      ...(hasServer && { mailbox: mailbox(signalingUrl) }),
      onWaiting: (why) => status.wait(why),
    })
  } catch (error) {
    status.fail(error)
    return
  }
  showSelf(room.peerId)
  room.addEventListener('identitychange', ({ detail }) => showSelf(detail.peerId))
  status.follow(room, directory)
  showDelivery(room)
  const panel = new Panel(room, directory)
  const finish = show({ room, isPrivate: link.secret !== null, self, directory, log, panel, status })
  agreeOnColors(room, directory, () => {
    showSelf(room.peerId)
    panel.showMembers()
    log.refresh()
    render()
  })
  tellOfRoom(room, directory, log)
  inviteWhileAlone(room)
  if (needsMajority) tellOfResets(room, log, () => status.missing)
  if (describe) listUnmerged(room, log, describe)
  if (needsMajority && partition !== 'continue') connectRecovery({ room, directory, log, server })
  if (server) decideWithoutServer(room, server)
  devices.connect(room, invitation)
  connectFaults({ room, log, finish })
}

/** The address names the room, so this link must not change it. */
function connectSkipLink(): void {
  byId('skip', HTMLAnchorElement).addEventListener('click', (event) => {
    event.preventDefault()
    byId('content', HTMLElement).focus()
  })
}

const statusNews: Record<RoomStatus, string> = {
  joining: 'This page looks for its room',
  ready: 'This page is in the room',
  'no-quorum': 'No majority can be reached',
  suspended: 'The browser put this page aside',
  failed: 'This page has failed',
  left: 'You left the room',
}

function tellOfRoom(room: Room<Person>, directory: Directory, log: EventLog): void {
  room.addEventListener('leaderchange', ({ detail: { leader, term } }) => {
    if (leader === null) {
      log.add('No leader at the moment')
      return
    }
    const say = () =>
      `${directory.isSelf(leader) ? 'This page' : directory.name(leader)} is Raft’s leader in term ${term}`
    log.add(say, leader)
  })
  let { status: before } = room
  room.addEventListener('statuschange', ({ detail: { status } }) => {
    // The event comes again with the same status when more is known of the missing members.
    if (status !== before) log.add(statusNews[status])
    before = status
  })
  room.addEventListener('error', ({ detail }) => log.add(`Error: ${detail.message}`))
  const news = new MemberNews(directory, log)
  room.members.subscribe((members) => news.show(members))
}

/** A first visitor has to open a second tab before there is anything to see. */
function inviteWhileAlone(room: Room<Person>): void {
  const another = byId('another', HTMLAnchorElement)
  room.members.subscribe((members) => another.classList.toggle('primary', members.length < 2))
}
