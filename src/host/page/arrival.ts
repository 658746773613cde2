/**
 * Ties a `wait()` at a barrier to its phase (S12). The command `barrier.wait` names no phase, and
 * `barrier.arrive` does. So a wait that could land in a later phase is sent as a party that joins,
 * arrives and is released after the verdict. The first two commands travel together.
 */
import type { LockHandle } from '../../contract/messages.js'
import type { BarrierCommand } from '../../machine/barrier/commands.js'
import { deletedRound, missed } from '../../machine/barrier/missed.js'
import type { Barrier, Barriers, Seat } from '../../machine/barrier/state.js'
import type { Outcome } from '../../machine/outcome.js'
import { longestLease } from '../../machine/session/view.js'
import { userOf } from '../../machine/state.js'
import { openRound, type Round } from '../../shared/round.js'
import { isSameBytes } from '../../shared/same-bytes.js'
import type { HostContext } from '../context.js'
import type { OwnSession, SubmitOptions } from './session.js'

type Wait = Extract<BarrierCommand, { type: 'barrier.wait' }>

/** Stands for the seed of a phase that has not passed yet. No seed is negative. */
const notDrawn = -1

/** A late arrival, which counts for no phase and makes an absent party due. The first phase has no such command. */
export function comeBack({ phase }: Barrier, { request }: Seat): BarrierCommand {
  return { type: 'barrier.arrive', request, phase: phase - 1 }
}

export class Arrival {
  readonly #context: HostContext
  readonly #session: OwnSession
  readonly #wait: Wait
  readonly #handle: LockHandle
  /** The round for which the page has made the call. Undefined until `note`. */
  #round: Round | undefined
  /** The page has named that round, so it may be one of another history. */
  readonly #isGiven: boolean
  /** Hears the answer to `barrier.join`. Null while no such command stands for the wait. */
  #joined: SubmitOptions['settle'] | null = null
  /** The number of that command in the present session. */
  party: number | null = null

  constructor(context: HostContext, session: OwnSession, wait: Wait, handle: LockHandle, round?: Round) {
    this.#context = context
    this.#session = session
    this.#wait = wait
    this.#handle = handle
    this.#round = round
    this.#isGiven = round !== undefined
  }

  /** Whether the room counts the wait once, however often it is sent for its round. */
  get isVote(): boolean {
    return this.#wait.count !== undefined
  }

  /** Returns the round of the wait. If it has none yet, that is the open one. */
  note(): Round {
    return this.#round ?? this.#tie(openRound(this.#barrier))
  }

  #tie(round: Round): Round {
    if (this.isVote && (round.phase !== this.#round?.phase || round.after !== this.#round.after))
      this.#context.emit({ type: 'round', handle: this.#handle, round })
    this.#round = round
    return round
  }

  get #barrier(): Barrier | undefined {
    return (this.#context.machine.parts.get('barrier') as Barriers).get(this.#wait.name)
  }

  get #phase(): number {
    return this.note().phase
  }

  /** The name of this page in a verdict. */
  get #name(): string {
    const { machine, self } = this.#context
    return this.#wait.count ? userOf(machine, this.#session.id ?? 0) : self.peerId
  }

  /** Whether the user is a party of the open phase, or absent. `held` has the numbers that this page has not released. */
  isExpected(held: ReadonlyMap<number, unknown>): boolean {
    const name = this.#name
    return (this.#barrier?.seats ?? []).some(({ user, once, kept, at, session, request }) => {
      const isParty = user === name && !once && !kept && at !== 'next'
      return isParty && (session !== this.#session.id || held.has(request))
    })
  }

  /** The command with that number waits in the room. Its seat says for which round. */
  queued(number: number | null): void {
    const seat = this.#barrier?.seats.find(({ session, request }) => session === this.#session.id && request === number)
    const open = openRound(this.#barrier)
    if (seat) this.#tie(seat.at === 'next' ? { phase: open.phase + 1, after: notDrawn } : open)
  }

  /** Submits commands that count for the phase of this wait, or not at all. Needs an open session. */
  submit(options: SubmitOptions): void {
    const [{ phase, after }, open] = [this.note(), openRound(this.#barrier)]
    const isOpen = phase === open.phase && (after === open.after || (after === notDrawn && !this.#isGiven))
    const stragglers = this.#barrier?.stragglers
    const { cast } = this.#wait
    // The command of a lasting vote names its round (S19).
    if (cast) this.#session.submit({ ...this.#wait, cast: { ...cast, round: { phase, after } } }, options)
    // The room answers a straggler with the verdict that it has missed.
    else if (stragglers && ![...stragglers.verdict.arrived, ...stragglers.told].includes(this.#name))
      this.#session.submit(this.#wait, options)
    else if (isOpen) this.#joinAndArrive(options)
    else options.settle(deletedRound(this.#barrier, this.note()) ?? this.#counted() ?? this.#missed())
  }

  /** The last verdict, if it has the phase of this vote, its user and its value. */
  #counted(): Outcome | null {
    const [barrier, name, { value }] = [this.#barrier, this.#name, this.#wait]
    if (!this.isVote || barrier?.last?.phase !== this.#phase || !barrier.last.arrived.includes(name)) return null
    const { last, phase, token } = barrier
    if (value && !last.values?.some((one) => one.name === name && isSameBytes(one.value, value))) return null
    return { type: 'barrier.passed', ...last, late: false, next: { phase, token } }
  }

  /** Ends the party that `submit` has made, and its arrival with it. */
  leave(): void {
    const [request, joined] = [this.party, this.#joined]
    this.party = null
    this.#joined = null
    if (joined) this.#session.withdraw(joined)
    if (request !== null && this.#session.id !== null)
      this.#session.submit({ type: 'barrier.release', request }, { exempt: true, settle: () => {} })
  }

  /** The answer for the page, given that of the room. */
  answerFor(outcome: Outcome): Outcome {
    if (!this.#joined) return outcome
    // The phase was closed to new parties, so the party had no place in it.
    if (outcome.type === 'failed' && outcome.failure.code === 'lock-lost') return this.#missed()
    if (outcome.type !== 'barrier.passed' || !outcome.late) return outcome
    const hasOtherTabArrived = this.#wait.count && outcome.phase === this.#phase && outcome.arrived.includes(this.#name)
    return hasOtherTabArrived ? { ...outcome, late: false } : this.#missed()
  }

  #joinAndArrive(options: SubmitOptions): void {
    const { value, ...barrier } = this.#wait
    const arrive = { type: 'barrier.arrive' as const, request: 0, phase: this.#phase, ...(value && { value }) }
    // A wait lasts as long as its session.
    const lease = longestLease(this.#context.machine, this.#session.id ?? 0)
    const numbered = (number: number): void => {
      this.party = number
      arrive.request = number
    }
    this.#joined = (result) => {
      if (result && (!('type' in result) || result.type === 'failed')) options.settle(result)
    }
    this.#comeBack()
    this.#session.submit({ ...barrier, type: 'barrier.join', lease }, { ...options, numbered, settle: this.#joined })
    this.#session.submit(arrive, options)
  }

  /** A phase that is closed to new parties admits this one only if its user is due. */
  #comeBack(): void {
    const barrier = this.#barrier
    const seat = barrier?.seats.find(({ session, at }) => session === this.#session.id && at === 'absent')
    if (seat && barrier?.count && barrier.last) this.#session.submit(comeBack(barrier, seat), { settle: () => {} })
  }

  /** The room keeps only its last verdict. */
  #missed(): Outcome {
    return missed(this.#wait.name, this.#phase, (this.#barrier?.phase ?? 1) > this.#phase + 1)
  }
}
