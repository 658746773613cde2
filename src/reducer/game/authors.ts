/** How many actions of each author a game has. An action that is written twice counts once, and two copies can be compared. */
import { isObserver } from './action.js'
import { mix, mixText } from './hash.js'

/** Authors that a checkpoint remembers: about 10 KiB. Each page load that dispatches is one. */
const authorsMax = 400

/** An author, the number of its actions, the position after the last one, and the count after its last refused one. */
export type AuthorRecord = readonly [author: string, next: number, position: number, refused: number]

export interface SavedAuthors {
  /** The author that acted last comes last. */
  readonly authors: readonly AuthorRecord[]
  /** The last position at which an author acted that `authors` has dropped. */
  readonly horizon: number
  /** The sum of the hashes of the dropped records. */
  readonly retired: number
}

export class Authors {
  readonly #records: Map<string, AuthorRecord>
  readonly #horizon: number
  readonly #retired: number

  constructor({ authors, horizon, retired }: SavedAuthors = { authors: [], horizon: 0, retired: 0 }) {
    this.#records = new Map(authors.map((record) => [record[0], record]))
    this.#horizon = horizon
    this.#retired = retired
  }

  get records(): AuthorRecord[] {
    return [...this.#records.values()]
  }

  /** The last action, except those for `online`, which a merge may leave out. */
  get last(): readonly [author: string, count: number] | null {
    let last: AuthorRecord | undefined
    for (const record of this.#records.values()) if (!isObserver(record[0])) last = record
    return last ? [last[0], last[1] - 1] : null
  }

  /** The count of the author's next action. */
  next(author: string): number {
    return this.#records.get(author)?.[1] ?? 0
  }

  has({ author, count }: { readonly author: string; readonly count: number }): boolean {
    return count < this.next(author)
  }

  /** Whether an applied action was refused. Null if a later refusal has taken the place of that fact. */
  wasRefused(author: string, count: number): boolean | null {
    const refused = this.#records.get(author)?.[3] ?? 0
    return refused > count + 1 ? null : refused === count + 1
  }

  /** True if this author may have acted after `position`, and was dropped since. */
  mayHaveDropped(author: string, position: number): boolean {
    return this.#horizon > position && !this.#records.has(author)
  }

  add(author: string, count: number, position: number, isRefused: boolean): void {
    const [, next = 0, , refused = 0] = this.#records.get(author) ?? []
    this.#records.delete(author)
    this.#records.set(author, [author, Math.max(next, count + 1), position, isRefused ? count + 1 : refused])
  }

  /**
   * For this game and a related one: how many actions of each author only that game has. Null if the
   * two have dropped other authors, so that it cannot be known.
   */
  compare(other: Authors): readonly [own: Map<string, number>, other: Map<string, number>] | null {
    const [own, theirs] = [this.#beyond(other), other.#beyond(this)]
    return own.retired === theirs.retired ? [own.counts, theirs.counts] : null
  }

  clone(): Authors {
    return new Authors({ authors: this.records, horizon: this.#horizon, retired: this.#retired })
  }

  /** For a checkpoint: without the authors that have been quiet for longest. */
  save(): SavedAuthors {
    const all = this.records
    const dropped = all.slice(0, -authorsMax)
    const horizon = Math.max(this.#horizon, ...dropped.map((record) => record[2]))
    return { authors: all.slice(-authorsMax), horizon, retired: sumOf(this.#retired, dropped) }
  }

  /** `retired` includes the authors that `other` may have dropped. If it has, both come to the same sum. */
  #beyond(other: Authors): { readonly counts: Map<string, number>; readonly retired: number } {
    const counts = new Map<string, number>()
    const old: AuthorRecord[] = []
    for (const record of this.#records.values()) {
      const [author, next, position] = record
      if (other.mayHaveDropped(author, position - 1)) old.push(record)
      else if (next > other.next(author)) counts.set(author, next - other.next(author))
    }
    return { counts, retired: sumOf(this.#retired, old) }
  }
}

function sumOf(start: number, records: readonly AuthorRecord[]): number {
  return records.reduce((sum, [author, next]) => (sum + mix(mixText(0, author), next)) >>> 0, start)
}
