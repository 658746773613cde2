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
  /** Peers that have had no association yet, and since when they are awaited, ms. */
  readonly awaited: Map<PeerId, number>
  readonly reached: PeerId[]
  readonly end: (reached: readonly PeerId[]) => void
}

export class Surveys {
  readonly #associations: ReadonlyMap<PeerId, Association>
  readonly #open = new Set<Survey>()

  constructor(associations: ReadonlyMap<PeerId, Association>) {
    this.#associations = associations
  }

  /** A later `advance` calls `end` with the peers that have answered. A route to each `expected` peer may still come. */
  begin(end: Survey['end'], expected: readonly PeerId[] = [], now = 0): void {
    this.#open.add({
      probes: new Map([...this.#associations.keys()].map((peerId) => [peerId, null])),
      awaited: new Map(expected.flatMap((peerId) => (this.#associations.has(peerId) ? [] : [[peerId, now]]))),
      reached: [],
      end,
    })
  }

  /** Call it after each change of the associations. `now`: monotonic time, ms. */
  advance(now: () => number): void {
    for (const survey of this.#open) {
      const { probes, awaited, reached } = survey
      for (const [peerId, since] of awaited) {
        if (this.#associations.has(peerId)) probes.set(peerId, null)
        if (probes.has(peerId) || now() - since >= openWithin) awaited.delete(peerId)
      }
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
      if (probes.size + awaited.size > 0) continue
      this.#open.delete(survey)
      survey.end(reached)
    }
  }
}
