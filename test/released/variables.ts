/** The variables of release 0.2.0, from the repository's history: what its workers run. */
import { importRelease } from '../../bench/release.js'
import type { Variables } from '../../src/host/variables/variables.js'
import type { Replica } from '../../src/replica/replica.js'

export interface ReleasedVariables {
  readonly Variables: typeof Variables
  /** `authorsMax`: how many authors without a version or tip its clock remembers. */
  readonly emptyReplica: (authorsMax?: number) => Replica
}

export function loadReleasedVariables(): Promise<ReleasedVariables> {
  return importRelease('0.2.0', ['src/host/variables/variables.ts', 'src/replica/replica.ts'])
}
