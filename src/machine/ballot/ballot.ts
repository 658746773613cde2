import * as v from 'valibot'
import { valueBytesMax } from '../../shared/value.js'
import { compareDeadlines, type Deadline } from '../deadline.js'
import {
  type CommandTarget,
  type Definition,
  definePrimitive,
  type Failed,
  refuse,
  type SessionClaim,
} from '../define.js'
import { limitExceeded, type MachineState, userOf } from '../state.js'
import { storeKeyMax } from '../store/command.js'
import { awaitedVoter, type BallotTurn, beginAbsence, endAbsence, respondersOf } from './absence.js'
import { type BallotCommand, type BallotCommands, commands } from './commands.js'
import { type Decision, decide, decideEarly, type Tally } from './decide.js'
import {
  ballotsMax,
  ballotTimeMax,
  outlastsSince,
  rationaleMax,
  respondersMax,
  verdictsMax,
  verdictTextMax,
} from './limits.js'
import { savedBallots } from './saved.js'
import type { Ballot, Ballots, Verdict, Vote, Voter } from './state.js'
import { pageOf, viewBallots, voterName, voterOf } from './view.js'

type Propose = Extract<BallotCommand, { type: 'ballot.propose' }>

export const ballot: Definition<'ballot', Ballots, BallotCommands> = definePrimitive('ballot', commands, {
  create: () => ({ responders: [], open: new Map(), verdicts: new Map() }),
  apply: {
    'ballot.respond': (turn, { prefix }, { session, request }) => {
      const { state } = turn
      if (prefix.length > storeKeyMax) return overlongKey()
      if (state.responders.length >= respondersMax) {
        const message = `the pages of the room vote on ${respondersMax} prefixes already`
        return limitExceeded('responders', respondersMax, message)
      }
      state.responders = [...state.responders, { session, request, prefix }].sort(
        (a, b) => a.session - b.session || a.request - b.request,
      )
      // A new page may vote for its user in a ballot that is open already.
      for (const one of state.open.values()) {
        if (one.count) tellVoters(turn, one)
        if (one.key.startsWith(prefix)) delete awaitedVoter(turn.machine, one, session)?.absence
      }
      // A page that had no session was not told of a ballot's end.
      if (turn.machine.version >= outlastsSince) turn.changed(voterName(pageOf(turn.machine, session).peerId))
      return null
    },
    'ballot.propose': open,
    'ballot.vote': (turn, { ballot: id, vote, confidence, rationale }, caller) => {
      const refused = malformedVote({ vote, confidence, rationale })
      if (refused) return refused
      const peerId = turn.machine.sessions.get(caller.session)?.peerId ?? ''
      const one = turn.state.open.get(id)
      const voter = one && voterOf(one, peerId, turn.machine)
      if (one && voter && !voter.vote) {
        voter.peerId = peerId
        voter.vote = { vote, confidence, rationale }
        delete voter.absence
        closeIfDecided(turn, one)
      }
      turn.answer(caller, { type: 'ballot.voted' })
      return null
    },
    'ballot.follow': (turn, { ballot: id }, caller) => {
      const [one, verdict] = [turn.state.open.get(id), turn.state.verdicts.get(id)]
      if (verdict) turn.answer(caller, { type: 'ballot.decided', ...verdict })
      else if (!one) return refuse('outcome-unknown', 'the room has forgotten the verdict of this ballot: read the key')
      else if (!one.proposer || one.proposer.user !== userOf(turn.machine, caller.session))
        return refuse('conflict', 'only its proposer waits for the verdict of a ballot')
      else Object.assign(one, caller)
      return null
    },
    'ballot.withdraw': (turn, { ballot: id }) => {
      const one = turn.state.open.get(id)
      if (one) close(turn, one, 'undecided', 'withdrawn')
      return { type: 'ballot.done' }
    },
    'ballot.leave': (turn, { ballot: id }, { session }) => {
      const one = turn.state.open.get(id)
      const voter = one && awaitedVoter(turn.machine, one, session)
      if (voter && respondersOf(turn, one, voter).every((other) => other === session)) {
        voter.absence = 'gone'
        closeIfDecided(turn, one)
      }
      return { type: 'ballot.done' }
    },
  },
  claims: ({ responders, open }, session) =>
    [...responders, ...open.values()]
      .filter((one) => one.session === session)
      // These requests have no lease of their own, and last as long as their session.
      .map(({ request }): SessionClaim => ({ session, request, lease: Infinity, answer: null })),
  waitsExpire: true,
  sessionEnds: (turn, session, isExpired) => {
    if (turn.machine.version < outlastsSince) return
    for (const one of turn.state.open.values()) {
      if (one.proposer && one.session === session) one.session = 0
      beginAbsence(turn, one, session, isExpired)
    }
  },
  ended: (turn, claims) => {
    const { state } = turn
    const isEnded = (one: CommandTarget) => claims.some((claim) => isSame(claim, one))
    state.responders = state.responders.filter((one) => !isEnded(one))
    for (const one of [...state.open.values()]) if (isEnded(one)) end(turn, one, 'undecided', 'withdrawn')
  },
  // A page that only waits for proposals does not keep the room awake.
  isUsed: ({ open }) => open.size > 0,
  nextDeadline: (state) => firstDue(state)?.deadline ?? null,
  fire: (turn) => {
    const due = firstDue(turn.state)
    if (!due) return
    const { ballot: one, deadline } = due
    const voter = one.voters.find(({ absence }) => absence === deadline)
    if (typeof voter?.absence === 'object') {
      endAbsence(turn.machine, one, voter, voter.absence)
      closeIfDecided(turn, one)
    } else close(turn, one, decide(one.accept, tallyOf(one)))
  },
  view: viewBallots,
  save: ({ responders, open, verdicts }) => {
    if (responders.length + open.size + verdicts.size === 0) return undefined
    return {
      responders,
      open: [...open.values()],
      verdicts: [...verdicts].map(([ballot, verdict]) => ({ ballot, ...verdict })),
    }
  },
  load: (saved, machine) => {
    const { responders, open, verdicts } = v.parse(savedBallots, saved)
    return checked(
      {
        responders,
        open: new Map(open.map((one) => [one.id, one])),
        verdicts: new Map(verdicts.map(({ ballot, ...verdict }) => [ballot, verdict])),
      },
      machine,
    )
  },
})

