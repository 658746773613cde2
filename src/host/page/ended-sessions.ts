/**
 * What became of the last commands of ended sessions (S2). Each host notes that as it applies the log,
 * and tells a peer that has missed those entries. It is not part of the machine: a new machine version
 * for it would shut pages of the previous release out of every room.
 */
import * as v from 'valibot'
import type { SessionId } from '../../machine/command.js'
import type { MachineEvent, Outcome } from '../../machine/outcome.js'
import { outcomeSchema } from '../../machine/registry.js'
import { natural } from '../../machine/schema.js'
import type { Session } from '../../machine/state.js'
import type { PeerId } from '../../raft/entry.js'
import { decode, encode } from '../../shared/codec.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { answersVersion } from '../wire/versions.js'

/** Most ended sessions that a host remembers: enough for ten reloads of each page of a full room. */
export const endedSessionsMax = 1_024
/**
 * Most bytes of answers that are remembered for one session. All 128 fit, unless they have values that
 * a transaction has read. It bounds the memory, and keeps a reply from holding up heartbeats.
 */
const answerBytesMax = 32 * 1024
/** A peer that has not replied is asked again after this long, ms, or later where links are slow (M5). */
const askAgainAfter = 1_000

export interface EndedSession {
  /** The number of the last command that was applied. No later one ever will be. */
  readonly lastNumber: number
  /** The answers up to that command, in order. Null stands for one that was too large. */
  readonly answers: readonly (Outcome | null)[]
}

const endedSchema: v.GenericSchema<unknown, EndedSession> = v.strictObject({
  lastNumber: natural,
  answers: v.array(v.nullable(outcomeSchema)),
})

interface Question {
  readonly session: SessionId
  /** The peers that do not remember the session. */
  readonly unaware: Set<PeerId>
  askedAt: Instant | null
}

export class EndedSessions {
  readonly #context: HostContext
  /** The machine's own objects, so each has its last state when the machine deletes it. */
  #living: Map<SessionId, Session>
  /** In the order of their ends. */
  readonly #ended: Map<SessionId, EndedSession> = new Map()
  #question: Question | null = null

  constructor(context: HostContext) {
    this.#context = context
    this.#living = new Map(context.machine.sessions)
  }

  /** A snapshot has replaced the machine (S10). */
  reconcile(): void {
    this.#living = new Map(this.#context.machine.sessions)
  }

  /** Called after each applied entry, with its events. */
  happened(events: readonly MachineEvent[]): void {
    for (const event of events) {
      if (event.type !== 'session.opened' && event.type !== 'session.ended') continue
      const ended = this.#living.get(event.session)
      if (ended) this.#remember(ended.id, summaryOf(ended))
      this.#living.delete(event.session)
      const opened = this.#context.machine.sessions.get(event.session)
      if (opened) this.#living.set(opened.id, opened)
    }
  }

  /**
   * What is known of that session's end. Null if neither the leader nor another peer in reach remembers
   * it. `pending` while the session lives or peers are being asked: then call this again later.
   */
  find(session: SessionId): EndedSession | null | 'pending' {
    const { machine, raft, peers, self, now, patience } = this.#context
    const known = this.#ended.get(session)
    if (known) return known
    if (machine.sessions.has(session)) return 'pending'
    if (this.#question?.session !== session) this.#question = { session, unaware: new Set(), askedAt: null }
    const question = this.#question
    const toAsk = peers
      .all()
      .map(({ peerId }) => peerId)
      .filter((id) => peers.isReachable(id) && peers.version(id) >= answersVersion && !question.unaware.has(id))
    const hasLeader = raft.leader !== null && (raft.leader === self.peerId || peers.isReachable(raft.leader))
    if (toAsk.length === 0 && hasLeader) return null
    if (!question.askedAt || elapsedAtMost(question.askedAt, now) >= Math.max(askAgainAfter, patience)) {
      question.askedAt = now
      for (const peerId of toAsk) peers.send(peerId, { type: 'askAnswers', session })
    }
    return 'pending'
  }

  /** Handles a peer's question, or its reply to this host's question. */
  receive(from: PeerId, item: Extract<Item, { type: 'askAnswers' | 'answers' }>): void {
    const { session } = item
    if (item.type === 'askAnswers') {
      const known = this.#ended.get(session)
      this.#context.peers.send(from, { type: 'answers', session, body: known ? encode(known) : new Uint8Array() })
    } else if (session === this.#question?.session) {
      try {
        this.#remember(session, v.parse(endedSchema, decode(item.body)))
      } catch {
        // An empty body says that the peer does not remember the session. A damaged one is no better.
        this.#question.unaware.add(from)
      }
    }
  }

  #remember(session: SessionId, ended: EndedSession): void {
    this.#ended.set(session, ended)
    for (const oldest of this.#ended.keys()) {
      if (this.#ended.size <= endedSessionsMax) return
      this.#ended.delete(oldest)
    }
  }
}

function summaryOf({ lastNumber, answers }: Session): EndedSession {
  let bytesLeft = answerBytesMax
  const keep = (answer: Outcome): Outcome | null => {
    const { length } = encode(answer)
    if (length > bytesLeft) return null
    bytesLeft -= length
    return answer
  }
  return { lastNumber, answers: [...answers.values()].map(keep) }
}
