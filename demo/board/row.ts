/** The row of one item. `bind` shares its text and its tick. */
import { bind } from '../../src/forms/index.js'
import type { Room } from '../../src/index.js'
import { button, el } from '../frame/dom.js'
import type { Item } from './list.js'

/** A deleted item stays this long, ms, and for as long as the person types in it or points at it. */
const undoWithin = 10_000

export interface RowActions {
  /** Writes one of the item's keys. */
  write(member: 'deleted', value: boolean): void
  raise(): void
  /** The row has left the list. */
  gone(): void
}

export interface Row {
  readonly element: HTMLElement
  draw(item: Item): void
}

/** A deleted row keeps its place and offers "Undo", so the second tap of a double tap on × finds no other item there. */
export function createRow(room: Room, prefix: string, actions: RowActions): Row {
  const tick = Object.assign(el('input', { testid: 'tick' }), { type: 'checkbox', name: 'done' })
  const field = Object.assign(el('input', { testid: 'text' }), { name: 'text', ariaLabel: 'Item', autocomplete: 'off' })
  const raise = button('↑', { class: 'quiet raise', testid: 'raise' }, actions.raise)
  const undo = button('Undo', { class: 'undo', testid: 'undo' }, () => actions.write('deleted', false))
  const remove = button('×', { class: 'quiet remove', testid: 'remove' }, () => actions.write('deleted', true))
  const note = el('small', { class: 'undo', text: 'Deleted' })
  const element = el('li', { class: 'item', testid: 'item' }, el('label', {}, tick), field, note, undo, raise, remove)
  const unbind = bind(element, room, prefix)
  field.addEventListener('keydown', (event) => event.key === 'Enter' && !event.isComposing && field.blur())
  let timer: ReturnType<typeof setInterval> | undefined

  function end(): void {
    if (element.matches(':hover') || (document.activeElement === field && document.hasFocus())) return
    clearInterval(timer)
    unbind()
    element.remove()
    actions.gone()
  }

  function draw({ text, isDeleted }: Item): void {
    const label = text.slice(0, 40)
    tick.ariaLabel = `Done: ${label}`
    raise.ariaLabel = `Move up: ${label}`
    remove.ariaLabel = `Delete: ${label}`
    if (isDeleted === element.classList.contains('deleted')) return
    // The pressed button goes, and the keyboard must not fall back to the top of the page.
    const isPressed = (isDeleted ? remove : undo).matches(':focus-visible')
    element.classList.toggle('deleted', isDeleted)
    if (isPressed) (isDeleted ? undo : remove).focus()
    clearInterval(timer)
    if (isDeleted) timer = setInterval(end, undoWithin)
  }

  return { element, draw }
}
