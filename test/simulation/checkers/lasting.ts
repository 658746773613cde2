/**
 * Checks N4 and N5 by values alone, without the origins that the machine records. After all
 * browsers have met, each acknowledged write is in the store, was replaced by a later write of a
 * history that had it, or is listed as unmerged. A deleted key is absent, was set again by a
 * history that had the deletion, or is listed. A write may be missing only if `forget()` has deleted its last copy.
 */
import type { Unmerged } from '../../../src/client/unmerged.js'
import type { Command } from '../../../src/machine/command.js'
import { readCounter } from '../../../src/machine/counter/counter.js'
import { decodeInstruction } from '../../../src/machine/instruction.js'
import type { MachineState } from '../../../src/machine/machine.js'
import type { Entry } from '../../../src/raft/entry.js'
import { reducerPrefixOf } from '../../../src/shared/reducer-copy.js'
import { decodeValue } from '../../../src/shared/value.js'
import type { TrueChange } from '../../../src/simulation/checkers/changes.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { boxPrefix, checkConflicts, checkKept } from './edits.js'
import { ForgottenEntries } from './forgotten.js'

/** The prefix of keys that are written once. They cannot conflict, so they have to be carried. */
export const ownPrefix = 'own '
/** The counter to which each addition adds a bit of its own. */
export const sumCounter = 'sum'

interface Write {
  readonly key: string
  /** Unique for its key. Null for a deletion. */
  readonly value: string | null
  /** The value that the writer's own peer had applied at the call. */
  readonly under: string | null
  isAcknowledged: boolean
}

/** A change of a key in some history, or a carried deletion of a key that was absent there. */
interface Step {
  readonly key: string
  readonly from: string | null
  readonly to: string | null
  readonly isCarry: boolean
  /** Its entry was only on the disk of a browser that has forgotten the room. */
  readonly isForgotten: boolean
}

export class LastingChecker {
  readonly forgotten: ForgottenEntries
  readonly #sim: Simulation
  readonly #writes: Write[] = []
  /** The acknowledged edits and updates. */
  readonly #edits: { readonly key: string; readonly word: string }[] = []
  readonly #bits: number[] = []
  /** The highest token of each lock: until now, and until the last night. */
  readonly #tokens = new Map<string, number>()
  #tokensBefore = new Map<string, number>()
  /** After a flood a merge cannot tell every new key from a deleted one, and may list it. */
  #isFlooded = false

  constructor(sim: Simulation) {
    this.#sim = sim
    this.forgotten = new ForgottenEntries(sim)
  }

  get acknowledged(): number {
    return this.#writes.filter(({ isAcknowledged }) => isAcknowledged).length + this.#bits.length + this.#edits.length
  }

  /** Notes a write of these keys, and its acknowledgement. */
  async follow(page: SimPage, keys: readonly string[], value: string | null, call: Promise<unknown>): Promise<void> {
    const items = page.worker?.record?.host.machine.store.items
    const writes = keys.map((key) => ({ key, value, under: textOf(items?.get(key)), isAcknowledged: false }))
    this.#writes.push(...writes)
    await call
    for (const write of writes) write.isAcknowledged = true
  }

  /** An edit or update that appends this word was acknowledged. */
  edited(key: string, word: string): void {
    this.#edits.push({ key, word })
  }

  added(bit: number): void {
    this.#bits.push(bit)
  }

  /** A history is about to delete more keys than it remembers. */
  flooded(): void {
    this.#isFlooded = true
  }

  /** T1: a grant has a larger token than those of earlier nights. A fork puts its tokens an hour ahead. */
  granted(name: string, token: number): void {
    const before = this.#tokensBefore.get(name) ?? 0
    const hasForked = this.#sim.checkers.all.some(({ log }) => log.machine.branches.length > 0)
    if (token <= before && !hasForked)
      this.#sim.world.convict('token-order', `${name} has the token ${token}, and had ${before} before the night`)
    this.#tokens.set(name, Math.max(token, this.#tokens.get(name) ?? 0))
  }

