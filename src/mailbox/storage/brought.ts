/** Gives the mailbox the copies that have come with the page's first list, so that none is loaded twice (X16). */
import { brought } from './first-list.js'
import type { OnProgress } from './http-post.js'

export function broughtIds(box: string): string[] {
  return [...(brought.get(box)?.sizes.keys() ?? [])]
}

/** Frees the copies that the box has lost since. */
export function keepBrought(box: string, listed: readonly string[]): void {
  for (const id of broughtIds(box)) if (!listed.includes(id)) drop(box, id)
}

/**
 * Undefined if the first list had no such copy. After a break it resolves with the copy's beginning. Each copy is given
 * out once, so that one that was damaged on its way is loaded again.
 */
export function takeBrought(
  box: string,
  id: string,
  onProgress?: OnProgress,
): Promise<{ readonly bytes: Uint8Array; readonly isWhole: boolean }> | undefined {
  const first = brought.get(box)
  const length = first?.sizes.get(id)
  if (!first || length === undefined) return undefined
  first.onProgress = onProgress
  drop(box, id)
  return first.copies.then((copies) => {
    const bytes = copies.get(id) ?? new Uint8Array()
    return { bytes, isWhole: bytes.length === length }
  })
}

function drop(box: string, id: string): void {
  const sizes = brought.get(box)?.sizes
  if (sizes?.delete(id) && sizes.size === 0) brought.delete(box)
}
