import { ballot as ballots } from '../../machine/ballot/ballot.js'
import { outlastsSince } from '../../machine/ballot/limits.js'
import type { Command, SessionId } from '../../machine/command.js'
import { type MachineState, settingsOf, userOf } from '../../machine/state.js'
import { encodeValue, type Value } from '../../shared/value.js'
import type { World } from '../doubles/world.js'
import type { Caller, PassesFence, Step } from './steps.js'

type Propose = Extract<Command, { type: 'ballot.propose' }>
type Decision = 'accepted' | 'rejected' | 'undecided'

interface Vote {
  readonly peerId: string
  readonly vote: 'accept' | 'reject' | 'abstain'
  readonly rationale?: string | null
}

/** A verdict of the machine or of a page. */
interface Verdict {
  readonly outcome: string
  readonly reason?: string | null
  readonly votes: readonly Vote[]
  readonly silent: readonly string[]
}

interface Ballot {
  readonly proposer: Caller
  /** The call that waits for the verdict. Null after the end of its session. */
  waiter: Caller | null
  readonly outlasts: boolean
  readonly index: number
  readonly proposal: Propose
  /** The number by which votes name the ballot. */
  readonly number: number | undefined
  /** Cluster time, ms. */
  readonly endsAt: number
  /** The key's revision when the ballot opened; 0 if the key did not exist. */
  readonly revision: number
  /** Peers, or users if the proposal counts them. */
  readonly voters: ReadonlySet<string>
  readonly votes: (Vote & { readonly voter: string })[]
  /** The voters without a page that can vote, and until when each is waited for. */
  readonly away: Map<string, { readonly at: number; readonly index: number; readonly isSilent: boolean }>
  /** The voters for which the ballot does not wait. */
  readonly gone: Set<string>
  verdict: Verdict | null
}

/**
 * A model of ballots. A ballot ends in the first entry after which no awaited vote matters, or at
 * its time-out. Its verdict follows from each voter's first vote, and only `accepted` sets the key.
 */
export class BallotChecker {
  readonly #world: World
  readonly #passes: PassesFence
  readonly #machine: MachineState
  readonly #sessions = new Map<SessionId, { readonly peerId: string; readonly user: string }>()
  readonly #all: Ballot[] = []
  readonly #open = new Set<Ballot>()
  readonly #revisions = new Map<string, number>()
  #responders: (Caller & { readonly prefix: string })[] = []

  /**
   * `passes` judges a fence as it was before the entry. `machine` gives what no answer contains: the number of a
   * ballot, and a verdict for which no call waits.
   */
  constructor(world: World, passes: PassesFence, machine: MachineState) {
    this.#world = world
    this.#passes = passes
    this.#machine = machine
  }

  /** The number of ballots that were opened on this value. */
  countOf(value: Value): number {
    return this.#ballotsOn(value).length
  }

  /**
   * A page has received a verdict on a value that one call has proposed. The host repeats a proposal
   * that was withdrawn by the end of its session, and no other.
   */
  told(page: string, value: Value, verdict: Verdict): void {
    const verdicts = this.#ballotsOn(value).map((ballot) => ballot.verdict)
    if (verdicts.slice(0, -1).some((earlier) => earlier?.reason !== 'withdrawn'))
      this.#convict(`${value} was proposed again, and its ballot was not withdrawn`)
    const expected = verdicts.map((one) => (one ? textOf(one) : 'no verdict'))
    if (!expected.includes(textOf(verdict)))
      this.#convict(`${page} got ${textOf(verdict)} on ${value}; the log has ${expected.join(' and ')}`)
  }

