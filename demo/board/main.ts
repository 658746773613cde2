/** The to-do board: a list that several people edit, together or apart. */
import { byId, messageOf, setText } from '../frame/dom.js'
import { NetworkSwitch } from '../frame/network-switch.js'
import type { Shown } from '../frame/person.js'
import { openRoomPage, type RoomPage } from '../frame/room-page.js'
import { textMax } from './items.js'
import { ListView } from './list-view.js'
import { type Selection, selectedBy } from './selection.js'
import { type Removed, TodoList } from './todo-list.js'

/** A deletion can be taken back for so long, ms. */
const undoWithin = 15_000

class BoardPage {
  readonly #page: RoomPage
  readonly #list: TodoList
  readonly #view: ListView
  readonly #add = byId('add-text', HTMLInputElement)
  readonly #clear = byId('clear', HTMLButtonElement)
  readonly #undo = byId('undo', HTMLElement)
  readonly #failure = byId('failure', HTMLElement)
  #removed: readonly Removed[] = []
  #undoTimer: ReturnType<typeof setTimeout> | undefined
  #selected: string | null = null
  #isLoaded = false
  #isStale = false

  constructor(page: RoomPage) {
    this.#page = page
    this.#list = new TodoList(page.room, page.self, {
      changed: () => this.refresh(),
      settled: (failure) => this.#showFailure(failure),
    })
    const list = this.#list
    const element = byId('items', HTMLElement)
    this.#view = new ListView(element, {
      write: (id, text, replaces) => list.write(id, text, replaces),
      choose: (id, text) => list.choose(id, text),
      separate: (id, texts) => list.separate(id, texts),
      tick: (id, isDone) => list.tick(id, isDone),
      move: (id, index) => this.#move(id, index),
      remove: (id, part) => {
        // A phone would show its keyboard for a text.
        const isMoved = this.#view.focusBeside(id, 1, part) || this.#view.focusBeside(id, -1, part)
        if (!isMoved && part === 'text') this.#add.focus()
        this.#remove([id])
      },
      leave: (id) => {
        if (!this.#view.focusBeside(id, 1, 'text')) this.#add.focus()
      },
    })
    for (const change of ['focusin', 'focusout'])
      element.addEventListener(change, () => queueMicrotask(() => this.#select()))
    this.#connectAdding()
    byId('undo-button', HTMLButtonElement).addEventListener('click', () => this.#takeBack())
    this.#clear.addEventListener('click', () => {
      this.#remove(list.items.filter(({ doneBy }) => doneBy !== null).map(({ id }) => id))
    })
    page.room.presence.subscribe(() => this.refresh())
    page.room.addEventListener('statuschange', () => this.refresh())
    void list.loaded.then(() => {
      this.#isLoaded = true
      this.refresh()
    })
    this.#select()
  }

  /** Once for all that has changed in this task. */
  refresh(): void {
    if (this.#isStale) return
    this.#isStale = true
    queueMicrotask(() => {
      this.#isStale = false
      if (this.#isLoaded) this.#render()
    })
  }

  #render(): void {
    const { status } = this.#page.room
    const isWritable = status !== 'left' && status !== 'failed'
    const { items } = this.#list
    const people = this.#people()
    this.#view.render(
      items.map((item) => ({
        ...{ item, isWritable },
        versions: this.#list.textsOf(item.id),
        people: people.get(item.id) ?? [],
      })),
    )
    byId('empty', HTMLElement).hidden = items.length > 0
    this.#add.disabled = !isWritable
    byId('add-button', HTMLButtonElement).disabled = !isWritable
    const done = items.filter(({ doneBy }) => doneBy !== null).length
    setText(this.#clear, `Delete ${done} done`)
    this.#clear.hidden = done === 0 || !isWritable
  }

  #people(): ReadonlyMap<string, readonly Shown[]> {
    const { room, directory } = this.#page
    return selectedBy(room.presence.current, (peerId) => directory.show(peerId))
  }

  #select(): void {
    // An item that is gone stays only while the person types in it.
    this.refresh()
    const selected = this.#view.selected
    if (selected === this.#selected) return
    this.#selected = selected
    this.#page.room.presence.declare({ item: selected } satisfies Selection)
  }

  #move(id: string, index: number): void {
    this.#list.move(id, index)
    setText(byId('announce', HTMLElement), `Moved to place ${index + 1} of ${this.#list.items.length}`)
  }

  #remove(ids: readonly string[]): void {
    this.#removed = this.#list.remove(ids)
    const [first] = this.#removed
    const what = this.#removed.length === 1 ? `“${first?.text.text}”` : `${this.#removed.length} items`
    setText(byId('undo-text', HTMLElement), `Deleted ${what}`)
    this.#undo.hidden = false
    clearTimeout(this.#undoTimer)
    this.#undoTimer = setTimeout(() => {
      this.#undo.hidden = true
    }, undoWithin)
  }

  #takeBack(): void {
    this.#list.restore(this.#removed)
    this.#removed = []
    this.#undo.hidden = true
  }

  #connectAdding(): void {
    const add = (text: string) => {
      const lines = text.split(/[\r\n]+/).map((line) => line.trim().slice(0, textMax))
      this.#list.add(lines.filter((line) => line !== ''))
      this.#add.value = ''
    }
    byId('add', HTMLFormElement).addEventListener('submit', (event) => {
      event.preventDefault()
      add(this.#add.value)
      this.#add.focus()
    })
    // Each line of a pasted list is an item.
    this.#add.addEventListener('paste', (event) => {
      const text = event.clipboardData?.getData('text/plain') ?? ''
      if (!/[\r\n]/.test(text.trim())) return
      event.preventDefault()
      add(this.#add.value + text)
    })
  }

  #showFailure(failure: unknown): void {
    this.#failure.hidden = failure === null
    if (failure !== null) setText(this.#failure, `Not saved: ${messageOf(failure)}.`)
  }
}

let board: BoardPage | null = null

function connectNetworkSwitch(): void {
  const network = new NetworkSwitch()
  const input = byId('offline', HTMLInputElement)
  const show = () => {
    input.checked = network.isOffline
  }
  input.addEventListener('change', () => network.set(input.checked))
  for (const change of ['offline', 'online']) addEventListener(change, show)
  show()
}

connectNetworkSwitch()
void openRoomPage({
  rooms: 'board/',
  show: (page) => {
    board = new BoardPage(page)
    return async () => {
      for await (const count of page.room.unsaved) if (count === 0) return
    }
  },
  render: () => board?.refresh(),
  describe: () => null,
  pause: 'Go on: the others get your changes when you are connected again.',
  needsMajority: false,
})
