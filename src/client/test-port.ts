/**
 * The far side of a page for client tests: a host that answers as the test says, and a clock that
 * the test sets.
 */

import type { Answers, Call, CallType, HostEvent, Notice, Reply } from '../contract/messages.js'
import type { HostPort } from '../contract/protocol.js'
import type { AnswerTo } from '../machine/answers.js'
import type { Command } from '../machine/command.js'
import type { Outcome } from '../machine/outcome.js'
import { defaultTiming } from '../machine/settings.js'
import type { Clock, Instant, Timer } from '../shared/instant.js'
import type { RoomConnection } from './page/connection/connection.js'
import { Scope } from './scope.js'
import type { WhenNoQuorum } from './wait.js'

export class TestClock implements Clock {
  monotonic = 1_000
  wall = 1_000_000
  readonly #timers = new Map<object, { readonly at: number; readonly run: () => void }>()

  now(): Instant {
    return { monotonic: this.monotonic, wall: this.wall }
  }

  after(ms: number, run: () => void): Timer {
    const timer = { cancel: () => void this.#timers.delete(timer) }
    this.#timers.set(timer, { at: this.monotonic + ms, run })
    return timer
  }

  get timers(): number {
    return this.#timers.size
  }

  /** Time passes in a page that is blocked, so no timer fires. */
  block(ms: number, wallMs = ms): void {
    this.monotonic += ms
    this.wall += wallMs
  }

  pass(ms: number, wallMs = ms): void {
    this.block(ms, wallMs)
    for (const [timer, { at, run }] of [...this.#timers]) {
      if (at > this.monotonic) continue
      this.#timers.delete(timer)
      run()
    }
  }
}

/** The fields of a lock record for a request without extensions. */
export const plainRecord = {
  user: 'u',
  owner: null,
  scope: 'exact',
  priority: 0,
  endsAt: null,
  revoked: false,
  upgrading: false,
} as const

/** A handle on a room. `lease` is the room's default, ms. */
export function testScope(
  connection: RoomConnection,
  { whenNoQuorum = 'wait', lease = 10_000 }: { whenNoQuorum?: WhenNoQuorum; lease?: number } = {},
): Scope {
  return new Scope(connection, { whenNoQuorum, timing: () => ({ ...defaultTiming, lease }) })
}

/** The type of a call; for a write, the type of its command. */
export type CallName = CallType | Command['type']
type What<T extends CallName> = Extract<T extends CallType ? Call : Command, { readonly type: T }>

interface Asked {
  readonly call: Call
  readonly reply: (reply: Reply<never>) => void
}

type RequestNotice = Extract<Notice, { type: 'request' | 'about' }>

export class TestPort implements HostPort {
  readonly asked: Asked[] = []
  readonly notices: Notice[] = []
  /** The requests that the page has sent and that have no answer yet. */
  readonly #requests: RequestNotice[] = []
  onevent: ((event: HostEvent) => void) | null = null
  isClosed = false

  call<T extends CallType>(call: Extract<Call, { type: T }>): Promise<Reply<Answers[T]>> {
    return new Promise((resolve) => {
      this.asked.push({ call: call as Call, reply: resolve as (reply: Reply<never>) => void })
    })
  }

  notice(notice: Notice): void {
    if (notice.type === 'request' || notice.type === 'about') this.#requests.push(notice)
    else if (notice.type !== 'showViews') this.notices.push(notice)
  }

  close(): void {
    this.isClosed = true
  }

  tell(event: HostEvent): void {
    this.onevent?.(event)
  }

  /** Sends the echo of a message that the page sent at this time. */
  hear(sentAt: Instant, session = 1, clusterTime = 0): void {
    this.tell({ type: 'heard', session, sentAt, clusterTime })
  }

  /** The unanswered calls of a type. For writes, their commands. */
  calls<T extends CallName>(type: T): What<T>[] {
    return this.asked.map(({ call }) => whatOf(call)).filter((what): what is What<T> => what.type === type)
  }

  /** The unanswered requests with this command. */
  requests(type: Command['type']): RequestNotice[] {
    return this.#requests.filter(({ command }) => isOf(type, command))
  }

  /** Tells the page that its oldest request with this command waits. Returns the handle. */
  queue(type: Command['type']): number {
    const { handle } = this.#takeRequest(type)
    this.tell({ type: 'queued', handle })
    return handle
  }

  /** Answers the oldest request with this command. Returns its handle. */
  async settle(type: Command['type'], outcome: Outcome, isHeld: boolean): Promise<number> {
    const { handle } = this.#takeRequest(type)
    this.tell({ type: 'answered', handle, outcome, isHeld })
    await quiet()
    return handle
  }

  /** Answers the oldest call of a type. */
  async answer<T extends CallType>(type: T, value: Answers[T]): Promise<void>
  async answer<T extends Command['type']>(type: T, value: AnswerTo<T>): Promise<void>
  async answer(type: CallName, value: unknown): Promise<void> {
    this.#take(type).reply({ ok: true, value: value as never })
    await quiet()
  }

  async refuse(type: CallName, failure: Extract<Reply<never>, { ok: false }>['failure']): Promise<void> {
    this.#take(type).reply({ ok: false, failure })
    await quiet()
  }

  #takeRequest(type: Command['type']): RequestNotice {
    const at = this.#requests.findIndex(({ command }) => isOf(type, command))
    const [request] = at < 0 ? [] : this.#requests.splice(at, 1)
    if (!request) throw new Error(`the page has not asked for ${type}`)
    return request
  }

  #take(type: CallName): Asked {
    const at = this.asked.findIndex(({ call }) => whatOf(call).type === type)
    const [asked] = at < 0 ? [] : this.asked.splice(at, 1)
    if (!asked) throw new Error(`the page has not called ${type}`)
    return asked
  }
}

/** Two commands request a lock. `lock.request` stands for both. */
function isOf(type: Command['type'], command: RequestNotice['command']): boolean {
  return command.type === type || (type === 'lock.request' && command.type === 'lock.acquire')
}

function whatOf(call: Call): Call | Command {
  return call.type === 'write' ? call.command : call
}

/** Waits until all promises have run. */
export function quiet(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve))
}
