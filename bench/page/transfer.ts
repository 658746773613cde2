/** The page's side of export, import and carry. Durations are ms. */
import type { Room } from '../../src/index.js'

const prefix = 'note/'
/** Characters of a value: a line of text. */
const valueLength = 100
/** Writes under way at once while a store is filled: well below a room's limit of pending calls. */
const batch = 100

/** Writes each key by a `set` of its own, so that each has its own revision. */
export async function fill({ store }: Room, count: number): Promise<void> {
  for (let first = 0; first < count; first += batch) {
    const numbers = Array.from({ length: Math.min(batch, count - first) }, (_, i) => first + i)
    await Promise.all(numbers.map((number) => store.set(prefix + number, String(number).padEnd(valueLength, '.'))))
  }
}

/** Resolves when this page has seen `count` keys of `fill`. */
export async function untilFilled({ store }: Room, count: number): Promise<void> {
  const keys = new Set<string>()
  for await (const change of store.watch(prefix, { from: 0 })) {
    if (change.type === 'set' && keys.add(change.key).size === count) return
  }
  throw new Error(`the room ended with ${keys.size} of ${count} keys`)
}

/** Exports the room, and measures that. */
export async function timeExport(room: Room): Promise<{ ms: number; data: Uint8Array }> {
  const begun = performance.now()
  const data = await room.export()
  return { ms: performance.now() - begun, data }
}

/** Imports into the room, and measures that. */
export async function timeImport(room: Room, data: Uint8Array): Promise<{ ms: number; written: number }> {
  const begun = performance.now()
  const { written } = await room.import(data)
  return { ms: performance.now() - begun, written }
}
