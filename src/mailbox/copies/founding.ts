/** Tells the copies of two rooms of one name apart (X7). */
import { decode } from '../../shared/codec.js'
import type { Copy } from './listing.js'

interface Letter {
  readonly lineage: { readonly roomId: string }
  readonly data: Uint8Array
}

/** When the room of `copy` was founded, ms since 1970. Undefined unless that is another room than `earlier`'s, and a younger one. */
export function refoundedAt(earlier: Copy, copy: Copy): number | undefined {
  try {
    const [old, young] = [earlier, copy].map(({ content }) => decode(content.letter)) as [Letter, Letter]
    if (old.lineage.roomId === young.lineage.roomId) return undefined
    return foundedAt(old) < foundedAt(young) ? foundedAt(young) : undefined
  } catch {
    // The host reports a letter that this release cannot read.
    return undefined
  }
}

function foundedAt({ data }: Letter): number {
  return (decode(data) as { readonly foundedAt: number }).foundedAt * 1_000
}
