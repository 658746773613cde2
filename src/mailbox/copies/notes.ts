/** A note tells later visits of a fault that its writer cannot mend (X1). It is a sealed copy without a room. */
import type { Content, Note } from './seal.js'

/** A note ends after this long, ms: 30 days. Its browser may never return. */
const noteLasts = 30 * 86_400_000
/** The most notes in a box. One is enough to warn, and the copies need the other places. */
const notesMax = 4
/** Stands for the browser in the note of a hand-over (X12). No browser has this id. */
export const forKeeper = 'keeper'

/** The generation 0 never leads. */
export function contentOfNote(note: Note): Content {
  return { generation: 0, stamp: '', letter: new Uint8Array(), documents: [], note }
}

/** The notes of one list that tell of refused work. `now` is in ms since 1970. */
export class Notes {
  readonly #all: readonly (readonly [id: string, note: Note])[]
  readonly #now: number

  constructor(all: readonly (readonly [id: string, note: Note])[] = [], now = 0) {
    this.#all = all.filter(([, { torn }]) => !torn)
    this.#now = now
  }

  /** Whether another browser has work that was too large for the box. */
  warn(browser: string): boolean {
    return this.#all.some(([, note]) => note.browser !== browser && note.browser !== forKeeper && !this.#isOld(note))
  }

  /** Whether a hand-over to a keeper has begun, and has not ended. */
  get awaitKeeper(): boolean {
    return this.#all.some(([, note]) => note.browser === forKeeper)
  }

  /** Whether that browser's note would add something, and has room. */
  lack(browser: string): boolean {
    const live = this.#all.filter(([, note]) => !this.#isOld(note))
    return live.length < notesMax && live.every(([, note]) => note.browser !== browser)
  }

  /** The ids of the notes that a `put` replaces. `browser`: the one whose whole work is in that `put`, if any. */
  endedBy(browser?: string): string[] {
    return this.#all.flatMap(([id, note]) => (note.browser === browser || this.#isOld(note) ? id : []))
  }

  /** A clock that was far ahead makes no note last for years. */
  #isOld({ at }: Note): boolean {
    return Math.abs(this.#now - at) > noteLasts
  }
}
