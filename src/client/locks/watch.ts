/** The events of all locks with a prefix, in the order of the log and without gaps. */
import type { LockEventRecord } from '../../contract/messages.js'
import { LimitExceededError, type LockLossReason } from '../errors.js'
import type { RoomConnection } from '../page/connection/connection.js'
import type { LockMode } from './lock.js'

/** A change of one held lock. Events come in the order of the room's log. */
export interface LockEvent {
  /**
   * `granted` also stands for a re-entry, which keeps its token. `released`: the holder gave the
   * lock back. `lost`: the lock ended in another way, see `reason`.
   */
  readonly type: 'granted' | 'released' | 'lost' | 'upgraded' | 'downgraded'
  readonly name: string
  /** The peer that holds or held the lock. */
  readonly clientId: string
  /** The mode after the event, or the last mode of a lock that ended. */
  readonly mode: LockMode
  readonly token: number
  /** Time of the event: the room's clock, ms. */
  readonly at: number
  readonly reason?: LockLossReason
  /**
   * Set if this peer did not see the change as it happened: for the locks that are held when the
   * watch begins, and for what changed while this peer was not connected to the room. In the second
   * case `released` says only that the lock ended, not how.
   */
  readonly resync?: true
}

/** Events that one iterator keeps for its consumer. With more, it ends with an error. */
const bufferMax = 10_000

interface Consumer {
  readonly resolve: (result: IteratorResult<LockEvent, undefined>) => void
  readonly reject: (error: unknown) => void
}

/** The iterator behind `locks.watch()`. It collects events from its creation on. */
export class LockWatch implements AsyncIterableIterator<LockEvent, undefined> {
  readonly #stop: () => void
  readonly #onEnd: () => void
  #buffer: LockEvent[] = []
  #consumers: Consumer[] = []
  /**
   * Set once no more events come. The iterator ends, with the error if there is one, when the
   * buffer is empty.
   */
  #end: { readonly error: unknown } | null = null
  /** The locks that are held, as far as the consumer was told. */
  #holds: LockEvent[] = []
  /** The next batch comes from a new host and lists all locks that are held. */
  #isRestarted = false

  constructor(connection: RoomConnection, prefix: string, onEnd: () => void) {
    this.#onEnd = onEnd
    const stopWatch = connection.watch(
      { type: 'locks', prefix },
      (watched) => {
        if (watched.type === 'locks') this.#tell(watched.events, watched.resync)
      },
      () => {
        this.#isRestarted = true
      },
    )
    const stopListening = connection.listen({
      ended: (error) => this.end(error.code === 'room-left' ? undefined : error),
    })
    this.#stop = () => {
      stopWatch()
      stopListening()
    }
    if (connection.ended) this.end(connection.ended.code === 'room-left' ? undefined : connection.ended)
  }

  get [Symbol.toStringTag](): string {
    return 'LockWatch'
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<IteratorResult<LockEvent, undefined>> {
    const event = this.#buffer.shift()
    if (event) return Promise.resolve({ done: false, value: event })
    if (!this.#end) return new Promise((resolve, reject) => this.#consumers.push({ resolve, reject }))
    const { error } = this.#end
    // The error is thrown once, as by a generator.
    this.#end = { error: undefined }
    return error === undefined ? Promise.resolve({ done: true, value: undefined }) : Promise.reject(error)
  }

  return(): Promise<IteratorResult<LockEvent, undefined>> {
    this.#buffer = []
    this.end(undefined)
    this.#end = { error: undefined }
    return Promise.resolve({ done: true, value: undefined })
  }

  /** Ends the iterator once its buffer is empty. `error` is undefined for a normal end. */
  end(error: unknown): void {
    if (this.#end) return
    this.#end = { error }
    this.#holds = []
    this.#stop()
    this.#onEnd()
    const [first, ...others] = this.#consumers
    this.#consumers = []
    if (error === undefined) first?.resolve({ done: true, value: undefined })
    else if (first) {
      this.#end = { error: undefined }
      first.reject(error)
    }
    for (const { resolve } of others) resolve({ done: true, value: undefined })
  }

  #tell(records: readonly LockEventRecord[], resync: boolean): void {
    const isRestarted = this.#isRestarted
    this.#isRestarted = false
    if (!isRestarted) for (const record of records) this.#push(eventOf(record, resync), record.before)
    else for (const event of this.#difference(records.map((record) => eventOf(record, resync)))) this.#push(event)
  }

  /** `before`: the mode and the token before an upgrade or a downgrade. */
  #push(event: LockEvent, before?: LockEventRecord['before']): void {
    if (this.#end) return
    this.#remember(event, before)
    const consumer = this.#consumers.shift()
    if (consumer) consumer.resolve({ done: false, value: event })
    else if (this.#buffer.length < bufferMax) this.#buffer.push(event)
    else
      this.end(
        new LimitExceededError(
          `more than ${bufferMax} lock events wait in this iterator: consume them faster`,
          'lockEvents',
          bufferMax,
        ),
      )
  }

  /** The events that lead from the locks known so far to those that the new host lists. */
  #difference(held: readonly LockEvent[]): LockEvent[] {
    const gone = [...this.#holds]
    const taken = held.filter((event) => {
      const at = gone.findIndex((hold) => isSame(hold, event))
      if (at >= 0) gone.splice(at, 1)
      return at < 0
    })
    const at = held.at(-1)?.at ?? 0
    return [
      ...gone.map((hold): LockEvent => ({ ...hold, type: 'released', at: Math.max(at, hold.at), resync: true })),
      ...taken,
    ]
  }

  #remember(event: LockEvent, before?: LockEventRecord['before']): void {
    const was = { ...event, ...before }
    const at = event.type === 'granted' ? -1 : this.#holds.findIndex((hold) => isSame(hold, was))
    if (at >= 0) this.#holds.splice(at, 1)
    if (event.type !== 'released' && event.type !== 'lost') this.#holds.push(event)
  }
}

function isSame(hold: LockEvent, event: LockEvent): boolean {
  const { name, clientId, mode, token } = event
  return hold.name === name && hold.clientId === clientId && hold.mode === mode && hold.token === token
}

function eventOf({ what, name, peerId, mode, token, how, at }: LockEventRecord, resync: boolean): LockEvent {
  const common = { name, clientId: peerId, mode, token, at, ...(resync && ({ resync } as const)) }
  if (what === 'taken') {
    return { type: how === 'upgraded' || how === 'downgraded' ? how : 'granted', ...common }
  }
  if (how === 'expired' || how === 'stolen' || how === 'left' || how === 'revoked') {
    return { type: 'lost', ...common, reason: how }
  }
  return { type: 'released', ...common }
}
