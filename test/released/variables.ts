/** The variables of a release, from the repository's history: what its workers run. */
import { importRelease } from '../../bench/release.js'
import type { Variables } from '../../src/host/variables/variables.js'
import type { Replica } from '../../src/replica/replica.js'

export interface ReleasedVariables {
  readonly Variables: typeof Variables
  readonly emptyReplica: () => Replica
  /** True for 0.2.0, whose clocks keep 4,096 authors. It shares disks with today's code, and no links. */
  readonly forgetsAuthors: boolean
}

export async function loadReleasedVariables(release: '0.2.0' | '0.3.0'): Promise<ReleasedVariables> {
  const files = ['src/host/variables/variables.ts', 'src/replica/replica.ts']
  const code = await importRelease<Omit<ReleasedVariables, 'forgetsAuthors'>>(release, files)
  return { ...code, forgetsAuthors: release === '0.2.0' }
}
