/**
 * Ties the rows that an app has drawn in a plain form to the rows of its record. A tie outlasts a change of the number in
 * the row's names, so no value follows its number into another row.
 */
import { plain } from '../../forms/dom.js'
import { isIndex, isListKey, isRows, type Path, place, valueAt } from '../paths.js'
import { idOf, pairRows } from '../rows.js'
import { isGroup, type Values } from '../values.js'
import type { Control } from './page.js'
import { contentOf, type Drawing, type Entry, ListTies, listOf, type Slot } from './plain-list.js'

export interface Field extends Entry {
  /** The record or the row that has the value. */
  readonly owner: Values
  /** The rows that it lies in, from the outside. */
  readonly slots: readonly Slot[]
}

export class Rows {
  /** The slots in the page, in its order. */
  slots: Slot[] = []
  /** Those of `ListTies`, for all lists. */
  added: Slot[] = []
  vacated: Slot[] = []
  /** The slots of each control, from the outside. */
  readonly #slotsOf = new WeakMap<Control, Slot[]>()
  /** The number that each row's names had last. */
  readonly #numbers = new WeakMap<Values, string>()
  #before: readonly Slot[] = []

  /** Finds the owner of each field. It adds new rows to the lists in `values`, and puts moved ones in their order. */
  tie(entries: readonly Entry[], values: Values, base: Values, drawing: Drawing): Field[] {
    this.#before = this.slots
    this.slots = []
    this.added = []
    this.vacated = []
    return this.#tieIn(entries, values, base, [], drawing)
  }

  /** The innermost slot around an element, such as a row's Remove button, with the element that has both. */
  around(element: Element): { readonly slot: Slot; readonly box: Element } | undefined {
    const controls = [...new Set(this.slots.flatMap((slot) => slot.controls))]
    for (let box: Element | null = element; box; box = plain(box).parentElement) {
      const inside = controls.filter((control) => plain(box as Element).contains(control))
      if (inside.length === 0) continue
      const slots = this.#slotsOf.get(inside[0] as Control) ?? []
      const slot = [...slots].reverse().find((one) => inside.every((control) => one.controls.includes(control)))
      return slot && { slot, box }
    }
    return undefined
  }

  /** A spare row in which she has written joins its list. */
  fill(slot: Slot): void {
    const list = listOf(slot)
    const next = this.slots.slice(this.slots.indexOf(slot)).find(({ row }) => row && list.includes(row))?.row
    list.splice(next ? list.indexOf(next) : list.length, 0, slot.spare)
    place(slot.owner, slot.path, list)
    Object.assign(slot, { row: slot.spare, last: slot.spare, isHers: false })
  }

  #tieIn(entries: readonly Entry[], owner: Values, base: unknown, slots: readonly Slot[], drawing: Drawing): Field[] {
    const fields: Field[] = []
    const lists = new Map<string, { path: Path; rows: Map<string, Entry[]> }>()
    const starts = new Set(entries.map(({ path }) => `${path.slice(0, path.findIndex(isIndex) + 1)}`))
    for (const entry of entries) {
      const at = entry.path.findIndex(isIndex)
      const [path, number] = [entry.path.slice(0, at), `${entry.path[at]}`]
      const value = at > 0 ? valueAt(owner, path) : false
      // A number can also be a key, as in `prices[17]`.
      const isNew = (value ?? null) === null && (starts.has(`${[...path, 0]}`) || isListKey(path.at(-1)))
      if (!isRows(value) && !isNew) {
        fields.push({ ...entry, owner, slots })
        continue
      }
      const { rows } = lists.get(`${path}`) ?? { rows: new Map<string, Entry[]>() }
      const below = { ...entry, path: at + 1 < entry.path.length ? entry.path.slice(at + 1) : [''] }
      lists.set(`${path}`, { path, rows: rows.set(number, [...(rows.get(number) ?? []), below]) })
    }
    for (const { path, rows } of lists.values()) {
      const saved = valueAt(base, path)
      const drawn = [...rows].map(([number, parts]) => ({ number, parts, ...this.#slotFor(parts, slots, owner, path) }))
      const ties = new ListTies(drawn, this.#numbers)
      ties.tie(this.#before, isRows(saved) ? saved : [], drawing)
      this.added.push(...ties.added)
      this.vacated.push(...ties.vacated)
      for (const { parts, slot } of drawn) {
        const old = isRows(saved) ? saved.find((row) => idOf(row) && idOf(row) === idOf(slot.row)) : undefined
        this.slots.push(slot)
        fields.push(...this.#tieIn(parts, slot.row ?? slot.spare, old, [...slots, slot], drawing))
      }
    }
    return fields
  }

  #slotFor(parts: readonly Entry[], outer: readonly Slot[], owner: Values, path: Path): { slot: Slot; isNew: boolean } {
    const controls = parts.flatMap((part) => part.controls)
    const known = controls.map((control) => this.#slotsOf.get(control)?.[outer.length]).find(Boolean)
    const last = known?.last ?? contentOf(parts)
    const slot = Object.assign(known ?? { row: undefined, spare: {}, last, id: idOf(last) }, { controls, owner, path })
    for (const control of controls)
      this.#slotsOf.set(control, [...outer, slot, ...(this.#slotsOf.get(control)?.slice(outer.length + 1) ?? [])])
    return { slot, isNew: !known }
  }
}

/** `next` with each row that `old` has too in its old object, so that the ties hold. */
export function withSameRows<T>(old: unknown, next: T): T {
  if (isRows(old) && isRows(next)) {
    const places = pairRows(next, old, 'any')
    return next.map((row, at) => withSameRows(old[places[at] ?? -1], row)) as T
  }
  if (!isGroup(old) || !isGroup(next)) return next
  const members = Object.entries(next).map(([name, one]) => [name, withSameRows(valueAt(old, [name]), one)] as const)
  for (const name of Object.keys(old)) Reflect.deleteProperty(old, name)
  for (const [name, one] of members) place(old, [name], one)
  return old as T
}
