import type { Answers, Call, CallType } from '../contract/messages.js'
import type { Command } from '../machine/command.js'
import { whenAborted } from './aborted.js'
import { NoQuorumError, OutcomeUnknownError } from './errors.js'
import type { WaitOptions } from './locks/options.js'
import type { Holds, RoomConnection } from './page/connection/connection.js'

/** What a call does while the room has no quorum. */
export type WhenNoQuorum = 'wait' | 'reject'

/** The limits of a wait. */
export interface WaitBounds extends WaitOptions {
  /** Default: `wait`. */
  readonly whenNoQuorum?: WhenNoQuorum
}

/**
 * Limits a wait. Calls `giveUp` with the reason of the signal, with the result of `late` after the
 * time-out, or with a `NoQuorumError`, possibly more than once. Returns a function that ends this.
 */
export function boundWait(
  connection: RoomConnection,
  { signal, timeout, whenNoQuorum }: WaitBounds,
  giveUp: (error: unknown) => void,
  late?: (timeout: number) => Error,
): () => void {
  const stops: (() => void)[] = []
  if (signal) stops.push(whenAborted(signal, () => giveUp(signal.reason)))
  if (late && timeout !== undefined) {
    // The page's own timer, so that the wait also ends without a leader (S9).
    const timer = connection.clock.after(timeout, () => giveUp(late(timeout)))
    stops.push(() => timer.cancel())
  }
  if (whenNoQuorum === 'reject') {
    const check = () => {
      const error = noQuorum(connection)
      if (error) giveUp(error)
    }
    stops.push(connection.listen({ status: check }))
    queueMicrotask(check)
    untilJoined(connection, whenNoQuorum)?.catch(giveUp)
  }
  return () => {
    for (const stop of stops) stop()
  }
}

function noQuorum(connection: RoomConnection): NoQuorumError | null {
  const { status, ended } = connection
  if (ended || status?.phase !== 'no-quorum') return null
  connection.isWanted = true
  return new NoQuorumError(status.missing)
}

/**
 * How long a page looks for a room before calls with `reject` fail, ms. A room that was found has
 * the same time before it counts as without a quorum.
 */
const joiningMax = 1_500

function isJoining({ status, ended }: RoomConnection): boolean {
  return !ended && (status?.phase ?? 'joining') === 'joining'
}

/**
 * Waits until the room was found, with or without a quorum. Returns null if it was found already or
 * `whenNoQuorum` is `wait`, so that the caller continues at once and calls keep their order.
 * Rejects with a `NoQuorumError` after `joiningMax`, counted from the first call, so later calls
 * reject at once.
 */
function untilJoined(connection: RoomConnection, whenNoQuorum: WhenNoQuorum): Promise<void> | null {
  if (whenNoQuorum === 'wait' || !isJoining(connection)) return null
  const { monotonic } = connection.clock.now()
  connection.isWanted = true
  connection.missedSince ??= monotonic
  const left = Math.max(0, connection.missedSince + joiningMax - monotonic)
  return new Promise((resolve, reject) => {
    const check = () => {
      if (!isJoining(connection)) end(resolve)
    }
    const stop = connection.listen({ status: check, ended: check })
    const timer = connection.clock.after(left, () => end(() => reject(new NoQuorumError([]))))
    const end = (settle: () => void) => {
      timer.cancel()
      stop()
      settle()
    }
  })
}

/**
 * With `reject`, throws if there is no quorum, and calls `lost` when it is lost later. Returns a
 * function that ends this.
 */
export function needQuorum(
  connection: RoomConnection,
  whenNoQuorum: WhenNoQuorum,
  lost: (error: NoQuorumError) => void,
): () => void {
  if (whenNoQuorum === 'wait') return () => {}
  const error = noQuorum(connection)
  if (error) throw error
  const check = () => {
    const error = noQuorum(connection)
    if (error) lost(error)
  }
  return connection.listen({ status: check })
}

/**
 * Makes a call that needs a quorum. If the quorum is lost before the answer, the outcome of a write
 * is unknown.
 */
export async function ask<T extends CallType>(
  connection: RoomConnection,
  whenNoQuorum: WhenNoQuorum,
  call: Extract<Call, { type: T }>,
  holds?: Holds,
): Promise<Answers[T]> {
  const joining = untilJoined(connection, whenNoQuorum)
  if (joining) await joining
  if (whenNoQuorum === 'reject' && 'command' in call) connection.calls.gate?.refuse(call.command as Command)
  return new Promise((resolve, reject) => {
    const stop = needQuorum(connection, whenNoQuorum, (error) =>
      reject(call.type === 'write' ? unknownOutcome(error) : error),
    )
    connection.call<T>(call, holds).then(resolve, reject).finally(stop)
  })
}

export function unknownOutcome({ message }: NoQuorumError): OutcomeUnknownError {
  return new OutcomeUnknownError(`${message}: the call may or may not take effect`)
}
