import type { SessionId } from '../command.js'
import { type MachineState, userOf } from '../state.js'
import type { Ballot, Ballots, Verdict, Voter } from './state.js'

/** The open ballots in which a peer is a voter, the oldest first. */
export type VoterRecord = readonly { readonly ballot: number; readonly key: string }[]

/** A ballot as its voters read it. */
export interface BallotRecord {
  /** Null once the ballot has ended. */
  readonly proposal: { readonly value: Uint8Array; readonly proposer: string; readonly user: string } | null
  /** Null while the ballot is open. */
  readonly verdict: Verdict | null
}

/** The name of a peer's `VoterRecord`, which its page observes. */
export function voterName(peerId: string): string {
  return `voter ${peerId}`
}

/** The peer and the user of an open session. */
export function pageOf(machine: MachineState, session: SessionId): { readonly peerId: string; readonly user: string } {
  return { peerId: machine.sessions.get(session)?.peerId ?? '', user: userOf(machine, session) }
}

/** The voter for which this peer votes in the ballot, if there is one. */
export function voterOf({ voters, count }: Ballot, peerId: string, machine: MachineState): Voter | undefined {
  const user = userOf(machine, machine.peers.get(peerId)?.session ?? 0)
  return voters.find((voter) => (count ? voter.user === user : voter.peerId === peerId))
}

/**
 * Views `voter PEERID` and `ballot ID`. The values are only in the second one, because a page is
 * told the whole of what it observes at each change. The first is null while it depends on the user of a peer that
 * has no session.
 */
export function viewBallots(
  { open, verdicts }: Ballots,
  name: string,
  machine: MachineState,
): VoterRecord | BallotRecord | null {
  if (!name.startsWith('ballot ')) {
    const [peerId, all] = [name.slice('voter '.length), [...open.values()]]
    const hasSession = machine.sessions.has(machine.peers.get(peerId)?.session ?? 0)
    if (!hasSession && all.some(({ count }) => count)) return null
    const mine = all.filter((one) => voterOf(one, peerId, machine))
    return mine.map(({ id, key }) => ({ ballot: id, key }))
  }
  const id = Number(name.slice('ballot '.length))
  const one = open.get(id)
  if (one) {
    const { peerId, user } = one.proposer ?? pageOf(machine, one.session)
    return { proposal: { value: one.value, proposer: peerId, user }, verdict: null }
  }
  const verdict = verdicts.get(id)
  return verdict ? { proposal: null, verdict } : null
}
