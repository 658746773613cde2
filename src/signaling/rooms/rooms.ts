/**
 * The peers in each room, and the id under which each room is registered (N1). This file knows
 * neither sockets nor JSON and reads no clock. The server chooses the type of members, and time is
 * an argument.
 */

import { type Freeing, waitMsMax } from '../protocol.js'
import type { SignalingLimits } from '../server/limits.js'
import { foundAgainAfter, type KeptName, KeptNames, keptMessage } from './kept-names.js'

export interface RoomMember {
  readonly peerId: string
  readonly browserId: string
  readonly incarnation: number | undefined
  /** The network address of a keeper that the server is to remember (M7). Absent for all other members. */
  readonly keeperAddress?: string | undefined
}

export interface Room<M extends RoomMember> {
  readonly name: string
  readonly members: Map<string, M>
  /** Set once. It answers every `register` until it is forgotten. */
  roomId: string | null
  /** The members that registered that id. They have the room itself. */
  readonly holders: Set<M>
  /** No new id is registered before this time, even if the server has settled (N1). */
  settledAt: number
  /**
   * When the id is forgotten, after the last holder has left. Null while there is a holder, and
   * without an id.
   */
  forgetAt: number | null
}

export type EnterResult<M extends RoomMember> =
  | { type: 'entered'; room: Room<M>; replaced: M | null }
  | { type: 'refused'; reason: 'replaced' | 'room-full' | 'server-full'; message: string }

export type RegisterResult = { type: 'registered'; roomId: string } | { type: 'wait'; ms: number; message?: string }

export type RoomLimits = Pick<
  SignalingLimits,
  'rooms' | 'roomsPerAddress' | 'peersPerRoom' | 'roomIdleMs' | 'roomLeftMs'
>

/**
 * How long a member that comes back late has to register its room's id, ms. It takes one round
 * trip.
 */
export const bringMs = 2_000
/**
 * Once a member of an earlier run has come back, others may follow, so the server settles for this
 * many times as long. Some members come back later still, since Firefox delays dials by up to a
 * minute, but a new room should not wait for that.
 */
export const restartFactor = 4
/**
 * How long a connection keeps out an earlier life of its peer, from the first refusal, ms. A refused
 * page dials once a second, and its `join` fails at the fourth refusal.
 */
export const earlierLifeWaitsMs = 2_000

export class Rooms<M extends RoomMember> {
  readonly #limits: RoomLimits
  readonly #settleMs: number
  readonly #startedAt: number
  /** No new id is registered before this time (N1). */
  #settledAt: number
  readonly #rooms = new Map<string, Room<M>>()
  /** When a member first kept out an earlier life of its peer. */
  readonly #contestedAt = new WeakMap<M, number>()
  readonly #kept: KeptNames
  #peers = 0

  /**
   * `ids` are those of the server's previous run, with the names of their rooms. They are kept as
   * if all members had just lost their connections. `kept` are the kept names of that run.
   */
  constructor(options: {
    limits: RoomLimits
    settleMs: number
    now: number
    ids?: readonly (readonly [name: string, roomId: string])[]
    kept?: readonly KeptName[]
  }) {
    const { limits, settleMs, now, ids = [], kept } = options
    this.#limits = limits
    this.#kept = new KeptNames(limits, kept)
    this.#settleMs = settleMs
    this.#startedAt = now
    this.#settledAt = now + settleMs
    for (const [name, roomId] of ids.slice(0, limits.rooms)) {
      this.#rooms.set(name, { ...emptyRoom<M>(name), roomId, forgetAt: now + this.#idleMsOf(name) })
    }
  }

  get size(): number {
    return this.#rooms.size
  }

  get peers(): number {
    return this.#peers
  }

