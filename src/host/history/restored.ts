/** Turns a log from a backup into a fork (N3), so that its peer never votes again in the history that went on (F2). */
import { encodeInstruction } from '../../machine/instruction.js'
import { applyEntry, createMachine, decodeMachine, encodeMachine, type MachineState } from '../../machine/machine.js'
import { originsSince } from '../../machine/store/origins.js'
import { baseAt, tokenBaseMax, tokensMargin, tokensPerSecond } from '../../machine/token-base.js'
import { type Incarnation, noEntry, type PeerId } from '../../raft/entry.js'
import type { StoredGroup, StoredState, WriteBatch } from '../../storage/storage.js'

/**
 * How far a restored room's tokens run ahead of the clock: 136 minutes. That is more than a `recover()` during the
 * outage has added (T1).
 */
const tokensAhead = 2 * tokensMargin

/** The rank of a restore changes once in this time, seconds. A founding is a whole second, so a finer one would not fit. */
const rankEvery = 2

/** The time from `wall` until a restore outranks all restores up to `wall`, ms. */
export function untilNextRank(wall: number): number {
  const step = rankEvery * 1_000
  return Math.ceil(wall / step) * step + 1 - wall
}

/** The peer that goes on with the log. */
export interface Heir {
  readonly peerId: PeerId
  readonly incarnation: Incarnation
  /** When the log was last opened before the backup, ms since 1970. */
  readonly lastUsed: number
}

/**
 * A fork with `heir` as its only voter. It is a snapshot, since no entry can change a history's place among others.
 * `wall` is ms since 1970. Null for an empty log.
 */
export function forkOf(stored: StoredState, heir: Heir, forkId: string, wall: number): WriteBatch | null {
  const group = stored.groups.get(0)
  const last = group?.entries.at(-1) ?? group?.snapshot?.meta
  if (!stored.lineage || !group || !last) return null

  const { peerId, incarnation } = heir
  const epoch = stored.lineage.epoch + 1
  // One more than the term of a promised vote (M2).
  const first = { term: group.hardState.term + 2, index: last.index + 1 }
  const incarnations = { [peerId]: incarnation }
  const configuration = { voters: [peerId], outgoing: [], learners: [], learnersNext: [], incarnations }
  const machine = machineOf(group)
  const tokenBase = tokenBaseAfter(machine, heir, wall)
  const end = { term: first.term, index: first.index + 1, time: last.time }
  const data = encodeInstruction({ type: 'fork', epoch, forkId, seconds: 0, members: 1 })
  applyEntry(machine, { ...first, time: last.time, type: 'configuration', configuration })
  applyEntry(machine, { ...end, type: 'command', data })
  machine.tokenBase = tokenBase
  rankAsRestored(machine, wall)

  const installed = { meta: { ...end, configuration }, data: encodeMachine(machine) }
  const hardState = { term: first.term, votedFor: peerId, promisedTo: null, commitIndex: end.index }
  const foundation = { ...first, previousTerm: last.term, members: 1 }
  return {
    lineage: { roomId: stored.lineage.roomId, epoch, forkId, foundation },
    groups: [{ group: 0, hardState, installed, entries: [] }],
  }
}

/** The machine after the whole log, committed or not. */
function machineOf({ snapshot, entries }: StoredGroup): MachineState {
  const machine = snapshot ? decodeMachine(snapshot.data) : createMachine()
  for (const entry of entries) if (entry.index > machine.appliedIndex) applyEntry(machine, entry)
  return machine
}

/** The base grows with `wall`, so that it is also above the tokens of an earlier restore of this backup (T1). */
function tokenBaseAfter({ tokenBase }: MachineState, { lastUsed }: Heir, wall: number): number {
  const byClock = baseAt(wall) + tokensAhead
  if (tokenBase <= byClock) return byClock
  // A leader's clock was wrong, or the room has forked several times.
  return Math.min(tokenBaseMax, tokenBase + tokensAhead + baseAt(wall - lastUsed))
}

/**
 * Peers of all releases first ask which of two histories has had a command, and then which is older (`compareHistories`).
 * So an unused restore ends for browsers that have worked on. After its first command it ends each history from before it.
 */
function rankAsRestored(machine: MachineState, wall: number): void {
  // An older machine derives the dots of its keys from the last command (N4).
  if (machine.version >= originsSince) machine.lastCommand = noEntry
  // A time before 2010, and so before each real founding. A later restore gets an earlier one.
  const mirrored = Math.floor((tokenBaseMax - baseAt(wall)) / tokensPerSecond / rankEvery)
  machine.foundedAt = Math.max(0, Math.min(machine.foundedAt - 1, mirrored))
}
