/** The pages of a server with `identify`: asks again for each one's login, and has the links of an ended one cut (W10). */
import { closeCodes, type Enter, type Removal } from '../protocol.js'
import type { AuthorizeRequest } from '../public.js'
import type { BackendMember, RoomBackend } from '../rooms/backend.js'
import { leaveWithinMs } from '../rooms/removals.js'
import type { Connection, Member } from './connection.js'
import { hasStamp, type Logins, noLoginMessage, noStampMessage } from './logins.js'
import { keyOf, timerSlackMs } from './users.js'

/** The time between two checks of an open socket's login, ms. */
export const recheckEveryMs = 60_000
/** A browser is removed at a fault that follows so many failed routine checks in a row. A backend's deploy takes less. */
const faultsMax = 10
/** The most browsers without a socket that the server remembers: twice the sockets of a full server. */
const absentMax = 10_000

/** One person in one browser and room. Other pages and the backend know it by `key`, so its end leaves her other devices alone. */
interface Device {
  readonly room: string
  readonly user: string
  readonly key: string
}

interface Seat extends Device {
  readonly account: string
  readonly connection: Connection
  readonly request: AuthorizeRequest
  readonly lifts: number | undefined
  readonly timer: NodeJS.Timeout
  hasEntered: boolean
  /** The routine checks that have failed since the hook's last answer. */
  faults: number
}

export class LoginSeats {
  readonly #logins: Logins
  readonly #backend: Pick<RoomBackend<Member>, 'removalsOf' | 'remove'>
  readonly #seats = new Map<Connection, Seat>()
  /** By room and key, the oldest first. Such a browser may still have direct links. */
  readonly #absent = new Map<string, Device>()
  /** The seats whose socket has ended during faults. Their checks go on, since such a page cannot enter and keeps its links. */
  readonly #doubted = new Set<Seat>()
  readonly #cutTimers = new Set<NodeJS.Timeout>()
  #rechecks = 0

  constructor(logins: Logins, backend: Pick<RoomBackend<Member>, 'removalsOf' | 'remove'>) {
    this.#logins = logins
    this.#backend = backend
  }

  /** Resolves with null if the client may enter, or with the sentence that refuses it. Rejects if the hook or Redis fails. */
  async check(connection: Connection, enter: Enter, request: AuthorizeRequest): Promise<string | null> {
    const { room, browserId } = enter
    if (!enter.admission || !hasStamp(request.token)) return noStampMessage
    // Read before the hook runs. Only an answer that was asked for after a removal takes it back.
    const removals = await this.#backend.removalsOf(room)
    const rechecks = this.#rechecks
    const person = await this.#logins.userAt(request, room)
    if (person === null) {
      connection.send({ type: 'removed', ms: leaveWithinMs })
      return noLoginMessage
    }
    if (!connection.open) return null
    const { user, space } = person
    const account = JSON.stringify([space, user])
    const key = keyOf(JSON.stringify([user, browserId]))
    const lifts = removals.find((removal) => removal.user === key)?.endsAt
    const timer = setInterval(() => void this.#askRoutinely(seat), recheckEveryMs).unref()
    const seat: Seat = { room, user, key, account, connection, request, lifts, timer, hasEntered: false, faults: 0 }
    this.#seats.set(connection, seat)
    for (const old of this.#doubted) if (old.room === room && old.key === key) this.#endChecks(old)
    // The hook may have read the app's records just before a logout.
    if (rechecks !== this.#rechecks) void this.#ask(seat)
    return null
  }

  /** What the backend has to know of the user of this connection. */
  of(connection: Connection): Pick<BackendMember, 'user' | 'lifts'> | undefined {
    const seat = this.#seats.get(connection)
    return seat && { user: seat.key, lifts: seat.lifts }
  }

  /** Names the account of a connection that has passed `check`. Two spaces may have the same `user`. It equals no network address. */
  accountOf(connection: Connection): string | undefined {
    return this.#seats.get(connection)?.account
  }

  entered({ connection }: Member): void {
    const seat = this.#seats.get(connection)
    if (seat) seat.hasEntered = true
  }

  closed(connection: Connection): void {
    const seat = this.#seats.get(connection)
    if (!seat) return
    const { room, user, key } = seat
    this.#seats.delete(connection)
    const isDoubted =
      seat.faults > 0 && ![...this.#seats.values()].some((other) => other.room === room && other.key === key)
    if (isDoubted) this.#doubted.add(seat)
    else this.#endChecks(seat)
    this.#absent.delete(room + key)
    this.#absent.set(room + key, { room, user, key })
    const [oldest = ''] = this.#absent.keys()
    if (this.#absent.size > absentMax) this.#absent.delete(oldest)
  }

  /** Asks for each socket of that user. Her browsers without one have to enter again before they get a link. Never rejects. */
  async recheck(user: string): Promise<void> {
    this.#rechecks += 1
    const seats = [...this.#seats.values()].filter((seat) => seat.user === user)
    const absent = [...this.#absent.values()].filter((device) => device.user === user)
    for (const { room, key } of absent) this.#absent.delete(room + key)
    const unseen = absent.filter(({ room, key }) => !seats.some((seat) => seat.room === room && seat.key === key))
    await Promise.all([...seats.map((seat) => this.#ask(seat)), ...unseen.map((device) => this.#remove(device))])
  }

  /** The backend has stored a removal, for this process or another. */
  removed(room: string, key: string): void {
    for (const seat of [...this.#seats.values()]) if (seat.room === room && seat.key === key) sendBack(seat.connection)
    this.#tellOthers(room, { user: key, ms: leaveWithinMs })
    // The timers of a hidden page can be late, and its messages are not.
    const timer = setTimeout(() => {
      this.#cutTimers.delete(timer)
      this.#tellOthers(room, { user: key, ms: 0 })
    }, leaveWithinMs + timerSlackMs)
    this.#cutTimers.add(timer)
  }

  close(): void {
    for (const timer of this.#cutTimers) clearTimeout(timer)
    for (const seat of [...this.#seats.values(), ...this.#doubted]) this.#endChecks(seat)
  }

  /** Resolves with false for a fault of the hook, which ends no login. */
  async #ask(seat: Seat): Promise<boolean> {
    const person = await this.#logins.userAt(seat.request, seat.room).catch(() => undefined)
    if (person === undefined) return false
    seat.faults = 0
    if (this.#doubted.has(seat)) this.#endChecks(seat)
    if (person === null) await this.#remove(seat)
    return true
  }

  /** A hook may throw for good, as for an expired token. Closing the socket alone would leave the page its direct links. */
  async #askRoutinely(seat: Seat): Promise<void> {
    if (await this.#ask(seat)) return
    seat.faults += 1
    if (seat.faults <= faultsMax) return
    this.#endChecks(seat)
    await this.#remove(seat)
  }

  /** Without faults, the end of its socket does not make it a doubted one. */
  #endChecks(seat: Seat): void {
    clearInterval(seat.timer)
    seat.faults = 0
    this.#doubted.delete(seat)
  }

  /** A backend that is lost closes all sockets itself. */
  async #remove({ room, key }: Device): Promise<void> {
    await this.#backend.remove(room, key).catch(() => {})
  }

  #tellOthers(room: string, removal: Removal): void {
    for (const seat of [...this.#seats.values()])
      if (seat.room === room && seat.hasEntered && seat.key !== removal.user)
        seat.connection.send({ type: 'removal', ...removal })
  }
}

/** Not a refusal, since only the cookie of the handshake may be outdated. The page dials again with its present one. */
export function sendBack(connection: Connection): void {
  connection.close(closeCodes.lost, 'the server checks this page again')
}
