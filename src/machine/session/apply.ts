import type { Incarnation } from '../../raft/entry.js'
import type { Instruction } from '../command.js'
import type { Applied, Outcome } from '../outcome.js'
import { applyCommand, registered } from '../registry.js'
import type { Context, MachineState, PeerRecord, Session } from '../state.js'
import { answersMax, peersMax } from './limits.js'
import { longestLease } from './view.js'

type Of<T extends Instruction['type']> = Extract<Instruction, { readonly type: T }>

/** Opens a session, or returns the one that the same attempt has opened before (S1). */
export function open(context: Context, instruction: Of<'open'>): Applied['opened'] {
  const { state } = context
  const { peerId, incarnation, attempt } = instruction
  const newest = state.peers.get(peerId)
  if (newest) {
    const order = compareLives(instruction, newest)
    if (order === 'same') {
      return { peerId, incarnation, attempt, session: state.sessions.has(newest.session) ? newest.session : null }
    }
    if (order === 'refused') return { peerId, incarnation, attempt, session: null }
    const older = state.sessions.get(newest.session)
    if (older) endSession(context, older, 'replaced', true)
  }
  const session = context.index
  state.sessions.set(session, {
    id: session,
    peerId,
    incarnation,
    attempt,
    browserId: instruction.browserId,
    ...(instruction.user && { user: instruction.user }),
    state: instruction.state,
    lastNumber: 0,
    answered: 0,
    answers: new Map(),
  })
  // `delete` first moves the peer to the end of the map, which is in the order of the last `open`.
  state.peers.delete(peerId)
  state.peers.set(peerId, { incarnation, attempt, session })
  forgetPeers(state)
  context.events.push({ type: 'session.opened', session, peerId })
  return { peerId, incarnation, attempt, session }
}

interface OpenAttempt {
  readonly incarnation: Incarnation
  readonly attempt: number
}

/**
 * The same counter with another nonce means that the peer's storage was copied (F2). The life that
 * comes second is refused, whatever its attempt.
 */
function compareLives(life: OpenAttempt, newest: PeerRecord): 'newer' | 'same' | 'refused' {
  const counters = life.incarnation.counter - newest.incarnation.counter
  if (counters > 0) return 'newer'
  if (counters < 0 || life.incarnation.nonce !== newest.incarnation.nonce) return 'refused'
  if (life.attempt === newest.attempt) return 'same'
  return life.attempt > newest.attempt ? 'newer' : 'refused'
}

/** Keeps a peer with a living session: if it were forgotten, it could open a second one. */
function forgetPeers({ peers, sessions }: MachineState): void {
  for (const [peerId, { session }] of peers) {
    if (peers.size <= peersMax) return
    if (!sessions.has(session)) peers.delete(peerId)
  }
}

/**
 * Applies a command once, and answers a repeated one with the stored answer (S2). Undefined if the
 * answer was forgotten: then the client has it already.
 */
export function numbered(context: Context, instruction: Of<'numbered'>): Applied['answer'] {
  const { session: id, number } = instruction
  const session = context.state.sessions.get(id)
  if (!session) return { session: id, number, outcome: null, reason: 'session-ended' }
  forgetAnswers(session, instruction.answered)
  if (number <= session.lastNumber) {
    const outcome = session.answers.get(number)
    return outcome && { session: id, number, outcome }
  }
  if (number > session.lastNumber + 1 || session.answers.size >= answersMax) {
    return { session: id, number, outcome: null, reason: 'gap' }
  }
  const outcome = refusedByVersion(context.state, instruction) ?? perform(context, instruction)
  session.lastNumber = number
  context.state.lastCommand = { term: context.term, index: context.index }
  session.answers.set(number, outcome)
  return { session: id, number, outcome }
}

function perform(context: Context, { session, number, command }: Of<'numbered'>): Outcome {
  if (command === null) {
    const message = 'the command is none that this version of the machine has'
    return { type: 'failed', failure: { code: 'incompatible-peer', message } }
  }
  return applyCommand(context, { session, number }, command)
}

/** Code that knows the command gives the same refusal as code that does not (F5). */
function refusedByVersion({ version }: MachineState, { needs = 1 }: Of<'numbered'>): Outcome | null {
  if (needs <= version) return null
  const message = `the command needs version ${needs} of the room's machine, which is ${version} until every member can apply more`
  return { type: 'failed', failure: { code: 'incompatible-peer', message, details: { needs, version } } }
}

function forgetAnswers(session: Session, answered: number): void {
  const until = Math.min(answered, session.lastNumber)
  while (session.answered < until) {
    session.answered += 1
    session.answers.delete(session.answered)
  }
}

/** Ends the life that the instruction names, and no later one (M1, L2). */
export function close(context: Context, { peerId, incarnation, proof }: Of<'close'>): void {
  // Code of version 1 cannot decode a `close` with a proof, and ignores it (F5).
  if (proof && context.state.version < 2) return
  const record = context.state.peers.get(peerId)
  const session = record && context.state.sessions.get(record.session)
  if (!session || session.incarnation.counter > incarnation.counter) return
  // Two nonces with one counter are two lives of a copied storage (F2). The death of one says
  // nothing about the other.
  if (session.incarnation.counter === incarnation.counter && session.incarnation.nonce !== incarnation.nonce) return
  endSession(context, session, 'closed', proof === 'death')
}

/**
 * Ends what does not outlive the silence (S3). Checks the session's own lease first, since that
 * depends on what the session still holds.
 */
export function expire(context: Context, { session: id, silence, term }: Of<'expire'>): void {
  const session = context.state.sessions.get(id)
  if (!session || term !== context.term) return
  if (silence >= longestLease(context.state, id)) {
    endSession(context, session, 'expired', true)
    return
  }
  for (const [, primitive] of registered) primitive.sessionSilent(context, id, silence)
}

function endSession(
  context: Context,
  session: Session,
  reason: 'closed' | 'expired' | 'replaced',
  unclean: boolean,
): void {
  const { id, peerId } = session
  for (const [, primitive] of registered) {
    primitive.sessionEnded(context, id, reason === 'expired' ? 'expired' : 'left', unclean)
  }
  context.state.sessions.delete(id)
  context.events.push({ type: 'session.ended', session: id, peerId, reason })
}
