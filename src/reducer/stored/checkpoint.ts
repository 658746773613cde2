/**
 * A game as bytes. The keys `state/` have its state, its authors and its last few actions. The keys
 * `past/` have the actions before those, and the notices. Most checkpoints leave them as they are.
 */
import * as v from 'valibot'
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { contentOf, isAccepted, outcomes, type Played } from '../game/action.js'
import { Authors } from '../game/authors.js'
import { freeze, pack, unpack } from '../game/data.js'
import { Game, type Notice, type Past } from '../game/game.js'
import { mix } from '../game/hash.js'
import type { Point } from '../game/point.js'
import { authorSchema, bytesSchema, encodeKind, type Head, natural, partBytes, pastKeys, readKind } from './format.js'

/** Actions that a checkpoint keeps for a merge. With 40 bytes each they fit into one key. */
export const recentMax = 1_000
/** Most bytes of actions beside the state. Beyond that they move to `past/`, which is then written whole. */
const tailBytesMax = 4 * 1024
/** Most bytes of a checkpoint. A transaction has 256 KiB, and the keys that it deletes can take 30. */
const checkpointBytesMax = 224 * 1024
/** The most that its numbers and headers add to an action, bytes. */
const rowBytes = 24
const nothing = new Uint8Array()

/** The authors with their users and versions; then each action with its place in that list. */
const actionsSchema = v.tuple([
  v.array(v.tuple([authorSchema, v.string(), natural])),
  v.array(
    v.tuple([natural, natural, natural, natural, natural, v.nullable(v.union([natural, v.string()])), bytesSchema]),
  ),
])

const stateSchema = v.object({
  ids: v.array(v.string()),
  initialHash: natural,
  position: natural,
  chain: natural,
  shift: natural,
  state: bytesSchema,
  hash: natural,
  time: natural,
  seed: v.string(),
  draws: v.array(v.tuple([v.number(), natural])),
  online: v.tuple([v.array(v.string()), natural]),
  authors: v.array(v.tuple([authorSchema, natural, natural, natural])),
  horizon: natural,
  retired: natural,
  tail: actionsSchema,
  /** The hash of the bytes under `past/`. */
  past: natural,
})

const pastSchema = v.object({
  recent: actionsSchema,
  dropped: actionsSchema,
  /** One for each of `dropped`. */
  causes: v.array(v.tuple([v.picklist(['refused', 'outdated', 'diverged', 'unknown']), v.string()])),
})

export interface Checkpoint {
  readonly state: readonly Uint8Array[]
  /** Null if those keys stay as they are. */
  readonly past: readonly Uint8Array[] | null
}

/** `pastParts`: how many keys the past may take. The oldest notices and actions give way. */
export function encodeCheckpoint<S>(game: Game<S>, pastParts: number = pastKeys.length): Checkpoint {
  const { past, notices, point } = game
  const state = encodeValue(pack(point.state))
  const tail = game.recent.slice(past?.recent.length ?? 0)
  if (past?.notices === notices && latest(tail, tailBytesMax).length === tail.length)
    return { state: split(encodeState(game, state, tail, past.hash)), past: null }
  const space = Math.min(spaceOf(game), pastParts * partBytes)
  const told = keptNotices(notices, space)
  const dropped = encodeActions(told.map(({ action }) => ({ ...action, outcome: 'same', dice: null })))
  const causes = told.map(({ reason, message }) => [reason, message])
  const left = space - encodeValue([dropped, causes]).length
  const bytes = encodeValue({ recent: encodeActions(latest(game.recent.slice(-recentMax), left)), dropped, causes })
  return { state: split(encodeState(game, state, [], hashOf(bytes))), past: split(bytes) }
}

/** How many of its latest notices a checkpoint of this game keeps. */
export function noticesKept<S>(game: Game<S>): number {
  return keptNotices(game.notices, spaceOf(game)).length
}

/** Null if the parts are damaged. */
export function readPast(parts: readonly Value[]): Past | null {
  try {
    const bytes = joined(parts)
    const { recent, dropped, causes } = v.parse(pastSchema, decodeValue(bytes))
    const notices = readActions(dropped).map((action, i): Notice => {
      contentOf(action)
      return { action, reason: causes[i]?.[0] ?? 'unknown', message: causes[i]?.[1] ?? '' }
    })
    return { hash: hashOf(bytes), recent: readActions(recent), notices }
  } catch {
    return null
  }
}

