/** The patch between two copies, in the format of `patch.ts`. It depends only on their content, and skips shared parts (U7). */
import type { Patch } from '../../patch.js'
import { type Copy, finderIn, isNode, isSame, restored } from './copy.js'

type Step = Patch[number]

/** Null unless both are collections of one kind. */
export function patchBetween(before: Copy, after: Copy): Patch | null {
  if (!isNode(before) || !isNode(after) || before.kind !== after.kind || after.encoded) return null
  const isKeyed = after.kind === 'Object' || after.kind === 'Map'
  const [old, now] = isKeyed ? [before.keys, after.keys] : [before.parts, after.parts]
  const [findOld, findNew] = [finderIn(old), finderIn(now)]
  // One old object in two places would be one item of a Set, or one key of a Map.
  const taken = after.kind === 'Set' || after.kind === 'Map' ? new Uint8Array(old.length) : null
  const steps: Step[] = []
  let run: [type: 0, from: number, count: number] | null = null
  for (let i = 0, next = 0; i < now.length; i++) {
    // Nearly all items of a long list take this way.
    if (run && after.kind === 'Array' && old[next] === now[i] && isNode(now[i])) {
      run[2] += 1
      next += 1
      continue
    }
    const hasNext = next < old.length
    let from = hasNext && isSame(old[next], now[i]) ? next : findOld(now[i])
    // An item in the place of one that is gone is probably its new version.
    if (from < 0 && !isKeyed && hasNext && findNew(old[next]) < 0) from = next
    if (taken?.[from]) from = -1
    const part = after.parts[i]
    if (from < 0 || !isSame(before.parts[from], part)) {
      const inner = from < 0 ? null : patchBetween(before.parts[from], part)
      if (inner?.some(([type]) => type !== 2)) steps.push([1, from, inner])
      else steps.push([2, isKeyed ? restored(now[i]) : null, restored(part)])
      run = null
    } else if (run && from === next) run[2] += 1
    else {
      run = [0, from, 1]
      steps.push(run)
    }
    if (from < 0) continue
    if (taken) taken[from] = 1
    next = from + 1
  }
  return steps
}
