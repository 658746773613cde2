/**
 * This process's copy of the rooms in which it has members, for one session. Only events from Redis change who is in
 * a room, so all processes agree on the order. Signals and packets are routed by this copy, without a script.
 */

import type { Packet } from '../packet.js'
import type { Refusal, SignalingPeer } from '../protocol.js'
import { type BackendListener, type BackendMember, peerOf, type RoomMessage } from '../rooms/backend.js'
import { foundAgainAfter, keptMessage } from '../rooms/kept-names.js'
import { removedMessage } from '../rooms/removals.js'
import { type RoomLimits, refusalMessage, replacedMessage } from '../rooms/rooms.js'
import type { Encoded, RoomEvent, Seat } from './redis-script.js'
import type { RedisSession } from './redis-session.js'

/** A member of any process. */
interface Occupant {
  readonly id: string
  readonly process: string
  readonly peer: SignalingPeer
}

interface RoomCopy<M> {
  readonly name: Encoded
  /** By peer id. */
  readonly occupants: Map<string, Occupant>
  /** The members of this process that have been told `entered`. */
  readonly members: Set<Local<M>>
  forgetTimer?: NodeJS.Timeout
}

/** A member of this process. `room` is null until it has entered. */
interface Local<M> {
  readonly id: string
  readonly member: M
  room: RoomCopy<M> | null
}

/** From one process to another. `to` and `from` are ids of seats. A packet's body follows after a line feed. */
type Passage = { to: string; from: string; peerId: string } & (
  | { type: 'signal'; data: string }
  | { type: 'packet'; lane: Packet['lane'] }
)

export class RedisRooms<M extends BackendMember> {
  readonly #session: RedisSession
  readonly #listener: BackendListener<M>
  readonly #limits: RoomLimits
  readonly #rooms = new Map<Encoded, RoomCopy<M>>()
  readonly #byId = new Map<string, Local<M>>()
  readonly #byMember = new Map<M, Local<M>>()
  #seats = 0

  constructor(session: RedisSession, listener: BackendListener<M>, limits: RoomLimits) {
    this.#session = session
    this.#listener = listener
    this.#limits = limits
  }

  enter(member: M, lastServerId: string | undefined): void {
    const { id: process, serverId } = this.#session
    this.#seats += 1
    const local = { id: `${process} ${this.#seats}`, member, room: null }
    this.#byId.set(local.id, local)
    this.#byMember.set(member, local)
    const { browserId, keeperAddress: address, user, lifts } = member
    const seat: Seat = {
      id: local.id,
      process,
      peerId: JSON.stringify(member.peerId),
      peer: JSON.stringify(peerOf(member)),
      incarnation: member.incarnation?.toString(),
      keeper: address === undefined ? undefined : { browserId: JSON.stringify(browserId), address },
    }
    const fromOtherLife = lastServerId !== undefined && lastServerId !== serverId
    this.#session.call({ call: 'enter', room: JSON.stringify(member.room), seat, fromOtherLife, user, lifts })
  }

  register(member: M, { roomId, existing }: { roomId: string; existing: boolean }): void {
    const id = this.#byMember.get(member)?.id
    if (id === undefined) return
    const room = JSON.stringify(member.room)
    this.#session.call({ call: 'register', room, id, roomId: JSON.stringify(roomId), existing })
  }

  leave(member: M, isGoodbye: boolean): void {
    const local = this.#byMember.get(member)
    if (!local) return
    this.#remove(local)
    this.#session.call({ call: 'leave', room: JSON.stringify(member.room), id: local.id, isGoodbye })
  }

  signal(member: M, to: string, data: string): boolean {
    const local = this.#byMember.get(member)
    const target = local?.room?.occupants.get(to)
    if (!local || !target) return false
    return this.#pass(target, { type: 'signal', to: target.id, from: local.id, peerId: member.peerId, data })
  }

  relay(member: M, { peerId, lane, body }: Packet): boolean {
    const local = this.#byMember.get(member)
    const target = local?.room?.occupants.get(peerId)
    if (!local || !target?.peer.relays) return false
    return this.#pass(target, { type: 'packet', to: target.id, from: local.id, peerId: member.peerId, lane }, body)
  }

  roomOf(member: M): object | undefined {
    return this.#byMember.get(member)?.room ?? undefined
  }

