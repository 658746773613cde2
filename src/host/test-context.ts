/**
 * A `HostContext` for the tests of a host's parts. The machine is real, with a log written by the
 * test. Everything else is a double.
 */

import type { HostEvent } from '../contract/messages.js'
import type { Instruction } from '../machine/command.js'
import { decodeInstruction } from '../machine/instruction.js'
import type { MachineState } from '../machine/machine.js'
import type { Applied } from '../machine/outcome.js'
import { Script } from '../machine/test-script.js'
import { type Configuration, emptyConfiguration, type Incarnation, type PeerId } from '../raft/entry.js'
import type { RaftTiming } from '../raft/options.js'
import type { Raft } from '../raft/raft.js'
import type { Role } from '../raft/ready.js'
import { encode } from '../shared/codec.js'
import type { HostContext } from './context.js'
import type { HistoryClaim } from './history/compare.js'
import { type Abilities, productAbilities } from './wire/abilities.js'
import type { Item } from './wire/frame.js'
import type { Peer, Peers, Self, Stranger } from './wire/peers.js'

/** What the parts use of the core. */
export interface TestRaft {
  role: Role
  term: number
  leader: PeerId | null
  commitIndex: number
  currentRound: number
  confirmedRound: number
  committedInTerm: boolean
  configuration: Configuration
  promisedVote: { readonly to: PeerId; readonly term: number } | null
  reads: number[]
  lastIndex: number
  /** True for a leader that hears a quorum. */
  hasQuorum: boolean
  /** The members that a leader hears. */
  members: PeerId[]
  /** The times that the core was given, the last ones last. */
  retimed: RaftTiming[]
  read(id: number): void
  retime(timing: RaftTiming): void
  laggardsWhenIdle(): PeerId[]
  entryTerm(index: number): number | null
  status(): { readonly progress: readonly { readonly peerId: PeerId }[] }
  revokePromise(): void
}

export class TestContext implements HostContext {
  readonly self: Self = { peerId: 'me', incarnation: { counter: 1, nonce: 'nonce 1' }, browserId: 'b', resident: false }
  abilities: Abilities = productAbilities
  readonly script: Script
  readonly core: TestRaft = {
    role: 'follower',
    term: 1,
    leader: 'ann',
    commitIndex: 0,
    currentRound: 0,
    confirmedRound: 0,
    committedInTerm: true,
    configuration: emptyConfiguration,
    promisedVote: null,
    reads: [],
    lastIndex: 0,
    hasQuorum: false,
    members: [],
    retimed: [],
    read(id) {
      this.reads.push(id)
    },
    retime(timing) {
      this.retimed.push(timing)
    },
    laggardsWhenIdle: () => [],
    entryTerm: (index) => this.script.entries[index - 1]?.term ?? null,
    status() {
      return { progress: this.members.map((peerId) => ({ peerId })) }
    },
    revokePromise() {
      this.promisedVote = null
    },
  }
  /** Peers of other histories. */
  readonly strangers: Stranger[] = []
  readonly claims: { readonly to: PeerId; readonly claim: HistoryClaim }[] = []
  /** The incarnations of the peers that are linked. */
  readonly linked = new Map<PeerId, Incarnation>()
  readonly emitted: HostEvent[] = []
  readonly sent: { readonly to: PeerId; readonly item: Item }[] = []
  /** The submitted instructions, one array for each call. */
  readonly submitted: Instruction[][] = []
  /** How many bytes wait on each link. */
  buffered = 0
  /** False if there is no leader that accepts instructions. */
  accepts = true
  now = { monotonic: 1_000, wall: 5_000_000 }
  clusterTime = 0
  isCalm = false
  patience = 300
  readonly raft = this.core as unknown as Raft
  readonly peers = {
    peer: (peerId: PeerId) => {
      const incarnation = this.linked.get(peerId)
      return incarnation
        ? { peerId, incarnation, browserId: 'b', founded: true, joined: true, resident: false, canApply: 1 }
        : null
    },
    all: () => [...this.linked.keys()].flatMap((peerId) => this.peers.peer(peerId) ?? []),
    isReachable: (peerId: PeerId) => this.linked.has(peerId),
    buffered: () => this.buffered,
    isTransferring: () => false,
    link: (peerId: PeerId) => (this.linked.has(peerId) ? { kind: 'webrtc' } : null),
    linksTo: (peerId: PeerId) => (this.linked.has(peerId) ? [{ link: { kind: 'webrtc' }, isSilent: false }] : []),
    strangers: () => this.strangers,
    sendToStranger: (to: PeerId, { claim }: { readonly claim: HistoryClaim }) => this.claims.push({ to, claim }),
    frameFor: (peer: Peer, items: readonly Item[]) => encode([peer.peerId, items]),
  } as unknown as Peers

  /** `script`: the log of an existing room. Default: a room that was just founded. */
  constructor(script: Script | null = null) {
    this.script = script ?? new Script()
    if (!script) this.script.found()
  }

  get machine(): MachineState {
    return this.script.state
  }

  /** Advances both clocks, by the same time unless `wallMs` is given. */
  wait(ms: number, wallMs = ms): void {
    this.now = { monotonic: this.now.monotonic + ms, wall: this.now.wall + wallMs }
  }

  emit(event: HostEvent): void {
    this.emitted.push(event)
  }

  readonly send = (to: PeerId, item: Item): void => {
    this.sent.push({ to, item })
  }

  submit(instructions: readonly Uint8Array[]): boolean {
    if (!this.accepts) return false
    this.submitted.push(
      instructions.map((bytes) => {
        const instruction = decodeInstruction(bytes)
        if (!instruction) throw new Error('the host submitted a malformed instruction')
        return instruction
      }),
    )
    return true
  }

  /** Returns the instructions that were submitted since the last call. */
  taken(): Instruction[] {
    return this.submitted.splice(0).flat()
  }

  /** Appends and applies the instructions that were submitted since the last call. */
  commit(tell: (applied: Applied) => void): void {
    for (const instruction of this.taken()) tell(this.script.apply(instruction))
  }
}
