import type { Command } from '../../machine/command.js'
import { decodeInstruction } from '../../machine/instruction.js'
import { applyEntry, createMachine, encodeMachine, type MachineState } from '../../machine/machine.js'
import type { Applied, Outcome } from '../../machine/outcome.js'
import type { Configuration, Entry } from '../../raft/entry.js'
import { encode } from '../../shared/codec.js'
import { reducerPrefixOf } from '../../shared/reducer-copy.js'
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { coverApplied } from '../branches.js'
import type { SimDisk } from '../doubles/disk.js'
import { hashBytes, hashText } from '../doubles/prng.js'
import type { HostRecord } from '../doubles/worker.js'
import type { World } from '../doubles/world.js'
import { BallotChecker } from './ballots.js'
import { BarrierValuesChecker } from './barrier-values.js'
import { BarrierChecker } from './barriers.js'
import { ChangeBooks, type TrueChange } from './changes.js'
import { ElectionChecker } from './elections.js'
import { FencedKeys } from './fenced-keys.js'
import { doneBy, LockChecker } from './locks.js'
import { QueueChecker } from './queues.js'
import { type PassesFence, StepReader } from './steps.js'
import type { Territory } from './territory.js'

/**
 * Whole machines are compared after this many entries, since encoding one costs as much as fifty entries. A large
 * machine costs more, so it waits one entry for each `bytesPerEntry` of its size.
 */
const compareEvery = { min: 16, max: 256, bytesPerEntry: 2_048 } as const

/** One version of a key, from that index on. */
export interface Version {
  readonly index: number
  /** Null if the key did not exist. */
  readonly revision: number | null
}

/**
 * An entry that any host has applied is committed, and must be the same everywhere. This checker
 * has its own machine, and applies each entry once, when the first host does. All other checkers
 * use it as the truth.
 */
export class LogChecker {
  readonly machine: MachineState = createMachine()
  readonly barriers: BarrierChecker
  readonly locks: LockChecker
  readonly elections: ElectionChecker
  readonly ballots: BallotChecker
  readonly queues: QueueChecker
  readonly changes = new ChangeBooks()
  /** The deletions of absent keys that merges have carried. They are no `changes`, but keep a late peer's key out. */
  readonly absentDeletions: { readonly key: string; readonly revision: number }[] = []
  readonly #barrierValues: BarrierValuesChecker
  readonly #steps = new StepReader()
  readonly #fencedKeys: FencedKeys
  readonly #world: World
  readonly #diskOf: (peerId: string) => SimDisk | null
  readonly #entries: Entry[] = []
  readonly #hashes: number[] = []
  readonly #terms: number[] = []
  readonly #committedIn: number[] = []
  readonly #machines = new Map<number, number>()
  readonly #executed = new Set<string>()
  readonly #versions = new Map<string, Version[]>()
  /** The permits that were held after the last entry, by semaphore. */
  readonly #out = new Map<string, number>()
  /** The number of permits after a grant, by the grant's token. */
  readonly #sizes = new Map<number, number>()
  /** The indexes of the saved states that were forked on the way to this history. They undo a `yield`. */
  #savedAt: readonly number[] = []
  #foundedAt = 0
  /** The next index at which whole machines are compared. */
  #compareAt: number = compareEvery.min
  /** The last one that was applied. */
  #configuration: Configuration | null = null
  #roomId: string | null = null

  constructor(world: World, diskOf: (peerId: string) => SimDisk | null) {
    this.#world = world
    this.#diskOf = diskOf
    this.barriers = new BarrierChecker(world, this.machine)
    this.#barrierValues = new BarrierValuesChecker(world, this.machine)
    this.elections = new ElectionChecker(world)
    this.queues = new QueueChecker(world)
    const passes: PassesFence = (fence, session) =>
      this.locks.passes(fence.name, fence.token) ||
      [this.barriers, this.elections, this.queues].some((checker) => checker.passes(fence, session))
    this.ballots = new BallotChecker(world, passes, this.machine)
    this.locks = new LockChecker(world, this.machine, passes)
    this.#fencedKeys = new FencedKeys(world, this.locks)
  }

