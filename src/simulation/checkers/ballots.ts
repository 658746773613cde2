import type { Command } from '../../machine/command.js'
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
  verdict: Verdict | null
}

/**
 * A model of ballots. A ballot ends in the first entry after which no missing vote matters, or at
 * its time-out. Its verdict follows from each voter's first vote, and only `accepted` sets the key.
 */
export class BallotChecker {
  readonly #world: World
  readonly #passes: PassesFence
  readonly #newestNumber: () => number | undefined
  readonly #userOf: (caller: Caller) => string
  readonly #all: Ballot[] = []
  readonly #open = new Set<Ballot>()
  readonly #revisions = new Map<string, number>()
  #responders: (Caller & { readonly prefix: string })[] = []

  /**
   * `passes` judges a fence as it was before the entry. `newestNumber` returns the number of the
   * ballot that opened last, which no answer contains.
   */
  constructor(
    world: World,
    passes: PassesFence,
    newestNumber: () => number | undefined,
    userOf: (caller: Caller) => string,
  ) {
    this.#userOf = userOf
    this.#world = world
    this.#passes = passes
    this.#newestNumber = newestNumber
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
    // Time-outs come before the entry's own command (C1).
    const due = before.filter(({ endsAt }) => endsAt <= step.time).sort((a, b) => a.endsAt - b.endsAt)
    for (const ballot of due) this.#decide(ballot, step)
    if (step.call) this.#called(step.call, step)
    for (const ballot of this.#open) {
      if (step.answers.get(ballot.proposer.id)?.type === 'ballot.decided')
        this.#convict(`entry ${step.index} ended a ballot whose missing votes still matter`)
      if (step.ends(ballot.proposer)) this.#end(ballot, 'undecided', 'withdrawn')
    }
    this.#responders = this.#responders.filter((responder) => !step.ends(responder))
    this.#checkKeys(before, step)
    for (const { key, now } of step.changes) this.#revisions.set(key, now?.revision ?? 0)
  }

  #ballotsOn(value: Value): Ballot[] {
    const bytes = encodeValue(value).join()
    return this.#all.filter(({ proposal }) => proposal.value.join() === bytes)
  }

  #called({ caller, command }: NonNullable<Step['call']>, step: Step): void {
    if (command.type === 'ballot.respond') this.#responders.push({ ...caller, prefix: command.prefix })
    else if (command.type === 'ballot.propose') this.#proposed(caller, command, step)
    else if (command.type === 'ballot.vote') {
      const { peerId } = caller
      const ballot = [...this.#open].find(({ number }) => number === command.ballot)
      const voter = ballot?.proposal.count ? this.#userOf(caller) : peerId
      if (!ballot || !silentIn(ballot).includes(voter)) return
      ballot.votes.push({ peerId, voter, vote: command.vote, rationale: command.rationale })
      if (possibleDecisions(ballot).size === 1) this.#decide(ballot, step)
    }
  }

  #proposed(proposer: Caller, proposal: Propose, { time }: Step): void {
    const { key, parties, timeout } = proposal
    const responders = this.#responders.filter(({ prefix }) => key.startsWith(prefix))
    const voters = new Set(responders.map((one) => (proposal.count ? this.#userOf(one) : one.peerId)))
    if (voters.size < new Set(responders.map(({ peerId }) => peerId)).size)
      this.#world.coverage.hit('ballot second tab')
    if (voters.size < parties) this.#convict(`a ballot on ${key} needs ${parties} voters, and has ${voters.size}`)
    const ballot: Ballot = {
      proposer,
      proposal,
      number: this.#newestNumber(),
      endsAt: time + (timeout ?? Infinity),
      revision: this.#revisions.get(key) ?? 0,
      voters,
      votes: [],
      verdict: null,
    }
    this.#all.push(ballot)
    this.#open.add(ballot)
  }

  #decide(ballot: Ballot, { index, answers }: Step): void {
    const { key } = ballot.proposal
    const answer = answers.get(ballot.proposer.id)
    const given = answer?.type === 'ballot.decided' ? answer : null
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

/** Tries every way in which the silent voters can vote or stay silent. */
function possibleDecisions(ballot: Ballot): Set<Decision> {
  const silent = silentIn(ballot).length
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
