/**
 * The list in the room's store. An item has a key for each thing that people change independently: `item/ID/text` and `done`.
 * The key `place` has its first place, and a variable that of its last move. A deletion takes only the text, so it collides
 * with a colleague's offline edit, and the item returns with its tick and its place.
 */
import { generateKeyBetween, generateNKeysBetween } from 'fractional-indexing'
import type { Revised, Store, Value } from '../../src/index.js'

export const itemPrefix = 'item/'
/** The variable of an item's last move has this before the item's prefix. */
export const movePrefix = 'move/'

export interface Item {
  /** Begins each of its keys. */
  readonly prefix: string
  /** Null if the item is deleted. */
  readonly text: string | null
  /** A text by which the items are sorted. There is always another one between two, so a move changes one item. */
  readonly place: string
}

/** All items in their order, also the deleted ones. `keys` is the view of `itemPrefix`, and `moves` has places by prefix. */
export function itemsOf(keys: ReadonlyMap<string, Revised<Value>>, moves: ReadonlyMap<string, Value>): Item[] {
  const items = [...keys].flatMap(([key, { value: first }]): Item[] => {
    if (!key.endsWith('/place')) return []
    const prefix = key.slice(0, -'place'.length)
    const [text, place] = [keys.get(`${prefix}text`)?.value, moves.get(prefix) ?? first]
    // An older board has hidden its deleted items by this key.
    if (typeof place !== 'string' || keys.get(`${prefix}deleted`)?.value === true) return []
    return [{ prefix, text: typeof text === 'string' ? text : null, place }]
  })
  // Two people who add an item at once give it the same place. The view's order of keys then decides, on each page alike.
  return items.sort((a, b) => Number(a.place > b.place) - Number(a.place < b.place))
}

/** Adds an item for each text at the end of the list: all of them, or none if the store refuses one. */
export function addItems(store: Store, items: readonly Item[], texts: readonly string[]): Promise<unknown> {
  const places = generateNKeysBetween(items.at(-1)?.place, null, texts.length)
  const writes = texts.flatMap((text, index) => {
    const prefix = `${itemPrefix}${Date.now()}-${crypto.randomUUID()}/`
    return [
      { set: `${prefix}text`, value: text },
      { set: `${prefix}place`, value: places[index] },
    ]
  })
  return store.transact({ then: writes })
}

/** The place above the shown item before that one. Null for the first item. */
export function placeAbove(items: readonly Item[], prefix: string): string | null {
  const shown = items.filter((item) => item.text !== null || item.prefix === prefix)
  const above = shown[shown.findIndex((item) => item.prefix === prefix) - 1]
  if (!above) return null
  return generateKeyBetween(items.filter(({ place }) => place < above.place).at(-1)?.place, above.place)
}
