/** The rooms of a server that is one process. It answers within each call. `rooms.ts` has the rules. */
import { randomUUID } from 'node:crypto'
import type { Packet } from '../packet.js'
import type { Freeing } from '../protocol.js'
import { Attendance, type Attendee, attendeesOf, type Seated, saysMoreThanIds } from './attendance.js'
import { type BackendListener, type BackendMember, peerOf, type RoomBackend, type RoomMessage } from './backend.js'
import { Removals, removedMessage, type StoredRemoval } from './removals.js'
import { type Room, type RoomLimits, Rooms, replacedMessage } from './rooms.js'
import type { SavedRooms } from './state-file.js'

export interface MemoryBackendOptions {
  readonly limits: RoomLimits
  readonly settleMs: number
  /** What the server knew before it restarted. */
  readonly saved?: SavedRooms | null
  /** The `attendees` of the previous run, for a server that has saved nothing else. */
  readonly attendees?: readonly Attendee[] | undefined
  /** Called when the result of `save` may have changed. */
  readonly onChange?: () => void
  /** The clock, ms. Default: `performance.now`. */
  readonly now?: () => number
}

export class MemoryBackend<M extends BackendMember> implements RoomBackend<M> {
  readonly isAvailable = true
  readonly isCongested = false
  readonly #serverId = randomUUID()
  readonly #now: () => number
  readonly #onChange: () => void
  readonly #rooms: Rooms<M>
  readonly #removals: Removals
  readonly #attendance: Attendance
  readonly #roomOf = new Map<M, Room<M>>()
  /** For rooms whose peers wait for others that had the room: fires when the room's id is to be forgotten. */
  readonly #forgetTimers = new Map<Room<M>, NodeJS.Timeout>()
  #listener!: BackendListener<M>

  constructor({ limits, settleMs, saved, attendees, onChange = () => {}, now }: MemoryBackendOptions) {
    this.#now = now ?? (() => performance.now())
    this.#onChange = onChange
    this.#removals = new Removals(saved?.removed)
    // A server that does not settle has had no previous run that a page could know.
    const before = saved ? attendeesOf(saved) : (attendees ?? (settleMs > 0 ? null : []))
    this.#attendance = new Attendance(before, this.#now())
    this.#rooms = new Rooms({ limits, settleMs, ...saved, now: this.#now() })
  }

  listen(listener: BackendListener<M>): void {
    this.#listener = listener
  }

  /** As in `Rooms`. */
  isKept(room: string): boolean {
    return this.#rooms.isKept(room)
  }

  enter(member: M, lastServerId: string | undefined): void {
    if (member.user && !this.#removals.admit(member.room, member.user, member.lifts)) {
      this.#listener.refused(member, 'unauthorized', removedMessage)
      return
    }
    if (member.lifts !== undefined) this.#onChange()
    const fromOtherLife = lastServerId !== undefined && lastServerId !== this.#serverId
    const result = this.#rooms.enter(member.room, member, { now: this.#now(), fromOtherLife })
    if (result.type === 'refused') {
      this.#listener.refused(member, result.reason, result.message)
      return
    }
    const { room, replaced } = result
    this.#roomOf.set(member, room)
    this.#attendance.enter(member)
    if (replaced) {
      this.#roomOf.delete(replaced)
      this.#attendance.leave(replaced, true, this.#now())
      this.#listener.refused(replaced, 'replaced', replacedMessage)
    }
    const peers = [...room.members.values()].filter((other) => other !== member).map(peerOf)
    const kept = this.#rooms.isKept(room.name) && { kept: true as const }
    const removals = member.user && {
      removals: this.#removals.of(room.name, this.#now()).map(({ user, ms }) => ({ user, ms })),
    }
    const unsureMs = this.#attendance.unsureMs(room.name, this.#now())
    const notes = { ...kept, ...removals, ...(unsureMs > 0 && { unsureMs }) }
    this.#onChange()
    this.#listener.entered(member, { serverId: this.#serverId, peers, roomId: room.roomId, ...notes })
    this.#tellOthers(room, member, { type: 'peer-entered', ...peerOf(member) })
    this.#forgetInTime(room)
  }

