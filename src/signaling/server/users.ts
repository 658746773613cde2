/** A server with `userOf`: which user each connection has (W5), and what a removal does to the connections (W6). */
import { createHash } from 'node:crypto'
import { closeCodes, type Enter, type Removal } from '../protocol.js'
import type { Authorize, AuthorizeRequest, UserOf } from '../public.js'
import type { BackendMember, RoomBackend } from '../rooms/backend.js'
import { leaveWithinMs, removedMessage } from '../rooms/removals.js'
import type { Connection, Member } from './connection.js'

/** The user of the server's own keeper. No key of a person is this short. */
const keeperUser = 'keeper'
/** The server cuts this much after the stored time, ms, since a timer may fire early by the backend's clock. */
export const timerSlackMs = 20

export const refusedTokenMessage = 'the server refused this token for this room'

export interface UsersOptions {
  readonly userOf: UserOf
  readonly backend: Pick<RoomBackend<Member>, 'removalsOf' | 'remove'>
  /** The room whose guests meet at this address, if the server's keeper knows it. */
  readonly roomOfGuests: (address: string) => string | undefined
}

/** A member at an address of guests. `user` is null while the hooks run. */
interface Door {
  readonly address: string
  user: string | null
}

/** Pages, the state file and Redis get this key in place of the app's id of a user: 22 characters. */
export function keyOf(user: string): string {
  return createHash('sha256').update(user, 'utf16le').digest().toString('base64url', 0, 16)
}

/** Refuses the client. The page of a removed user learns that cause from a frame of its own. */
export function refuseAsUnauthorized(connection: Connection, message: string): void {
  if (message === removedMessage) connection.send({ type: 'removed', ms: 0 })
  connection.refuse('unauthorized', message)
}

export class Users {
  readonly #options: UsersOptions
  readonly #checked = new WeakMap<Connection, Pick<BackendMember, 'user' | 'lifts'>>()
  /** The members that were told `entered`, in rooms. */
  readonly #members = new Map<Connection, Member>()
  readonly #doors = new Map<Connection, Door>()
  /** Each ends one wait for a cut. */
  readonly #waits = new Set<() => void>()

  constructor(options: UsersOptions) {
    this.#options = options
  }

  /** Resolves with null if the client may enter, or with the sentence that refuses it. Rejects if a hook or Redis fails. */
  async check(
    connection: Connection,
    enter: Enter,
    request: AuthorizeRequest,
    authorize: Authorize,
  ): Promise<string | null> {
    const { room, browserId } = enter
    if (enter.frees || browserId === 'guest')
      return (await authorize(request, room)) === true ? null : refusedTokenMessage
    if (browserId === 'member') return this.#checkDoor(connection, room, request, authorize)
    if (!enter.admission)
      return "this server names the user of each page: join with admission: 'server', or give a command --admission server"
    const verdict = await this.judge(request, room, authorize)
    if (typeof verdict === 'string') return verdict
    this.#checked.set(connection, verdict)
    return null
  }

  /** Resolves with the user of a member's request, or with the sentence that refuses it. Rejects if a hook or Redis fails. */
  async judge(
    request: AuthorizeRequest,
    room: string,
    authorize: Authorize,
  ): Promise<string | Pick<BackendMember, 'user' | 'lifts'>> {
    // Read before the hooks run. Only an `authorize` that begins after the cut can let a removed user in again.
    const removals = await this.#options.backend.removalsOf(room)
    const isGranted = (await authorize(request, room)) === true
    if (!isGranted && removals.length === 0) return refusedTokenMessage
    const naming = this.#userOf(request, room)
    const user = await (isGranted ? naming : naming.catch(() => null))
    const removal = removals.find((removal) => removal.user === user)
    if (removal && (!isGranted || removal.ms > 0)) return removedMessage
    if (!isGranted) return refusedTokenMessage
    if (user === null) return 'the server knows no user of this page'
    return { user, lifts: removal?.endsAt }
  }

  /** What the backend has to know of the user of this connection. Undefined at an address of guests. */
  of(connection: Connection, { admission }: Enter): Pick<BackendMember, 'user' | 'lifts'> | undefined {
    return connection.handshake.isKeeper && admission ? { user: keeperUser } : this.#checked.get(connection)
  }

  entered(member: Member): void {
    if (member.user !== undefined) this.#members.set(member.connection, member)
  }

  closed(connection: Connection): void {
    this.#members.delete(connection)
    this.#doors.delete(connection)
  }

  /** Resolves at the cut. `store` is called once the backend has the removal, and its failure waits for the cut too. */
  async remove(room: string, user: string, store: () => Promise<void>): Promise<void> {
    await this.#options.backend.remove(room, keyOf(user))
    const cut = this.#untilCut()
    await store().finally(() => cut)
  }

  /** The backend has stored a removal, for this process or another. From now on it seats no page of that user. */
  async removed(room: string, user: string): Promise<void> {
    const leavers = this.#membersOf(room).filter((member) => member.user === user)
    const doors = [...this.#doors].filter(([, { address }]) => (this.#options.roomOfGuests(address) ?? room) === room)
    for (const { connection } of leavers) connection.send({ type: 'removed', ms: leaveWithinMs })
    // So the others cut also if the server is gone by then.
    this.#tellOthers(room, { user, ms: leaveWithinMs })
    if (!(await this.#untilCut())) return
    // The timers of a hidden page can be late, and its messages are not.
    this.#tellOthers(room, { user, ms: 0 })
    for (const { connection } of leavers) refuseAsUnauthorized(connection, removedMessage)
    // The door may be that of another room. Its page dials again, and `authorize` decides.
    for (const [connection, door] of doors)
      if ((door.user ?? user) === user) connection.close(closeCodes.lost, 'the server checks this page again')
  }

  close(): void {
    for (const end of this.#waits) end()
  }

  async #checkDoor(
    connection: Connection,
    address: string,
    request: AuthorizeRequest,
    authorize: Authorize,
  ): Promise<string | null> {
    const door: Door = { address, user: null }
    this.#doors.set(connection, door)
    if ((await authorize(request, address)) !== true) return refusedTokenMessage
    door.user = await this.#userOf(request, address)
    if (door.user === null) return 'the server knows no user of this member'
    const room = this.#options.roomOfGuests(address)
    const removals = room === undefined ? [] : await this.#options.backend.removalsOf(room)
    // Not a final refusal: a user that the app has let in again may enter here a moment before it enters the room.
    if (removals.some(({ user }) => user === door.user)) connection.close(closeCodes.lost, removedMessage)
    return null
  }

  async #userOf(request: AuthorizeRequest, room: string): Promise<string | null> {
    const user = await this.#options.userOf(request, room)
    return typeof user === 'string' && user !== '' ? keyOf(user) : null
  }

  #membersOf(room: string): Member[] {
    return [...this.#members.values()].filter((member) => member.room === room)
  }

  #tellOthers(room: string, removal: Removal): void {
    for (const { connection, user } of this.#membersOf(room))
      if (user !== removal.user) connection.send({ type: 'removal', ...removal })
  }

  /** Resolves with false if the server closes first. */
  #untilCut(): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isDue = false): void => {
        clearTimeout(timer)
        this.#waits.delete(end)
        resolve(isDue)
      }
      const timer = setTimeout(() => end(true), leaveWithinMs + timerSlackMs)
      this.#waits.add(end)
    })
  }
}
