import { createHash } from 'node:crypto'
import { encodeMachine, type MachineState } from '../../src/machine/machine.js'
import type { Applied } from '../../src/machine/outcome.js'
import { encode } from '../../src/shared/codec.js'

/** A log that a release has applied, with snapshots taken on the way. */
export interface Recording {
  /** From index 1 on: an entry's time in ms, its instruction in base64 and, since 0.2.0, the `digestOf` its result. */
  readonly entries: readonly (readonly [time: number, data: string, digest?: string])[]
  readonly snapshots: readonly { readonly index: number; readonly data: string }[]
}

/** A short hash of the state after an entry, of its answer, and of its answers to commands that waited. */
export function digestOf(state: MachineState, { answer, events }: Applied): string {
  const outcomes = events.flatMap((event) => ('outcome' in event ? [event.outcome] : []))
  const answers = encode([answer?.outcome ?? null, outcomes])
  return createHash('sha256').update(encodeMachine(state)).update(answers).digest('hex').slice(0, 12)
}
