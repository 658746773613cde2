/** A `TabPeer` in the thread of its page, behind the same port as in a browser. */

import { relaysOf, WorkerLinks } from '../bridge/worker-links.js'
import { WorkerServerRelay } from '../bridge/worker-server-relay.js'
import type { LinksPort } from '../client/page/network/network-platform.js'
import type { PeerPort } from '../client/page/platform.js'
import type { HostEvent, Notice, Reply } from '../contract/messages.js'
import type {
  BeginRequest,
  Claimed,
  ClaimRequest,
  Handover,
  HostPort,
  RegistrarApi,
  ServerRelayMessage,
  WorkerMessage,
} from '../contract/protocol.js'
import type { VariablesNotice } from '../contract/variables.js'
import { withOwnTerm } from '../host/history/keeper-term.js'
import { Host } from '../host/host.js'
import { lateCode } from '../host/late-code.js'
import type { HostOptions } from '../host/options.js'
import { KeeperRest } from '../host/timing/keeper-rest.js'
import { Variables } from '../host/variables/variables.js'
import { foundingVersion, productAbilities } from '../host/wire/abilities.js'
import { DataChannelNetwork } from '../network/data-channel.js'
import { patienceMs, residentPatienceMs } from '../network/peer-relay.js'
import { relayCode } from '../network/peer-relay-code.js'
import type { Failure } from '../shared/failure.js'
import { keeperIdOf } from '../shared/keeper.js'
import { Late } from '../shared/late.js'
import { randomText } from '../storage/new-identity.js'
import { claimIdentity } from '../tabs/identity.js'
import type { HostWiring, TabStorage, VariablesCode } from '../tabs/platform.js'
import { TabPeer } from '../tabs/tab-peer.js'
import { LocalLocks } from './locks.js'
import type { Place } from './place.js'
import { Tasks } from './tasks.js'
import { watchStorage } from './watched-storage.js'

/** Each message passes in a task of its own, so that neither side is called within its own call. */
export class NodeWorker implements PeerPort, LinksPort {
  onended: LinksPort['onended'] = null
  onpacket: LinksPort['onpacket'] = null
  onvariables: PeerPort['onvariables'] = null
  /** After `close`: resolves when the last writes have ended. */
  closed: Promise<void> = Promise.resolve()
  /** Set for a keeper: waits until its disk has all that its host has applied, as `whenCommitStored` does. */
  whenStored: (() => Promise<void>) | undefined
  readonly #place: Place
  readonly #keeper: Pick<HostOptions, 'onlyKeepers' | 'outdated'> | undefined
  readonly #report: (error: unknown) => void
  readonly #tasks = new Tasks()
  readonly #locks = new LocalLocks()
  readonly #links = new WorkerLinks()
  readonly #hosts = new Set<Host>()
  readonly #channels: DataChannelNetwork
  readonly #serverRelay: WorkerServerRelay
  readonly #peer: TabPeer
  #onevent: PeerPort['onevent'] = null
  /** Events that came before there was a listener. */
  readonly #early: HostEvent[] = []
  #loss: { readonly failure: Failure | null } | null = null
  #onlost: (failure: Failure | null) => void = () => {}

