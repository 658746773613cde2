/** The rooms of a server that is several processes, in Redis. After it has lost Redis, it dials until Redis is back. */

import type { Packet } from '../packet.js'
import type { Freeing } from '../protocol.js'
import type { RedisOptions } from '../public.js'
import type { Seated } from '../rooms/attendance.js'
import type { BackendListener, BackendMember, RoomBackend } from '../rooms/backend.js'
import type { StoredRemoval } from '../rooms/removals.js'
import { RedisAddress, type RedisError } from './redis-address.js'
import { RedisRooms } from './redis-rooms.js'
import type { ScriptCall } from './redis-script.js'
import { defaultRedisTiming, RedisSession, type SessionOptions } from './redis-session.js'

/** The pause between two dials, ms. It is well below the settling time, within which members must be back (N1). */
const redialMs = 250

export type RedisBackendOptions = Pick<SessionOptions, 'limits' | 'settleMs' | 'now'> &
  Partial<Pick<SessionOptions, 'timing'>>

export class RedisBackend<M extends BackendMember> implements RoomBackend<M> {
  readonly #options: SessionOptions
  readonly #onStatus: (problem: string | null) => void
  #listener!: BackendListener<M>
  /** The session that is open or opening, or else the last one. */
  #session: RedisSession | undefined
  /** Null while no session is open. */
  #rooms: RedisRooms<M> | null = null
  /** The id of the last session that was open. Redis may still have its members. */
  #previous: string | undefined
  #problem: string | null = null
  #redialTimer: NodeJS.Timeout | undefined
  #isClosed = false

  /** Throws TypeError for a bad URL or prefix. Dials nothing before `open`. */
  constructor(redis: RedisOptions, options: RedisBackendOptions) {
    const address = new RedisAddress(redis?.url)
    const { prefix = 'comity', onStatus = () => {} } = redis
    if (typeof prefix !== 'string' || !/^[\w.:-]{1,64}$/.test(prefix)) {
      throw new TypeError('redis: expected a prefix of 1 to 64 letters, digits and _ . : -')
    }
    this.#options = { timing: defaultRedisTiming, ...options, address, prefix }
    this.#onStatus = onStatus
  }

  get isAvailable(): boolean {
    return this.#rooms !== null
  }

  get isCongested(): boolean {
    return this.#session?.isCongested ?? false
  }

  listen(listener: BackendListener<M>): void {
    this.#listener = listener
  }

  /** Rejects with `RedisError`, and then does not dial again. */
  async open(): Promise<void> {
    const session: RedisSession = new RedisSession(this.#options, {
      message: (bytes) => rooms.receive(bytes),
      renewed: () => this.#rooms === rooms && this.#report(session.problem),
      ended: (error) => this.#onLost(error),
    })
    const rooms: RedisRooms<M> = new RedisRooms(session, this.#listener, this.#options.limits)
    this.#session = session
    await session.open(this.#previous)
    this.#previous = session.id
    this.#rooms = rooms
    this.#report(session.problem)
  }

  enter(member: M, lastServerId: string | undefined): void {
    this.#rooms?.enter(member, lastServerId)
  }

  register(member: M, request: { roomId: string; existing: boolean }): void {
    this.#rooms?.register(member, request)
  }

  async free(room: string, browserId: string | undefined): Promise<Freeing> {
    const names = { room: JSON.stringify(room), browserId: browserId && JSON.stringify(browserId) }
    return (await this.#ask({ call: 'free', ...names })) as Freeing
  }

  async remove(room: string, user: string): Promise<void> {
    await this.#ask({ call: 'remove', room: JSON.stringify(room), user })
  }

  async removalsOf(room: string): Promise<StoredRemoval[]> {
    return JSON.parse(String((await this.#ask({ call: 'removals', room: JSON.stringify(room) })) ?? '[]'))
  }

  leave(member: M, isGoodbye: boolean): void {
    this.#rooms?.leave(member, isGoodbye)
  }

  /** Redis notes only the room, which therefore stays unsure when the browser is back. */
  awaitBrowser({ room }: Seated, ms: number): void {
    if (this.#rooms) this.#session?.call({ call: 'await', room: JSON.stringify(room), ms })
  }

  signal(member: M, to: string, data: string): boolean {
    return this.#rooms?.signal(member, to, data) ?? false
  }

  relay(member: M, packet: Packet): boolean {
    return this.#rooms?.relay(member, packet) ?? false
  }

  roomOf(member: M): object | undefined {
    return this.#rooms?.roomOf(member)
  }

  count(): { rooms: number; peers: number } {
    return this.#rooms?.count() ?? { rooms: 0, peers: 0 }
  }

  /** Each renewal sweeps Redis. */
  sweep(): void {}

  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#redialTimer)
    this.#dropRooms()
    await this.#session?.close()
  }

  #ask(call: ScriptCall): Promise<unknown> {
    if (!this.#session || !this.#rooms) throw this.#options.address.fault('is not connected')
    return this.#session.ask(call)
  }

  #dropRooms(): void {
    this.#rooms?.clear()
    this.#rooms = null
  }

  #onLost(error: RedisError): void {
    this.#dropRooms()
    this.#listener.lost()
    this.#redial(error)
  }

  #redial({ message }: RedisError): void {
    if (this.#isClosed) return
    const dial = (): void => void this.open().catch((error: RedisError) => this.#redial(error))
    this.#redialTimer = setTimeout(dial, redialMs)
    this.#report(message)
  }

  #report(problem: string | null): void {
    if (problem === this.#problem) return
    this.#problem = problem
    // Outside this call, so that a hook that throws cannot stop the dialing.
    queueMicrotask(() => this.#onStatus(problem))
  }
}
