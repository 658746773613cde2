/**
 * The page's writes (S2). A write outlives its session: the host finds out whether that session has
 * applied it, and then answers it or sends it again. It also outlives this host, since the page keeps
 * a *trace* of each write that takes long, and gives that to its next host.
 */
import type { Call, Reply } from '../../contract/messages.js'
import type { WriteTrace } from '../../contract/records.js'
import type { Command, SessionId } from '../../machine/command.js'
import type { Outcome } from '../../machine/outcome.js'
import { storedAnswer } from '../../machine/session/view.js'
import type { Failure } from '../../shared/failure.js'
import type { Late } from '../../shared/late.js'
import type { HostContext } from '../context.js'
import type { EndedSession, EndedSessions } from './ended-sessions.js'
import type { Inquiry } from './inquiry.js'
import type { PageRequests } from './requests.js'
import { type Gate, type OwnSession, unknownOutcome } from './session.js'

export interface WritesParts {
  readonly session: Pick<OwnSession, 'id' | 'resume' | 'submit'>
  readonly endedSessions: Pick<EndedSessions, 'known'>
  readonly inquiry: Late<Inquiry>
  readonly requests: Pick<PageRequests, 'isExcluding' | 'lossesToHear'>
  /** A write was answered. */
  wrote(): void
  /** True if the page has an optimistic view. */
  predicts(): boolean
}

/** The writes that have changed the machine, and whose answers the page does not have. */
export interface AppliedWrites {
  readonly ids: readonly number[]
  /** Some of them may not have, since their session has ended unseen. */
  readonly isInDoubt: boolean
}

interface Write {
  readonly id: number
  readonly reply: (reply: Reply<Outcome>) => void
  /** Asked while the write has never had a number: it may have waited behind others for longer than a lease. */
  readonly hasLostHold: () => boolean
  trace: WriteTrace
  /** The write comes from an earlier host, or has had a number. So it is checked before it is sent. */
  isInDoubt: boolean
  /** The page may have a trace of it. With that trace a later host could send it once more. */
  isTraced: boolean
}

const lostHold: Failure = {
  code: 'stale-fence',
  message: 'the page has lost what it held when it made this write, so nothing was written',
}

export class PageWrites {
  readonly #context: HostContext
  readonly #parts: WritesParts
  /** The writes without an answer, in the order of their calls. */
  readonly #open: Set<Write> = new Set()
  /** The page was asked to drop its traces, and has not confirmed that yet. */
  #isWithdrawing = false
  /** The answers that wait for the next views (S17). */
  readonly #answers: Map<Write, Outcome> = new Map()

  constructor(context: HostContext, parts: WritesParts) {
    this.#context = context
    this.#parts = parts
  }

