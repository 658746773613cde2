/** Decides which row of a list each drawn row of a plain form shows. */
import { type Path, valueAt } from '../paths.js'
import { idOf, type Pairing, pairRows } from '../rows.js'
import type { Values } from '../values.js'
import type { Control } from './page.js'
import { isPicked } from './plain-field.js'

/** The controls of one name, with the path of their value below the record or a row. */
export interface Entry {
  readonly controls: readonly Control[]
  readonly path: Path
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
  /** True if the app draws each saved row with its id, so that a blank slot's number tells nothing about such a row. */
  readonly drawsIds: boolean
}

export interface Drawn {
  readonly slot: Slot
  readonly isNew: boolean
  /** In its names. */
  readonly number: string
  readonly parts: readonly Entry[]
}

/** The slots of one list, as the page has them now. */
export class ListTies {
  /** The slots that the app has drawn with a new row in them. Their controls have that row's values. */
  readonly added: Slot[] = []
  /** The slots that have lost their row, and have to be emptied. */
  readonly vacated: Slot[] = []
  readonly #drawn: readonly Drawn[]
  readonly #list: Values[]
  /** The rows that no slot shows. */
  readonly #free: Set<Values>
  /** The number that each row's names had last. */
  readonly #numbers: WeakMap<Values, string>

  constructor(drawn: readonly Drawn[], numbers: WeakMap<Values, string>) {
    this.#drawn = drawn
    this.#list = listOf((drawn[0] as Drawn).slot)
    this.#free = new Set(this.#list)
    this.#numbers = numbers
  }

  /** `before` has all slots of the form at the last look, and `saved` the rows of the record. */
  tie(before: readonly Slot[], saved: readonly Values[], drawing: Drawing): void {
    const had = before.filter(({ row }) => row && this.#free.has(row))
    const hasLost = had.some((slot) => !this.#drawn.some((one) => one.slot === slot))
    const loose = this.#drawn.filter((one) => !this.#keeps(one, hasLost, drawing))
    if (loose.length > 0) this.#fill(loose, saved, drawing)
    for (const { slot, number } of this.#drawn) if (slot.row) this.#numbers.set(slot.row, number)
    this.#reorder(had)
  }

  /** True if the slot still shows its row. `hasLost`: another slot has left the page. */
  #keeps({ slot, parts }: Drawn, hasLost: boolean, { isStray }: Drawing): boolean {
    const now = slot.controls.some(isStray) ? contentOf(parts) : undefined
    const hasOtherId = ![slot.id, idOf(slot.row), ''].includes(idOf(now))
    // A framework removes the last row, and moves the others' values up.
    if (now && (hasOtherId || (hasLost && !slot.id)))
      Object.assign(slot, { last: now, id: hasOtherId ? idOf(now) : '' })
    else if (slot.row && this.#free.delete(slot.row)) return true
    else if (slot.row) this.vacated.push(Object.assign(slot, { last: slot.row, spare: {} }))
    slot.row = undefined
    return false
  }

  /** Gives those slots the free rows: by what the app has drawn in them, then by their number, and then in order. */
  #fill(loose: readonly Drawn[], saved: readonly Values[], { isNews, drawsIds }: Drawing): void {
    const list = this.#list
    const kept = pairRows(saved, list, 'new')
    const removed = saved.filter((_, at) => kept[at] === -1)
    const isRemoved = ({ last }: Slot): boolean => pairRows([last], removed, 'equal')[0] !== -1

    this.#fillByContent(loose, 'equal')
    const open = loose.filter(({ slot }) => !slot.row && !idOf(slot.last) && !isRemoved(slot))
    const fresh = open.filter(({ isNew }) => isNew)
    this.#fillByContent(fresh, 'any')
    const numberOf = (row: Values): string => this.#numbers.get(row) ?? `${list.indexOf(row)}`
    for (const { slot, number } of drawsIds ? [] : open) this.#take(slot, (row) => numberOf(row) === number)
    // A row that a filter hides must not show in a slot that has been spare all along.
    for (const { slot, isNew } of loose) if (!slot.id) this.#take(slot, (row) => isNew || !this.#numbers.has(row))

    for (const { slot } of loose.filter(({ slot, isNew }) => isNew && !slot.row)) {
      const isUnknown = slot.id && !list.some((row) => idOf(row) === slot.id)
      if (isUnknown || isRemoved(slot)) this.vacated.push(slot)
      else if (isNews && hasContent(slot)) this.added.push(slot)
      else slot.isHers = isNews
    }
  }

  #fillByContent(drawn: readonly Drawn[], pairing: Pairing): void {
    const [slots, free] = [drawn.map(({ slot }) => slot).filter(hasContent), [...this.#free]]
    const contents = slots.map(({ last }) => last)
    const places = pairRows(contents, free, pairing)
    for (const [at, slot] of slots.entries()) this.#take(slot, (row) => row === free[places[at] ?? -1])
  }

  #take(slot: Slot, fits: (row: Values) => boolean): void {
    if (slot.row || slot.isHers) return
    slot.row = [...this.#free].find(fits)
    if (slot.row) this.#free.delete(slot.row)
  }

  /** Only rows that have moved in the page move in the list, since the page keeps its order when the record gets another. */
  #reorder(had: readonly Slot[]): void {
    const order = this.#drawn.flatMap(({ slot }) => (slot.row && had.includes(slot) ? slot : []))
    const old = had.filter((slot) => order.includes(slot))
    if (order.every((slot, at) => slot === old[at])) return
    const rows = order.map(({ row }) => row as Values)
    const moved = new Set(rows)
    for (const [at, row] of this.#list.entries()) if (moved.has(row)) this.#list[at] = rows.shift() as Values
  }
}

const hasContent = ({ last }: Slot): boolean => Object.keys(last).length > 0

export const listOf = ({ owner, path }: Slot): Values[] => (valueAt(owner, path) ?? []) as Values[]

/** The texts by which a drawn row is known. A choice shows its first option by itself, so it tells nothing. */
export function contentOf(parts: readonly Entry[]): Values {
  const texts = parts.flatMap(({ path: [key = '', more], controls: [control] }) => {
    const isText = control && !isPicked(control) && control.localName !== 'select'
    return isText && !more && control.value && (control.type !== 'hidden' || key === 'id') ? [[key, control.value]] : []
  })
  return Object.fromEntries(texts)
}
