/** The difference between two states of a room, and the state that it gives (X11). */
import { isSame, joinPieces, lengthOf, type Piece, piecesOf } from './difference.js'
import { type Change, type Content, contentBytesMax, type Difference } from './seal.js'

export type State = Pick<Content, 'letter' | 'documents'>

/** The lengths of a state's letter and updates, which tell whether a difference fits it. */
export interface Shape {
  readonly letter: number
  readonly documents: ReadonlyMap<string, readonly number[]>
  /** Their sum. */
  readonly bytes: number
}

const nothing = new Uint8Array()
export const noState: State = { letter: nothing, documents: [] }
export const noShape: Shape = { letter: 0, documents: new Map(), bytes: 0 }

/** It leaves out the documents that are unchanged. */
export function differenceOf(before: State, { letter, documents }: State): Difference {
  const known = new Map(before.documents)
  return {
    letter: piecesOf(before.letter, letter),
    documents: documents.flatMap(([name, updates]) => {
      const old = known.get(name)
      if (old?.length === updates.length && updates.every((one, i) => isSame(one, old[i] as Uint8Array))) return []
      return [[name, updates.map((update, i) => piecesOf(earlierOf(old, i) ?? nothing, update))] as const]
    }),
  }
}

/** Null if the result would exceed `contentBytesMax`. Throws `RangeError` if the difference does not fit. */
export function shapeAfter(before: Shape, difference: Difference): Shape | null {
  const letter = lengthOf(difference.letter, before.letter)
  const changed = difference.documents.map(([name, updates]) => {
    const old = before.documents.get(name)
    return [name, updates.map((pieces, i) => lengthOf(pieces, earlierOf(old, i) ?? 0))] as const
  })
  const documents = new Map([...before.documents, ...changed])
  const sumWith = (all: Iterable<readonly [string, readonly number[]]>): number =>
    letter + sum([...all].map(([, lengths]) => sum(lengths)))
  const bytes = sumWith(documents)
  // A name that is repeated costs each time.
  return Math.max(bytes, sumWith(changed)) <= contentBytesMax ? { letter, documents, bytes } : null
}

/** Call it only for a difference that `shapeAfter` has accepted. */
export function stateAfter(before: State, difference: Difference): State {
  const known = new Map(before.documents)
  const changed = difference.documents.map(
    ([name, updates]) =>
      [name, updates.map((pieces, i) => joinPieces(earlierOf(known.get(name), i) ?? nothing, pieces))] as const,
  )
  return { letter: joinPieces(before.letter, difference.letter), documents: [...new Map([...known, ...changed])] }
}

export function piecesIn({ letter, documents }: Difference): Piece[] {
  return [letter, ...documents.flatMap(([, updates]) => updates)].flat()
}

/** The bytes of a difference that are no run of earlier ones. */
export function newBytesOf(difference: Difference): number {
  return sum(piecesIn(difference).map((piece) => (ArrayBuffer.isView(piece) ? piece.length : 0)))
}

export function bytesOf({ letter, documents }: State): number {
  return letter.length + sum(documents.flatMap(([, updates]) => updates.map(({ length }) => length)))
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}

function earlierOf<T>(old: readonly T[] | undefined, i: number): T | undefined {
  return old?.[i] ?? old?.[0]
}

/** The content of a change. It is built on its first use, since each layer of a box would else hold the whole room. */
export class Rebuilt implements Content {
  readonly generation: number
  readonly stamp: string
  readonly #change: Change
  readonly #base: Rebuilt | undefined
  #state: State | undefined

  constructor(change: Change, base: Rebuilt | undefined) {
    this.generation = change.generation
    this.stamp = change.stamp
    this.#change = change
    this.#base = base
  }

  get letter(): Uint8Array {
    return this.#keep().letter
  }

  get documents(): Content['documents'] {
    return this.#keep().documents
  }

  /** Frees the memory until the next use. */
  release(): void {
    this.#state = undefined
  }

  #keep(): State {
    this.#state = this.#build()
    return this.#state
  }

  #build(): State {
    return this.#state ?? stateAfter(this.#base ? this.#base.#build() : noState, this.#change)
  }
}
