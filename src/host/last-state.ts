/**
 * A keeper without a quorum gives what it has applied to visitors, so that they can read it (M7).
 * All of it is committed, so it is as good as a leader's snapshot.
 */
import { frameBytesMax } from '../network/link.js'
import { isVoter } from '../raft/configuration.js'
import type { Snapshot } from '../raft/message.js'
import type { Raft } from '../raft/raft.js'
import { isKeeperId } from '../shared/keeper.js'
import type { OwnHistory } from './history/history.js'
import type { StateMachine } from './log/state-machine.js'
import type { HostOptions } from './options.js'
import type { Peer, Peers } from './wire/peers.js'

/** The largest state that is sent, bytes. The rest of a frame is for its head and the configuration. */
const stateBytesMax = frameBytesMax - 256 * 1024

export interface LastStateParts {
  readonly options: Pick<HostOptions, 'self'>
  readonly raft: Pick<Raft, 'adoptSnapshot' | 'configuration' | 'hasQuorum'>
  readonly stateMachine: Pick<StateMachine, 'machine' | 'snapshot'>
  readonly peers: Pick<Peers, 'send'>
  readonly history: Pick<OwnHistory, 'isBetweenHistories'>
}

export class LastState {
  readonly #parts: LastStateParts
  /** The applied index that each linked peer has got. */
  readonly #sent = new Map<string, number>()

  constructor(parts: LastStateParts) {
    this.#parts = parts
  }

  /** That peer has asked to be admitted. A voter gets nothing, since it may bring the quorum back. */
  asked({ peerId }: Peer): void {
    const { options, raft, peers, stateMachine, history } = this.#parts
    const { machine } = stateMachine
    if (!isKeeperId(options.self.browserId) || raft.hasQuorum || history.isBetweenHistories) return
    if (machine.roomId === null || isVoter(raft.configuration, peerId)) return
    if (this.#sent.get(peerId) === machine.appliedIndex) return
    this.#sent.set(peerId, machine.appliedIndex)
    const snapshot = stateMachine.snapshot()
    if (snapshot.data.length <= stateBytesMax) peers.send(peerId, { type: 'lastState', ...snapshot }, 'bulk')
  }

  /** A link to that peer has come or gone, so what was sent may be lost. */
  forget(peerId: string): void {
    this.#sent.delete(peerId)
  }

  received({ browserId }: Peer, { meta, data }: Snapshot): void {
    const { raft, history } = this.#parts
    if (isKeeperId(browserId) && !history.isBetweenHistories) raft.adoptSnapshot({ meta, data })
  }
}
