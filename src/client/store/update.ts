/**
 * `store.update()`: a transaction that compares the key with the value from which the next one was
 * computed, repeated until it succeeds.
 *
 * A page near the leader would win each such race against a far one. So a page that keeps losing
 * asks for a lock, and pages that see this lock in use line up for it too. The lock only gives the
 * turns: the comparison alone makes an update safe.
 */
import type { StoreRecord } from '../../contract/messages.js'
import { lockNameMax } from '../../machine/lock/command.js'
import type { FenceCheck } from '../../machine/store/command.js'
import { decodeValue } from '../../shared/value.js'
import { OutcomeUnknownError, UpdateRefusedError } from '../errors.js'
import type { Lock } from '../locks/lock.js'
import { RoomLocks } from '../locks/locks.js'
import type { Scope } from '../scope.js'
import { boundWait, type WaitBounds } from '../wait.js'
import { checkValue, type MergeRule } from './arguments.js'
import type { Revised } from './store.js'

/** Conflicts after which an update asks for its turn. A single one is common, and a retry is faster. */
const conflictsBeforeTurn = 2
/**
 * A turn ends after this many ms plus the time of three writes, so that a silent page delays the
 * others for less than its lease. Before the first write it covers a round trip of most links.
 */
const turnMs = 1_000

/** The checked arguments of one call. */
export interface Update {
  readonly key: string
  readonly change: (value: unknown) => unknown
  readonly fence: FenceCheck | null
  readonly ephemeral: boolean
  readonly rule: MergeRule
  readonly bounds: WaitBounds
}

interface Progress {
  /** A write is under way, and cannot be called back. */
  isWriting: boolean
  /** The call has rejected, so nothing more may be sent. */
  isGivenUp: boolean
}

/** The updates of one handle on a room. */
export class Updates {
  readonly #scope: Scope
  /** The end of each key's last update. Updates of one key run in order, or they would conflict. */
  readonly #lines = new Map<string, Promise<void>>()
  /** The locks of turns that this page has released, and that its copy may still show. */
  readonly #releasing = new Set<string>()
  /** How long the last write took, ms. */
  #writeMs = 0

  constructor(scope: Scope) {
    this.#scope = scope
  }

  /** Runs the update after the earlier ones of its key. See `Store.update`. */
  add(update: Update): Promise<Revised<unknown>> {
    const { key, bounds } = update
    bounds.signal?.throwIfAborted()
    return new Promise((resolve, reject) => {
      const progress: Progress = { isWriting: false, isGivenUp: false }
      // An update has no `timeout`, so the error of one is never made.
      const stop = boundWait(
        this.#scope.connection,
        bounds,
        () => new Error(),
        (error) => {
          // A write reports a lost quorum by itself, since it knows whether it was sent.
          if (progress.isWriting && !bounds.signal?.aborted) return
          progress.isGivenUp = true
          const message = 'the update was aborted while its write was under way: it may or may not take effect'
          reject(progress.isWriting ? new OutcomeUnknownError(message) : error)
        },
      )
      const run = (): Promise<Revised<unknown> | null> => this.#run(update, progress)
      const end: Promise<void> = (this.#lines.get(key)?.then(run) ?? run())
        .then((written) => written && resolve(written), reject)
        .then(() => {
          stop()
          if (this.#lines.get(key) === end) this.#lines.delete(key)
        })
      this.#lines.set(key, end)
    })
  }

  /** Resolves with null if the call was given up before a write succeeded. */
  async #run(update: Update, progress: Progress): Promise<Revised<unknown> | null> {
    const scope = this.#scope
    const { clock } = scope.connection
    const { key, fence, ephemeral, bounds } = update
    const name = `comity:update:${key}`.slice(0, lockNameMax)
    const readCopy = (): Promise<StoreRecord | null> => scope.view('store', key, 'local', 'wait')
    let [found, claims] = await Promise.all([readCopy(), scope.view<number | null>('lock', name, 'local', 'wait')])
    const isContended = (claims ?? 0) > Number(this.#releasing.has(name))
    /** The key has had the value of `found` at some moment of this call. */
    let isCurrent = false
    let turn: Lock | null = null
    try {
      for (let conflicts = 0; !progress.isGivenUp; ) {
        if ((isContended || conflicts >= conflictsBeforeTurn) && turn?.state !== 'held') {
          this.#release(turn)
          const options = { ...bounds, maxHold: turnMs + 3 * this.#writeMs }
          // In a room that has no lock left, the update goes on without a turn.
          turn = await new RoomLocks(scope).acquire(name, options).catch(() => null)
          found = await readCopy()
          if (progress.isGivenUp) break
        }
        let value: Uint8Array
        try {
          value = compute(update, found)
        } catch (error) {
          if (isCurrent || error instanceof AsyncChangeError) throw error
          // The copy may be out of date, and the function may accept the present value.
          found = await scope.view('store', key, 'linearizable', bounds.whenNoQuorum)
          isCurrent = true
          continue
        }
        if (progress.isGivenUp) break
        progress.isWriting = true
        const sentAt = clock.now().monotonic
        const { succeeded, revision, results } = await scope.write(
          {
            type: 'store.transact',
            // Not the revision: after a merge, one revision can stand for another value.
            compare: [found ? { key, is: '=', value: found.value } : { key, is: '=', revision: 0 }],
            success: [{ type: 'set', key, value, fence: null, ephemeral }],
            failure: [{ type: 'get', key }],
            fence,
            ...update.rule,
          },
          bounds.whenNoQuorum,
        )
        this.#writeMs = clock.now().monotonic - sentAt
        if (succeeded) return { value: decodeValue(value), revision }
        progress.isWriting = false
        found = results[0]?.type === 'get' ? results[0].record : null
        isCurrent = true
        conflicts++
      }
      return null
    } finally {
      this.#release(turn)
    }
  }

  #release(turn: Lock | null): void {
    if (!turn) return
    const forget = (): boolean => this.#releasing.delete(turn.name)
    this.#releasing.add(turn.name)
    turn.release().then(forget, forget)
  }
}

/** A function that returns a promise does so for every value, so no other value is tried. */
class AsyncChangeError extends TypeError {}

/** Calls the user's function, and encodes its result. */
function compute({ key, change }: Update, found: StoreRecord | null): Uint8Array {
  let next: unknown
  try {
    next = change(found ? decodeValue(found.value) : undefined)
  } catch (cause) {
    const reason = cause instanceof Error ? `: ${cause.message}` : ''
    throw new UpdateRefusedError(`the function that updates ${JSON.stringify(key.slice(0, 100))} threw${reason}`, {
      cause,
    })
  }
  if (next instanceof Promise) {
    next.catch(() => {})
    throw new AsyncChangeError('change: expected a function that returns the next value at once, got a promise')
  }
  if (next === undefined) throw new TypeError('change: expected a function that returns the next value, got undefined')
  return checkValue(next, 'change(value)')
}
