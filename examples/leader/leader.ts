/**
 * A leader elected by the votes of all tabs. A ballot writes the winner's name to the key `elected`,
 * and `anoint` hands the leadership over, so the old leader stops before the new one leads. While
 * no elected tab is open, the oldest candidate leads as a caretaker.
 */
import { ComityError, type Election, type Leadership, type Proposal, type Room, type Verdict, type Vote } from 'comity'

export interface Candidate {
  /** Unique in the room, and the same after a reload. */
  name: string
  /** The value of the proposal is the nominee's name. */
  vote(proposal: Proposal<string>): Promise<Vote>
  /** Starts the leader's work, which has to stop when `leadership.signal` aborts. */
  lead(leadership: Leadership): void
}

export const electionOf = (room: Room): Election => room.election('leader')

/** Asks all tabs. Resolves as soon as the missing votes cannot change the verdict, or after 30 s. */
export function nominate(room: Room, name: string): Promise<Verdict> {
  return room.ballots.propose('elected', name, { accept: 0.6, timeout: 30_000 })
}

/** Call it in every tab. Votes and stands until the page leaves the room. */
export async function takePart(room: Room, { name, vote, lead }: Candidate): Promise<void> {
  await using _voter = await room.ballots.respond('elected', vote)
  const election = electionOf(room)
  const [elected, standings] = [room.store.observe<string>('elected'), election.observe()]

  // The winner anoints itself, because the proposer may close between the ballot and `anoint`.
  async function claim(): Promise<void> {
    const { leader, candidates } = standings.current
    const own = [leader, ...candidates].find((each) => each?.peerId === room.peerId)
    if (elected.current?.value !== name || !own || own.anointed) return
    await election.anoint(own.peerId).catch((error: unknown) => {
      // This tab has just stopped leading. It claims again when it stands.
      if (!(error instanceof ComityError && error.code === 'conflict')) throw error
    })
  }
  using _onVerdict = elected.subscribe(claim)
  using _onStanding = standings.subscribe(claim)

  await election.lead(lead, { attributes: name })
}
