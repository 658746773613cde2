/**
 * Checks N4 and N5 by values alone, without the origins that the machine records. After all
 * browsers have met, each acknowledged write is in the store, was replaced by a later write of a
 * history that had it, or is listed as unmerged.
 */
import type { Unmerged } from '../../client/unmerged.js'
import { readCounter } from '../../machine/counter/counter.js'
import { decodeInstruction } from '../../machine/instruction.js'
import type { MachineState } from '../../machine/machine.js'
import { decodeValue } from '../../shared/value.js'
import type { Simulation } from '../simulation.js'
import type { TrueChange } from './changes.js'

/** The prefix of keys that are written once. They cannot conflict, so they have to be carried. */
export const ownPrefix = 'own '
/** The counter to which each addition adds a bit of its own. */
export const sumCounter = 'sum'

interface Write {
  readonly key: string
  /** Unique for its key. Null for a deletion. */
  readonly value: string | null
  isAcknowledged: boolean
}

/** A change of a key in some history. */
interface Step {
  readonly key: string
  readonly from: string | null
  readonly to: string | null
  readonly isCarry: boolean
}

export class LastingChecker {
  readonly #sim: Simulation
  readonly #writes: Write[] = []
  readonly #bits: number[] = []

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  get acknowledged(): number {
    return this.#writes.filter(({ isAcknowledged }) => isAcknowledged).length + this.#bits.length
  }

  /** Notes a write of these keys, and its acknowledgement. */
  async follow(keys: readonly string[], value: string | null, call: Promise<unknown>): Promise<void> {
    const writes = keys.map((key) => ({ key, value, isAcknowledged: false }))
    this.#writes.push(...writes)
    await call
    for (const write of writes) write.isAcknowledged = true
  }

  added(bit: number): void {
    this.#bits.push(bit)
  }

  /** `listed`: the unmerged writes of all browsers. */
  check(machine: MachineState, listed: readonly Unmerged[]): void {
    const { world } = this.#sim
    const steps = this.#steps()
    const stored = (key: string): string | null => textOf(machine.store.items.get(key))
    for (const write of this.#writes) {
      const { key, value } = write
      if (!write.isAcknowledged || value === null) continue
      const ofKey = steps.filter((step) => step.key === key)
      const unmerged = listed.filter((item) => item.key === key).map((item) => item.value ?? null)
      const isReplaced = ofKey.some(({ from, isCarry }) => from === value && !isCarry)
      if (stored(key) === value) {
        if (isReplaced && unmerged.length === 0) world.convict('undone-write', `${key} is ${value}, which was replaced`)
      } else if (key.startsWith(ownPrefix)) world.convict('lost-write', `${key} had no conflict, and is not stored`)
      else if (!isReplaced && !unmerged.includes(value) && !this.#hasUnseenWrite(key, ofKey, unmerged))
        world.convict('lost-write', `${key} = ${value} is neither stored, replaced nor unmerged`)
    }
    if (stored('left') !== stored('right')) world.convict('torn-write', 'half of a transaction was carried')
    const sums = [
      readCounter(machine, sumCounter),
      ...listed.filter(({ kind }) => kind === 'counter').map(({ value }) => Number(value)),
    ]
    for (const bit of this.#bits)
      if (!sums.some((sum) => Math.floor(sum / bit) % 2 === 1)) world.convict('lost-write', `no counter has ${bit}`)
    for (const { key, reason } of listed)
      if (reason === 'pending') world.convict('liveness', `${key} is still pending, and no lock is held`)
  }

  /**
   * Whether a write without an answer has come from the uncommitted end of a log. No checker has
   * seen which value it replaced there.
   */
  #hasUnseenWrite(key: string, steps: readonly Step[], unmerged: readonly unknown[]): boolean {
    return this.#writes.some(({ key: other, value, isAcknowledged }) => {
      if (other !== key || isAcknowledged) return false
      const results = steps.filter(({ to }) => to === value)
      const hasArrived = unmerged.includes(value) || results.some(({ isCarry }) => isCarry)
      return hasArrived && (value === null || results.every(({ isCarry }) => isCarry))
    })
  }

  /** The changes of all histories. Also checks that no history has applied a write twice. */
  #steps(): Step[] {
    return this.#sim.checkers.all.flatMap(({ log }) => {
      const seen = new Set<string>()
      return log.changes.all.map(({ key, revision, now, previous }: TrueChange): Step => {
        const entry = log.entryAt(revision)
        const said = entry?.type === 'command' ? decodeInstruction(entry.data) : null
        const to = textOf(now)
        if (to !== null && seen.has(key + to)) this.#sim.world.convict('written-twice', `${key} = ${to} at ${revision}`)
        seen.add(key + to)
        return {
          key,
          from: textOf(previous),
          to,
          isCarry: said?.type === 'numbered' && said.command?.type === 'store.carry',
        }
      })
    })
  }
}

function textOf(item: { readonly value: Uint8Array } | null | undefined): string | null {
  return item ? String(decodeValue(item.value)) : null
}