  /**
   * A checker for another history that shares the first entries of this one (N3). `saved`: it begins
   * with a saved state, which has these further entries.
   */
  split(upTo: number, saved?: readonly Entry[]): LogChecker {
    const log = new LogChecker(this.#world, this.#diskOf)
    log.#foundedAt = this.#foundedAt
    log.#roomId = this.#roomId
    log.#savedAt = [...this.#savedAt.filter((index) => index <= upTo), ...(saved ? [upTo + saved.length] : [])]
    for (const [i, entry] of [...this.#entries.slice(0, upTo), ...(saved ?? [])].entries()) {
      log.#committedIn.push(this.#committedIn[i] ?? 0)
      log.#note(entry, hashOf(entry))
    }
    return log
  }

  /** The highest index that any host has applied. */
  /** The newest committed configuration, or null before the first one. */
  get configuration(): Configuration | null {
    return this.#configuration
  }

  get lastIndex(): number {
    return this.#hashes.length
  }

  /** The semaphore's size at this grant. Null if this history does not contain the grant. */
  sizeAt(token: number): number | null {
    return this.#sizes.get(token) ?? null
  }

  /** True if this history has granted permits under that token, and they are no longer held. */
  hasEndedPermits(token: number): boolean {
    const semaphores = [...this.machine.semaphores.byName.values()]
    return this.#sizes.has(token) && !semaphores.some(({ held }) => held.some((hold) => hold.token === token))
  }

  entryAt(index: number): Entry | undefined {
    return this.#entries[index - 1]
  }

  termAt(index: number): number | null {
    return this.#terms[index - 1] ?? null
  }

  /**
   * The term of the first host that applied it, at that time. It was committed in this term or
   * earlier.
   */
  committedIn(index: number): number {
    return this.#committedIn[index - 1] ?? 0
  }

  /** Whether this value was written in this history. Each value is written only once. */
  hasWritten(key: string, value: Value): boolean {
    return this.#executed.has(executionOf(key, encodeValue(value)))
  }

  /** Whether the key did not exist after some entry from that index on. */
  hasDeleted(key: string, from: number): boolean {
    return this.versionsOf(key).some(({ index, revision }) => index >= from && revision === null)
  }

  versionsOf(key: string): readonly Version[] {
    return this.#versions.get(key) ?? []
  }

  /** Whether `steal` took it. Its holder may not know yet, which the API allows. */
  wasStolen(name: string, token: number): boolean {
    return this.locks.wasStolen(name, token)
  }

  /**
   * Everything that was granted under that token. If this history does not contain it, only its
   * name.
   */
  territoriesOf(name: string, token: number): readonly Territory[] {
    return this.locks.territoriesOf(name, token)
  }

  applied(record: HostRecord, entry: Entry, machine: MachineState, hosts: readonly HostRecord[]): void {
    const { index } = entry
    const hash = hashOf(entry)
    const known = this.#hashes[index - 1]
    if (known === undefined) {
      if (index !== this.lastIndex + 1) {
        this.#world.convict('gap', `${record.self.peerId} applied ${index} after ${this.lastIndex} anywhere`)
        return
      }
      this.#checkRoom(record)
      this.#checkDurable(record, entry, hosts)
      this.#committedIn.push(record.host.status.term)
      this.#first(entry, hash)
    } else if (known !== hash) {
      const terms = `term ${entry.term}, before it was term ${this.termAt(index)}`
      this.#world.convict('state-machine-safety', `${record.self.peerId} applied another entry at ${index}: ${terms}`)
    }
    this.#compare(record, index, machine)
  }

  /** Compares the whole machine: at the end of a run, and after a snapshot was installed. */
  compareNow(record: HostRecord): void {
    const { machine } = record.host
    if (machine.appliedIndex === this.lastIndex)
      this.#compareWith(record, machine, hashBytes(0, encodeMachine(this.machine)))
  }

  #compare(record: HostRecord, index: number, machine: MachineState): void {
    const expected = this.#machines.get(index)
    if (expected !== undefined) this.#compareWith(record, machine, expected)
  }

  #compareWith(record: HostRecord, machine: MachineState, expected: number): void {
    if (hashBytes(0, encodeMachine(machine)) === expected) return
    this.#world.convict('state-machine-safety', `${record.self.peerId} has another machine at ${machine.appliedIndex}`)
  }