  nightPassed(): void {
    this.#tokensBefore = new Map(this.#tokens)
  }

  /** N5: after the pages have dismissed all that they see, no disk has an unmerged write left. */
  checkDismissed(): void {
    for (const { id, merges } of this.#sim.browsers) {
      const left = merges?.unmerged.find(({ reason }) => reason !== 'dismissed')
      if (left)
        this.#sim.world.convict('unseen-write', `${id} lists ${left.key} as ${left.reason}, and no page sees it`)
    }
  }

  /** `listed`: the unmerged writes that pages see. A keeper's own list does not count. */
  check(machine: MachineState, listed: readonly Unmerged[]): void {
    const { world } = this.#sim
    const [stepsOf, listedOf] = [byKey(this.#steps()), byKey(listed)]
    const stored = (key: string): string | null => textOf(machine.store.items.get(key))
    for (const [key, writes] of byKey(this.#writes)) {
      const all = stepsOf.get(key) ?? []
      const steps = all.filter(({ isForgotten }) => !isForgotten)
      const unmerged = (listedOf.get(key) ?? []).map((item) => item.value ?? null)
      const now = stored(key)
      if (now !== null && unmerged.length === 0 && isAfterDeleted(now, steps))
        world.convict('lost-deletion', `${key} is ${now}, and its deletion is not unmerged`)
      for (const { value, isAcknowledged } of writes) {
        if (!isAcknowledged || value === null || isForgottenWrite(value, all)) continue
        const isReplaced = steps.some(({ from, isCarry }) => from === value && !isCarry)
        if (now === value) {
          if (isReplaced && unmerged.length === 0)
            world.convict('undone-write', `${key} is ${value}, which was replaced`)
        } else if (isReplaced || hasUnseenWrite(value, writes, steps, unmerged)) continue
        else if (wasReplacedInForgotten(value, all, unmerged)) continue
        else if (!unmerged.includes(value))
          world.convict('lost-write', `${key} = ${value} is neither stored, replaced nor unmerged`)
        else if (key.startsWith(ownPrefix) && !this.#isFlooded)
          world.convict('lost-write', `${key} had no conflict, and is not stored`)
      }
    }
    for (const key of new Set([...stepsOf.keys(), ...listedOf.keys()].filter((one) => one.startsWith(boxPrefix)))) {
      const box = {
        key,
        words: this.#edits.flatMap((edit) => (edit.key === key ? edit.word : [])),
        texts: (stepsOf.get(key) ?? []).map(({ to }) => to ?? ''),
        stored: stored(key) ?? '',
        listed: (listedOf.get(key) ?? []).map(({ value }) => String(value)),
      }
      if (!this.forgotten.isAny) checkKept(world, box)
      // A refused or lost edit lists its value without a merge.
      const merged = (listedOf.get(key) ?? []).filter(({ id }) => !id.startsWith('draft:'))
      if (!this.#isFlooded) checkConflicts(world, { ...box, listed: merged.map(({ value }) => String(value)) })
    }
    if (stored('left') !== stored('right')) world.convict('torn-write', 'half of a transaction was carried')
    const sums = [
      readCounter(machine, sumCounter),
      ...listed.filter(({ kind }) => kind === 'counter').map(({ value }) => Number(value)),
    ]
    for (const bit of this.#bits.filter((one) => !this.#isForgottenBit(one)))
      if (!sums.some((sum) => Math.floor(sum / bit) % 2 === 1)) world.convict('lost-write', `no counter has ${bit}`)
    for (const { key, reason } of listed)
      if (reason === 'pending') world.convict('liveness', `${key} is still pending, and no lock is held`)
  }

  /** Whether each entry that has added this bit is forgotten. */
  #isForgottenBit(bit: number): boolean {
    const found: boolean[] = []
    for (const { log } of this.#sim.checkers.all) {
      for (let index = log.lastIndex; this.forgotten.isAny && index > 0; index--) {
        const command = commandOf(log.entryAt(index))
        if (command?.type === 'counter.add' && command.by === bit) found.push(this.forgotten.has(log, index))
      }
    }
    return found.length > 0 && found.every(Boolean)
  }

  /** The changes of all histories, except those of reducers. Also checks that no history has applied a write twice. */
  #steps(): Step[] {
    return this.#sim.checkers.all.flatMap(({ log }) => {
      const seen = new Set<string>()
      const carries = new Map<number, boolean>()
      const changes = log.changes.all.filter(({ key }) => !reducerPrefixOf(key))
      const absent = log.absentDeletions.map((deletion) => ({ ...deletion, now: null, previous: null }))
      return [...changes, ...absent].map(({ key, revision, now, previous }: TrueChange): Step => {
        if (!carries.has(revision)) carries.set(revision, isCarry(log.entryAt(revision)))
        const to = textOf(now)
        if (to !== null && seen.has(key + to)) this.#sim.world.convict('written-twice', `${key} = ${to} at ${revision}`)
        seen.add(key + to)
        return {
          key,
          from: textOf(previous),
          to,
          isCarry: carries.get(revision) === true,
          isForgotten: this.forgotten.has(log, revision),
        }
      })
    })
  }
}

/**
 * Whether a history has deleted this value, or one that it has replaced. The writer of a replacement
 * still had the old value, so it did not know of that deletion.
 */
function isAfterDeleted(value: string, steps: readonly Step[]): boolean {
  const own = steps.filter(({ isCarry }) => !isCarry)
  if (own.some(({ from, to }) => from === value && to === null)) return true
  const replaced = own.find(({ to }) => to === value)?.from
  return replaced ? isAfterDeleted(replaced, own) : false
}

/**
 * Whether a write that no history has committed may have replaced `old`. One without an answer has come from the end of
 * a log, where no checker has seen its old value. One that the merge has answered (X10) counts only if its peer had `old`.
 */
function hasUnseenWrite(
  old: string,
  writes: readonly Write[],
  steps: readonly Step[],
  unmerged: readonly unknown[],
): boolean {
  return writes.some(({ value, under, isAcknowledged }) => {
    if (isAcknowledged && under !== old) return false
    const results = steps.filter(({ to }) => to === value)
    const hasArrived = unmerged.includes(value) || results.some(({ isCarry }) => isCarry)
    return hasArrived && (value === null || results.every(({ isCarry }) => isCarry))
  })
}

/** Whether each entry that has written this value is forgotten. */
function isForgottenWrite(value: string, steps: readonly Step[]): boolean {
  const results = steps.filter(({ to }) => to === value)
  return results.length > 0 && results.every(({ isForgotten }) => isForgotten)
}

/** Whether a forgotten entry has replaced this value, and a merge may have taken its result along before. */
function wasReplacedInForgotten(value: string, steps: readonly Step[], unmerged: readonly unknown[]): boolean {
  const hasMerged = unmerged.length > 0 || steps.some(({ isCarry, isForgotten }) => isCarry && !isForgotten)
  return hasMerged && steps.some(({ from, isCarry, isForgotten }) => from === value && !isCarry && isForgotten)
}

function isCarry(entry: Entry | null | undefined): boolean {
  return commandOf(entry)?.type === 'store.carry'
}

function commandOf(entry: Entry | null | undefined): Command | null {
  const said = entry?.type === 'command' ? decodeInstruction(entry.data) : null
  return said?.type === 'numbered' ? said.command : null
}

function byKey<T extends { readonly key: string }>(items: readonly T[]): Map<string, T[]> {
  const groups = new Map<string, T[]>()
  for (const item of items) groups.set(item.key, [...(groups.get(item.key) ?? []), item])
  return groups
}

function textOf(item: { readonly value: Uint8Array } | null | undefined): string | null {
  return item ? String(decodeValue(item.value)) : null
}
