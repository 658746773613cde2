/** `comity/reducer`: the app's own state machine, replicated over the room's store. */
import { checkObject, checkText, typeOf } from '../client/arguments.js'
import { peerOf } from '../client/entry-peer.js'
import type { ComityError } from '../client/errors.js'
import { tell } from '../client/observable.js'
import type { Clock } from '../shared/instant.js'
import { GameError } from './game/errors.js'
import { copyInitial } from './game/initial.js'
import { Engine, type Rules } from './game/rules.js'
import { mergeWhileClosed, rulesIn } from './page/closed.js'
import { contextOf, type ReducerRoom } from './page/context.js'
import { Replica } from './page/replica.js'
import type { DroppedAction, Replicated } from './replicated.js'
import { prefixOf } from './stored/format.js'

export { ActionRefusedError, GameError, type GameFault, ReducerError, type ReducerFault } from './game/errors.js'
export type { ActionContext, Rules } from './game/rules.js'
export type { ConfirmedAction, DroppedAction, DropReason, Replicated } from './replicated.js'

export interface ReplicateOptions<S, A> extends Rules<S, A> {
  // biome-ignore lint/suspicious/noExplicitAny: only the app knows the shapes of its earlier versions
  readonly migrateAction?: (action: any, from: number) => A
  /**
   * Returns the action for a change of the users that are online, which it gets in the order of their arrival.
   * Guests count while they have the game open.
   * The room applies one such action for each change. A user counts as gone 5 s after its last page has left
   * the room, so a reload is no change. An action that `reduce` refuses is offered again after the next accepted one.
   *
   * Only the room's leader judges silence. If it does not run this reducer, as with a keeper, a silent page counts
   * until its lease has ended, and for up to 5 s more. The action's `user` is that of the page that has reported the
   * change.
   *
   * A merge removes no user. It calls this function with the users that the game lacks, so that these are seated
   * before their moves.
   */
  readonly online?: (users: string[]) => A
  /**
   * Gets each entry of `dropped` once: an action of this page's user that was refused when no `dispatch` could reject any
   * more, as after a reload or a merge. Show it to the user. The entry is then dismissed, unless the function throws.
   *
   * On an `outdated` page the entry stays for the next page.
   */
  readonly onDropped?: (dropped: DroppedAction<A>) => void
  /**
   * Gets the faults that belong to no dispatch: a `ReducerError`, a `GameError`, or the `LimitExceededError` of
   * a store that is too full for a merge or a migration. Default: the console shows them.
   */
  readonly onError?: (error: ComityError) => void
}

/** Options without a function that returns an action. They also fit a page that dispatches only some of the actions. */
type PlainOptions<S, A> = Omit<ReplicateOptions<S, A>, 'migrateAction' | 'online'>

/** Longest name, in code units. Each key of a checkpoint's transaction repeats it. */
const nameMax = 100

/** Most open results for one room and name whose `reduce` has one source text. More mean a call in each render. */
const twinsMax = 8

/** Time that a component has to subscribe to a new result, ms: enough for a slow render and its effects. */
const subscribeWithin = 1_000

/** Most closed reducers of a room whose rules a page keeps for a merge: about as many games as a store holds. */
const closedMax = 1_300

type OnError = (error: ComityError) => void

/** An open reducer, with what it was made from. */
interface Opened {
  readonly name: string
  readonly version: number
  readonly reduce: unknown
  readonly replica: Pick<Replica<unknown, unknown>, 'isWatched' | 'seemsDiscarded'>
  hasWarned?: boolean
}

const open = new WeakMap<object, Set<Opened>>()
/** For each room and name of a closed reducer, the function that ends its merging. */
const closed = new WeakMap<object, Map<string, () => void>>()

/**
 * Returns the state machine of this name in the room. Every page applies the same actions in the
 * same order, each once. Its keys in the store begin with `reducer/NAME/`.
 *
 * A second call with the same room, name, `version` and `reduce` returns the same object. In React, use
 * the hook of `comity/react`: a call in each render with a new `reduce` gives `onError` a `GameError`. Throws `TypeError` for a wrong argument, and `LimitExceededError` for a name of more
 * than 100 code units or an `initial` of more than 200 KiB.
 */