/**
 * Opens a ballot. Its voters are the peers that can answer now. If pages that only look on counted,
 * no ballot would ever find a majority among them.
 */
function open(turn: BallotTurn, command: Propose, caller: CommandTarget): Failed | null {
  const { state, machine, index } = turn
  const { key, value, accept, parties, timeout, fence, count } = command
  const refused = malformed(command) ?? (fence && turn.checkFence(fence, caller.session))
  if (refused) return refused
  if (state.open.size >= ballotsMax)
    return limitExceeded('ballots', ballotsMax, `${ballotsMax} ballots of the room are open already`)
  const voters = votersOn(state, machine, command)
  const isNew = machine.version >= outlastsSince
  if (voters.length < Math.max(1, parties)) {
    const [who, name] = [count ?? 'peers', JSON.stringify(key.slice(0, 100))]
    const message = isNew
      ? `the ballot on the key ${name} has too few ${who} that respond, ${voters.length} of ${parties}: propose it again when more are online`
      : `${voters.length} ${who} vote on the key ${name}, and the ballot needs ${Math.max(1, parties)}`
    return { type: 'failed', failure: { code: 'conflict', message } }
  }
  const id = turn.token()
  const revision = machine.store.items.get(key)?.revision ?? 0
  const endsAt = timeout === null ? null : machine.clusterTime + timeout
  const one = { id, ...caller, key, value, accept, fence, revision, endsAt, index, voters, ...(count && { count }) }
  // A fence ends with its session, so such a ballot could only become void.
  state.open.set(id, isNew && !fence ? { ...one, proposer: pageOf(machine, caller.session) } : one)
  tellVoters(turn, one)
  return null
}

function votersOn({ responders }: Ballots, machine: MachineState, { key, count }: Propose): Voter[] {
  const voters = new Map<string, Voter>()
  for (const { session, prefix } of responders) {
    const [peerId, user] = [machine.sessions.get(session)?.peerId ?? '', userOf(machine, session)]
    const name = count ? user : peerId
    if (key.startsWith(prefix) && !voters.has(name))
      voters.set(name, { peerId, vote: null, ...(machine.version >= 5 && { user }) })
  }
  return [...voters.values()]
}

/** Tells the pages that can vote in the ballot that it has opened or ended. */
function tellVoters(turn: BallotTurn, one: Ballot): void {
  const { machine } = turn
  const pages = one.count
    ? [...machine.sessions.values()].filter(({ peerId }) => voterOf(one, peerId, machine))
    : one.voters
  for (const { peerId } of pages) turn.changed(voterName(peerId))
}

function closeIfDecided(turn: BallotTurn, one: Ballot): void {
  const decision = decideEarly(one.accept, tallyOf(one))
  if (decision) close(turn, one, decision)
}

/**
 * Ends a ballot with a decision. An accepted value is written by the same entry, unless the key has
 * changed since the ballot opened: the voters never saw that change.
 */
function close(turn: BallotTurn, one: Ballot, decision: Decision, why: 'withdrawn' | null = null): void {
  const obstacle = decision === 'accepted' ? commit(turn, one) : null
  const verdict = end(turn, one, obstacle ? 'void' : decision, obstacle ?? why)
  if (one.session !== 0) turn.answer(one, { type: 'ballot.decided', ...verdict })
}