  /** A room is founded once (N1). */
  #checkRoom({ host, self }: HostRecord): void {
    const roomId = host.lineage?.roomId ?? null
    this.#roomId ??= roomId
    if (roomId !== this.#roomId)
      this.#world.convict('one-room', `${self.peerId} is in ${roomId}, others in ${this.#roomId}`)
  }

  /**
   * An applied entry has to be durable at a majority of some host's configuration, since the
   * leader's was one of them. The configuration before the entry counts too: a follower may commit
   * by it (`raft/replication/pair.ts`) and append the next one in the same turn. A log with a later
   * configuration has the entry.
   */
  #checkDurable(record: HostRecord, { index, term }: Entry, hosts: readonly HostRecord[]): void {
    const configurations = new Set<Configuration>([record, ...hosts].map(({ host }) => host.status.configuration))
    if (this.#configuration) configurations.add(this.#configuration)
    const holds = (peerId: string) => {
      const group = this.#diskOf(peerId)?.read().groups.get(0)
      if (!group) return false
      if ((group.snapshot?.meta.index ?? 0) >= index) return true
      return group.entries.some((entry) => entry.index === index && entry.term === term)
    }
    const isMajority = (voters: readonly string[]) => voters.filter(holds).length * 2 > voters.length
    for (const { voters, outgoing } of configurations)
      if (isMajority(voters) && (outgoing.length === 0 || isMajority(outgoing))) return
    this.#world.convict('durability', `entry ${index} of term ${term} was applied and is on no quorum of disks`)
  }

  #first(entry: Entry, hash: number): void {
    const { index, term, time } = entry
    if (index === 1) this.#foundedAt = this.#world.now
    const before = this.machine.clusterTime
    if (term < (this.termAt(index - 1) ?? 0))
      this.#world.convict('terms', `entry ${index} has term ${term}, lower than before`)
    // C1. The founding itself took a moment.
    const age = (this.#world.now - this.#foundedAt) * 1.01 + 50
    if (time < before) this.#world.convict('cluster-time', `entry ${index} goes back from ${before} to ${time}`)
    if (time > age) this.#world.convict('cluster-time', `entry ${index} is of ${time}, and the room is ${age} ms old`)
    this.#note(entry, hash)
  }

  #note(entry: Entry, hash: number): void {
    this.#entries.push(entry)
    if (entry.type === 'configuration') this.#configuration = entry.configuration
    this.#hashes.push(hash)
    this.#terms.push(entry.term)
    const hasEnded = this.machine.successor !== null
    this.#learn(entry, applyEntry(this.machine, entry, Number.MAX_SAFE_INTEGER), hasEnded)
    const { index } = entry
    if (this.#savedAt.includes(index)) this.machine.successor = null
    if (index === this.#compareAt) this.#noteMachine(index)
  }

  #noteMachine(index: number): void {
    const bytes = encodeMachine(this.machine)
    const { min, max, bytesPerEntry } = compareEvery
    this.#machines.set(index, hashBytes(0, bytes))
    this.#compareAt = index + Math.min(max, Math.max(min, Math.floor(bytes.length / bytesPerEntry)))
  }

