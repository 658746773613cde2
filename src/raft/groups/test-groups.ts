/**
 * Helpers for the tests of `RaftGroups`: processes with many cores each, joined by ordered
 * channels. Writes are durable at once, unless the test finishes them itself.
 */

import type { Entry, PeerId } from '../entry.js'
import type { Restored } from '../log/log.js'
import type { Message, Snapshot } from '../message.js'
import type { RaftOptions } from '../options.js'
import type { ReadState, Write } from '../ready.js'
import { dataOf, isDataOf, log, snapshotAt, timing, written } from '../test-cluster.js'
import { RaftGroups } from './groups.js'
import type { GroupId, PeerMessage, RaftGroupsOptions } from './types.js'

/** A message between two processes. */
export type Letter =
  { readonly id: GroupId; readonly message: Message } | { readonly id: null; readonly message: PeerMessage }

interface Queued {
  readonly id: GroupId
  readonly sequence: number
  readonly write: Write | null
  readonly messages: readonly Message[]
}

export interface ProcessesOptions {
  readonly peers: readonly PeerId[]
  readonly groups: number
  readonly learners?: readonly PeerId[]
  readonly seed?: number
  readonly options?: Partial<RaftGroupsOptions>
  readonly raft?: Partial<RaftOptions>
  /** A write becomes durable only with `finishWrite`. */
  readonly isDiskSlow?: boolean
}

export class Process {
  groups: RaftGroups
  epoch = 1
  isUp = true
  readonly disks = new Map<GroupId, Restored>()
  readonly reads: (ReadState & { readonly group: GroupId })[] = []
  queue: Queued[] = []
  /** Number of snapshots, in all lives and groups. */
  installed = 0

  readonly peerId: PeerId
  readonly all: Processes

  constructor(peerId: PeerId, all: Processes) {
    this.peerId = peerId
    this.all = all
    const { peers, learners = [], groups } = all.options
    const voters = peers.filter((id) => !learners.includes(id))
    for (let id = 1; id <= groups; id++) {
      this.disks.set(id, {
        hardState: { term: 1, votedFor: null, promisedTo: null, commitIndex: 0 },
        snapshot: null,
        entries: log(voters, [1], learners),
      })
    }
    this.groups = this.boot()
  }

  boot(): RaftGroups {
    const { seed = 1, options, raft } = this.all.options
    const groups = new RaftGroups({ ...timing, ...options, peerId: this.peerId, epoch: this.epoch })
    for (const [id, restored] of this.disks)
      groups.add(id, { ...raft, seed: seed * 7919 + this.epoch * 977 + id, restored })
    return groups
  }

  /** Restarts the process. It loses its memory but not its disk. */
  restart(): void {
    this.epoch++
    this.reads.length = 0
    this.isUp = true
    this.queue = []
    this.groups = this.boot()
  }

  leads(): GroupId[] {
    return [...this.disks.keys()].filter((id) => this.groups.view(id)?.role === 'leader')
  }

  quiet(): GroupId[] {
    return [...this.disks.keys()].filter((id) => this.groups.status(id).quiet)
  }

  pump(): boolean {
    const ids = this.groups.readyGroups()
    for (const id of ids) this.#perform(id)
    for (const message of this.groups.takeBeats()) this.all.send({ id: null, message })
    return ids.length > 0
  }

