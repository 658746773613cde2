/**
 * Passes the silence of a holder from leader to leader, so that its lease also ends if each leads only
 * briefly (S14). A record is an `expire` of term 0, which has no effect in any version of the machine (S6).
 */
import type { SessionId } from '../../machine/command.js'
import { decodeInstruction, encodeInstruction } from '../../machine/instruction.js'
import { isHolding } from '../../machine/session/view.js'
import type { HostContext } from '../context.js'

/** The least silence that is recorded, ms. A living page speaks to a new leader at once, and then each second. */
const recordedFrom = 2_500
/** The pause after a term's first record, ms. It doubles each time, so a long lease costs few entries. */
const firstPause = 1_000
/** No record has more bytes than this. An election does not decode the longer entries, which are commands. */
const recordBytesMax = 56

export class SilenceRecords {
  readonly #context: HostContext
  /** The sessions that were not heard in this term: how many records each has, and at which silence the next is due. */
  readonly #unheard = new Map<SessionId, { count: number; due: number }>()

  constructor(context: HostContext) {
    this.#context = context
  }

  /** This host was elected. Returns the last silence that the log's previous term has recorded for each session, ms. */
  begin(): Map<SessionId, number> {
    const { raft, machine } = this.#context
    this.#unheard.clear()
    for (const session of machine.sessions.keys()) this.#unheard.set(session, { count: 0, due: recordedFrom })
    const earlier = raft.entriesAfter(raft.status().firstIndex - 1).filter(({ term }) => term < raft.term)
    const silences = new Map<SessionId, number>()
    for (const entry of earlier) {
      if (entry.term !== earlier.at(-1)?.term || entry.type !== 'command') continue
      const record = entry.data.length > recordBytesMax ? null : decodeInstruction(entry.data)
      if (record?.type === 'expire' && record.term === 0) silences.set(record.session, record.silence)
    }
    return silences
  }

  /** The session has been silent for so long, ms. */
  silent(session: SessionId, silence: number): void {
    const records = this.#unheard.get(session)
    if (!records || silence < records.due || !isHolding(this.#context.machine, session)) return
    if (this.#write(session, silence)) records.due = silence + firstPause * 2 ** records.count++
  }

  /** Takes back the session's records. False if the log refuses that: the session must then get no confirmation. */
  heard(session: SessionId): boolean {
    if (this.#unheard.get(session)?.count && !this.#write(session, 0)) return false
    this.#unheard.delete(session)
    return true
  }

  #write(session: SessionId, silence: number): boolean {
    return this.#context.submit([encodeInstruction({ type: 'expire', session, silence, term: 0 })])
  }
}