  #learn(entry: Entry, applied: Applied, hasEnded: boolean): void {
    const { answer, events } = applied
    coverApplied(this.#world.coverage, applied)
    const instruction = entry.type === 'command' ? decodeInstruction(entry.data) : null
    const order: string[] = []
    if (instruction?.type === 'numbered' && instruction.command && answer?.outcome) {
      const { outcome } = answer
      const { command } = instruction
      // Otherwise the answer belongs to an earlier entry.
      if ('revision' in outcome && outcome.revision === entry.index) this.#executedOnce(command, outcome)
      if (outcome.type === 'store.transacted') order.push(...doneBy(command, outcome).map(({ key }) => key))
    }
    for (const event of events) {
      if (event.type === 'store.changed') this.#changed(event.key, entry.index)
    }
    const changes = this.changes.applied(entry.index, this.machine.store.items, order)
    if (instruction?.type === 'numbered' && answer?.outcome?.type === 'store.carried' && answer.outcome.isApplied)
      this.#carried(instruction.command, entry.index, changes)
    const step = this.#steps.read(entry, instruction, applied, changes)
    // These two judge fences, so they come before the checkers whose holds this entry ends. No
    // ballot times out in a history that has ended.
    if (!hasEnded) this.ballots.applied(step)
    this.locks.applied(entry, instruction, applied)
    this.barriers.applied(instruction, applied)
    this.#barrierValues.applied(step)
    this.elections.applied(step)
    if (!hasEnded) this.queues.applied(step, this.machine.version)
    this.#fencedKeys.changed(changes)
    this.#countPermits(entry.index)
  }

  /**
   * More permits than the size may be held only after a semaphore has shrunk, and their number must
   * not grow.
   */
  #countPermits(index: number): void {
    const { byName } = this.machine.semaphores
    for (const { name, size, held } of byName.values()) {
      const out = held.reduce((sum, { count }) => sum + count, 0)
      if (out > Math.max(size, this.#out.get(name) ?? 0))
        this.#world.convict('mutual-exclusion', `${out} of ${size} permits of ${name} are out after entry ${index}`)
      this.#out.set(name, out)
      for (const { token } of held) if (!this.#sizes.has(token)) this.#sizes.set(token, size)
    }
    for (const name of this.#out.keys()) if (!byName.has(name)) this.#out.delete(name)
  }

  /** The users write each value once, so it may be executed only once (S2). */
  #executedOnce(command: Command, outcome: Extract<Outcome, { revision: number }>): void {
    for (const { key, value } of writtenBy(command, outcome)) {
      const text = executionOf(key, value)
      // Each booking of a calendar writes null to the same key, and a reducer writes the same head again.
      if (this.#executed.has(text) && decodeValue(value) !== null && !reducerPrefixOf(key))
        this.#world.convict('at-most-once', `entry ${outcome.revision} wrote ${key} a second time`)
      this.#executed.add(text)
    }
  }

  #carried(command: Command | null, revision: number, changes: readonly TrueChange[]): void {
    if (command?.type !== 'store.carry') return
    const changed = new Set(changes.map(({ key }) => key))
    for (const { key, value } of command.changes)
      if (value === null && !changed.has(key)) this.absentDeletions.push({ key, revision })
  }

  #changed(key: string, index: number): void {
    const versions = this.#versions.get(key) ?? []
    this.#versions.set(key, versions)
    versions.push({ index, revision: this.machine.store.items.get(key)?.revision ?? null })
  }
}

function executionOf(key: string, value: Uint8Array): string {
  return `${key} ${hashBytes(1, value)} ${hashBytes(2, value)}`
}

/** The values that the command has written, if any. */
function writtenBy(command: Command, outcome: Outcome): { readonly key: string; readonly value: Uint8Array }[] {
  switch (command.type) {
    case 'store.set':
      return [command]
    case 'store.compareAndSet':
      return outcome.type === 'store.compared' && outcome.swapped ? [{ key: command.key, value: command.next }] : []
    case 'store.transact':
      return doneBy(command, outcome).flatMap((operation) => (operation.type === 'set' ? [operation] : []))
    default:
      return []
  }
}

export function hashOf(entry: Entry): number {
  const { term, time, type } = entry
  const hash = hashText(0x811c9dc5, `${term} ${time} ${type}`)
  if (entry.type === 'command') return hashBytes(hash, entry.data)
  // Canonical bytes, so that the order of keys makes no difference.
  return entry.type === 'configuration' ? hashBytes(hash, encode(entry.configuration)) : hash
}
