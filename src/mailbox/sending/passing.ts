/** A follower passes the documents that the sender has not open, each time as a difference from the last (X11). */
import { differenceOf, noShape, noState, type Shape, type State, shapeAfter, stateAfter } from '../copies/change.js'
import type { Passed } from './company.js'

export class Passing {
  /** What this page has passed, to which sender, in how many messages. */
  #sent = { to: '', count: 0, state: noState }
  /** The same by the peer id of each follower. */
  readonly #got = new Map<string, { count: number; state: State; shape: Shape }>()

  /** The result has to be sent before the next call. */
  pack(to: string, documents: State['documents']): Passed {
    const { count, state } = this.#sent.to === to ? this.#sent : { count: 0, state: noState }
    const all = [...new Map([...state.documents, ...documents])]
    this.#sent = { to, count: count + 1, state: { ...noState, documents: all } }
    const names = documents.map(([name]) => name)
    return { after: count, names, documents: differenceOf(state, { ...noState, documents }).documents }
  }

  /** The sender has missed a message, so the next one has whole documents. */
  restart(): void {
    this.#sent.to = ''
  }

  /** Null if the message does not follow the last one of that peer. `peers`: the followers that are still there. */
  unpack(from: string, { after, names, documents }: Passed, peers: readonly string[]): State['documents'] | null {
    const before = after === 0 ? { count: 0, state: noState, shape: noShape } : this.#got.get(from)
    for (const peerId of this.#got.keys()) if (peerId === from || !peers.includes(peerId)) this.#got.delete(peerId)
    try {
      const difference = { letter: [], documents }
      const shape = before?.count === after && shapeAfter(before.shape, difference)
      if (!shape) return null
      const state = stateAfter(before.state, difference)
      this.#got.set(from, { count: after + 1, state, shape })
      return state.documents.filter(([name]) => names.includes(name))
    } catch {
      return null
    }
  }
}
