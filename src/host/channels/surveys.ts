/**
 * A survey ends when the page has the streams of all peers in reach. A peer announces its channels
 * before it acknowledges a probe, so one probe to each peer is enough.
 */
import type { PeerId } from '../../raft/entry.js'
import type { Association } from './association.js'

/** A peer that has not opened its association after this long is out of reach, ms: three tries of `open`. */
const openWithin = 3_000

interface Survey {
  /** For each peer that has not answered, the probe that it was sent. */
  readonly probes: Map<PeerId, { readonly association: Association; readonly number: number } | null>
  readonly reached: PeerId[]
  readonly end: (reached: readonly PeerId[]) => void
}

export class Surveys {
  readonly #associations: ReadonlyMap<PeerId, Association>
  readonly #open = new Set<Survey>()

  constructor(associations: ReadonlyMap<PeerId, Association>) {
    this.#associations = associations
  }

  /** A later `advance` calls `end` with the peers that have answered. */
  begin(end: Survey['end']): void {
    this.#open.add({
      probes: new Map([...this.#associations.keys()].map((peerId) => [peerId, null])),
      reached: [],
      end,
    })
  }

  /** Call it after each change of the associations. `now`: monotonic time, ms. */
  advance(now: () => number): void {
    for (const survey of this.#open) {
      const { probes, reached } = survey
      for (const [peerId, probe] of probes) {
        const association = this.#associations.get(peerId)
        if (!association?.isOpen) {
          if (!association || now() - association.createdAt >= openWithin) probes.delete(peerId)
        } else if (probe?.association !== association) probes.set(peerId, { association, number: association.probe() })
        else if (association.hasAnswered(probe.number)) {
          probes.delete(peerId)
          reached.push(peerId)
        }
      }
      if (probes.size > 0) continue
      this.#open.delete(survey)
      survey.end(reached)
    }
  }
}
