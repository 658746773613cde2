/** The row of one item. `bind` shares its text and its tick. */
import { bind } from '../../src/forms/index.js'
import type { Room } from '../../src/index.js'
import { button, el, setText } from '../frame/dom.js'
import type { Item } from './list.js'

/** A deleted item stays this long, ms, and for as long as the person points at it. */
const undoWithin = 10_000

export interface RowActions {
  remove(): void
  /** Brings the item back with the last text that this row has shown. */
  undo(text: string): void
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
  const field = Object.assign(el('textarea', { testid: 'text' }), { name: 'text', ariaLabel: 'Item', rows: 1 })
  const last = el('s', { class: 'undo' })
  const raise = button('↑', { class: 'quiet raise', testid: 'raise' }, actions.raise)
  const undo = button('Undo', { class: 'undo', testid: 'undo' }, () => actions.undo(last.textContent))
  const remove = button('×', { class: 'quiet remove', testid: 'remove' }, actions.remove)
  const note = el('small', { class: 'undo', text: 'Deleted' })
  const element = el(
    'li',
    { class: 'item', testid: 'item' },
    el('label', {}, tick),
    field,
    last,
    note,
    undo,
    raise,
    remove,
  )
  const unbind = bind(element, room, prefix)
  field.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.isComposing) return
    event.preventDefault()
    field.blur()
  })
  let timer: ReturnType<typeof setInterval> | undefined

  function end(): void {
    if (element.matches(':hover')) return
    clearInterval(timer)
    unbind()
    element.remove()
    actions.gone()
  }

  function draw({ text }: Item): void {
    const isDeleted = text === null
    if (!isDeleted) setText(last, text)
    const label = last.textContent.slice(0, 40)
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
