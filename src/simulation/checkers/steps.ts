import type { Command, Instruction, SessionId } from '../../machine/command.js'
import type { Applied, Outcome } from '../../machine/outcome.js'
import type { FenceCheck } from '../../machine/store/command.js'
import type { Entry } from '../../raft/entry.js'
import type { TrueChange } from './changes.js'

/** Whether the session may write under this fence (T2). */
export type PassesFence = (fence: FenceCheck, session: SessionId) => boolean

/** The origin of a command. */
export interface Caller {
  /** The session and the number of the command. */
  readonly id: string
  readonly session: SessionId
  readonly peerId: string
}

/** The input and output of one entry. It contains nothing of a primitive's own state. */
export interface Step {
  readonly index: number
  /** Cluster time, ms. */
  readonly time: number
  /** Null if the entry has no command, repeats one, or was refused. */
  readonly call: { readonly caller: Caller; readonly command: Command } | null
  /** The answers to this command and to earlier ones, by their ids. */
  readonly answers: ReadonlyMap<string, Outcome>
  /** The ids of the holds that were asked back. */
  readonly recalled: ReadonlySet<string>
  readonly changes: readonly TrueChange[]
  /** The entry is a command or the goodbye of a page: what it ends was not lost in a crash. */
  readonly isVoluntary: boolean
  /** The sessions that the entry has opened or ended, in that order. */
  readonly sessions: readonly Extract<Applied['events'][number], { type: 'session.opened' | 'session.ended' }>[]
  /** Whether the entry released this request, took it away, or ended its session. */
  ends(request: Caller): boolean
  /** Whether the session is open after the entry. */
  isOpen(session: SessionId): boolean
}

/** Turns the entries of one history into steps, for the checkers that have a model of a primitive. */
export class StepReader {
  readonly #sessions = new Map<SessionId, { readonly peerId: string; lastNumber: number }>()

  read(entry: Entry, instruction: Instruction | null, applied: Applied, changes: readonly TrueChange[]): Step {
    const answers = new Map<string, Outcome>()
    const recalled = new Set<string>()
    const ended = new Set<string>()
    for (const event of applied.events) {
      if (event.type === 'session.opened') this.#sessions.set(event.session, { peerId: event.peerId, lastNumber: 0 })
      else if (event.type === 'session.ended') this.#sessions.delete(event.session)
      else if (event.type === 'answered') answers.set(idOf(event.session, event.request), event.outcome)
      else if (event.type === 'lock.revoked') recalled.add(idOf(event.session, event.request))
      else if (event.type === 'lost') ended.add(idOf(event.session, event.request))
    }
    const outcome = applied.answer?.outcome
    const call = outcome ? this.#callOf(instruction, outcome) : null
    if (call && outcome) {
      const { caller, command } = call
      if (!answers.has(caller.id)) answers.set(caller.id, outcome)
      if (command.type.endsWith('.release') && 'request' in command) ended.add(idOf(caller.session, command.request))
    }
    const isOpen = (session: SessionId) => this.#sessions.has(session)
    const ends = ({ id, session }: Caller) => ended.has(id) || !isOpen(session)
    const isVoluntary = instruction?.type === 'numbered' || (instruction?.type === 'close' && !instruction.proof)
    const time = Math.floor(entry.time)
    const sessions = applied.events.filter((event) => event.type === 'session.opened' || event.type === 'session.ended')
    return { index: entry.index, time, sessions, call, answers, recalled, changes, isVoluntary, ends, isOpen }
  }

  #callOf(instruction: Instruction | null, outcome: Outcome): Step['call'] {
    if (instruction?.type !== 'numbered') return null
    const { session, number, command } = instruction
    const known = this.#sessions.get(session)
    if (!known || number <= known.lastNumber) return null
    known.lastNumber = number
    if (!command || outcome.type === 'failed') return null
    return { caller: { id: idOf(session, number), session, peerId: known.peerId }, command }
  }
}

function idOf(session: SessionId, number: number): string {
  return `${session}/${number}`
}
