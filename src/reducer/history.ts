/** A checkpoint and the batches after it, and the state that they give. */
import type { ComityError } from '../client/errors.js'
import { Authors } from './authors.js'
import type { Batch, Head } from './format.js'
import { mix, mixText } from './hash.js'
import type { Point, Stamped, Step } from './rules.js'

/** The history after some actions. */
export interface Mark<S> {
  readonly point: Point<S>
  /** The number of actions so far, refused ones included. */
  readonly position: number
  /** A hash of which actions these were, and of their order. */
  readonly chain: number
  /** The most that an author has added to the room's clock, ms. */
  readonly shift: number
}

export interface StoredBatch {
  readonly key: string
  readonly revision: number
  readonly batch: Batch
  readonly bytes: number
}

/** An action in its place in the history. */
export interface Applied<S, A> extends Stamped<A> {
  readonly point: Point<S>
  readonly position: number
  readonly refusal: ComityError | null
}

export interface Entry<S, A> extends StoredBatch {
  /** The actions of the batch that no earlier batch had. */
  readonly applied: readonly Applied<S, A>[]
  readonly mark: Mark<S>
}

/** The head of a reducer that has no checkpoint yet. */
export const emptyHead: Head = { format: 1, time: 0, hash: 0, shift: 0, position: 0, chain: 0, authors: [], horizon: 0 }

export class History<S, A> {
  readonly authors: Authors
  readonly entries: Entry<S, A>[] = []
  /** The size of all entries. */
  bytes = 0
  readonly #step: Step<S, A>
  readonly #head: Head
  readonly #base: Mark<S>

  constructor(step: Step<S, A>, head: Head, point: Point<S>) {
    this.#step = step
    this.#head = head
    this.#base = { point, position: head.position, chain: head.chain, shift: head.shift }
    this.authors = new Authors(head)
  }

  get last(): Mark<S> {
    return this.entries.at(-1)?.mark ?? this.#base
  }

  /** This page's state after the actions of that chain, if it has been there since the checkpoint. */
  pointAt(chain: number): Point<S> | undefined {
    for (let i = this.entries.length - 1; i >= -1; i--) {
      const mark = this.entries[i]?.mark ?? this.#base
      if (mark.chain === chain) return mark.point
    }
    return undefined
  }

  append(stored: StoredBatch): Entry<S, A> {
    const { author, user, shift, actions } = stored.batch
    let { point, position, chain } = this.last
    const applied: Applied<S, A>[] = []
    for (const [count, time, action] of actions) {
      if (this.authors.has(author, count)) continue
      const stamped = { action: action as A, user, time, author, count }
      const result = this.#step(point, stamped)
      point = result.point
      position += 1
      chain = mix(mixText(chain, author), count)
      this.authors.add(author, count, position, result.refusal !== null)
      applied.push({ ...stamped, ...result, position })
    }
    const entry = { ...stored, applied, mark: { point, position, chain, shift: Math.max(this.last.shift, shift) } }
    this.entries.push(entry)
    this.bytes += stored.bytes
    return entry
  }

  /** The head and the state of a checkpoint that covers these first entries. */
  checkpointOf(covered: readonly Entry<S, A>[]): { readonly head: Head; readonly state: S } {
    const authors = new Authors(this.#head)
    for (const { author, count, position, refusal } of covered.flatMap(({ applied }) => applied))
      authors.add(author, count, position, refusal !== null)
    const { point, position, chain, shift } = covered.at(-1)?.mark ?? this.#base
    const { state, time, hash } = point
    return { head: { format: 1, time, hash, shift, position, chain, ...authors.save() }, state }
  }
}