  /**
   * The newer connection of a peer replaces the older one, so that a half-dead socket cannot keep a
   * peer out that reconnects. `fromOtherLife`: the member knew an earlier run of this server, so
   * this run may have forgotten an id.
   */
  enter(name: string, member: M, options: { now: number; fromOtherLife: boolean }): EnterResult<M> {
    let room = this.#live(name, options.now)
    const replaced = room?.members.get(member.peerId) ?? null
    if (replaced && this.#keepsOut(replaced, member, options.now)) return refusal('replaced', this.#limits)
    if (room && !replaced && room.members.size >= this.#limits.peersPerRoom) {
      return refusal('room-full', this.#limits)
    }
    if (!room) {
      if (!this.#makeSpace(options.now)) {
        return refusal('server-full', this.#limits)
      }
      room = emptyRoom<M>(name)
      this.#rooms.set(name, room)
    }
    if (options.fromOtherLife) {
      this.#settledAt = this.#startedAt + restartFactor * this.#settleMs
      // A peer that was here before the restart may have the room. It gets time to register the
      // room's id (N1).
      room.settledAt = options.now + Math.min(bringMs, this.#settleMs)
    }
    if (!replaced) this.#peers += 1
    if (replaced) this.#unhold(room, replaced, options.now + this.#idleMsOf(name))
    room.members.set(member.peerId, member)
    return { type: 'entered', room, replaced }
  }

  /**
   * False if the member is no longer in the room: it was replaced or has left before. `isGoodbye`:
   * the client said that it leaves. Then its page is gone, or reloads and is back within a moment.
   * A peer whose connection broke may be alive and come back much later.
   */
  leave(room: Room<M>, member: M, { now, isGoodbye }: { now: number; isGoodbye: boolean }): boolean {
    if (room.members.get(member.peerId) !== member) return false
    room.members.delete(member.peerId)
    this.#peers -= 1
    this.#unhold(room, member, now + (isGoodbye ? this.#limits.roomLeftMs : this.#idleMsOf(room.name)))
    if (room.members.size === 0 && room.roomId === null) this.#rooms.delete(room.name)
    return true
  }

  /**
   * Compare-and-set of the room's id: the first one wins (N1). A new id has to wait until the
   * server has settled, an existing one does not. A room that a keeper has stored gets no new id (M7).
   */
  register(room: Room<M>, member: M, request: { roomId: string; existing: boolean }, now: number): RegisterResult {
    this.#lapse(room, now)
    if (room.roomId === null && !request.existing && this.isKept(room.name)) {
      return { type: 'wait', ms: foundAgainAfter, message: keptMessage }
    }
    const { browserId, keeperAddress } = member
    if (request.existing && keeperAddress !== undefined) this.#kept.add([room.name, browserId, keeperAddress])
    const settledAt = Math.max(this.#settledAt, room.settledAt)
    if (room.roomId === null && !request.existing && now < settledAt) {
      return { type: 'wait', ms: Math.min(waitMsMax, Math.ceil(settledAt - now)) }
    }
    room.roomId ??= request.roomId
    if (room.roomId === request.roomId) {
      room.holders.add(member)
      room.forgetAt = null
    }
    return { type: 'registered', roomId: room.roomId }
  }

  /** Whether a keeper has registered the room, and its name was not freed since. */
  isKept(name: string): boolean {
    return this.#kept.keeperOf(name) !== undefined
  }

  get kept(): KeptName[] {
    return this.#kept.all
  }

  /** Forgets that the room has a keeper: any, or only the one with this browser id. */
  free(name: string, browserId: string | undefined): Freeing {
    const keeper = this.#kept.keeperOf(name)
    if (keeper === undefined || keeper !== (browserId ?? keeper)) return 'unknown'
    const holders = [...(this.#rooms.get(name)?.holders ?? [])]
    if (holders.some(({ keeperAddress }) => keeperAddress !== undefined)) return 'online'
    this.#kept.delete(name)
    return 'freed'
  }

  /** Whether the room has no id at this time. */
  isForgotten(room: Room<M>, now: number): boolean {
    this.#lapse(room, now)
    return room.roomId === null
  }

  /** The rooms that have an id. */
  ids(now: number): [name: string, roomId: string][] {
    this.sweep(now)
    return [...this.#rooms.values()].flatMap(({ name, roomId }) => (roomId === null ? [] : [[name, roomId]]))
  }

  /** Forgets ids whose time is over, and empty rooms without an id. */
  sweep(now: number): void {
    for (const name of this.#rooms.keys()) this.#live(name, now)
  }

  /**
   * The room, or undefined if it does not exist or is empty without an id. Such a room is removed.
   */
  #live(name: string, now: number): Room<M> | undefined {
    const room = this.#rooms.get(name)
    if (!room) return undefined
    this.#lapse(room, now)
    if (room.members.size > 0 || room.roomId !== null) return room
    this.#rooms.delete(name)
    return undefined
  }

  /**
   * Forgets the room's id if its time is over. Then a peer that waits for the room may found it
   * anew.
   */
  #lapse(room: Room<M>, now: number): void {
    if (room.forgetAt === null || now < room.forgetAt) return
    room.roomId = null
    room.forgetAt = null
  }

  /**
   * A page of an earlier life must not replace a later one (F2). Such a page stops dialing, since it
   * ends when it learns that it has lost its identity. But any client can claim a later life. So a
   * page that goes on dialing is taken to be alive, and is let in.
   */
  #keepsOut(present: M, member: M, now: number): boolean {
    if (!isOlder(member, present)) return false
    const since = this.#contestedAt.get(present) ?? now
    this.#contestedAt.set(present, since)
    return now - since < earlierLifeWaitsMs
  }

  /**
   * How long the id outlives a broken connection, ms. A kept room is not founded again in any case, and its newcomers
   * hear why they wait only when the id is gone.
   */
  #idleMsOf(name: string): number {
    const { roomIdleMs, roomLeftMs } = this.#limits
    return this.isKept(name) ? Math.min(roomIdleMs, roomLeftMs) : roomIdleMs
  }

  #unhold(room: Room<M>, member: M, forgetAt: number): void {
    if (room.holders.delete(member) && room.holders.size === 0) room.forgetAt = forgetAt
  }

  /**
   * Removes the empty room that would be forgotten first, if the server is full. Otherwise empty
   * rooms alone could fill it.
   */
  #makeSpace(now: number): boolean {
    if (this.#rooms.size < this.#limits.rooms) return true
    this.sweep(now)
    if (this.#rooms.size < this.#limits.rooms) return true
    let next: { name: string; forgetAt: number } | null = null
    for (const { name, members, forgetAt } of this.#rooms.values()) {
      if (members.size > 0 || forgetAt === null) continue
      if (next === null || forgetAt < next.forgetAt) next = { name, forgetAt }
    }
    return next !== null && this.#rooms.delete(next.name)
  }
}

function emptyRoom<M extends RoomMember>(name: string): Room<M> {
  return {
    name,
    members: new Map(),
    roomId: null,
    holders: new Set(),
    settledAt: Number.NEGATIVE_INFINITY,
    forgetAt: null,
  }
}

type Refused = Extract<EnterResult<RoomMember>, { type: 'refused' }>
function refusal(reason: Refused['reason'], limits: RoomLimits): Refused {
  return { type: 'refused', reason, message: refusalMessage(reason, limits) }
}

/** What a client is told when it is not let in. */
export function refusalMessage(reason: Refused['reason'], limits: RoomLimits): string {
  if (reason === 'replaced') return 'a later life of this peer is connected'
  if (reason === 'room-full') return `expected at most ${limits.peersPerRoom} peers in a room`
  return `expected at most ${limits.rooms} rooms`
}

/** What the older connection of a peer is told. */
export const replacedMessage = 'the same peer has connected again'

function isOlder(member: RoomMember, present: RoomMember): boolean {
  if (member.incarnation === undefined || present.incarnation === undefined) return false
  return member.incarnation < present.incarnation
}
