/** What an origin records of a *narrow* write: one with `merge: 'keys'` (N4). Since version 7. */
import type { Dot } from '../../shared/dots.js'
import { isHeldUnder } from '../lock/fence.js'
import type { Caller, MachineState } from '../state.js'
import type { FenceCheck, Run, StoreCommand } from './command.js'
import { originOf, tagLength } from './origins.js'
import type { Origin } from './state.js'

/** The first machine version that has narrow writes. */
export const narrowSince = 7
/**
 * Most runs of a key: about 250 bytes. A dropped run can only make a merge list a write that both
 * histories have applied.
 */
const runsMax = 8

/**
 * The last write that relied on more than this key and its lock, if the key's value may be computed from it. Else null.
 * A plain write ends that chain.
 */
export function wideDotOf(origin: Origin | undefined, key: string): Dot | null {
  if (origin?.narrow) return origin.narrow.wide
  if (!origin || origin.guard === 'none') return null
  return origin.guard !== 'condition' && origin.guard.lock === key ? null : origin.dots[0]
}

/** Call it before a narrow transaction runs its branch, and call the result afterwards. */
export function beginNarrow(
  state: MachineState,
  { session, number }: Caller,
  { compare, success, failure, fence }: Extract<StoreCommand, { type: 'store.transact' }>,
  succeeded: boolean,
): () => void {
  const { sessions } = state
  const { origins } = state.store
  const operations = succeeded ? success : failure
  const before = new Map([...compare, ...operations].map(({ key }) => [key, originOf(origins, key)]))
  // Two histories may give one id to different sessions, and may run different branches of one command.
  const author = `${sessions.get(session)?.incarnation.nonce.slice(-tagLength)}${succeeded ? '+' : '-'}${session}`
  // F5: for releases up to 0.10.0 each fence is foreign. So no command may ever read `wide`.
  const isForeign = (held: FenceCheck | null, key: string): boolean =>
    held !== null && !(held.name === key && isHeldUnder(state, key, held.token))
  return () => {
    const isWide =
      operations.some((one) => 'fence' in one && (isForeign(fence, one.key) || isForeign(one.fence, one.key))) ||
      compare.some(({ key }) => originOf(origins, key) === before.get(key))
    for (const [key, old] of before) {
      const origin = originOf(origins, key)
      if (!origin || origin === old) continue
      const runs = old?.narrow?.runs ?? []
      const run: Run = [author, number, runs[0]?.[0] === author ? runs[0][2] : (old?.dots[0].join() ?? '')]
      origin.narrow = {
        wide: isWide ? origin.dots[0] : wideDotOf(old, key),
        runs: [run, ...runs.filter(([other]) => other !== author)].slice(0, runsMax),
      }
    }
  }
}
