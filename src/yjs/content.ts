/** What the exchange of updates needs of a document. A keeper loads `yjs` late, so these functions take it as an argument. */
import { digest } from 'lib0/hash/sha256'
import type * as Y from 'yjs'
import { encodeState, type YjsForEncoding } from '../shared/deleted-content.js'

export type Yjs = YjsForEncoding &
  Pick<typeof Y, 'applyUpdate' | 'decodeUpdate' | 'encodeSnapshot' | 'snapshot' | 'transact'>

export interface Content {
  stateVector(): Uint8Array
  /** The update that a document with this state vector lacks. It has all deletions. */
  diff(stateVector: Uint8Array): Uint8Array
  /** Of the snapshot, since a state vector misses deletions. */
  hash(): Uint8Array
  /** Calls `damaged` for an update that Yjs refuses. Throws what an observer of the document throws. */
  apply(update: Uint8Array, damaged: (cause: unknown) => void): void
}

/** An update without content. */
export const noUpdate: Uint8Array = Uint8Array.of(0, 0)

/** The state vector of an empty document. */
export const emptyVector: Uint8Array = Uint8Array.of(0)

/** `origin` marks the transactions of `apply`. */
export function contentOf(yjs: Yjs, doc: Y.Doc, origin: unknown): Content {
  return {
    stateVector: () => yjs.encodeStateVector(doc),
    diff: (stateVector) => encodeState(yjs, doc, stateVector),
    hash: () => digest(yjs.encodeSnapshot(yjs.snapshot(doc))),
    apply(update, damaged) {
      const apply = (): void => {
        try {
          yjs.applyUpdate(doc, update)
        } catch (cause) {
          damaged(cause)
        }
      }
      // Observers run when the outer transaction ends, so their errors are not taken for damage.
      yjs.transact(doc, apply, origin, false)
    },
  }
}

/** The document as it is now. Later changes of `doc` do not reach this content, and it applies nothing. */
export function frozenContentOf(yjs: Yjs, doc: Y.Doc): Content {
  const [state, stateVector] = [encodeState(yjs, doc), yjs.encodeStateVector(doc)]
  return {
    stateVector: () => stateVector,
    diff: (theirs) => yjs.diffUpdate(state, theirs),
    hash: () => noUpdate,
    apply: () => {},
  }
}
