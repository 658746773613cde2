/** The to-do board: a list that several people edit, together or apart. */
import type { Room, Store, Value } from '../../src/index.js'
import { byId, messageOf, setText } from '../frame/dom.js'
import { openRoomPage } from '../frame/room-page.js'
import { addItems, type Item, itemPrefix, itemsOf, movePrefix, placeAbove } from './list.js'
import { createRow, type Row } from './row.js'

let items: readonly Item[] = []

function showBoard(room: Room): void {
  const store: Store = room.store
  const keys = store.observeAll(itemPrefix, { optimistic: true })
  // Two moves of one item are not worth a question.
  const moves = room.variables<Value>(movePrefix, { conflict: 'last-writer-wins' })
  const [list, input] = [byId('items', HTMLElement), byId('add-text', HTMLInputElement)]
  const rows = new Map<string, Row>()
  const fail = (error: unknown): void => setText(byId('failure', HTMLElement), `Not saved: ${messageOf(error)}.`)

  function addRow(prefix: string): Row {
    const row = createRow(room, prefix, {
      remove: () => store.delete(`${prefix}text`).catch(fail),
      // A colleague may have brought the item back, and changed it.
      undo: (text) => store.update(`${prefix}text`, (now = text) => now).catch(fail),
      raise() {
        const place = placeAbove(items, prefix)
        if (place) moves.get(prefix).set(place).catch(fail)
      },
      gone: () => rows.delete(prefix),
    })
    rows.set(prefix, row)
    return row
  }

  function draw(): void {
    const shown = items.flatMap((item) => {
      const row = rows.get(item.prefix) ?? (item.text === null ? null : addRow(item.prefix))
      row?.draw(item)
      return row?.element ?? []
    })
    // An element that moves loses the focus, so the others move around the one that has it.
    const at = shown.findIndex((row) => row.contains(document.activeElement))
    if (shown.length === list.children.length && shown.every((row, index) => row === list.children[index])) return
    for (const row of [...list.children]) if (row !== shown[at]) row.remove()
    list.prepend(...shown.slice(0, Math.max(at, 0)))
    list.append(...shown.slice(at + 1))
  }

  /** Each line of a pasted list is an item. A text that the store refuses returns to the field. */
  async function add(text: string): Promise<void> {
    const lines = text.split(/[\r\n]+/).flatMap((line) => line.trim() || [])
    input.value = ''
    setText(byId('failure', HTMLElement), '')
    try {
      if (lines.length > 0) await addItems(store, items, lines)
    } catch (error) {
      input.value = `${lines.join(' ')} ${input.value}`.trim()
      fail(error)
    }
  }

  function read(): void {
    if (!keys.isLoaded || !moves.isLoaded) return
    items = itemsOf(keys.current, moves.current)
    byId('add', HTMLElement).hidden = false
    draw()
  }

  for (const source of [keys, moves]) source.subscribe(read)
  byId('add', HTMLFormElement).addEventListener('submit', (event) => {
    event.preventDefault()
    void add(input.value)
  })
  input.addEventListener('paste', (event) => {
    const text = event.clipboardData?.getData('text/plain') ?? ''
    if (!/[\r\n]/.test(text.trim())) return
    event.preventDefault()
    void add(input.value + text)
  })
}

/** The bar calls a key in conflict after its item. Only the unsaved value has the text of a deleted one. */
function keyTitle(key: string, value: unknown): string | undefined {
  if (key.startsWith(itemPrefix) && key.endsWith('/text') && typeof value === 'string') return value.slice(0, 40)
  const item = items.find(({ prefix }) => key.startsWith(prefix))
  return item?.text ? `${item.text.slice(0, 40)} (${key.slice(item.prefix.length)})` : undefined
}

openRoomPage(showBoard, { keyTitle })
