/** Decides what it means that a row's controls have left a plain form. A filter or a wizard's step takes controls away too. */
import type { Values } from '../values.js'
import { listOf, type Slot } from './plain-list.js'
import type { Rows } from './plain-rows.js'

/** A row, with the slot that has shown it. */
export type Tie = readonly [row: Values, slot: Slot]

export class Removals {
  readonly #rows: Rows
  /** The row in which she has pressed a button, and the element that has both. */
  #pressed: { readonly row: Values | undefined; readonly slot: Slot; readonly box: Element } | undefined
  /** The rows that have left for an unknown reason. */
  readonly #missing = new Set<Values>()

  constructor(rows: Rows) {
    this.#rows = rows
  }

  click(target: Element): void {
    const button = target.closest?.('button,a,[role=button],[type=button]')
    const found = button && this.#rows.around(button)
    this.#pressed = found ? { ...found, row: found.slot.row } : undefined
  }

  /** `before` has the ties before the page has changed. `came`: what it has got in that change. */
  judge(before: readonly Tie[], came: 'fields' | 'elements' | 'nothing'): void {
    const tied = new Set(this.#rows.slots.map(({ row }) => row))
    const gone = before.filter(([row, slot]) => !tied.has(row) && listOf(slot).includes(row))
    for (const row of this.#missing) if (tied.has(row)) this.#missing.delete(row)
    for (const [row, slot] of gone) {
      const list = listOf(slot)
      const hasRows = this.#rows.slots.some((other) => listOf(other) === list)
      if (!hasRows && came === 'fields') continue
      const pressed = this.#pressed
      const isAlone = gone.every(([other]) => other === row || !list.includes(other))
      // A button that folds its row away stays in the page.
      const hasLeft = pressed?.row === row && (!pressed.box.isConnected || this.#rows.slots.includes(pressed.slot))
      if (hasLeft && isAlone && (came === 'nothing' || (came === 'elements' && hasRows)))
        list.splice(list.indexOf(row), 1)
      else this.#missing.add(row)
    }
  }

  /** The rows that have left for an unknown reason since the last call. */
  takeMissing(): Set<Values> {
    const missing = new Set(this.#missing)
    this.#missing.clear()
    return missing
  }
}
