/** The lasting votes that a merge carries, with the rounds that they have passed (S19). */
import { barrier } from '../../machine/barrier/barrier.js'
import { keptRounds } from '../../machine/barrier/capacity.js'
import type { CarriedRound } from '../../machine/barrier/commands.js'
import { callsIn, recordOf } from '../../machine/barrier/lasting.js'
import { arrivalsNeeded, verdictSoFar } from '../../machine/barrier/phase.js'
import { awaited, partiesIn } from '../../machine/barrier/seats.js'
import type { SessionId } from '../../machine/command.js'
import type { MachineState } from '../../machine/machine.js'
import { isSameRound, openRound, sendable } from '../../shared/round.js'

/** A command for each kept round of each barrier that has had lasting votes, the oldest first, and one for its open round. */
export function roundsOf(machine: MachineState): CarriedRound[] {
  return [...barrier.in(machine).values()].flatMap((one) => {
    const { name, parties, share, timeout, stages, lasting, withdrawn } = one
    if (!withdrawn) return []
    const options = { name, parties, share, timeout, stages, ...(lasting && { lasting }), count: 'users' } as const
    const all = [recordOf(one, verdictSoFar(machine, one)), ...keptRounds(one)]
    return all.reverse().map((round) => ({ type: 'barrier.carry', ...options, round }))
  })
}

/** Whether that round is open in the room, which lacks one of its votes or withdrawals, or its verdict. */
export function isNews({ name, round }: CarriedRound, room: MachineState): boolean {
  const its = barrier.in(room).get(name)
  const withdrawn = its?.withdrawn ?? []
  const known = its ? [...withdrawn, ...callsIn(its)] : []
  const lacksVote = round.calls.some((calls) => calls.length > 0 && !calls.some((id) => known.includes(id)))
  const lacks = lacksVote || round.seed !== undefined || round.withdrawn.some((id) => !withdrawn.includes(id))
  return lacks && isSameRound(round, openRound(its))
}

/** Whether a carry of `one` would change a lasting barrier of `room`. */
export function hasNews(one: MachineState, room: MachineState): boolean {
  return roundsOf(one).some((round) => isNews(round, room))
}

/** The command to send. It lacks its verdict if the room waits for a party that the other history has not waited for. */
export function fitRound(command: CarriedRound, room: MachineState): CarriedRound {
  const its = barrier.in(room).get(command.name)
  const { seed: _, ...round } = command.round
  const lacksParty = its?.share === null && awaited(its).some(({ user = '' }) => !round.arrived.includes(user))
  return sendable(lacksParty ? { ...command, round } : command)
}

/** Whether a phase waits for that session, and could pass without it. The page's own arrival may still be under way. */
export function holdsUpPhase(machine: MachineState, id: SessionId): boolean {
  return [...barrier.in(machine).values()].some(
    (one) =>
      partiesIn(one, 'arrived').length + 1 >= arrivalsNeeded(one) && awaited(one).some(({ session }) => session === id),
  )
}