  submit(call: Extract<Call, { type: 'write' }>, reply: Write['reply']): void {
    const { id = 0, command, trace, losses = 0 } = call
    const { session, requests } = this.#parts
    const madeIn = session.id
    const isUnguarded = overwrites(command) && !isFenced(command)
    // The worker may know of a loss that the page had not heard of when it made the write.
    const hasExpired = (): boolean => isUnguarded && (call.hasLostHold || losses < requests.lossesToHear)
    const needsHold = isFenced(command) || (isUnguarded && requests.isExcluding) || hasExpired()
    const hasLostHold = (): boolean => hasExpired() || (needsHold && madeIn !== null && madeIn !== session.id)
    const write: Write = {
      ...{ id, reply, hasLostHold, isInDoubt: trace !== undefined, isTraced: trace !== undefined },
      trace: trace ?? { history: this.#history, needsHold, sent: null },
    }
    this.#open.add(write)
    session.submit(command, {
      // `task.done()` is such a deletion. If it were refused, finished work would run again.
      exempt: command.type === 'store.delete' && command.fence !== null,
      gate: () => this.#gate(write),
      numbered: (number) => {
        write.isInDoubt = true
        const sent = { session: session.id ?? 0, number, after: this.#context.machine.appliedIndex }
        write.trace = { ...write.trace, history: this.#history, sent }
      },
      settle: (result) => result && this.#settle(write, result),
    })
  }

  /** Tells the page the traces of writes that have no answer yet. Most writes are answered before a tick. */
  tick(): void {
    const { session } = this.#parts
    if (this.#open.size === 0) return
    session.resume()
    if (this.#isWithdrawing) return
    const traces: [number, WriteTrace][] = []
    for (const write of this.#open) {
      // A write that only waits for its turn gets a number soon.
      if (!write.trace.sent && session.id !== null) break
      if (!write.isTraced) traces.push([write.id, write.trace])
      write.isTraced = true
    }
    if (traces.length > 0) this.#context.emit({ type: 'traces', traces })
  }

  /**
   * Null if there is no such write, or no optimistic view. Asks the machine, since a grant takes its views before the
   * session has answered all writes of an entry or a snapshot.
   */
  applied(): AppliedWrites | null {
    if (!this.#parts.predicts()) return null
    const { machine } = this.#context
    const ids = [...this.#answers].flatMap(([{ id }, answer]) => (hasWritten(answer) ? id : []))
    let isInDoubt = false
    for (const { id, trace } of this.#open) {
      if (!trace.sent) break
      const { session, number } = trace.sent
      const isOpen = machine.sessions.has(session)
      const mayBeApplied = !isOpen && number <= (this.#parts.endedSessions.known.get(session)?.lastNumber ?? Infinity)
      isInDoubt ||= mayBeApplied
      if (mayBeApplied || (isOpen && hasWritten(storedAnswer(machine, session, number)))) ids.push(id)
    }
    return ids.length > 0 ? { ids, isInDoubt } : null
  }

  /** Sends the answers that have waited for views. */
  answer(): void {
    for (const [write, result] of this.#answers) {
      this.#answers.delete(write)
      write.reply(result.type === 'failed' ? { ok: false, failure: result.failure } : { ok: true, value: result })
    }
  }

  /** The page has dropped all its traces. */
  tracesDropped(): void {
    this.#isWithdrawing = false
    for (const write of this.#open) write.isTraced = false
    this.#parts.session.resume()
  }

  /** Names the history that this host has applied. Only within one does a session's id name one session. */
  get #history(): string {
    const { roomId, branches } = this.#context.machine
    return `${roomId} ${branches.at(-1)?.forkId}`
  }

  #gate(write: Write): Gate {
    if (!this.#open.has(write)) return 'drop'
    const result = write.isInDoubt ? this.#resultOf(write) : write.hasLostHold() ? lostHold : null
    if (result === 'pending') return 'wait'
    if (result) {
      this.#settle(write, result)
      return 'drop'
    }
    write.isInDoubt = false
    if (!write.isTraced) return 'send'
    if (!this.#isWithdrawing) this.#context.emit({ type: 'traces', traces: null })
    this.#isWithdrawing = true
    return 'wait'
  }

  /** What ends a write from an earlier session or host. Null if it was not applied, and is to be sent. */
  #resultOf(write: Write): Outcome | Failure | 'pending' | null {
    const { history, needsHold, sent } = write.trace
    const isEarlier = (sent?.session ?? 0) < (this.#parts.session.id ?? 0)
    if (history !== this.#history || !isEarlier) return unknownOutcome(null, 'this page joined the room anew')
    if (sent) {
      const ended = this.#endOf(sent.session)
      if (ended === 'pending') return ended
      if (!ended || sent.number <= ended.lastNumber) {
        const answer = ended?.answers.at(sent.number - ended.lastNumber - 1)
        return answer ?? unknownOutcome(sent.session, 'the room lost touch with this page')
      }
      write.trace = { history, needsHold, sent: null }
    }
    return needsHold ? lostHold : null
  }

  #endOf(session: SessionId): EndedSession | null | 'pending' {
    const { endedSessions, inquiry } = this.#parts
    // The page loads the code of an inquiry by itself, soon after the worker has started.
    return endedSessions.known.get(session) ?? (inquiry.value ? inquiry.value.ask(session) : 'pending')
  }

  #settle(write: Write, result: Outcome | Failure): void {
    if (!this.#open.delete(write)) return
    this.#parts.wrote()
    if ('type' in result) {
      this.#answers.set(write, result)
      if (!this.#parts.predicts()) this.answer()
      return
    }
    // The machine's refusal of a later version comes as a failure too.
    const isUnknown = write.trace.sent !== null && result.details?.['needs'] === undefined
    const details = { ...result.details, outcomeUnknown: true }
    write.reply({ ok: false, failure: isUnknown ? { ...result, details } : result })
  }
}

function hasWritten(answer: Outcome | null | undefined): boolean {
  return !!answer && answer.type !== 'failed' && !('succeeded' in answer && !answer.succeeded)
}

function isFenced(command: Command): boolean {
  const parts = command.type === 'store.transact' ? [command, ...command.success, ...command.failure] : [command]
  return parts.some((part) => 'fence' in part && part.fence !== null)
}

/** True for a write that replaces or deletes a value, whatever that value is by then. */
function overwrites(command: Command): boolean {
  if (command.type === 'store.transact') return command.compare.length === 0
  return command.type === 'store.set' || command.type === 'store.delete'
}
