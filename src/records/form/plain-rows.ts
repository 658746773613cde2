/**
 * Ties the rows that an app has drawn in a plain form to the rows of its record. A tie holds whatever number the row's
 * names have by now, so no value follows its number into another row.
 */
import { plain } from '../../forms/dom.js'
import { isIndex, isRows, type Path, place, valueAt } from '../paths.js'
import { idOf, pairRows } from '../rows.js'
import { isGroup, type Values } from '../values.js'
import type { Control } from './page.js'
import { isPicked } from './plain-field.js'

/** The controls of one name, with the path of their value below the record or a row. */
export interface Entry {
  readonly controls: readonly Control[]
  readonly path: Path
}

export interface Field extends Entry {
  /** The record or the row that has the value. */
  readonly owner: Values
  /** The rows that it lies in, from the outside. */
  readonly slots: readonly Slot[]
}

/** The controls of one drawn row. */
export interface Slot {
  controls: readonly Control[]
  /** The group that has its list, and the list's path there. */
  owner: Values
  path: Path
  /** Undefined while it is spare: a blank row of the form is no row of the record until she writes in it. */
  row: Values | undefined
  /** Takes the values of its controls while it is spare. */
  spare: Values
  /** The id that the app has drawn in it. Such a slot shows no other row. */
  id: string
  /** True for a blank row that has come at her request, as by Add. No other row takes it. */
  isHers?: boolean
  /** The row that it has shown last, or that the app has drawn in it. */
  last: Values
}

export interface Drawing {
  /** True if the app has drawn these rows just now, and not before the form was filled. */
  readonly isNews: boolean
  /** True for a control whose value has changed without an event. */
  isStray(control: Control): boolean
}

export class Rows {
  /** The slots in the page, in its order. */
  slots: Slot[] = []
  /** The slots that the app has drawn with a new row in them. Their controls have that row's values. */
  added: Slot[] = []
  /** The slots that have lost their row, and have to be emptied. */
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
      if (!isRows(value) && !((value ?? null) === null && starts.has(`${[...path, 0]}`))) {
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
      this.#tieList(drawn, isRows(saved) ? saved : [], drawing)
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
    const slot = Object.assign(
      known ?? { row: undefined, spare: {}, last: contentOf(parts), id: idOf(contentOf(parts)) },
      {
        controls,
        owner,
        path,
      },
    )
    for (const control of controls)
      this.#slotsOf.set(control, [...outer, slot, ...(this.#slotsOf.get(control)?.slice(outer.length + 1) ?? [])])
    return { slot, isNew: !known }
  }

  #tieList(drawn: readonly Drawn[], saved: readonly Values[], { isNews, isStray }: Drawing): void {
    const list = listOf((drawn[0] as Drawn).slot)
    const free = new Set(list)
    const had = this.#before.filter(({ row }) => row && free.has(row))
    const hasLost = had.some((slot) => !drawn.some((one) => one.slot === slot))
    const loose = drawn.filter(({ slot, parts }) => {
      // A framework removes the last row, and moves the others' values up.
      const now = slot.controls.some(isStray) ? contentOf(parts) : undefined
      const hasOtherId = ![slot.id, idOf(slot.row), ''].includes(idOf(now))
      if (now && (hasOtherId || (hasLost && !slot.id)))
        Object.assign(slot, { last: now, id: hasOtherId ? idOf(now) : '' })
      else if (slot.row && free.delete(slot.row)) return false
      else if (slot.row) this.vacated.push(Object.assign(slot, { last: slot.row, spare: {} }))
      slot.row = undefined
      return true
    })
    const take = (slot: Slot, row: Values | undefined): void => {
      if (row && !slot.isHers && free.delete(row)) slot.row = row
    }

    // First by what the app has drawn, and then by the number and the order of the blank ones.
    const rest = [...free]
    const filled = loose.filter(({ slot }) => Object.keys(slot.last).length > 0)
    const places = pairRows(
      filled.map(({ slot }) => slot.last),
      rest,
      'equal',
    )
    for (const [at, { slot }] of filled.entries()) take(slot, rest[places[at] ?? -1])
    const kept = loose.length > 0 ? pairRows(saved, list, 'new') : []
    const removed = saved.filter((_, at) => kept[at] === -1)
    const isRemoved = ({ last }: Slot): boolean => pairRows([last], removed, 'equal')[0] !== -1
    const open = loose.filter(({ slot }) => !slot.row && !idOf(slot.last) && !isRemoved(slot))
    const [changed, others] = [open.filter(({ isNew }) => isNew), [...free]]
    const near = changed.some(({ slot }) => Object.keys(slot.last).length > 0)
      ? pairRows(
          changed.map(({ slot }) => slot.last),
          others,
          'any',
        )
      : []
    for (const [at, { slot }] of changed.entries())
      if (Object.keys(slot.last).length > 0) take(slot, others[near[at] ?? -1])
    for (const { slot, number } of open)
      if (!slot.row)
        take(
          slot,
          [...free].find((row) => (this.#numbers.get(row) ?? `${list.indexOf(row)}`) === number),
        )
    for (const { slot, isNew } of loose) {
      // A row that a filter hides must not show in a slot that has been spare all along.
      if (!slot.row && !slot.id)
        take(
          slot,
          [...free].find((row) => isNew || !this.#numbers.has(row)),
        )
      if (slot.row || !isNew) continue
      const isCopy = list.some((row) => idOf(row) === idOf(slot.last)) || !idOf(slot.last)
      if (!isCopy || isRemoved(slot)) this.vacated.push(slot)
      else if (isNews && Object.keys(slot.last).length > 0) this.added.push(slot)
      else slot.isHers = isNews
    }

    for (const { slot, number } of drawn) if (slot.row) this.#numbers.set(slot.row, number)
    const order = drawn.flatMap(({ slot }) => (slot.row && had.includes(slot) ? slot : []))
    const old = had.filter((slot) => order.includes(slot))
    if (order.every((slot, at) => slot === old[at])) return
    const rows = order.map(({ row }) => row as Values)
    const moved = new Set(rows)
    for (const [at, row] of list.entries()) if (moved.has(row)) list[at] = rows.shift() as Values
  }
}

interface Drawn {
  readonly slot: Slot
  readonly isNew: boolean
  /** In its names. */
  readonly number: string
  readonly parts: readonly Entry[]
}

export const listOf = ({ owner, path }: Slot): Values[] => (valueAt(owner, path) ?? []) as Values[]

/** The texts by which a drawn row is known. A choice shows its first option by itself, so it tells nothing. */
function contentOf(parts: readonly Entry[]): Values {
  const texts = parts.flatMap(({ path: [key = '', more], controls: [control] }) => {
    const isText = control && !isPicked(control) && control.localName !== 'select'
    return isText && !more && control.value && (control.type !== 'hidden' || key === 'id') ? [[key, control.value]] : []
  })
  return Object.fromEntries(texts)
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
