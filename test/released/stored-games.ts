/** The rules of the games that `record-reducer.ts` plays and `reducer.test.ts` opens. Recordings depend on them. */
import { createHash } from 'node:crypto'
import type { ActionContext } from '../../src/reducer/index.js'

export const roomName = 'games'

export interface Table {
  /** The player of each seat, in the order in which the seats were taken. */
  readonly seats: ReadonlyMap<string, string>
  /** By user, in the order of their first rolls, which is not that of the alphabet. */
  readonly scores: Readonly<Record<string, number>>
  /** In the order in which they first came up. */
  readonly faces: ReadonlySet<number>
  readonly rolls: readonly { readonly user: string; readonly time: number; readonly dice: readonly number[] }[]
  readonly total: bigint
  readonly notes: readonly unknown[]
}

export type Move =
  | { readonly type: 'sit'; readonly seat: string; readonly player: string }
  | { readonly type: 'roll' }
  | { readonly type: 'note'; readonly note: unknown }
  /** Adds a note of that many random digits. */
  | { readonly type: 'fill'; readonly length: number }

const initial: Table = { seats: new Map(), scores: {}, faces: new Set(), rolls: [], total: 0n, notes: [] }

function reduce(table: Table, move: Move, { user, time, random }: ActionContext): Table {
  switch (move.type) {
    case 'sit':
      if (table.seats.has(move.seat)) throw new Error(`${move.seat} is taken`)
      return { ...table, seats: new Map([...table.seats, [move.seat, move.player]]) }
    case 'roll': {
      const dice = [random(), random()] as const
      const face = 1 + Math.floor(dice[0] * 6)
      return {
        ...table,
        scores: { ...table.scores, [user]: (table.scores[user] ?? 0) + face },
        faces: new Set([...table.faces, face]),
        rolls: [...table.rolls, { user, time, dice }],
        total: table.total + BigInt(face),
      }
    }
    case 'note':
      return { ...table, notes: [...table.notes, move.note] }
    case 'fill':
      return { ...table, notes: [...table.notes, ''.padEnd(move.length, String(random()).slice(2))] }
  }
}

export const rules = { initial, reduce }

/** Texts above this length, in code units, are given by their hash. That keeps the facts readable. */
const textMax = 100

/** A state as JSON, in which the order of keys, Maps and Sets counts for `toEqual`. */
export function spell(value: unknown): unknown {
  if (value === undefined || typeof value === 'bigint') return { [typeof value]: String(value) }
  if (typeof value === 'string' && value.length > textMax)
    return { sha256: createHash('sha256').update(value).digest('hex') }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(spell)
  if (value instanceof Map) return { map: spell([...value]) }
  if (value instanceof Set) return { set: spell([...value]) }
  return { object: spell(Object.entries(value)) }
}

/** One game in `reducer-VERSION/facts.json`. */
export interface GameFacts {
  readonly name: string
  /** How many keys of each kind the release has left in the store. */
  readonly keys: { readonly batches: number; readonly parts: number }
  /** `spell` of the confirmed state. */
  readonly state: unknown
}
