/** When a ballot stops waiting for a voter (S25). The voter still counts, as silent, and may vote if it returns in time. */
import type { SessionId } from '../command.js'
import type { Turn } from '../define.js'
import { type MachineState, settingsOf } from '../state.js'
import type { BallotCommands } from './commands.js'
import type { Absence, Ballot, Ballots, Voter } from './state.js'
import { pageOf } from './view.js'

export type BallotTurn = Turn<Ballots, BallotCommands>

/** The voter of that session, unless it has voted. */
export function awaitedVoter(machine: MachineState, { voters, count }: Ballot, session: SessionId): Voter | undefined {
  const { peerId, user } = pageOf(machine, session)
  return voters.find((voter) => !voter.vote && (count ? voter.user === user : voter.peerId === peerId))
}

/** The sessions of that voter which respond to the ballot's key. */
export function respondersOf({ state, machine }: BallotTurn, one: Ballot, voter: Voter): SessionId[] {
  return state.responders.flatMap(({ session, prefix }) =>
    one.key.startsWith(prefix) && awaitedVoter(machine, one, session) === voter ? session : [],
  )
}

function sessionsOf(machine: MachineState, one: Ballot, voter: Voter): SessionId[] {
  return [...machine.sessions.keys()].filter((session) => awaitedVoter(machine, one, session) === voter)
}

/**
 * Call this before the responders of an ending session are removed. If it was the last one that could vote for its
 * voter, that voter has a lease in which to return. A page that has released its responder can still vote.
 */
export function beginAbsence(turn: BallotTurn, one: Ballot, session: SessionId, isSilent: boolean): void {
  const { machine, index } = turn
  const voter = awaitedVoter(machine, one, session)
  if (!voter || voter.absence === 'gone') return
  const responding = respondersOf(turn, one, voter)
  const able = responding.length > 0 ? responding : sessionsOf(machine, one, voter)
  if (able.some((other) => other !== session)) return
  voter.absence = { at: machine.clusterTime + settingsOf(machine).timing.lease, index, isSilent }
}

/** The deadline of that absence has come. */
export function endAbsence(machine: MachineState, one: Ballot, voter: Voter, { isSilent }: Absence): void {
  if (isSilent && sessionsOf(machine, one, voter).length > 0) delete voter.absence
  else voter.absence = 'gone'
}