  applied(step: Step): void {
    const before = [...this.#open]
    this.#passTime(step)
    for (const event of step.sessions) {
      const { session, peerId } = event
      if (event.type === 'session.ended') this.#sessionEnded(session, event.reason === 'expired', step)
      else this.#sessions.set(session, { peerId, user: userOf(this.#machine, session) })
    }
    if (step.call) this.#called(step.call, step)
    for (const ballot of this.#open) {
      if (ballot.waiter && step.ends(ballot.waiter)) this.#end(ballot, 'undecided', 'withdrawn')
      else if (this.#given(ballot, step))
        this.#convict(`entry ${step.index} ended a ballot whose missing votes still matter`)
    }
    this.#responders = this.#responders.filter((responder) => !step.ends(responder))
    this.#checkKeys(before, step)
    for (const { key, now } of step.changes) this.#revisions.set(key, now?.revision ?? 0)
  }

  /** Deadlines come before the entry's own instruction, the earliest first (C1). */
  #passTime(step: Step): void {
    const deadlines = [...this.#open].flatMap((ballot) => [
      { ballot, at: ballot.endsAt, index: ballot.index, voter: null, isSilent: false },
      ...[...ballot.away].map(([voter, absence]) => ({ ballot, voter, ...absence })),
    ])
    const due = deadlines.filter(({ at }) => at <= step.time).sort((a, b) => a.at - b.at || a.index - b.index)
    for (const { ballot, voter, isSilent } of due) {
      if (ballot.verdict) continue
      if (voter === null) this.#decide(ballot, step)
      else if (isSilent && this.#sessionsOf(ballot, voter).length > 0) ballot.away.delete(voter)
      else this.#giveUp(ballot, voter, step)
    }
  }

  #sessionEnded(session: SessionId, isSilent: boolean, { time, index }: Step): void {
    for (const ballot of this.#machine.version >= outlastsSince ? this.#open : []) {
      if (ballot.outlasts && ballot.waiter?.session === session) {
        ballot.waiter = null
        this.#world.coverage.hit('ballot outlasts proposer')
      }
      const voter = this.#voterOf(ballot, session)
      const responding = this.#respondersOf(ballot, voter)
      const able = responding.length > 0 ? responding : this.#sessionsOf(ballot, voter)
      if (awaitedIn(ballot).includes(voter) && able.every((one) => one === session))
        ballot.away.set(voter, { at: time + settingsOf(this.#machine).timing.lease, index, isSilent })
    }
    this.#sessions.delete(session)
  }

  #giveUp(ballot: Ballot, voter: string, step: Step): void {
    this.#world.coverage.hit('ballot voter gone')
    ballot.away.delete(voter)
    ballot.gone.add(voter)
    if (possibleDecisions(ballot).size === 1) this.#decide(ballot, step)
  }

  #voterOf({ proposal }: Pick<Ballot, 'proposal'>, session: SessionId): string {
    return this.#sessions.get(session)?.[proposal.count ? 'user' : 'peerId'] ?? ''
  }

  #sessionsOf(ballot: Ballot, voter: string): SessionId[] {
    return [...this.#sessions.keys()].filter((session) => this.#voterOf(ballot, session) === voter)
  }

  #respondersOf(ballot: Ballot, voter: string): SessionId[] {
    const fitting = this.#responders.filter(({ prefix }) => ballot.proposal.key.startsWith(prefix))
    return this.#sessionsOf(ballot, voter).filter((session) => fitting.some((one) => one.session === session))
  }

  /** The verdict that the entry has given. */
  #given({ waiter, number = 0 }: Ballot, { answers }: Step): Verdict | null {
    if (!waiter) return ballots.in(this.#machine).verdicts.get(number) ?? null
    const answer = answers.get(waiter.id)
    return answer?.type === 'ballot.decided' ? answer : null
  }

