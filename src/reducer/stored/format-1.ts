/** Reads the games that release 0.4.0 has stored. Its batches have no results, so this page's rules judge them. */
import * as v from 'valibot'
import { decodeValue, type Value } from '../../shared/value.js'
import { encodeContent, type Played } from '../game/action.js'
import { Authors } from '../game/authors.js'
import { freeze, unpack } from '../game/data.js'
import { Game } from '../game/game.js'
import { firstPoint } from '../game/point.js'
import type { Engine } from '../game/rules.js'
import { authorSchema, type Batch, bytesSchema, natural, partBytes, stateKeys } from './format.js'

const batchSchema = v.object({
  author: authorSchema,
  user: v.string(),
  shift: natural,
  saw: v.tuple([natural, natural]),
  /** Each with the author's count and its time. */
  actions: v.pipe(v.array(v.tuple([natural, natural, v.unknown()])), v.minLength(1)),
})

const headSchema = v.object({
  format: v.literal(1),
  time: natural,
  hash: natural,
  shift: natural,
  position: natural,
  chain: natural,
  /** Author, position, the count after its last refusal, and the applied counts as ranges without their ends. */
  authors: v.array(v.tuple([authorSchema, natural, natural, v.array(v.tuple([natural, natural]))])),
  horizon: natural,
})

/** `chain` is that of its head, since `room.unmerged` can list the parts of several checkpoints. */
const partSchema = v.object({ chain: natural, index: natural, bytes: bytesSchema })

export function isOldHead(value: Value): boolean {
  return v.is(headSchema, value)
}

/** Null unless it is a batch of format 1. `name` is the reducer's, from which its dice follow. */
export function readOldBatch(value: Value, name: string): Batch | null {
  if (!v.is(batchSchema, value)) return null
  const { author, user, shift, saw } = value
  try {
    const actions = value.actions.map(([count, time, action]): Played => {
      const [dice, bytes] = [`${name}/${author}/${count}`, encodeContent({ value: action })]
      return { author, count, user, time, version: 0, kind: 'app', outcome: 'same', dice, bytes }
    })
    return { game: '', version: 0, writer: author, shift, saw, after: null, actions, result: null }
  } catch {
    return null
  }
}

/** Undefined unless `parts` has all parts of the state that `head` describes. */
export function readOldState<S>(head: Value, parts: readonly Value[]): S | undefined {
  if (!v.is(headSchema, head)) return undefined
  const all = new Uint8Array(stateKeys.length * partBytes)
  let length = 0
  try {
    for (const part of parts) {
      if (!v.is(partSchema, part) || part.chain !== head.chain) continue
      all.set(part.bytes, part.index * partBytes)
      length = Math.max(length, part.index * partBytes + part.bytes.length)
    }
    const state = unpack(decodeValue(all.subarray(0, length))) as S
    return freeze(state, 'state').hash === head.hash ? state : undefined
  } catch {
    return undefined
  }
}

/**
 * The game after all its batches, in the version of these rules. Null if its checkpoint cannot be read.
 * `diverged` is called if these may not be the rules of its authors. Throws a `GameError` of `migrate`.
 */
export function readOldGame<S, A>(
  engine: Engine<S, A>,
  stored: { readonly head: Value; readonly parts: readonly Value[]; readonly batches: readonly Batch[] },
  diverged: () => void,
): Game<S> | null {
  const { head, parts, batches } = stored
  const game = new Game(engine)
  const ranges = new Map<string, [from: number, to: number][]>()
  if (head !== undefined) {
    const state = readOldState<S>(head, parts)
    if (state === undefined || !v.is(headSchema, head)) return null
    const { position, chain, shift, horizon } = head
    const authors = head.authors.map(([author, at, refused, counts]) => {
      ranges.set(author, [...counts])
      return [author, counts.at(-1)?.[1] ?? 0, at, refused] as const
    })
    const point = firstPoint(state, head.hash, head.time)
    Object.assign(game, { version: 0, point, position, chain, shift })
    game.authors = new Authors({ authors, horizon, retired: 0 })
    game.migrate(engine)
  }
  if (head !== undefined || batches.length > 0) game.ids = ['']
  const hashes = new Map([[game.chain, game.point.hash]])
  for (const { writer, saw, shift, actions } of batches) {
    if ((hashes.get(saw[0]) ?? saw[1]) !== saw[1] && engine.version === 0) diverged()
    // A merge of that release could put an author's actions out of order.
    const applied = ranges.get(writer) ?? []
    ranges.set(writer, applied)
    for (const action of actions) {
      if (applied.some(([from, to]) => from <= action.count && action.count < to)) continue
      const last = applied.at(-1)
      if (last?.[1] === action.count) applied.splice(-1, 1, [last[0], action.count + 1])
      else applied.push([action.count, action.count + 1])
      const converted = engine.convert(action)
      if (!converted) diverged()
      game.add(engine.run(game.point, converted ?? { ...action, version: engine.version }, action.dice))
    }
    game.shift = Math.max(game.shift, shift)
    hashes.set(game.chain, game.point.hash)
  }
  return game
}
