import type { Entry } from '../raft/entry.js'
import { assert, unreachable } from '../shared/assert.js'
import type { Instruction } from './command.js'
import { counter } from './counter/counter.js'
import { fireDue } from './deadlines.js'
import { decodeInstruction } from './instruction.js'
import type { Applied } from './outcome.js'
import { followStore, holdsFence, waitsOutside } from './registry.js'
import { close, expire, numbered, open } from './session/apply.js'
import type { Context, MachineState } from './state.js'
import { beginOrigins, originsSince } from './store/origins.js'
import { raiseTokenBase, tokensMargin, tokensPerSecond } from './token-base.js'
import { machineVersion, NewerMachineError, versionAsked } from './version.js'

export { createMachine } from './create.js'
export { decodeMachine, encodeMachine } from './snapshot.js'
export type { MachineState } from './state.js'

/**
 * Applies the next committed entry and returns what it changed. Deterministic: the same entries in
 * the same order give the same state and the same answers on every peer. Bytes that are not an
 * instruction change only the index and the time. Throws `NewerMachineError`, before anything has
 * changed, for an entry that raises the machine above version `canApply` (F5).
 *
 * A caller that has called `decodeInstruction` on the entry may pass the result as `instruction`.
 * The machine keeps parts of it, so it must not be used again.
 */
export function applyEntry(
  state: MachineState,
  entry: Entry,
  canApply: number = machineVersion,
  instruction: Instruction | null = entry.type === 'command' ? decodeInstruction(entry.data) : null,
): Applied {
  assert(
    entry.index === state.appliedIndex + 1,
    `entries are applied in order: expected index ${state.appliedIndex + 1}, got ${entry.index}`,
  )
  if (instruction?.type === 'raise' && instruction.version > canApply)
    throw new NewerMachineError(instruction.version, canApply)
  state.appliedIndex = entry.index
  state.appliedTerm = entry.term
  advanceTime(state, entry.time)
  const context: Context = {
    state,
    index: entry.index,
    term: entry.term,
    events: [],
    lateEvents: new Map(),
    lockEvents: [],
    grants: 0,
    waitsOutside,
    holdsFence,
  }
  // This history has ended (N2, N3). Hosts tell the callers that still wait that no answer will
  // come.
  if (state.successor) return { events: [] }
  // A key that a deadline writes in this entry belongs to the fork already (N4).
  if (instruction?.type === 'fork') addBranch(state, instruction)
  // Deadlines come first, whatever the entry is, so nothing is granted while a hold that is over
  // still exists (C1, T1).
  fireDue(context)
  followStore(context)
  const said = instruction ? applyInstruction(context, instruction) : {}
  followStore(context)
  const { events, lateEvents, lockEvents } = context
  return { ...said, events: [...events, ...lateEvents.values()], ...(lockEvents.length > 0 && { lockEvents }) }
}

/** Cluster time never goes back, and is in whole milliseconds (C1). */
function advanceTime(state: MachineState, time: number): void {
  const whole = Math.floor(time)
  if (Number.isSafeInteger(whole) && whole > state.clusterTime) state.clusterTime = whole
}

function applyInstruction(context: Context, instruction: Instruction): Omit<Applied, 'events'> {
  switch (instruction.type) {
    case 'found':
      found(context.state, instruction)
      return {}
    case 'fork':
      fork(context, instruction)
      return {}
    case 'yield':
      endHistory(context.state, instruction)
      return {}
    case 'open': {
      // Older code cannot decode an `open` with a user, and ignores it (F5).
      if (versionAsked(instruction) > context.state.version) return {}
      raiseTokens(context, instruction.tokenFloor)
      const opened = open(context, instruction)
      return opened ? { opened } : {}
    }
    case 'numbered': {
      const answer = numbered(context, instruction)
      return answer ? { answer } : {}
    }
    case 'close':
      close(context, instruction)
      return {}
    case 'expire':
      expire(context, instruction)
      return {}
    case 'tick':
      // The entry has had its effect already: its time triggered the deadlines above (C1).
      return {}
    case 'raise':
      if (context.state.version < originsSince && instruction.version >= originsSince)
        beginOrigins(context.state, counter.in(context.state).keys())
      // The version never goes back. A raise that was proposed twice counts once.
      context.state.version = Math.max(context.state.version, instruction.version)
      return {}
    default:
      return unreachable(instruction)
  }
}

/** A room is founded once (N1). A second founding in the same log can only be a stray retry. */
function found(state: MachineState, { roomId, tokenBase, settings }: Extract<Instruction, { type: 'found' }>): void {
  if (state.roomId !== null) return
  state.roomId = roomId
  state.tokenBase = tokenBase
  state.settings = settings
  state.foundedAt = Math.floor(tokenBase / tokensPerSecond)
}

/** At most one of two histories that meet ends (N2, N3). */
function endHistory(state: MachineState, { to, lastCommand }: Extract<Instruction, { type: 'yield' }>): void {
  if (lastCommand === null || lastCommand === state.lastCommand.index) state.successor ??= to
}

function addBranch(state: MachineState, { forkId, members = 1 }: Extract<Instruction, { type: 'fork' }>): void {
  state.branches = [...state.branches, { forkId, members, lastCommand: state.lastCommand }]
}

/**
 * Raises the tokens above all that are known, and above those that the abandoned history may have
 * given since (T1).
 */
function fork({ state, index }: Context, { seconds }: Extract<Instruction, { type: 'fork' }>): void {
  raiseTokenBase(state, Math.max(seconds * tokensPerSecond, state.tokenBase + index + tokensMargin))
}

/**
 * A peer has come over from a history that ended, or the leader's clock has moved on. The base rises
 * to the floor plus the margin, unless the tokens are above that (T1, N2).
 */
function raiseTokens({ state, index }: Context, floor: number): void {
  if (floor > 0 && floor + tokensMargin >= state.tokenBase + index) raiseTokenBase(state, floor + tokensMargin)
}
