/** The status line: where this browser's work is, and why the page waits. */
import { peerOf } from '../client/entry-peer.js'
import { errorOf } from '../client/error-of.js'
import { IncompatiblePeerError, RemovedError, SignalingError } from '../client/errors.js'
import { type Observable, ObservableValue } from '../client/observable.js'
import type { Room } from '../client/room.js'
import type { Waiting } from '../client/waiting.js'
import { MailboxError, observeSaving, type SavingStatus } from '../mailbox/index.js'
import type { Timer } from '../shared/instant.js'
import type { AnyRoom } from './any-room.js'
import { followDrafts, hasDrafts, prefixOf } from './drafts.js'
import { openedOf } from './facts.js'
import { watchStalls } from './stalls.js'
import { english, type Words } from './words.js'
import { followWork, stateOfWork } from './work.js'

/** Why a page waits, or why its work is not saved. Each is also the key of its text in `Words`. */
export type Cause =
  | 'failed'
  | 'notLoggedIn'
  | 'loginChanged'
  | 'idle'
  | 'actionWaits'
  | 'offline'
  | 'noServer'
  | 'turnedAway'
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
  /** Where this browser's work is, as `observeSaving` tells it. Work that was saved before an outage stays `saved`. With a draft it is `local`. */
  readonly state: SavingStatus['state']
  /** The most urgent cause, or null if nothing is in the way. */
  readonly cause: Cause | null
  /** The error behind the cause, if there is one. */
  readonly error?: Error
  /** Set beside the cause `failed` if a member has replaced the room's link, or has deleted the room. */
  readonly ended?: 'replaced' | 'deleted'
}

/** Time between two looks at the server's last answer while the page lacks it, ms. No event tells of a refused dial. */
const lookEvery = 1_000

/** What a page seems to wait for while its server refuses its socket. */
const withoutServer: readonly (Cause | null)[] = [
  'actionWaits',
  'noServer',
  'searching',
  'noQuorum',
  'noMember',
  'unreachable',
  'connecting',
]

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
  let hasDraft = hasDrafts(prefixOf(room))
  const isStalled = watchStalls(connection)
  const read = (): Summary => summarize(room, saving.current, why, failure, words, hasDraft, isStalled())
  const summary = new ObservableValue(read())
  const end = new AbortController()
  let timer: Timer | undefined

  function update(): void {
    // A ready room has a reason only while a call waits for the mailbox or for signaling.
    if (room.status === 'ready' && !connection.calls.gate?.isWaiting) why = undefined
    const next = read()
    if (!isSame(next, summary.current)) summary.set(next)
    timer?.cancel()
    const mayBeRefused = next.cause === 'turnedAway' || withoutServer.includes(next.cause)
    if (mayBeRefused && !end.signal.aborted && waiting.refusal !== undefined)
      timer = connection.clock.after(lookEvery, update)
  }

  const stopListening = waiting.listen((reason) => {
    why = reason
    update()
  }, update)
  // Each second the worker asks for the page's time, or tells the members of a page without a session.
  const stopFollowing = connection.listen({ clocks: update, members: update })
  followWork(room, update, end)
  followDrafts(() => {
    hasDraft = hasDrafts(prefixOf(room))
    update()
  }, end.signal)
  openedOf(room)?.login?.standing.subscribe(update, end)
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
    stopFollowing()
    end.abort()
    timer?.cancel()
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
  hasDraft: boolean,
  isStalled: boolean,
): Summary {
  const state = hasDraft ? 'local' : stateOfWork(room)
  const ended = openedOf(room)?.door?.verdict
  if (ended)
    return {
      text: words[ended === 'deleted' ? 'roomDeleted' : ended],
      state,
      cause: 'failed',
      ...(room.error && { error: room.error }),
      ended,
    }
  const seen = causeOf(room, saving, why, failure, isStalled)
  const refusal = refusalOf(room, seen, saving)
  const cause = refusal ? 'turnedAway' : seen
  const error = room.error ?? refusal?.error ?? (cause === 'searching' ? failure : saving.error)
  const word = refusal ? words.turnedAway(refusal.name) : seen && words[seen]
  const reason = typeof word === 'function' ? word(error as Error) : word
  const work = words[hasDraft ? 'drafts' : state === 'local' && !saving.error ? 'stored' : state]
  // A page that does not have the room yet must not call it saved.
  const hasRoom = room.members.current.length > 0 && !room.error
  const isOpening = cause === 'connecting' && (state === 'loading' || !hasRoom)
  const isMissing = (seen === 'offline' || seen === 'noServer') && !mayOpenOffline(room)
  const where = hasRoom ? work : isMissing && words.notHere
  const text = isOpening ? words.loading : [where, reason].filter(Boolean).join(' · ') || words.loading
  return { text, state, cause, ...(error && { error }) }
}

/** The refusal behind that cause, by the server's name for it. */
function refusalOf(room: AnyRoom, cause: Cause | null, { error }: SavingStatus): { name: string; error: Error } | null {
  if (!withoutServer.includes(cause) || globalThis.navigator?.onLine === false) return null
  const ofSocket = peerOf(room).waiting.refusal
  if (ofSocket) {
    const { name, message } = ofSocket
    return { name, error: errorOf({ code: 'signaling', message, details: { servers: [{ refusal: name }] } }) }
  }
  return cause === 'noServer' && error instanceof MailboxError && error.refusal ? { name: error.refusal, error } : null
}

/** True if this browser has the room, or may found it. */
function mayOpenOffline(room: AnyRoom): boolean {
  const { variables, mailbox, joining } = peerOf(room)
  return variables.hadRoom || (mailbox?.mayDraft ?? joining.create)
}

function causeOf(
  room: AnyRoom,
  { state, error }: SavingStatus,
  why: Waiting | undefined,
  failure: Error | undefined,
  isStalled: boolean,
): Exclude<Cause, 'turnedAway'> | null {
  const isReady = room.status === 'ready'
  const login = openedOf(room)?.login
  if (login && room.error instanceof RemovedError)
    return login.standing.current === 'none' ? 'notLoggedIn' : 'loginChanged'
  if (room.error) return 'failed'
  if (login && room.status === 'suspended') return 'idle'
  const isOffline = globalThis.navigator?.onLine === false
  // A waiting action would advise a person to go online, which she is.
  const isUnreachable = error instanceof MailboxError && error.reason === 'unreachable'
  if (!isOffline && isUnreachable && !openedOf(room)?.door?.explains(error)) return 'noServer'
  const isRefused = error instanceof MailboxError && error.refusal === 'unauthorized'
  if (!isOffline && isRefused && !openedOf(room)?.door?.explains(error)) return 'notLoggedIn'
  const isObstacle =
    error instanceof MailboxError
      ? error.reason !== 'lost' && error.reason !== 'damaged' && !openedOf(room)?.door?.explains(error)
      : error instanceof IncompatiblePeerError
  if (!isOffline && why && isReady && isObstacle) return 'refused'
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
  return isReady && !isStalled ? null : 'connecting'
}
