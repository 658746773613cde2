import { keptSince } from '../../machine/barrier/limits.js'
import type { Instruction, SessionId } from '../../machine/command.js'
import type { Applied, Outcome } from '../../machine/outcome.js'
import { type MachineState, userOf } from '../../machine/state.js'
import type { FenceCheck } from '../../machine/store/command.js'
import type { World } from '../doubles/world.js'

interface Party {
  readonly name: string
  readonly session: SessionId
  /** The name under which verdicts list it: its user if the barrier counts users. */
  readonly peerId: string
  readonly countsUsers: boolean
  /** Whether the party leaves after one phase. */
  readonly isOnce: boolean
  /** The arrivals that a phase needs. */
  readonly enough: number
}
interface Phase {
  readonly phase: number
  readonly token: number
}
type Verdict = Pick<Passed, 'arrived' | 'missing'> & { readonly seed: number | undefined }
type Passed = Extract<Outcome, { type: 'barrier.passed' }>

/**
 * Each phase of a barrier has one result, which counts the parties that receive it. The phase's
 * token is a valid fence until then.
 */
export class BarrierChecker {
  readonly #world: World
  readonly #machine: MachineState
  /** By the session and number of the command with which they joined. */
  readonly #parties = new Map<string, Party>()
  /**
   * The sessions and numbers of the applied commands. A party may be gone when its command is
   * repeated.
   */
  readonly #applied = new Set<string>()
  /** The key of the party and the phase that it names, by the session and number of an arrival. */
  readonly #arrivals = new Map<string, { readonly party: string; readonly phase: number }>()
  readonly #open = new Map<string, Phase>()
  /** By barrier and phase. */
  readonly #verdicts = new Map<string, Map<number, Verdict>>()
  /** By barrier. Outlives its parties, since a late `wait()` gets it. */
  readonly #lastVerdicts = new Map<string, Verdict>()
  /** `BARRIER USER` for each user whose page has closed since the user was last counted. The arrival may be kept. */
  readonly #kept = new Set<string>()

  constructor(world: World, machine: MachineState) {
    this.#world = world
    this.#machine = machine
  }

