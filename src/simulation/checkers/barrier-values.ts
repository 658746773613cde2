import { keptSince } from '../../machine/barrier/limits.js'
import type { BarrierRecord } from '../../machine/barrier/view.js'
import type { Outcome } from '../../machine/outcome.js'
import { viewOf } from '../../machine/registry.js'
import { type MachineState, userOf } from '../../machine/state.js'
import type { World } from '../doubles/world.js'
import type { Caller, Step } from './steps.js'

type Passed = Extract<Outcome, { type: 'barrier.passed' }>

interface Offer {
  readonly caller: Caller
  /** The command with which its party joined; the caller itself for `wait()`. */
  readonly party: Caller
  readonly barrier: string
  readonly user: string
  /** Its own value, and those of the user's arrivals that were waiting when it came. */
  readonly values: readonly string[]
}

/**
 * The values at barriers that count users. A verdict has the first value of each user, every party
 * hears the same values and seed, and a view shows only those of the last verdict.
 */
export class BarrierValuesChecker {
  readonly #world: World
  readonly #machine: MachineState
  /** By the id of the command with which they joined. */
  readonly #parties = new Map<string, { readonly party: Caller; readonly barrier: string }>()
  /** The arrivals that wait, the oldest first. */
  #offers: Offer[] = []
  /** The seed and the values of each phase as text, by barrier and phase. */
  readonly #verdicts = new Map<string, string>()
  /** By barrier and user: the values of an arrival whose session has ended, until the user hears a new verdict. */
  readonly #kept = new Map<string, readonly string[]>()

  constructor(world: World, machine: MachineState) {
    this.#world = world
    this.#machine = machine
  }

  applied(step: Step): void {
    if (step.call) this.#called(step.call)
    const barriers = new Set(this.#offers.map(({ barrier }) => barrier))
    const waiting: Offer[] = []
    const judged = new Set<string>()
    for (const offer of this.#offers) {
      const answer = step.answers.get(offer.caller.id)
      if (answer?.type === 'barrier.passed') this.#heard(offer, answer, judged)
      else if (answer?.type !== 'failed' && !step.ends(offer.caller) && !step.ends(offer.party)) waiting.push(offer)
      else if (!step.isOpen(offer.caller.session) && this.#machine.version >= keptSince) {
        const key = `${offer.barrier} ${offer.user}`
        this.#kept.set(key, [...new Set([...(this.#kept.get(key) ?? []), ...offer.values])])
      }
    }
    this.#offers = waiting
    for (const name of barriers) {
      const last = (viewOf(this.#machine, 'barrier', name) as BarrierRecord | null)?.last
      // No page hears a verdict that counts only kept arrivals.
      if (
        last?.arrived.every((user) => this.#kept.has(`${name} ${user}`)) &&
        !this.#verdicts.has(`${name} ${last.phase}`)
      )
        continue
      if (last && textOf(last) !== this.#verdicts.get(`${name} ${last.phase}`))
        this.#convict(`the view of ${name} has values that are not those of phase ${last.phase}`)
    }
  }

  #called({ caller, command }: NonNullable<Step['call']>): void {
    if ((command.type === 'barrier.join' || command.type === 'barrier.wait') && command.count)
      this.#parties.set(caller.id, { party: caller, barrier: command.name })
    if (command.type !== 'barrier.wait' && command.type !== 'barrier.arrive') return
    const place = this.#parties.get('request' in command ? `${caller.session}/${command.request}` : caller.id)
    if (!place) return
    const user = userOf(this.#machine, caller.session)
    const earlier = this.#offers.filter((one) => one.barrier === place.barrier && one.user === user)
    const kept = this.#kept.get(`${place.barrier} ${user}`) ?? []
    const values = [...kept, ...earlier.flatMap((one) => one.values), ...(command.value ? [command.value.join()] : [])]
    this.#offers.push({ ...place, caller, user, values })
  }

  /** `judged` has the users whose oldest arrival with a value has got a new verdict in this entry. */
  #heard({ barrier, user, values }: Offer, verdict: Passed, judged: Set<string>): void {
    const phase = `${barrier} ${verdict.phase}`
    if (verdict.values === null) return
    const known = this.#verdicts.get(phase)
    if (known === undefined) judged.add(phase)
    else if (known !== textOf(verdict)) this.#convict(`phase ${phase} has two seeds or two sets of values`)
    this.#verdicts.set(phase, textOf(verdict))
    if (!judged.has(phase) || verdict.late || values.length === 0 || judged.has(`${phase} ${user}`)) return
    judged.add(`${phase} ${user}`)
    this.#kept.delete(`${barrier} ${user}`)
    this.#world.coverage.hit(values.length > 1 ? 'barrier second value' : 'barrier value')
    const counted = verdict.values?.find(({ name }) => name === user)?.value.join() ?? ''
    if (!values.includes(counted)) this.#convict(`phase ${phase} has not counted the first value of ${user}`)
  }

  #convict(sentence: string): void {
    this.#world.convict('barrier', sentence)
  }
}

function textOf({ seed, values }: Pick<Passed, 'seed' | 'values'>): string {
  return JSON.stringify([seed, values?.map(({ name, value }) => [name, value.join()])])
}