  #ballotsOn(value: Value): Ballot[] {
    const bytes = encodeValue(value).join()
    return this.#all.filter(({ proposal }) => proposal.value.join() === bytes)
  }

  #called({ caller, command }: NonNullable<Step['call']>, step: Step): void {
    const { peerId, session } = caller
    if (command.type === 'ballot.respond') {
      this.#responders.push({ ...caller, prefix: command.prefix })
      for (const ballot of this.#open)
        if (ballot.proposal.key.startsWith(command.prefix)) awaitAgain(ballot, this.#voterOf(ballot, session))
    } else if (command.type === 'ballot.propose') this.#proposed(caller, command, step)
    const ballot = 'ballot' in command && [...this.#open].find(({ number }) => number === command.ballot)
    if (!ballot) return
    const voter = this.#voterOf(ballot, session)
    if (command.type === 'ballot.follow') ballot.waiter = caller
    else if (command.type === 'ballot.withdraw') this.#end(ballot, 'undecided', 'withdrawn')
    else if (!silentIn(ballot).includes(voter)) return
    else if (command.type === 'ballot.leave') {
      if (this.#respondersOf(ballot, voter).every((one) => one === session)) this.#giveUp(ballot, voter, step)
    } else if (command.type === 'ballot.vote') {
      awaitAgain(ballot, voter)
      ballot.votes.push({ peerId, voter, vote: command.vote, rationale: command.rationale })
      if (possibleDecisions(ballot).size === 1) this.#decide(ballot, step)
    }
  }

  #proposed(proposer: Caller, proposal: Propose, { time, index }: Step): void {
    const { key, parties, timeout } = proposal
    const responders = this.#responders.filter(({ prefix }) => key.startsWith(prefix))
    const voters = new Set(responders.map((one) => this.#voterOf({ proposal }, one.session)))
    if (voters.size < new Set(responders.map(({ peerId }) => peerId)).size)
      this.#world.coverage.hit('ballot second tab')
    if (voters.size < parties) this.#convict(`a ballot on ${key} needs ${parties} voters, and has ${voters.size}`)
    const ballot: Ballot = {
      proposer,
      proposal,
      waiter: proposer,
      outlasts: this.#machine.version >= outlastsSince && !proposal.fence,
      index,
      number: [...ballots.in(this.#machine).open.keys()].at(-1),
      endsAt: time + (timeout ?? Infinity),
      revision: this.#revisions.get(key) ?? 0,
      voters,
      votes: [],
      away: new Map(),
      gone: new Set(),
      verdict: null,
    }
    this.#all.push(ballot)
    this.#open.add(ballot)
  }

  #decide(ballot: Ballot, step: Step): void {
    const [{ key }, { index }, given] = [ballot.proposal, step, this.#given(ballot, step)]
    const decision = decisionOf(ballot, 0, 0, 0)
    const reason = decision === 'accepted' ? this.#obstacle(ballot, given?.reason) : null
    const expected = textOf(this.#end(ballot, reason ? 'void' : decision, reason))
    const found = given ? textOf(given) : 'no verdict'
    if (found !== expected) this.#convict(`entry ${index} gave ${found} on ${key}, expected ${expected}`)
    if (decision === 'accepted' && !reason) this.#revisions.set(key, index)
  }

  /** Why an accepted value must not be written, or null. `given` is the machine's reason. */
  #obstacle({ proposal: { key, fence }, proposer, revision }: Ballot, given: Verdict['reason']): string | null {
    if ((this.#revisions.get(key) ?? 0) !== revision) return 'key-changed'
    // The model knows neither the deadlines of locks within this entry nor the size of the store.
    if (fence && (given === 'fence-lost' || !this.#passes(fence, proposer.session))) return 'fence-lost'
    return given === 'store-full' ? given : null
  }

  #end(ballot: Ballot, outcome: string, reason: string | null): Verdict {
    this.#world.coverage.hit(`ballot ${reason ?? outcome}`)
    this.#open.delete(ballot)
    ballot.verdict = { outcome, reason, votes: ballot.votes, silent: silentIn(ballot) }
    return ballot.verdict
  }

  #checkKeys(ballots: readonly Ballot[], { index, call, changes }: Step): void {
    // Such a command may overwrite what a time-out in the same entry has written.
    if (call?.command.type.startsWith('store.')) return
    for (const { proposal } of ballots) {
      const { key } = proposal
      const accepted = ballots.find((one) => one.proposal.key === key && one.verdict?.outcome === 'accepted')
      const written = changes.find((change) => change.key === key)?.now
      if (written?.value.join() !== accepted?.proposal.value.join())
        this.#convict(
          `entry ${index} ${accepted ? 'did not write the accepted' : 'wrote an unaccepted'} value of ${key}`,
        )
    }
  }

  #convict(sentence: string): void {
    this.#world.convict('ballot', sentence)
  }
}

function silentIn({ voters, votes }: Ballot): string[] {
  return [...voters].filter((voter) => !votes.some((one) => one.voter === voter))
}

function awaitedIn(ballot: Ballot): string[] {
  return silentIn(ballot).filter((voter) => !ballot.gone.has(voter))
}

function awaitAgain({ away, gone }: Ballot, voter: string): void {
  away.delete(voter)
  gone.delete(voter)
}

/** The decision if exactly these votes are added. */
function decisionOf({ proposal, voters, votes }: Ballot, accept: number, reject: number, abstain: number): Decision {
  const accepts = accept + votes.filter(({ vote }) => vote === 'accept').length
  const rejects = reject + votes.filter(({ vote }) => vote === 'reject').length
  const all = votes.length + accept + reject + abstain
  if (accepts === voters.size) return 'accepted'
  if (proposal.accept === 1) return accepts < all ? 'rejected' : 'undecided'
  if (all <= voters.size / 2) return 'undecided'
  // A quotient is rounded like the share itself: 3 / 5 is exactly the number 0.6.
  if (accepts / all >= proposal.accept) return 'accepted'
  return (all - rejects) / all <= proposal.accept ? 'rejected' : 'undecided'
}

/** Tries every way in which the awaited voters can vote or stay silent. */
function possibleDecisions(ballot: Ballot): Set<Decision> {
  const silent = awaitedIn(ballot).length
  const decisions = new Set<Decision>()
  for (let accept = 0; accept <= silent; accept++)
    for (let reject = 0; accept + reject <= silent; reject++)
      for (let abstain = 0; accept + reject + abstain <= silent; abstain++)
        decisions.add(decisionOf(ballot, accept, reject, abstain))
  return decisions
}

function textOf({ outcome, reason, votes, silent }: Verdict): string {
  const cast = votes.map(({ peerId, vote, rationale }) => `${peerId} ${vote} ${rationale ?? ''}`)
  return JSON.stringify({ outcome, reason: reason ?? null, votes: cast.sort(), silent: [...silent].sort() })
}