export function replicate<S, A>(
  room: ReducerRoom,
  name: string,
  options: ReplicateOptions<S, A> | PlainOptions<S, A>,
): Replicated<S, A>
/** The same. `Parameters<typeof replicate>` reads this signature, which has all options. */
export function replicate<S, A>(room: ReducerRoom, name: string, options: ReplicateOptions<S, A>): Replicated<S, A>
export function replicate<S, A>(
  room: ReducerRoom,
  name: string,
  given: ReplicateOptions<S, A> | PlainOptions<S, A>,
): Replicated<S, A> {
  const options: ReplicateOptions<S, A> = given
  const peer = peerOf(room)
  const prefix = prefixOf(checkText(name, 'name', 'reducerName', nameMax))
  checkText(prefix.slice(prefixOf('').length), 'name, with each / and % counted three times', 'reducerName', nameMax)
  checkObject(options, 'options')
  const { initial, reduce, version = 0, online, onError = (error): void => console.error(error) } = options
  for (const key of ['reduce', 'migrate', 'migrateAction', 'online', 'onDropped', 'onError'] as const) {
    if (typeof options[key] !== 'function' && (key === 'reduce' || options[key] !== undefined))
      throw new TypeError(`options.${key}: expected a function`)
  }
  if (initial === undefined) throw new TypeError('options.initial: expected the state before the first action')
  if (!Number.isSafeInteger(version) || version < 0) {
    const got = typeof version === 'number' ? version : typeOf(version)
    throw new TypeError(`options.version: expected a whole number from 0, such as 1 or 2, got ${got}`)
  }

  const all = open.get(room) ?? new Set()
  open.set(room, all)
  const twins = twinsOf(all, { name, version, reduce })
  const found = twins.find((one) => one.reduce === reduce) ?? twins[twinsMax - 1]
  if (found && found.reduce !== reduce) tellInline(twins, onError)
  if (found) return found.replica as Replica<S, A>
  const { state, bytes } = copyInitial(room, initial)
  const rules = rulesIn({ ...options, reduce, ...(online && { online }) })
  const engine = new Engine(name, { ...rules, initial: state })
  const merging = closed.get(room) ?? new Map<string, () => void>()
  closed.set(room, merging)
  merging.get(name)?.()
  const onClosed = (isByCall: boolean): void => {
    all.delete(opened)
    merging.get(name)?.()
    merging.delete(name)
    const game = { name, rules, initial: bytes, hasGuests: engine.hasGuests }
    if (isByCall) merging.set(name, mergeWhileClosed(room, peer, game))
    for (const [oldest, end] of merging) if (merging.size > closedMax && merging.delete(oldest)) end()
  }
  const report: OnError = (error) => queueMicrotask(() => tell(onError, error))
  const replica = new Replica(contextOf({ room, peer, engine, report }), onClosed, options.onDropped)
  const opened: Opened = { name, version, reduce, replica }
  all.add(opened)
  checkLater(all, opened, peer.connection.clock, onError)
  return replica
}

/** The open reducers that differ from this one in nothing but the identity of `reduce`, the oldest first. */
function twinsOf(all: ReadonlySet<Opened>, { name, version, reduce }: Omit<Opened, 'replica'>): Opened[] {
  return [...all].filter((one) => one.name === name && one.version === version && String(one.reduce) === String(reduce))
}

/**
 * React discards a render whose state is the same as before, as the `initial` of a new result is. The component then
 * stays subscribed to an earlier twin, and renders too seldom to reach `twinsMax`. So a result that seems discarded, while
 * only its earlier twins have subscribers, means a call in each render too.
 */
function checkLater(all: ReadonlySet<Opened>, opened: Opened, clock: Clock, onError: OnError): void {
  const watched = (): Opened[] => twinsOf(all, opened).filter(({ replica }) => replica.isWatched)
  const before = watched()
  if (before.length === 0) return
  clock.after(subscribeWithin, () => {
    const now = watched()
    const isUnused = all.has(opened) && opened.replica.seemsDiscarded
    if (isUnused && now.length > 0 && now.every((one) => before.includes(one)))
      tellInline(twinsOf(all, opened), onError)
  })
}

/** Tells `onError` once for all these twins. */
function tellInline(twins: readonly Opened[], onError: OnError): void {
  const [first] = twins
  if (!first || first.hasWarned) return
  first.hasWarned = true
  const message = `replicate() is called for ${JSON.stringify(first.name)} again and again with a new reduce, as in a component, which may then never show the loaded state. Define reduce outside the component, or use useReplicated of comity/react`
  queueMicrotask(() => tell(onError, new GameError('inline', message)))
}
