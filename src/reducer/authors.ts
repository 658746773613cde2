/** Which actions of each author were applied, so that an action that is written twice counts once. */
import type { AuthorRecord, Head } from './format.js'

/** Authors that a checkpoint remembers: about 11 KiB, and at worst 25. Each page load that dispatches is one. */
const authorsMax = 400
/** Ranges of one author. A second one begins only after a merge or a failed write. */
const rangesMax = 4

export class Authors {
  /** The author that acted last comes last. */
  readonly #records: Map<string, AuthorRecord>
  readonly #horizon: number

  constructor({ authors, horizon }: Pick<Head, 'authors' | 'horizon'>) {
    this.#records = new Map(authors.map((record) => [record[0], record]))
    this.#horizon = horizon
  }

  has(author: string, count: number): boolean {
    return this.#records.get(author)?.[3].some(([from, to]) => from <= count && count < to) ?? false
  }

  /** Whether an applied action was refused. Null if a later refusal has taken the place of that fact. */
  wasRefused(author: string, count: number): boolean | null {
    const refused = this.#records.get(author)?.[2] ?? 0
    return refused > count + 1 ? null : refused === count + 1
  }

  /** True if this author may have acted after `position`, and was dropped since. */
  mayHaveDropped(author: string, position: number): boolean {
    return this.#horizon > position && !this.#records.has(author)
  }

  add(author: string, count: number, position: number, isRefused: boolean): void {
    const [, , refused = 0, before = []] = this.#records.get(author) ?? []
    const all: [number, number][] = [...before, [count, count + 1]]
    const ranges: [number, number][] = []
    for (const [from, to] of all.sort((a, b) => a[0] - b[0])) {
      const last = ranges.at(-1)
      if (last && last[1] >= from) last[1] = to
      else ranges.push([from, to])
    }
    const [first, second] = ranges
    if (first && second && ranges.length > rangesMax) ranges.splice(0, 2, [first[0], second[1]])
    this.#records.delete(author)
    this.#records.set(author, [author, position, isRefused ? Math.max(refused, count + 1) : refused, ranges])
  }

  /** For a checkpoint: without the authors that have been quiet for longest. */
  save(): Pick<Head, 'authors' | 'horizon'> {
    const all = [...this.#records.values()]
    return { authors: all.slice(-authorsMax), horizon: all.at(-authorsMax - 1)?.[1] ?? this.#horizon }
  }
}