  /** Closes `place` when it ends. `report` gets the errors of background work. */
  constructor(
    place: Place,
    hasWebRtc: boolean,
    report: (error: unknown) => void,
    keeper?: Pick<HostOptions, 'onlyKeepers' | 'outdated'>,
  ) {
    const post = (message: WorkerMessage): void => this.#tasks.soon(() => this.#receive(message))
    this.#place = place
    this.#report = (error) => this.#tasks.isOver || report(error)
    this.#keeper = keeper
    // A visitor waits for its keeper, so that link begins at the server and becomes direct later.
    this.#serverRelay = new WorkerServerRelay(post, !hasWebRtc || keeper !== undefined)
    this.#channels = new DataChannelNetwork({
      timers: this.#tasks,
      onEnded: (connectionId) => post({ comity: 'ended', connectionId }),
    })
    this.#peer = new TabPeer({
      locks: this.#locks,
      clock: this.#tasks,
      claim: (request) => this.#claim(request),
      variables: Late.of<VariablesCode>({ Variables, openVariables: () => place.variables }),
      createHost: (wiring, room, { linkKey }) => this.#createHost(wiring, room, linkKey),
      peerGone: () => {},
      machineVersion: () => foundingVersion(productAbilities),
      randomText,
      post: (message) => post(message.comity === 'packet' ? message : structuredClone(message)),
      report: this.#report,
    })
  }

  get onevent(): PeerPort['onevent'] {
    return this.#onevent
  }

  set onevent(listener: PeerPort['onevent']) {
    this.#onevent = listener
    for (const event of this.#early.splice(0)) this.#receive({ comity: 'event', event })
  }

  whenLost(tell: (failure: Failure | null) => void): void {
    this.#onlost = tell
    if (this.#loss) tell(this.#loss.failure)
  }

  claim(request: ClaimRequest): Promise<Reply<Claimed>> {
    return this.#ask(() => this.#peer.claim(request))
  }

  begin(request: BeginRequest, registrar: RegistrarApi | null): Promise<Reply<null>> {
    return this.#ask(() => this.#peer.begin(request, registrar))
  }

  call: HostPort['call'] = (call) => {
    const copy = structuredClone(call)
    return this.#ask(() => this.#peer.call(copy))
  }

  notice(notice: Notice): void {
    const copy = structuredClone(notice)
    this.#tasks.soon(() => this.#peer.notice(copy))
  }

  noticeVariables(notice: VariablesNotice): void {
    const copy = structuredClone(notice)
    this.#tasks.soon(() => this.#peer.noticeVariables(copy))
  }

  connect({ peerId, connectionId, control, bulk, kind }: Handover): void {
    this.#channels.add(peerId, connectionId, control, bulk, kind)
  }

  disconnect(connectionId: string, reason: 'local' | 'remote' | 'lost'): void {
    this.#tasks.soon(() => this.#channels.closeConnection(connectionId, reason))
  }

  relay(message: ServerRelayMessage): void {
    this.#tasks.soon(() => this.#serverRelay.receive(message))
  }

  /** Ends everything at once, as the end of a thread would. */
  close(): void {
    if (this.#tasks.isOver) return
    this.#tasks.end()
    for (const host of this.#hosts) host.kill()
    this.#channels.close()
    this.closed = this.#place.close()
  }

  /** A call stays unanswered once the port is closed. */
  #ask<T>(run: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const answer = (reply: T): void => {
        const copy = structuredClone(reply)
        this.#tasks.soon(() => resolve(copy))
      }
      this.#tasks.soon(() => void run().then(answer).catch(reject))
    })
  }

  #receive(message: WorkerMessage): void {
    if (message.comity === 'event') {
      if (this.#onevent) this.#onevent(message.event)
      else this.#early.push(message.event)
    } else if (message.comity === 'variables') this.onvariables?.(message.event)
    else if (message.comity === 'ended') this.onended?.(message.connectionId)
    else if (message.comity === 'packet') this.onpacket?.(message.packet)
    else if (message.comity === 'lost') {
      this.#loss = message
      this.#onlost(message.failure)
    }
  }

  async #claim({ room }: ClaimRequest): Promise<TabStorage> {
    const { identities, storage, cleanupStore, merges } = this.#place
    const ofDisk = await identities.browserId()
    const browserId = this.#keeper ? keeperIdOf(ofDisk) : ofDisk
    const claim = await claimIdentity({ room, locks: this.#locks, identities, clock: this.#tasks }, null)
    return { claim, identities, browserId, storage, cleanupStore, merges }
  }

  #createHost(wiring: HostWiring, room: string, linkKey: Uint8Array | null): Host {
    if (this.#tasks.isOver) throw new Error('this worker has ended')
    const { peerId, incarnation, resident } = wiring.self
    const code = Late.of(relayCode)
    const seed = crypto.getRandomValues(new Uint32Array(1))[0] ?? 1
    const storage = this.#keeper && !resident ? watchStorage(wiring.storage) : undefined
    const host = new Host({
      ...wiring,
      ...(storage && { storage }),
      ...(this.#keeper && { stored: withOwnTerm(wiring.stored, peerId, seed), outdated: this.#keeper.outdated }),
      KeeperRest: this.#keeper && KeeperRest,
      onlyKeepers: this.#keeper?.onlyKeepers,
      late: Late.of(lateCode),
      clock: this.#tasks,
      soon: (run) => this.#tasks.soon(run),
      // With `webrtc` there is no BroadcastChannel, which only other tabs would need.
      networks: this.#links.networksOf(room, peerId, incarnation, 'webrtc', resident ? [] : [this.#channels]),
      relays: relaysOf(code, peerId, incarnation, linkKey, resident ? residentPatienceMs : patienceMs),
      ...(!resident && { fallback: this.#serverRelay.open(code, peerId, incarnation, linkKey) }),
      seed,
      randomText,
    })
    this.#hosts.add(host)
    if (storage) this.whenStored = () => storage.whenCommitStored(host.machine.appliedIndex)
    return host
  }
}
