import { type MachineState, userOf } from '../state.js'
import type { Candidate, Elections } from './state.js'

/** A candidate as a page observes it. `attributes` are encoded; null if it gave none. */
export interface CandidateRecord {
  readonly peerId: string
  readonly user: string
  readonly score: number
  readonly attributes: Uint8Array | null
  readonly isAnointed: boolean
}

/** An election as a page observes it. */
export interface ElectionRecord {
  readonly leader: CandidateRecord & { readonly token: number; readonly isAskedBack: boolean }
  /** The next leader first. */
  readonly candidates: readonly CandidateRecord[]
}

/** The order in which the candidates would lead: anointed, highest score, longest standing. */
export function inRank(candidates: readonly Candidate[]): Candidate[] {
  return [...candidates].sort((a, b) => Number(b.isAnointed) - Number(a.isAnointed) || b.score - a.score)
}

/** Null if the election has no leader, and so no candidates. */
export function viewElection(state: Elections, name: string, { sessions }: MachineState): ElectionRecord | null {
  const found = state.get(name)
  if (!found) return null
  const record = ({ session, score, attributes, isAnointed }: Candidate): CandidateRecord => ({
    peerId: sessions.get(session)?.peerId ?? '',
    user: userOf({ sessions }, session),
    ...{ score, attributes, isAnointed },
  })
  const { token, isAskedBack } = found.leader
  return { leader: { ...record(found.leader), token, isAskedBack }, candidates: inRank(found.candidates).map(record) }
}
