import type { Batch, Dot, Update } from '../../replica/batch.js'

/** The updates that a page has made in one task, until they are saved on the disk. */
export class UnsavedTask {
  readonly updates: Update[] = []
  readonly author: string
  /** The number of the first update. */
  readonly number: number
  /** Resolves when the updates are saved. */
  readonly saved: Promise<void>
  /** How many variables and bytes they add to the room. */
  readonly growth = { variables: 0, bytes: 0 }
  /** By variable, the index of its update. */
  readonly #places = new Map<string, number>()
  resolve: () => void = () => {}
  reject: (error: unknown) => void = () => {}

  constructor(author: string, number: number) {
    this.author = author
    this.number = number
    this.saved = new Promise((resolve, reject) => {
      this.resolve = resolve
      this.reject = reject
    })
    // Most pages ignore this promise. The room's status tells when nothing is saved any more.
    this.saved.catch(() => {})
  }

  get batch(): Batch {
    const { author, number, updates } = this
    return { author, number, updates, after: [] }
  }

  /** The number of the last update. */
  get last(): number {
    return this.number + this.updates.length - 1
  }

  updateOf(name: string): Update | undefined {
    return this.updates[this.#placeOf(name)]
  }

  /** The id that the update of this variable has, or will get. */
  dotOf(name: string): Dot {
    return `${this.author}:${this.number + this.#placeOf(name)}`
  }

  /** Adds an update. It takes the place and the id of an earlier one of its variable. */
  put(update: Update): void {
    const place = this.#placeOf(update.name)
    this.#places.set(update.name, place)
    this.updates[place] = update
  }

  #placeOf(name: string): number {
    return this.#places.get(name) ?? this.updates.length
  }
}
