/**
 * The contract between the service and the place where its rooms are: this process's memory, or Redis. A member's
 * calls return no answers. A backend reports to its listener, within the call or later, and all members of a room hear
 * of its events in the same order. With promises, an answer could overtake the events around it.
 */
import type { Packet } from '../packet.js'
import type { Freeing, Refusal, Removal, ServerMessage, SignalingPeer } from '../protocol.js'
import type { Seated } from './attendance.js'
import type { StoredRemoval } from './removals.js'
import type { RoomMember } from './rooms.js'

/** One connection of a peer. A peer that connects again is another member. */
export interface BackendMember extends RoomMember {
  /** The name of its room. */
  readonly room: string
  /** Whether packets are passed on to and from it. */
  readonly relays: boolean
  /** The key of its user, at a server with `userOf` (W5). */
  readonly user?: string | undefined
  /** The `endsAt` of the removal of that user that its entry takes back. Any other removal refuses it (W6). */
  readonly lifts?: number | undefined
}

/** The answer to `enter`. `peers` are the others in the room. */
export interface Entered {
  readonly serverId: string
  readonly peers: SignalingPeer[]
  readonly roomId: string | null
  /** Set if a keeper has stored the room (M7). */
  readonly kept?: true
  /** Set after an outage: for this long `peers` may lack a page that has yet to dial again, ms (X2). */
  readonly unsureMs?: number
  /** Set for a member with a user. */
  readonly removals?: readonly Removal[]
}

export type RoomMessage = Extract<
  ServerMessage,
  { type: 'peer-entered' | 'peer-left' | 'registered' | 'wait' | 'forgotten' | 'signal' }
>

/** Its methods may call the backend. */
export interface BackendListener<M> {
  entered(member: M, answer: Entered): void
  /** The member was not let in, or a newer connection of its peer has replaced it. */
  refused(member: M, reason: Refusal, message: string): void
  tell(member: M, message: RoomMessage): void
  /** `packet.peerId` is the sender. */
  deliver(member: M, packet: Packet): void
  /** A member of this process has given its room an id. */
  founded(): void
  /** Any process has removed this user from the room. */
  removed(room: string, user: string): void
  /** The backend has become unavailable, and has dropped all members of this process. */
  lost(): void
}

export interface RoomBackend<M extends BackendMember> {
  /** While false, `enter` must not be called. */
  readonly isAvailable: boolean
  /** Whether signals and packets come faster than the backend passes them on, so that their senders should wait. */
  readonly isCongested: boolean
  /** Called once, before any other method. */
  listen(listener: BackendListener<M>): void
  /** Answered by `entered` or `refused`. `lastServerId`: the `serverId` that the client knew before (N1). */
  enter(member: M, lastServerId: string | undefined): void
  /** Compare-and-set of the room's id (N1). Answered by `registered` or `wait`. */
  register(member: M, request: { roomId: string; existing: boolean }): void
  /** Forgets that the room has a keeper: any, or only the one with this browser id. Rejects if the backend is lost. */
  free(room: string, browserId: string | undefined): Promise<Freeing>
  /** Stores the removal of a user, and tells the listeners of all processes. Rejects if the backend is lost. */
  remove(room: string, user: string): Promise<void>
  /** The room's removals, the oldest first. Rejects if the backend is lost. */
  removalsOf(room: string): Promise<StoredRemoval[]>
  /** Also allowed before the answer to `enter`. Does nothing for a member that was refused or replaced. */
  leave(member: M, isGoodbye: boolean): void
  /** Makes the browser's room unsure for so many ms from now, in place of an earlier call's time (X2). */
  awaitBrowser(browser: Seated, ms: number): void
  /** False if the room has no such peer. */
  signal(member: M, to: string, data: string): boolean
  /** `packet.peerId` is the receiver. False if the room has no such peer, or that peer takes no packets. */
  relay(member: M, packet: Packet): boolean
  /** An object that the members of one room share within this process. Undefined until the member has entered. */
  roomOf(member: M): object | undefined
  /** The rooms and peers of this process. */
  count(): { rooms: number; peers: number }
  /** Frees what has expired. Called at intervals. */
  sweep(): void
  close(): Promise<void>
}

/** What the other peers learn of a member. */
export function peerOf({
  peerId,
  browserId,
  relays,
  user,
}: Omit<BackendMember, 'room' | 'incarnation'>): SignalingPeer {
  return { peerId, browserId, ...(relays && { relays }), ...(user && { user }) }
}
