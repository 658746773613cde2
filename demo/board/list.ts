/**
 * The list in the room's store. An item has a key for each thing that people change independently: `item/ID/text`, `done`,
 * `place` and `deleted`. A deletion only hides the item, so its undo overwrites nothing.
 */
import { generateKeyBetween, generateNKeysBetween } from 'fractional-indexing'
import type { Revised, Store, Value } from '../../src/index.js'

export const itemPrefix = 'item/'

export interface Item {
  /** Begins each of its keys. */
  readonly prefix: string
  readonly text: string
  /** A text by which the items are sorted. There is always another one between two, so a move changes one item. */
  readonly place: string
  readonly isDeleted: boolean
}

/** All items in their order, also the deleted ones. `keys` is the view of `itemPrefix`. */
export function itemsOf(keys: ReadonlyMap<string, Revised<Value>>): Item[] {
  const items = [...keys].flatMap(([key, { value: place }]): Item[] => {
    const prefix = key.slice(0, -'place'.length)
    const text = key.endsWith('/place') && keys.get(`${prefix}text`)?.value
    if (typeof text !== 'string' || typeof place !== 'string') return []
    return [{ prefix, text, place, isDeleted: keys.get(`${prefix}deleted`)?.value === true }]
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
  const shown = items.filter((item) => !item.isDeleted || item.prefix === prefix)
  const above = shown[shown.findIndex((item) => item.prefix === prefix) - 1]
  if (!above) return null
  return generateKeyBetween(items.filter(({ place }) => place < above.place).at(-1)?.place, above.place)
}