/** Null if the parts are damaged. `known` returns this page's point for a chain, whose state is used if it is equal. */
export function readCheckpoint<S>(
  { version }: Head,
  parts: readonly Value[],
  found: Past | null,
  known: (chain: number) => Point<S> | undefined,
): Game<S> | null {
  try {
    const saved = v.parse(stateSchema, decodeValue(joined(parts)))
    const { ids, initialHash, position, chain, shift, hash, time, seed, online } = saved
    const own = known(chain)
    const state = own?.hash === hash ? own.state : (unpack(decodeValue(saved.state)) as S)
    if (freeze(state, 'state').hash !== hash) return null
    const game = new Game({ version, initial: { state, hash, time, seed, online, draws: new Map(saved.draws) } })
    // Without its past a game goes on. Only a merge needs it.
    const past = found?.hash === saved.past ? found : null
    const recent = [...(past?.recent ?? []), ...readActions(saved.tail)]
    const rest = { authors: new Authors(saved), past, recent, notices: past?.notices ?? [] }
    return Object.assign(game, { ids, initialHash, position, chain, shift }, rest)
  } catch {
    return null
  }
}

function encodeState<S>(game: Game<S>, state: Uint8Array, tail: readonly Played[], past: number): Uint8Array {
  const { ids, initialHash, position, chain, shift, point, authors } = game
  const rest = { ...authors.save(), state, draws: [...point.draws], tail: encodeActions(tail), past }
  return encodeValue({ ids, initialHash, position, chain, shift, ...point, ...rest })
}

/** The bytes that the state of this game leaves for its past. */
function spaceOf<S>(game: Game<S>): number {
  const taken = encodeState(game, nothing, [], 0).length + freeze(game.point.state, 'state').bytes
  return Math.min(checkpointBytesMax - taken, pastKeys.length * partBytes)
}

function keptNotices(notices: readonly Notice[], space: number): Notice[] {
  const sized = notices
    .slice(-recentMax)
    .map((notice) => ({ ...notice.action, outcome: 'same' as const, dice: notice.message }))
  return notices.slice(notices.length - latest(sized, space - 10 * sized.length).length)
}

/** The last actions that fit into so many bytes. */
function latest(actions: readonly Played[], bytes: number): Played[] {
  const listed = new Set<string>()
  let left = bytes - 2 * rowBytes
  let from = actions.length
  for (; from > 0; from--) {
    const { author, user, version, outcome, dice, bytes } = actions[from - 1] as Played
    left -= rowBytes + (isAccepted(outcome) ? bytes.length : 0)
    if (dice !== null) left -= encodeValue(dice).length
    if (!listed.has(author + version)) left -= rowBytes + 3 * user.length
    listed.add(author + version)
    if (left < 0) break
  }
  return actions.slice(from)
}

function encodeActions(actions: readonly Played[]): Value {
  const places = new Map<string, number>()
  const authors: Value[] = []
  const rows = actions.map(({ author, user, version, count, time, kind, outcome, dice, bytes }) => {
    if (!places.has(author + version)) places.set(author + version, authors.push([author, user, version]) - 1)
    const judged = [encodeKind(kind), outcomes.indexOf(outcome), dice, isAccepted(outcome) ? bytes : nothing]
    return [places.get(author + version), count, time, ...judged]
  })
  return [authors, rows]
}

function readActions([authors, rows]: v.InferOutput<typeof actionsSchema>): Played[] {
  return rows.map(([place, count, time, kind, outcome, dice, bytes]) => {
    const [author = '', user = '', version = 0] = authors[place] ?? []
    const judged = { kind: readKind(kind, bytes), outcome: outcomes[outcome] ?? 'refused' }
    return { author, user, version, count, time, dice, bytes, ...judged }
  })
}

function split(bytes: Uint8Array): Uint8Array[] {
  const length = Math.ceil(bytes.length / partBytes)
  return Array.from({ length }, (_, i) => bytes.slice(i * partBytes, (i + 1) * partBytes))
}

function joined(values: readonly Value[]): Uint8Array {
  const parts = v.parse(v.array(bytesSchema), values)
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  for (const [i, part] of parts.entries()) all.set(part, i * partBytes)
  return all
}

function hashOf(bytes: Uint8Array): number {
  return bytes.reduce((hash, byte) => mix(hash, byte), 0)
}