  register(member: M, request: { roomId: string; existing: boolean }): void {
    const room = this.#roomOf.get(member)
    if (!room) return
    const now = this.#now()
    const isNew = this.#rooms.isForgotten(room, now)
    const result = this.#rooms.register(room, member, request, now)
    this.#listener.tell(member, result)
    if (member.keeperAddress !== undefined) this.#onChange()
    if (!isNew || result.type === 'wait') return
    if (!request.existing) this.#attendance.founded(room.name)
    this.#listener.founded()
    this.#onChange()
    // Founders that were told to wait can go on now.
    this.#tellOthers(room, member, result)
  }

  async free(room: string, browserId: string | undefined): Promise<Freeing> {
    const outcome = this.#rooms.free(room, browserId)
    if (outcome === 'freed') this.#onChange()
    return outcome
  }

  async remove(room: string, user: string): Promise<void> {
    this.#removals.add(room, user, this.#now())
    this.#listener.removed(room, user)
  }

  async removalsOf(room: string): Promise<StoredRemoval[]> {
    return this.#removals.of(room, this.#now())
  }

  leave(member: M, isGoodbye: boolean): void {
    const room = this.#roomOf.get(member)
    if (!room) return
    this.#roomOf.delete(member)
    this.#rooms.leave(room, member, { now: this.#now(), isGoodbye })
    this.#attendance.leave(member, isGoodbye, this.#now())
    if (isGoodbye) this.#onChange()
    this.#tellOthers(room, member, { type: 'peer-left', peerId: member.peerId })
    this.#forgetInTime(room)
  }

  awaitBrowser(browser: Seated, ms: number): void {
    this.#attendance.awaitBrowser(browser, this.#now() + ms)
  }

  signal(member: M, to: string, data: string): boolean {
    const target = this.#roomOf.get(member)?.members.get(to)
    if (!target) return false
    this.#listener.tell(target, { type: 'signal', from: member.peerId, data })
    return true
  }

  relay(member: M, packet: Packet): boolean {
    const target = this.#roomOf.get(member)?.members.get(packet.peerId)
    if (!target?.relays) return false
    this.#listener.deliver(target, { ...packet, peerId: member.peerId })
    return true
  }

  roomOf(member: M): object | undefined {
    return this.#roomOf.get(member)
  }

  /** What the server's next run has to know. */
  save(): SavedRooms {
    const removed = this.#removals.saved
    const [ids, attendees] = [this.#rooms.ids(this.#now()), this.#attendance.save(this.#now())]
    const attendance = saysMoreThanIds(attendees, ids) && { attendees }
    return { ids, kept: this.#rooms.kept, ...(removed.length > 0 && { removed }), ...attendance }
  }

  count(): { rooms: number; peers: number } {
    this.#rooms.sweep(this.#now())
    return { rooms: this.#rooms.size, peers: this.#rooms.peers }
  }

  sweep(): void {
    this.#attendance.sweep(this.#now())
    this.#rooms.sweep(this.#now())
    this.#onChange()
  }

  async close(): Promise<void> {
    for (const timer of this.#forgetTimers.values()) clearTimeout(timer)
    this.#forgetTimers.clear()
  }

  #tellOthers(room: Room<M>, member: M | null, message: RoomMessage): void {
    // Iterates over a copy, since a send may find that a client reads too slowly, and remove it from the room.
    for (const other of [...room.members.values()]) {
      if (other !== member) this.#listener.tell(other, message)
    }
  }

  /**
   * Peers may be waiting for a peer that had the room. When the room's id is forgotten they are told, so that one of
   * them founds the room anew.
   */
  #forgetInTime(room: Room<M>): void {
    clearTimeout(this.#forgetTimers.get(room))
    this.#forgetTimers.delete(room)
    if (room.forgetAt === null || room.members.size === 0) return
    const look = (): void => {
      this.#forgetTimers.delete(room)
      if (this.#rooms.isForgotten(room, this.#now())) this.#tellOthers(room, null, { type: 'forgotten' })
      // A member is back, or the timer fired early: Node measures from the last time that its event loop read the clock.
      else this.#forgetInTime(room)
    }
    // One ms more, since timers round down.
    this.#forgetTimers.set(room, setTimeout(look, room.forgetAt - this.#now() + 1).unref())
  }
}
