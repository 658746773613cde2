import type { Round } from '../../shared/round.js'
import type { Failed } from '../define.js'
import { isDeleted } from './deleted.js'
import type { Barrier } from './state.js'

/** The answer to each call that waits at a barrier which is deleted. */
export function wasDeleted(name: string): Failed {
  const message = `the barrier ${JSON.stringify(name.slice(0, 100))} was deleted`
  return { type: 'failed', failure: { code: 'barrier-deleted', message } }
}

/** The answer to an arrival whose round is not open, if that round is known to be of a deleted barrier. Else null. */
export function deletedRound(barrier: Barrier | undefined, { phase, after }: Round): Failed | null {
  if (!barrier?.generation) return null
  return (phase === 1 ? after < barrier.generation : isDeleted(barrier)) ? wasDeleted(barrier.name) : null
}

/** The code is the one that callers of `wait()` handle after any outage. `isUnknown`: that phase's verdict is gone. */
export function missed(name: string, phase: number, isUnknown: boolean): Failed {
  const how = isUnknown ? 'with or without' : 'without'
  const message = `phase ${phase} of the barrier ${JSON.stringify(name.slice(0, 100))} went on ${how} this arrival, which counts for no other phase`
  return { type: 'failed', failure: { code: 'outcome-unknown', message } }
}