  #perform(id: GroupId): void {
    const { groups, all } = this
    const { sequence, messages, write, messagesAfterWrite, committed, reads } = groups.ready(id)
    for (const message of messages) all.send({ id, message })
    this.queue.push({ id, sequence, write, messages: messagesAfterWrite })
    if (write?.snapshot) this.#install(write.snapshot)
    for (const entry of committed) all.onApplied?.(this, id, entry)
    const last = committed.at(-1)
    if (last !== undefined) groups.applied(id, last.index)
    for (const read of reads) this.reads.push({ ...read, group: id })
    while (this.queue.length > 0 && !(all.options.isDiskSlow && this.queue[0]?.write)) this.finishWrite()
  }

  #install({ meta, data }: Snapshot): void {
    if (!isDataOf(meta, data)) throw new Error(`${this.peerId} installs a snapshot that was never sent: ${meta.index}`)
    this.installed++
  }

  /**
   * Makes a snapshot of all applied entries if they are durable, and keeps the last `keep` of them
   * in the log.
   */
  compact(id: GroupId, keep: number): void {
    const { groups, disks } = this
    const disk = disks.get(id)
    const { appliedIndex: index, stableIndex, configurationIndex, configuration, firstIndex } = groups.status(id)
    const term = groups.view(id)?.entryTerm(index) ?? null
    if (disk === undefined || term === null || index > stableIndex || index <= (disk.snapshot?.meta.index ?? 0)) return
    if (configurationIndex > index || this.queue.some((one) => one.id === id)) return
    const snapshot = snapshotAt({ term, index }, configuration, 0, dataOf({ term, index }, this.epoch % 3))
    const keepFrom = Math.max(firstIndex, index + 1 - keep)
    groups.compact(id, snapshot, keepFrom)
    disks.set(id, { ...disk, snapshot, entries: disk.entries.filter((entry) => entry.index >= keepFrom) })
  }

  finishWrite(): void {
    const done = this.queue.shift()
    if (done === undefined) return
    const { id, sequence, write, messages } = done
    const disk = this.disks.get(id)
    if (write !== null && disk !== undefined) this.disks.set(id, written(disk, write))
    this.groups.persisted(id, sequence)
    for (const message of messages) this.all.send({ id, message })
  }
}

export class Processes {
  readonly all = new Map<PeerId, Process>()
  letters: Letter[] = []
  /** All letters since the test last emptied this list, including lost ones. */
  sent: Letter[] = []
  /** Returns false to lose a letter when it is sent. */
  filter: (letter: Letter) => boolean = () => true
  onApplied: ((process: Process, id: GroupId, entry: Entry) => void) | null = null

  readonly options: ProcessesOptions

  constructor(options: ProcessesOptions) {
    this.options = options
    for (const peerId of options.peers) this.all.set(peerId, new Process(peerId, this))
  }

  at(peerId: PeerId): Process {
    const process = this.all.get(peerId)
    if (process === undefined) throw new Error(`no process ${peerId}`)
    return process
  }

  /** The running processes. */
  get up(): Process[] {
    return [...this.all.values()].filter(({ isUp }) => isUp)
  }

  send(letter: Letter): void {
    this.sent.push(letter)
    if (this.filter(letter)) this.letters.push(letter)
  }

  deliver({ id, message }: Letter): void {
    const process = this.all.get(message.to)
    if (!process?.isUp) return
    if (id === null) process.groups.receive(message)
    else process.groups.step(id, message)
  }

  /** Sends all messages without delivering them. */
  pumpAll(): void {
    for (const process of this.up) while (process.pump());
  }

  stabilize(): void {
    for (let round = 0; round < 10_000; round++) {
      let isBusy = false
      for (const process of this.up) {
        isBusy = process.pump() || isBusy
        while (process.queue.length > 0) process.finishWrite()
      }
      const { letters } = this
      if (letters.length === 0 && !isBusy) return
      this.letters = []
      for (const letter of letters) this.deliver(letter)
    }
    throw new Error('the processes never come to rest')
  }

  run(ticks: number, step = 5): void {
    for (let passed = 0; passed < ticks; passed += step) {
      for (const process of this.up) process.groups.tick(step)
      this.stabilize()
    }
  }

  /** Runs until the condition holds. Returns the ticks that this took. */
  until(isTrue: () => boolean, patience = 5000): number {
    for (let passed = 0; passed <= patience; passed += 5) {
      if (isTrue()) return passed
      this.run(5)
    }
    throw new Error(`not true within ${patience} ticks`)
  }

  /** Makes that process the leader of that group. */
  lead(peerId: PeerId, id: GroupId): void {
    this.at(peerId).groups.use(id, (raft) => raft.campaign())
    this.stabilize()
  }

  isAllQuiet(): boolean {
    return this.up.every((process) => process.quiet().length === process.disks.size)
  }

  leaderOf(id: GroupId): PeerId | null {
    const leaders = this.up.filter(({ groups }) => groups.view(id)?.role === 'leader')
    const term = Math.max(...leaders.map(({ groups }) => groups.view(id)?.term ?? 0))
    return leaders.find(({ groups }) => groups.view(id)?.term === term)?.peerId ?? null
  }

  /** Loses all messages from the processes `from` to the processes `to`. */
  cut(from: readonly PeerId[], to: readonly PeerId[]): void {
    const { filter } = this
    this.filter = (letter) => filter(letter) && !(from.includes(letter.message.from) && to.includes(letter.message.to))
  }

  heal(): void {
    this.filter = () => true
  }
}
