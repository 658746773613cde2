/** `comity/reducer`: the app's own state machine, replicated over the room's store. */
import { checkObject, checkText } from '../client/arguments.js'
import type { ComityError } from '../client/errors.js'
import type { SharedRoom } from '../client/room-handle.js'
import { encodeValue } from '../shared/value.js'
import { pack, unpack } from './data.js'
import { prefixOf } from './format.js'
import { type ReducerRoom, Replica } from './replica.js'
import type { Replicated } from './replicated.js'
import { checkState, type Rules, stepOf } from './rules.js'

export { ActionRefusedError, ReducerError, type ReducerFault } from './errors.js'
export type { ConfirmedAction, Replicated } from './replicated.js'
export type { ActionContext, Rules } from './rules.js'

export interface ReplicateOptions<S, A> extends Rules<S, A> {
  /**
   * Gets the faults that belong to no dispatch: a `ReducerError` with the reason `diverged`,
   * `foreign-key` or `unreadable`. Default: the console shows them.
   */
  readonly onError?: (error: ComityError) => void
}

/** Longest name, in code units. Each key of a checkpoint's transaction repeats it. */
const nameMax = 100

/** The open reducers of each room, by name. */
const open = new WeakMap<object, Map<string, { readonly reduce: unknown; readonly replica: unknown }>>()

/**
 * Returns the state machine of this name in the room. Every page applies the same actions in the
 * same order, each once. Its keys in the store begin with `reducer/NAME/`.
 *
 * A second call with the same room, name and `reduce` returns the same object, so a render function
 * may call it. Throws `TypeError` for a wrong argument, and `LimitExceededError` for a name of more
 * than 100 code units or an `initial` of more than 200 KiB.
 */
export function replicate<S, A>(room: ReducerRoom, name: string, options: ReplicateOptions<S, A>): Replicated<S, A> {
  const peer = (room as unknown as Record<symbol, SharedRoom | undefined> | null)?.[Symbol.for('comity.peer')]
  if (!peer) throw new TypeError('room: expected the room that join() has resolved with')
  const prefix = prefixOf(checkText(name, 'name', 'reducerName', nameMax))
  checkText(prefix.slice(prefixOf('').length), 'name, with each / and % counted three times', 'reducerName', nameMax)
  checkObject(options, 'options')
  const { initial, reduce, onError = (error): void => console.error(error) } = options
  if (typeof reduce !== 'function') throw new TypeError('options.reduce: expected a function')
  if (typeof onError !== 'function') throw new TypeError('options.onError: expected a function')
  if (initial === undefined) throw new TypeError('options.initial: expected the state before the first action')

  const named = open.get(room) ?? new Map()
  open.set(room, named)
  if (named.get(name)?.reduce === reduce) return named.get(name).replica
  // Names a cycle before `pack` follows it.
  encodeValue(initial, 'options.initial')
  const state = unpack(pack(initial, 'options.initial')) as S
  const replica: Replica<S, A> = new Replica({
    room,
    clock: peer.connection.clock,
    prefix,
    initial: { state, time: 0, hash: checkState(state, 'options.initial') },
    step: stepOf(name, reduce),
    onError,
    onClosed: () => named.get(name)?.replica === replica && named.delete(name),
  })
  named.set(name, { reduce, replica })
  return replica
}
