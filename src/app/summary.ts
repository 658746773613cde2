/** The status line: where this browser's work is, and why the page waits. */
import { peerOf } from '../client/entry-peer.js'
import { SignalingError } from '../client/errors.js'
import { type Observable, ObservableValue } from '../client/observable.js'
import type { Room } from '../client/room.js'
import type { Waiting } from '../client/waiting.js'
import { MailboxError, observeSaving, type SavingStatus } from '../mailbox/index.js'
import type { AnyRoom } from './any-room.js'
import { openedOf } from './facts.js'
import { english, type Words } from './words.js'
import { followWork, stateOfWork } from './work.js'

/** Why a page waits, or why its work is not saved. Each is also the key of its text in `Words`. */
export type Cause =
  | 'failed'
  | 'actionWaits'
  | 'offline'
  | 'noServer'
  | 'searching'
  | 'noQuorum'
  | 'noMember'
  | 'unreachable'
  | 'lostCopy'
  | 'unmerged'
  | 'refused'
  | 'connecting'

/** What `observeSummary` tells. */
export interface Summary {
  /** The whole line, such as "Only on this device · You are offline". */
  readonly text: string
  /** Where this browser's work is, as `observeSaving` tells it. Work that was saved before an outage stays `saved`. */
  readonly state: SavingStatus['state']
  /** The most urgent cause, or null if nothing is in the way. */
  readonly cause: Cause | null
  /** The error behind the cause, if there is one. */
  readonly error?: Error
  /** Set beside the cause `failed` if a member has replaced the room's link, or has deleted the room. */
  readonly ended?: 'replaced' | 'deleted'
}

const observed = /* @__PURE__ */ new WeakMap<object, Observable<Summary>>()

/**
 * Observes the facts and the text of the bar's status line, for an app that draws its own. Like `onWaiting`, it replaces
 * the console's warning. Each call with a room returns the same observable. Throws `TypeError` for anything but a result
 * of `openRoom` or `join`.
 */
export function observeSummary<P, S>(room: Room<P, S>): Observable<Summary> {
  const summary = observed.get(room) ?? follow(room as AnyRoom)
  observed.set(room, summary)
  return summary
}

function follow(room: AnyRoom): Observable<Summary> {
  const { waiting, connection } = peerOf(room)
  const words = openedOf(room)?.words ?? english
  const saving = observeSaving(room)
  let why: Waiting | undefined
  let failure: Error | undefined
  const read = (): Summary => summarize(room, saving.current, why, failure, words)
  const summary = new ObservableValue(read())
  const end = new AbortController()

  function update(): void {
    // A ready room has a reason only while a call waits for the mailbox or for signaling.
    if (room.status === 'ready' && !connection.calls.gate?.isWaiting) why = undefined
    const next = read()
    if (!isSame(next, summary.current)) summary.set(next)
  }

  const stopListening = waiting.listen((reason) => {
    why = reason
    update()
  }, update)
  followWork(room, update, end)
  room.members.subscribe(update)
  for (const type of ['online', 'offline']) globalThis.addEventListener?.(type, update, { signal: end.signal })
  // With dead relays, the reason says only that no member is found. This event names the cause.
  room.addEventListener('error', ({ detail }) => {
    if (detail instanceof SignalingError) failure = detail
    update()
  })
  room.observeStatus().subscribe(({ status }) => {
    if (status === 'ready') failure = undefined
    if (status !== 'left') return update()
    stopListening()
    end.abort()
    summary.end()
  })
  return summary
}

/** Each failed request has an error of its own, so errors are compared by their messages. */
function isSame(one: Summary, other: Summary): boolean {
  const facts = ['text', 'state', 'cause', 'ended'] as const
  return facts.every((key) => one[key] === other[key]) && one.error?.message === other.error?.message
}

function summarize(
  room: AnyRoom,
  saving: SavingStatus,
  why: Waiting | undefined,
  failure: Error | undefined,
  words: Words,
): Summary {
  const state = stateOfWork(room)
  const ended = openedOf(room)?.door?.verdict
  if (ended)
    return {
      text: words[ended === 'deleted' ? 'roomDeleted' : ended],
      state,
      cause: 'failed',
      ...(room.error && { error: room.error }),
      ended,
    }
  const cause = causeOf(room, saving, why, failure)
  const error = room.error ?? (cause === 'searching' ? failure : saving.error)
  const word = cause && words[cause]
  const reason = typeof word === 'function' ? word(error as Error) : word
  const work = words[state === 'local' && !saving.error ? 'stored' : state]
  // A page that does not have the room yet must not call it saved.
  const hasRoom = room.members.current.length > 0 && !room.error
  const isOpening = cause === 'connecting' && (state === 'loading' || !hasRoom)
  const text = isOpening ? words.loading : [hasRoom && work, reason].filter(Boolean).join(' · ') || words.loading
  return { text, state, cause, ...(error && { error }) }
}

function causeOf(
  room: AnyRoom,
  { state, error }: SavingStatus,
  why: Waiting | undefined,
  failure: Error | undefined,
): Cause | null {
  const isReady = room.status === 'ready'
  if (room.error) return 'failed'
  const isOffline = globalThis.navigator?.onLine === false
  // A waiting action would advise a person to go online, which she is.
  if (!isOffline && error instanceof MailboxError && error.reason === 'unreachable') return 'noServer'
  if (!isOffline && why && isReady && error instanceof MailboxError && error.reason === 'limit') return 'refused'
  if (why && isReady) return 'actionWaits'
  if (isOffline) return 'offline'
  // The page is about to go on with another pass, or to say that its link was replaced.
  if (error && openedOf(room)?.door?.explains(error)) return 'connecting'
  if (failure && !isReady) return 'searching'
  if (why?.reason === 'no-quorum') return 'noQuorum'
  if (why?.reason === 'no-member') return 'noMember'
  if (why?.reason === 'unreachable') return 'unreachable'
  if (error && (state === 'saved' || state === 'loading')) return 'lostCopy'
  if (error) return error.code === 'conflict' ? 'unmerged' : 'refused'
  return isReady ? null : 'connecting'
}