  /** Whether the session takes part in the present phase, and the phase has this token. */
  passes({ name, token }: FenceCheck, session: SessionId): boolean {
    const isParty = [...this.#parties.values()].some((party) => party.name === name && party.session === session)
    return isParty && this.#open.get(name)?.token === token
  }

  applied(instruction: Instruction | null, { answer, events }: Applied): void {
    const told: { readonly key: string; readonly outcome: Outcome }[] = []
    let released: string | null = null
    if (instruction?.type === 'numbered' && instruction.command && answer?.outcome) {
      const { session, number, command } = instruction
      const key = `${session}/${number}`
      // A repeated command gets its old answer.
      if (!this.#applied.has(key)) {
        this.#applied.add(key)
        if (command.type === 'barrier.join' || command.type === 'barrier.wait') {
          const { name, parties, share, count } = command
          this.#parties.set(key, {
            name,
            session,
            // The entry that answers it may also end its session.
            peerId: count ? userOf(this.#machine, session) : (this.#machine.sessions.get(session)?.peerId ?? ''),
            countsUsers: count === 'users',
            isOnce: command.type === 'barrier.wait',
            enough: share === null ? parties : 1,
          })
        } else if (command.type === 'barrier.arrive')
          this.#arrivals.set(key, { party: `${session}/${command.request}`, phase: command.phase })
        told.push({ key, outcome: answer.outcome })
      }
      if (command.type === 'barrier.release') released = `${session}/${command.request}`
    }
    for (const event of events) {
      const key = 'request' in event ? `${event.session}/${event.request}` : ''
      if (event.type === 'answered') told.push({ key, outcome: event.outcome })
      const party = event.type === 'lost' && event.reason === 'left' ? this.#parties.get(key) : undefined
      if (party?.countsUsers && this.#machine.version >= keptSince) this.#kept.add(`${party.name} ${party.peerId}`)
    }
    this.#hear(told)
    // A time-out that is due comes before the entry's command, and still counts a party that the command releases.
    if (released) this.#left(released)
    for (const event of events) if (event.type === 'lost') this.#left(`${event.session}/${event.request}`)
    for (const { key, outcome } of told)
      if (outcome.type === 'failed' || (outcome.type === 'barrier.passed' && this.#parties.get(key)?.isOnce))
        this.#left(key)
  }

  /** A barrier without parties is forgotten, and its phases begin at 1 again. */
  #left(key: string): void {
    const party = this.#parties.get(key)
    this.#parties.delete(key)
    if (!party || [...this.#parties.values()].some(({ name }) => name === party.name)) return
    this.#open.delete(party.name)
    this.#verdicts.delete(party.name)
  }

  /** `told` contains the answers of this entry. */
  #hear(told: readonly { readonly key: string; readonly outcome: Outcome }[]): void {
    /** The parties or users that received a new result that counts them. */
    const counted = new Map<Verdict, Set<string>>()
    for (const { key, outcome } of told) {
      const arrival = this.#arrivals.get(key)
      const party = this.#parties.get(arrival?.party ?? key)
      if (!party) continue
      if (outcome.type === 'barrier.joined') this.#opened(party.name, outcome)
      if (outcome.type !== 'barrier.passed') continue
      if (party.isOnce && outcome.late) {
        const last = this.#lastVerdicts.get(party.name)
        if (last?.arrived.join() !== outcome.arrived.join() || last.arrived.includes(party.peerId))
          this.#world.convict('barrier', `${party.peerId} has not missed the verdict that it heard of ${party.name}`)
        continue
      }
      const known = this.#verdicts.get(party.name)?.get(outcome.phase) ?? this.#remembered(party, outcome)
      // A party that asks again gets the answer that it missed, whose next phase may be over too.
      if (!known || outcome.late) this.#opened(party.name, outcome.next)
      const verdict = known ?? this.#passed(party, outcome)
      if (!known)
        counted.set(verdict, new Set(verdict.arrived.filter((user) => this.#kept.delete(`${party.name} ${user}`))))
      if (outcome.arrived.join() !== verdict.arrived.join() || outcome.missing.join() !== verdict.missing.join())
        this.#world.convict('barrier', `phase ${outcome.phase} of ${party.name} has two verdicts`)
      if (outcome.late) continue
      const own = arrival?.phase ?? outcome.phase
      if (own !== outcome.phase && this.#machine.version >= 4)
        this.#world.convict('barrier', `${party.peerId} was in time for phase ${own}, and heard of ${outcome.phase}`)
      if (!this.#verdicts.get(party.name)?.get(own)?.arrived.includes(party.peerId))
        this.#world.convict('barrier', `phase ${own} of ${party.name} does not count ${party.peerId}`)
      if (own === outcome.phase) counted.get(verdict)?.add(party.countsUsers ? party.peerId : key)
    }
    for (const [{ arrived }, { size: count }] of counted)
      if (arrived.length !== count)
        this.#world.convict('barrier', `${arrived.length} arrivals were counted, and ${count} parties heard so`)
  }

  #opened(name: string, { phase, token }: Phase): void {
    const known = this.#open.get(name)
    if (known?.token === token && known.phase === phase) return
    if (known && !(token > known.token && phase > known.phase))
      this.#world.convict('barrier', `${name}: phase ${phase} ${token} after ${known.phase} ${known.token}`)
    this.#open.set(name, { phase, token })
  }

  /** A stored barrier keeps its last result while it has no party, and gives it to one that is late for that phase. */
  #remembered({ name }: Party, { late, seed }: Passed): Verdict | undefined {
    const last = this.#lastVerdicts.get(name)
    return late && seed !== undefined && seed === last?.seed ? last : undefined
  }

  #passed({ name, enough }: Party, { phase, arrived, missing, seed }: Passed): Verdict {
    if (arrived.length < enough)
      this.#world.convict(
        'barrier',
        `${name} needs ${enough} arrivals, and passed phase ${phase} with ${arrived.length}`,
      )
    const verdict = { arrived, missing, seed }
    const known = this.#verdicts.get(name) ?? new Map<number, Verdict>()
    this.#verdicts.set(name, known.set(phase, verdict))
    this.#lastVerdicts.set(name, verdict)
    return verdict
  }
}
