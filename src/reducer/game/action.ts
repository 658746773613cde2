/** An action as pages send, save and remember it. */
import { LimitExceededError } from '../../client/errors.js'
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { freeze, pack, unpack } from './data.js'

/**
 * `reduce` gets `app`, a dispatch, and `online`, a change of the users that are online. The others are Comity's own:
 * `dismiss` removes notices, `doubt` says that a refusal was not told (G7), and `spend` uses up a refusal's dice (G10).
 */
export type ActionKind = 'app' | 'online' | 'dismiss' | 'doubt' | 'spend'

/** `same`: accepted without a change of the state. `dropped`: refused after it was confirmed, and its author is told. */
export const outcomes = ['refused', 'same', 'changed', 'dropped'] as const
export type Outcome = (typeof outcomes)[number]

export interface Action {
  readonly author: string
  /** How many actions its author had dispatched before. */
  readonly count: number
  readonly user: string
  readonly time: number
  /** The `version` of the rules that it was made for. */
  readonly version: number
  readonly kind: ActionKind
  /** Its `Content`, encoded. */
  readonly bytes: Uint8Array
}

/** An action in its place in a game. */
export interface Played extends Action {
  readonly outcome: Outcome
  /** The seed of its `random()`, or null if it has drawn no number. */
  readonly dice: number | string | null
}

export interface Content<A> {
  /** What `reduce` gets. For `dismiss` it is the ids, for `doubt` an array with one `doubtOf`, and for `spend` null. */
  readonly value: A
  /** For `online`: the users, and how many such changes its page had seen. */
  readonly online?: readonly [users: readonly string[], seen: number]
  /** For an action of a guest. `salt` is random, and tells apart what two members have written for one action. */
  readonly guest?: readonly [user: string, role: string, salt: string]
}

/** Largest action, bytes as encoded: it fits into a batch with its stamp. */
const actionBytesMax = 56 * 1024
/** The same for an `online` action together with its users, of which guests can make hundreds. */
const contentBytesMax = 60 * 1024
/** The first character of an author that is a guest. */
export const guestMark = '+'
/** The first character of an author of `online` actions. They do not count as play in a merge. */
export const observerMark = '_'

const contents = new WeakMap<Uint8Array, Content<unknown>>()

export function idOf({ author, count }: Pick<Action, 'author' | 'count'>): string {
  return `${author}/${count}`
}

export function isObserver(author: string): boolean {
  return author.startsWith(observerMark)
}

export function isOfGuest({ author }: Pick<Action, 'author'>): boolean {
  return author.startsWith(guestMark)
}

/** Undefined for the action of a member, and for a refused one from a checkpoint, which has no content. */
export function guestOf(action: Action): Content<unknown>['guest'] {
  return isOfGuest(action) && action.bytes.length > 0 ? contentOf(action).guest : undefined
}

export function isAccepted(outcome: Outcome): boolean {
  return outcome === 'same' || outcome === 'changed'
}

export function reachesReduce(kind: ActionKind): kind is 'app' | 'online' {
  return kind === 'app' || kind === 'online'
}

/** Names an action in a `doubt`. No notice has such an id. */
export function doubtOf(action: Action): string {
  return `${idOf(action)}?`
}

/** The caller's object is neither kept nor frozen. Throws `TypeError` or `LimitExceededError`. */
export function encodeContent(content: Content<unknown>): Uint8Array {
  const { value, online = null, guest } = content
  const rest = guest ? [online, guest] : [online]
  const plain = encodeValue(value, 'action')
  if (plain.length > actionBytesMax) {
    const message = `action: expected at most ${actionBytesMax} bytes, got ${plain.length}`
    throw new LimitExceededError(message, 'actionBytes', actionBytesMax)
  }
  freeze(decodeValue(plain), 'action', 3)
  const packed = encodeValue([pack(value, 'action'), ...rest])
  // Packing adds a byte to each object. An action that it would take past a batch gets its keys sorted instead.
  const bytes = packed.length <= actionBytesMax + 2_048 ? packed : encodeValue([plain, ...rest])
  if (bytes.length <= contentBytesMax) return bytes
  const message = `the action of online and its users: expected at most ${contentBytesMax} bytes, got ${bytes.length}`
  throw new LimitExceededError(message, 'actionBytes', contentBytesMax)
}

/** Frozen. Throws if `encodeContent` has not written these bytes. */
export function contentOf<A>({ bytes }: Pick<Action, 'bytes'>): Content<A> {
  let content = contents.get(bytes)
  if (!content) {
    const [packed, online, guest] = decodeValue(bytes) as [Value, Content<A>['online'] | null, Content<A>['guest']]
    const value = ArrayBuffer.isView(packed) ? decodeValue(packed as Uint8Array) : unpack(packed)
    freeze(value, 'action')
    if (online && !online[0].every((user) => typeof user === 'string')) throw new TypeError('a user is no text')
    content = { value, ...(online && { online }), ...(guest && { guest }) }
    contents.set(bytes, content)
  }
  return content as Content<A>
}