function commit(turn: BallotTurn, { key, value, fence, revision, session }: Ballot): Verdict['reason'] {
  if ((turn.machine.store.items.get(key)?.revision ?? 0) !== revision) return 'key-changed'
  if (fence && turn.checkFence(fence, session)) return 'fence-lost'
  return turn.writeKey(key, value, fence) ? 'store-full' : null
}

/** Removes a ballot, and remembers its verdict for the voters. */
function end(turn: BallotTurn, one: Ballot, outcome: Verdict['outcome'], reason: Verdict['reason']): Verdict {
  const { open, verdicts } = turn.state
  const votes = one.voters.flatMap(({ vote, absence: _, ...voter }) => (vote ? [{ ...voter, ...vote }] : []))
  const silent = one.voters.flatMap(({ peerId, user, vote }) => (vote ? [] : [(one.count && user) || peerId]))
  const verdict: Verdict = { outcome, reason, votes, silent }
  open.delete(one.id)
  verdicts.set(one.id, verdict)
  for (const [oldest] of verdicts) {
    if (verdicts.size <= verdictsMax && (verdicts.size === 1 || textOf(verdicts) <= verdictTextMax)) break
    verdicts.delete(oldest)
  }
  tellVoters(turn, one)
  return verdict
}

function textOf(verdicts: Ballots['verdicts']): number {
  const votes = [...verdicts.values()].flatMap(({ votes }) => votes)
  return votes.reduce((sum, { rationale }) => sum + (rationale?.length ?? 0), 0)
}

function tallyOf({ voters }: Ballot): Tally {
  const count = (kind: Vote['vote']) => voters.filter(({ vote }) => vote?.vote === kind).length
  const gone = voters.filter(({ absence }) => absence === 'gone').length
  return { voters: voters.length, accept: count('accept'), reject: count('reject'), abstain: count('abstain'), gone }
}

function firstDue({ open }: Ballots): { readonly ballot: Ballot; readonly deadline: Deadline } | null {
  let first: { readonly ballot: Ballot; readonly deadline: Deadline } | null = null
  for (const one of open.values()) {
    const returns = one.voters.flatMap(({ absence }) => (typeof absence === 'object' ? absence : []))
    for (const deadline of one.endsAt === null ? returns : [{ at: one.endsAt, index: one.index }, ...returns])
      if (!first || compareDeadlines(deadline, first.deadline) < 0) first = { ballot: one, deadline }
  }
  return first
}

function isSame(a: CommandTarget, b: CommandTarget): boolean {
  return a.session === b.session && a.request === b.request
}

function malformed({ key, value, accept, parties, timeout }: Propose): Failed | null {
  if (key.length > storeKeyMax) return overlongKey()
  if (value.length > valueBytesMax) {
    const message = `a value takes at most ${valueBytesMax} bytes, got ${value.length}`
    return limitExceeded('value', valueBytesMax, message)
  }
  if (!(accept > 0.5 && accept <= 1))
    return limitExceeded('accept', 1, `the accepting share of a ballot is above 0.5 and at most 1, not ${accept}`)
  if (parties < 1 || parties > respondersMax)
    return limitExceeded('parties', respondersMax, `a ballot needs 1 to ${respondersMax} voters, not ${parties}`)
  if (timeout !== null && (timeout < 1 || timeout > ballotTimeMax))
    return limitExceeded('timeout', ballotTimeMax, `the time-out of a ballot is 1 to ${ballotTimeMax} ms`)
  return null
}

function malformedVote({ confidence, rationale }: Vote): Failed | null {
  if (confidence !== null && !(confidence >= 0 && confidence <= 1))
    return limitExceeded('confidence', 1, `the confidence of a vote is 0 to 1, not ${confidence}`)
  if (rationale === null || rationale.length <= rationaleMax) return null
  return limitExceeded('rationale', rationaleMax, `a rationale has at most ${rationaleMax} code units`)
}

function overlongKey(): Failed {
  return limitExceeded('storeKey', storeKeyMax, `a key has at most ${storeKeyMax} code units`)
}

/** Throws on a state that no sequence of commands can produce. */
function checked(state: Ballots, { sessions }: MachineState): Ballots {
  const all = [...state.responders, ...[...state.open.values()].filter((one) => !one.proposer || one.session !== 0)]
  if (all.some(({ session }) => !sessions.has(session)))
    throw new TypeError('a snapshot has a voter or a ballot of an unknown session')
  if ([...state.open.values()].some((one) => decideEarly(one.accept, tallyOf(one))))
    throw new TypeError('a snapshot has an open ballot that is decided')
  return state
}
