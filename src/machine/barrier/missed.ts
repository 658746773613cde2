import type { Failed } from '../define.js'

/** The code is the one that callers of `wait()` handle after any outage. `isUnknown`: that phase's verdict is gone. */
export function missed(name: string, phase: number, isUnknown: boolean): Failed {
  const how = isUnknown ? 'with or without' : 'without'
  const message = `phase ${phase} of the barrier ${JSON.stringify(name.slice(0, 100))} went on ${how} this arrival, which counts for no other phase`
  return { type: 'failed', failure: { code: 'outcome-unknown', message } }
}
