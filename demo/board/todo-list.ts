/** The list in the room: what stands of it, and what the person does with it. It needs no other peer and no majority. */
import type { Room, Value, VariableMap, VariableVersion } from '../../src/index.js'
import type { Person } from '../frame/person.js'
import { type Item, itemsOf, parseText, type Text, textMax } from './items.js'
import { placeBetween } from './places.js'

export type TextVersion = VariableVersion<Text>

/** All that there was of an item, to bring it back. */
export interface Removed {
  readonly id: string
  readonly text: Text
  readonly place: Value | undefined
  readonly doneBy: Value | undefined
}

export interface TodoListEvents {
  /** Something of any item has changed, here or elsewhere. */
  changed(): void
  /** What was changed is on the disk of this browser, or could not be saved for this reason. */
  settled(failure: unknown): void
}

export class TodoList {
  readonly #self: Person
  readonly #events: TodoListEvents
  readonly #texts: VariableMap<Text>
  readonly #ticks: VariableMap<Value>
  readonly #places: VariableMap<Value>
  #items: readonly Item[] | null = null

  constructor(room: Pick<Room<Person>, 'variables'>, self: Person, events: TodoListEvents) {
    this.#self = self
    this.#events = events
    this.#texts = room.variables<Text>('text/')
    this.#ticks = room.variables('done/')
    this.#places = room.variables('place/')
    for (const map of [this.#texts, this.#ticks, this.#places]) {
      map.subscribe(() => {
        this.#items = null
        events.changed()
      })
    }
  }

  /** What this browser has saved is there. */
  get loaded(): Promise<unknown> {
    return Promise.all([this.#texts.loaded, this.#ticks.loaded, this.#places.loaded])
  }

  get items(): readonly Item[] {
    const [texts, ticks, places] = [this.#texts.current, this.#ticks.current, this.#places.current]
    this.#items ??= itemsOf({ texts, ticks, places })
    return this.#items
  }

  /** What stands of an item's text, newest first. */
  textsOf(id: string): TextVersion[] {
    return this.#texts.get(id).versions.filter(({ value }) => parseText(value))
  }

  /** At the end of the list. */
  add(lines: readonly string[]): void {
    let last = this.items.at(-1)?.place ?? null
    for (const line of lines) {
      last = placeBetween(last, null)
      this.#write(last, line)
    }
  }

  /** `replaces`: what the person had before them. What has come since stays beside it, as a conflict. */
  write(id: string, text: string, replaces: readonly TextVersion[]): TextVersion[] {
    this.#write(id, text, replaces)
    return this.textsOf(id).slice(0, 1)
  }

  /** Of the texts in conflict this one stays. */
  choose(id: string, text: string): void {
    this.#write(id, text)
  }

  /** Of the texts in conflict the first one stays, and each of the others becomes an item after it. */
  separate(id: string, [first, ...others]: readonly string[]): void {
    if (first === undefined) return
    this.#write(id, first)
    const index = this.items.findIndex((item) => item.id === id)
    const next = this.items[index + 1]?.place ?? null
    let last = this.items[index]?.place ?? null
    for (const text of others) {
      last = placeBetween(last, next)
      this.#write(last, text)
    }
  }

  tick(id: string, isDone: boolean): void {
    const tick = this.#ticks.get(id)
    this.#keep(isDone ? tick.set(this.#self.name) : tick.delete())
  }

  /** To that index of the list without it. */
  move(id: string, index: number): void {
    const others = this.items.filter((item) => item.id !== id)
    const place = placeBetween(others[index - 1]?.place ?? null, others[index]?.place ?? null)
    this.#keep(this.#places.get(id).set(place))
  }

  remove(ids: readonly string[]): Removed[] {
    const removed = ids.flatMap((id): Removed[] => {
      const text = this.#texts.current.get(id)
      return text ? [{ id, text, place: this.#places.current.get(id), doneBy: this.#ticks.current.get(id) }] : []
    })
    for (const { id } of removed) this.#keep(this.#texts.get(id).delete())
    // Also of items that another page has deleted while a third one ticked or moved them.
    for (const map of [this.#ticks, this.#places]) {
      for (const id of map.current.keys()) if (!this.#texts.current.has(id)) this.#keep(map.get(id).delete())
    }
    return removed
  }

  restore(removed: readonly Removed[]): void {
    for (const { id, text, place, doneBy } of removed) {
      this.#keep(this.#texts.get(id).set(text))
      if (place !== undefined) this.#keep(this.#places.get(id).set(place))
      if (doneBy !== undefined) this.#keep(this.#ticks.get(id).set(doneBy))
    }
  }

  #write(id: string, text: string, replaces?: readonly TextVersion[]): void {
    const value = { text: text.slice(0, textMax), by: this.#self.name }
    this.#keep(this.#texts.get(id).set(value, replaces && { replaces }))
  }

  #keep(saving: Promise<unknown>): void {
    // Subscribers are called after this task.
    this.#items = null
    saving.then(
      () => this.#events.settled(null),
      (error: unknown) => this.#events.settled(error),
    )
  }
}
