/** Chooses the bases of the next change, so that a box stays small and deleted content leaves it (X11). */
import { differenceOf, newBytesOf, noState, piecesIn, type State, sum } from './change.js'
import type { Layer, Listing } from './listing.js'
import type { Change, Difference } from './seal.js'

/** A whole copy is rewritten at the first visit or write after this long, ms: a week. Deleted content stays in it until then. */
const rewriteAfter = 7 * 86_400_000
/** Up to so many bytes are joined to a person's change. More wait for a copy of their own, since a closing tab cannot send them. */
const lightBytes = 32_000
/** With so many bases and parts, each change joins what it can. */
const crowded = 12
/** The most bases and parts of a change. A box of 32 copies then has room for a rewrite beside them. */
export const needsMax = 18
/** The most pieces of a change. Each is three of the million items that a reader decodes. */
const piecesMax = 250_000

export interface Setting {
  /** The most sealed bytes of one copy. */
  readonly copyBytes: number
  /** Ms since 1970. */
  readonly now: number
}

/** The latest layer of `had` on which a change may rest, with its bases. A reader skips a base, so a change has its content. */
export function chainIn(listing: Listing, had: Iterable<string>): Layer[] {
  const layers = [...had].flatMap((id) => (listing.bears(id) ? (listing.readable.get(id) as Layer) : []))
  const [top] = layers.sort((one, other) => other.content.generation - one.content.generation)
  return top ? [...top.bases, top] : []
}

/**
 * The layers that should stay below a state of `bytes`. One goes when those above it weigh as much, so their number
 * grows as a logarithm. All go when they are old, or hold twice the room.
 */
export function worthKeeping(chain: readonly Layer[], bytes: number, { copyBytes, now }: Setting): readonly Layer[] {
  if (isOld(chain[0]?.at ?? now, now) || sum(chain.map(({ newBytes }) => newBytes)) > 2 * bytes) return []
  const first = chain.findIndex(({ weight }, i) => {
    const all = weightOf(chain.slice(i))
    return all >= 2 * weight && all <= copyBytes
  })
  return first < 0 ? chain : chain.slice(0, first)
}

/**
 * Whether the box has a copy of a week, and may have content that its state `last` lacks. Bytes do not tell a deleted
 * value from an old index, so each difference between its copies counts.
 */
export function isOverdue(listing: Listing, last: Layer, now: number): boolean {
  const changes = [...listing.all.values()].flatMap((one) =>
    typeof one === 'object' && 'base' in one.sealed ? { id: one.id, ...one.sealed } : [],
  )
  const differs = ({ id, stamp, documents, parts }: Change & { id: string }): boolean =>
    stamp !== last.content.stamp || (id !== (last.bases[0] ?? last).id && documents.length + parts.length > 0)
  return changes.some(({ at }) => isOld(at, now)) && changes.some(differs)
}

/** `isTidying`: no work waits for this copy. */
export function planChange(
  chain: readonly Layer[],
  state: State & { readonly bytes: number },
  setting: Setting & { readonly isTidying: boolean },
): { base: Layer | undefined; difference: Difference } {
  const on = (base: Layer | undefined) => ({ base, difference: differenceOf(base?.content ?? noState, state) })
  const kept = worthKeeping(chain, state.bytes, setting)
  const isLight = weightOf(chain.slice(kept.length)) <= lightBytes
  const bases = setting.isTidying || isLight || (chain.at(-1)?.needs.length ?? 0) >= crowded ? kept : chain
  const plan = on(bases.at(-1))
  if (piecesIn(plan.difference).length > piecesMax) return on(undefined)
  // A photo takes the lighter layers along, or it would soon go out again to join them.
  const own = newBytesOf(plan.difference)
  const spare = own > lightBytes ? Math.min(own, setting.copyBytes - own) : 0
  const first = bases.findIndex((_, i) => weightOf(bases.slice(i)) <= spare)
  const joined = first < 0 ? plan : on(bases[first - 1])
  return piecesIn(joined.difference).length > piecesMax ? plan : joined
}

function isOld(at: number, now: number): boolean {
  return Math.abs(now - at) > rewriteAfter
}

function weightOf(layers: readonly Layer[]): number {
  return sum(layers.map(({ weight }) => weight))
}