  count(): { rooms: number; peers: number } {
    let peers = 0
    for (const { members } of this.#rooms.values()) peers += members.size
    return { rooms: this.#rooms.size, peers }
  }

  /** Drops all members without telling Redis or the listener. */
  clear(): void {
    for (const local of this.#byId.values()) this.#remove(local)
  }

  /** Takes a message of this process's channel. Throws if it is malformed. */
  receive(bytes: Buffer): void {
    const end = bytes.indexOf('\n')
    const head = JSON.parse(bytes.toString('utf8', 0, end === -1 ? bytes.length : end)) as RoomEvent | Passage
    if (head.type === 'signal' || head.type === 'packet') this.#arrive(head, bytes.subarray(end + 1))
    else this.#onEvent(head)
  }

  #pass({ process }: Occupant, passage: Passage, body?: Uint8Array): boolean {
    if (process === this.#session.id) return this.#arrive(passage, body)
    const head = JSON.stringify(passage)
    this.#session.publish(process, body ? Buffer.concat([Buffer.from(`${head}\n`), body]) : head)
    return true
  }

  #arrive(passage: Passage, body: Uint8Array = new Uint8Array()): boolean {
    const { to, from, peerId } = passage
    const local = this.#byId.get(to)
    // A message of a replaced connection would be taken for one of the new connection.
    if (!local || local.room?.occupants.get(peerId)?.id !== from) return false
    if (passage.type === 'signal')
      this.#listener.tell(local.member, { type: 'signal', from: peerId, data: passage.data })
    else this.#listener.deliver(local.member, { peerId, lane: passage.lane, body })
    return true
  }

  #onEvent(event: RoomEvent): void {
    const room = this.#rooms.get(event.room)
    const asker = 'id' in event ? this.#byId.get(event.id) : undefined
    switch (event.type) {
      case 'entered':
        this.#onEntered(event)
        break
      case 'refused':
        if (!asker) break
        if (event.reason === 'out-of-memory') this.#refuse(asker, 'server-full', "the server's Redis is out of memory")
        else if (event.reason === 'removed') this.#refuse(asker, 'unauthorized', removedMessage)
        else this.#refuse(asker, event.reason, refusalMessage(event.reason, this.#limits))
        break
      case 'removed':
        this.#listener.removed(JSON.parse(event.room), event.user)
        break
      case 'wait':
        if (asker) this.#listener.tell(asker.member, { type: 'wait', ms: event.ms })
        break
      case 'kept':
        if (asker) this.#listener.tell(asker.member, { type: 'wait', ms: foundAgainAfter, message: keptMessage })
        break
      case 'registered': {
        const message = { type: 'registered', roomId: JSON.parse(event.roomId) } as const
        if (event.isNew && event.id.startsWith(this.#session.id)) this.#listener.founded()
        if (event.isNew) this.#tellAll(room, message)
        else if (asker) this.#listener.tell(asker.member, message)
        break
      }
      case 'left': {
        const peerId: string = JSON.parse(event.seat.peerId)
        if (room?.occupants.delete(peerId)) this.#tellAll(room, { type: 'peer-left', peerId })
        break
      }
      case 'forgotten':
        this.#tellAll(room, { type: 'forgotten' })
    }
    this.#lookInTime(event)
  }

  #onEntered({
    room: name,
    seat,
    seats = [],
    roomId,
    isKept,
    unsureMs = 0,
    removals = [],
  }: Extract<RoomEvent, { type: 'entered' }>): void {
    const occupant = occupantOf(seat)
    const local = this.#byId.get(seat.id)
    const room = this.#rooms.get(name) ?? (local && this.#addRoom(name, seats))
    if (!room) return
    const replaced = this.#byId.get(room.occupants.get(occupant.peer.peerId)?.id ?? '')
    room.occupants.set(occupant.peer.peerId, occupant)
    if (local) {
      local.room = room
      room.members.add(local)
    }
    if (replaced && replaced !== local) this.#refuse(replaced, 'replaced', replacedMessage)
    if (local) {
      const peers = [...room.occupants.values()].filter((other) => other !== occupant).map(({ peer }) => peer)
      const { serverId } = this.#session
      this.#listener.entered(local.member, {
        serverId,
        peers,
        roomId: JSON.parse(roomId ?? 'null'),
        ...(isKept && { kept: true }),
        ...(unsureMs > 0 && { unsureMs }),
        ...(local.member.user && { removals: removals.map(({ user, ms }) => ({ user, ms })) }),
      })
    }
    this.#tellAll(room, { type: 'peer-entered', ...occupant.peer }, local)
  }

  #addRoom(name: Encoded, seats: readonly Seat[]): RoomCopy<M> {
    const occupants = new Map(seats.map(occupantOf).map((occupant) => [occupant.peer.peerId, occupant]))
    const room = { name, occupants, members: new Set<Local<M>>() }
    this.#rooms.set(name, room)
    return room
  }

  /** Redis runs no timers for a script. So each process with a member in the room asks when the id's time is over. */
  #lookInTime({ room: name, forgetInMs }: RoomEvent): void {
    const room = this.#rooms.get(name)
    if (!room) return
    clearTimeout(room.forgetTimer)
    if (forgetInMs === undefined) return
    room.forgetTimer = setTimeout(() => this.#session.call({ call: 'look', room: name }), forgetInMs).unref()
  }

  #tellAll(room: RoomCopy<M> | undefined, message: RoomMessage, skipped?: Local<M>): void {
    for (const local of room?.members ?? []) if (local !== skipped) this.#listener.tell(local.member, message)
  }

  #refuse(local: Local<M>, reason: Refusal, message: string): void {
    this.#remove(local)
    this.#listener.refused(local.member, reason, message)
  }

  #remove(local: Local<M>): void {
    const { id, member, room } = local
    this.#byId.delete(id)
    this.#byMember.delete(member)
    if (!room?.members.delete(local) || room.members.size > 0) return
    clearTimeout(room.forgetTimer)
    this.#rooms.delete(room.name)
  }
}

function occupantOf({ id, process, peer }: Seat): Occupant {
  return { id, process, peer: JSON.parse(peer) }
}
