import type { EntryId, Incarnation, PeerId } from '../raft/entry.js'
import type { Branch, Limits, RoomSettings, SessionId, Successor } from './command.js'
import type { LocksState } from './lock/state.js'
import type { LockEvent, MachineEvent, Outcome } from './outcome.js'
import type { SemaphoresState } from './semaphore/state.js'
import { defaultSettings } from './settings.js'
import type { FenceCheck } from './store/command.js'
import type { StoreState } from './store/state.js'
import type { Wait } from './waiting/graph.js'

/**
 * Everything that the room has agreed on. Only `applyEntry` changes it. Do not write to byte arrays
 * in it.
 */
export interface MachineState {
  /** Decides what entries mean. Only an entry raises it (F5). */
  version: number
  /** The room's time, ms. Never goes back (C1). */
  clusterTime: number
  appliedIndex: number
  appliedTerm: number
  /** Null until the room is founded. */
  roomId: string | null
  /** Base of the fencing tokens (T1). */
  tokenBase: number
  settings: RoomSettings | null
  /** Wall time of the founding in seconds; 0 until then. */
  foundedAt: number
  /** The last command of a session that was applied. */
  lastCommand: EntryId
  /** The forks between the founding and this history, one for each epoch (N3). */
  branches: readonly Branch[]
  /** The history that the room continues with; null unless this one has ended. */
  successor: Successor | null
  /** The living sessions, by id. */
  readonly sessions: Map<SessionId, Session>
  /** The newest life with which each peer opened a session, in the order of the last `open`. */
  readonly peers: Map<PeerId, PeerRecord>
  readonly locks: LocksState
  readonly store: StoreState
  readonly semaphores: SemaphoresState
  /** The state of each primitive that uses `define.ts`, by name. */
  readonly parts: Map<string, unknown>
}

export interface Session {
  /** The index of the `open` entry (S1). */
  readonly id: SessionId
  readonly peerId: PeerId
  readonly incarnation: Incarnation
  readonly attempt: number
  readonly browserId: string
  /** Absent if the page named no user. Read it with `userOf`. */
  readonly user?: string
  /** The peer's declared state, encoded, or null. */
  readonly state: Uint8Array | null
  /** The number of the last command that was applied. */
  lastNumber: number
  /**
   * The client has confirmed the answers up to here, and they are forgotten. At most `lastNumber`.
   */
  answered: number
  /** The answers to the commands from `answered + 1` to `lastNumber`, in this order (S2). */
  readonly answers: Map<number, Outcome>
}

/** Kept after the session has ended, so that a late `open` of an older life is refused (S1). */
export interface PeerRecord {
  readonly incarnation: Incarnation
  readonly attempt: number
  /** The session that this life and attempt opened. It may have ended. */
  readonly session: SessionId
}

/** The session that sent a command, and the command's number. */
export interface Caller {
  readonly session: SessionId
  readonly number: number
}

/** What the functions that apply an entry share. */
export interface Context {
  readonly state: MachineState
  readonly index: number
  readonly term: number
  readonly events: MachineEvent[]
  /** Events that are reported once for each subject, after all others. The key is the subject. */
  readonly lateEvents: Map<string, MachineEvent>
  /** For pages that observe locks. */
  readonly lockEvents: LockEvent[]
  /** How many locks this entry has granted so far. */
  grants: number
  /** The requests that wait in all primitives but the one with this prefix. */
  readonly waitsOutside: (state: MachineState, prefix: string) => Wait[]
  /** Whether the session holds something other than a lock under this name and token (T2). */
  readonly holdsFence: (state: MachineState, fence: FenceCheck, session: SessionId) => boolean
}

export function settingsOf(state: MachineState): RoomSettings {
  return state.settings ?? defaultSettings
}

/** The refusal of a command that exceeds a limit. `limit`: the name that the public error shows. */
export function limitExceeded(
  limit: keyof Limits | (string & {}),
  value: number,
  message: string,
): Extract<Outcome, { type: 'failed' }> {
  return { type: 'failed', failure: { code: 'limit-exceeded', message, details: { limit, value } } }
}

/** The user of a session: the one that its page named, or else its browser. Empty once the session has ended. */
export function userOf({ sessions }: Pick<MachineState, 'sessions'>, session: SessionId): string {
  const found = sessions.get(session)
  return found?.user ?? found?.browserId ?? ''
}
