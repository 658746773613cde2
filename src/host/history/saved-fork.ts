/**
 * Begins a fork from the state that this browser saved when its history ended (N3). It is for a peer that has lost
 * the others before it got their log. The fork is a snapshot, since the old log belongs to an archived identity.
 */
import type { EndedStore, MergeRecords } from '../../contract/merges.js'
import type { Instruction } from '../../machine/command.js'
import { encodeInstruction } from '../../machine/instruction.js'
import { decodeMachine, encodeMachine, type MachineState } from '../../machine/machine.js'
import { originsSince } from '../../machine/store/origins.js'
import { baseAt, tokensPerSecond } from '../../machine/token-base.js'
import type { Lineage } from '../../storage/storage.js'
import { savedStateOf } from '../carry/ended-store.js'
import { keepTies } from '../carry/ties.js'
import type { HostContext } from '../context.js'
import { raisedTerm } from './raised-base.js'

/**
 * Replaces this peer's log by the saved state, and makes it the only voter. The caller has to store the returned
 * lineage with the core's next write. Null, with nothing changed, if no saved state reaches further than the log.
 */
export function forkSaved(
  context: HostContext,
  records: MergeRecords | undefined,
  randomText: () => string,
): Lineage | null {
  const ended = records && savedStateOf(records.current)
  if (!ended?.state || ended.state.index <= context.raft.lastIndex) return null
  // Otherwise the page would wait a lease for the locks that it has held itself, or that absent pages hold (N12).
  const isGone = (peerId: string): boolean => Boolean(context.reopens || records?.current.archived?.includes(peerId))
  return forkState(context, { ...ended, ...ended.state }, records, randomText, isGone)
}

/**
 * The same for any encoded machine, which the caller may have decoded. One that does not reach further than the log has to fit `raisedTerm`.
 * `isGone`: whether that peer's session ends. `tokenFloor`: the highest token that the replaced log may have granted.
 */
export function forkState(
  { raft, self, now, abilities, mail }: HostContext,
  ended: Pick<EndedStore, 'lineage' | 'ties'> & { readonly data: Uint8Array; readonly machine?: MachineState },
  records: MergeRecords | undefined,
  randomText: () => string,
  isGone: (peerId: string) => boolean,
  tokenFloor = 0,
): Lineage {
  const machine = ended.machine ?? decodeMachine(ended.data, abilities.canApply)
  const { appliedTerm, appliedIndex, clusterTime: time, sessions } = machine
  const index = Math.max(appliedIndex, raft.lastIndex + 1)
  const isRaised = index > appliedIndex
  // `endedStoreOf` adds origins to a machine from before them.
  const exact = machine.version < originsSince ? decodeMachine(ended.data, abilities.canApply) : machine
  const data = isRaised ? encodeMachine({ ...exact, appliedIndex: index }) : ended.data
  const previousTerm = (isRaised && raisedTerm({ term: appliedTerm, index: appliedIndex })) || appliedTerm
  const incarnations = { [self.peerId]: self.incarnation }
  const configuration = { voters: [self.peerId], outgoing: [], learners: [], learnersNext: [], incarnations }
  // One more than the term of a promised vote (M2).
  const term = Math.max(raft.term, appliedTerm) + 2
  // A core that still names a leader takes no snapshot.
  raft.joinFork({ term, index: index + 1 })
  raft.adoptSnapshot({ meta: { term: appliedTerm, index, time, configuration }, data })
  const foundation = { ...raft.fork(term), previousTerm, members: 1 }

  const forkId = randomText()
  const epoch = ended.lineage.epoch + 1
  const seconds = Math.max(Math.floor(baseAt(now.wall) / tokensPerSecond), Math.ceil(tokenFloor / tokensPerSecond))
  const instructions: Instruction[] = [{ type: 'fork', epoch, forkId, seconds, members: 1 }]
  for (const session of sessions.values()) {
    const { peerId, incarnation } = session
    if (isGone(peerId) && !mail?.spares(machine, session)) instructions.push({ type: 'close', peerId, incarnation })
  }
  raft.propose(time, instructions.map(encodeInstruction))
  // The carry finds nothing to do and drops the saved store, but the next merge needs its ties.
  keepTies(new Set(ended.ties), records)
  return { roomId: ended.lineage.roomId, epoch, forkId, foundation }
}
