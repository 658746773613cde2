/**
 * What became of the last commands of ended sessions (S2). Each host notes that as it applies the log,
 * and tells a peer that has missed those entries. It is not part of the machine: a new machine version
 * for it would shut pages of the previous release out of every room.
 */
import type { SessionId } from '../../machine/command.js'
import type { MachineEvent, Outcome } from '../../machine/outcome.js'
import type { MachineState, Session } from '../../machine/state.js'
import { encode } from '../../shared/codec.js'

/** Most ended sessions that a host remembers: enough for ten reloads of each page of a full room. */
const endedSessionsMax = 1_024
/**
 * Most bytes of answers that are remembered for one session. All 128 fit, unless they have values that
 * a transaction has read. It bounds the memory, and keeps a reply from holding up heartbeats.
 */
const answerBytesMax = 32 * 1024

export interface EndedSession {
  /** The number of the last command that was applied. No later one ever will be. */
  readonly lastNumber: number
  /** The answers up to that command, in order. Null stands for one that was too large. */
  readonly answers: readonly (Outcome | null)[]
}

export class EndedSessions {
  /** In the order of their ends. */
  readonly known: Map<SessionId, EndedSession> = new Map()
  /** The machine's own objects, so each has its last state when the machine deletes it. */
  #living: Map<SessionId, Session> = new Map()

  /** Called at the start, and when a snapshot has replaced the machine (S10). */
  follow({ sessions }: MachineState): void {
    this.#living = new Map(sessions)
  }

  /** Called after each applied entry, with its events. */
  happened(events: readonly MachineEvent[], machine: MachineState): void {
    for (const event of events) {
      if (event.type === 'session.opened') this.follow(machine)
      const ended = event.type === 'session.ended' && this.#living.get(event.session)
      if (!ended) continue
      this.#living.delete(ended.id)
      this.known.set(ended.id, summaryOf(ended))
      const [oldest = 0] = this.known.keys()
      if (this.known.size > endedSessionsMax) this.known.delete(oldest)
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
