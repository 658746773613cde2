import type { ClaimRequest, WorkerMessage } from '../../contract/protocol.js'
import { Host } from '../../host/host.js'
import { lateCode } from '../../host/late-code.js'
import { OnlyKeepers } from '../../host/leader/only-keepers.js'
import { KeeperRest } from '../../host/timing/keeper-rest.js'
import { Variables } from '../../host/variables/variables.js'
import { type Abilities, foundingVersion, productAbilities } from '../../host/wire/abilities.js'
import type { Self } from '../../host/wire/peers.js'
import { PeerRelayNetwork, patienceMs, residentPatienceMs } from '../../network/peer-relay.js'
import { relayCode } from '../../network/peer-relay-code.js'
import type { Failure } from '../../shared/failure.js'
import { isKeeperId } from '../../shared/keeper.js'
import { Late } from '../../shared/late.js'
import { lifeOf } from '../../shared/life.js'
import { MemoryVariables } from '../../storage/memory-variables.js'
import type { LockService, PeerLife } from '../../tabs/browser.js'
import { claimIdentity } from '../../tabs/identity.js'
import type { HostWiring, TabStorage, VariablesCode } from '../../tabs/platform.js'
import { TabPeer } from '../../tabs/tab-peer.js'
import type { SimBrowser } from './browser.js'
import type { SimNetwork } from './network.js'
import type { Stage } from './stage.js'
import type { Thread } from './thread.js'

/** A host as the checkers see it. */
export interface HostRecord {
  readonly self: Self
  readonly host: Host
  readonly thread: Thread
  readonly browser: SimBrowser
  readonly network: SimNetwork
  /** Undefined while it runs; null when it was stopped in an orderly way. */
  stopped: Failure | null | undefined
}

/** A worker: the product's `TabPeer`, on doubles of the locks, storage, clock and network. */
export class SimWorker {
  readonly thread: Thread
  readonly peer: TabPeer
  readonly #stage: Stage
  readonly #browser: SimBrowser
  readonly #records: HostRecord[] = []

  /** `post` sends a message to the page. */
  constructor(stage: Stage, browser: SimBrowser, thread: Thread, post: (message: WorkerMessage) => void) {
    this.#stage = stage
    this.#browser = browser
    this.thread = thread
    const intact = browser.locks.of(thread)
    const locks = stage.options.surgery.locks?.(intact) ?? intact
    this.peer = new TabPeer({
      locks,
      clock: thread.clock,
      claim: (request) => this.#claim(request, locks),
      variables: Late.of<VariablesCode>({
        Variables,
        openVariables: (_room, storage) => (storage === 'memory' ? new MemoryVariables() : browser.variables),
      }),
      createHost: (wiring, _room, { linkKey }) => this.#createHost(wiring, linkKey),
      peerGone: (life) => this.#peerGone(life),
      machineVersion: (self) => foundingVersion(this.#abilities(self)),
      randomText: () => `room-${stage.world.prng.fork(`room of ${thread.name}`).text()}`,
      post: (message) => {
        if (message.comity === 'lost' && !message.failure)
          stage.world.coverage.hit('host lost its identity to another tab')
        post(message)
      },
      report: (error) => stage.world.convict('uncaught', `${thread.name}: ${String(error)}`),
    })
  }

  /** The page's own host, for tests and checkers. */
  get record(): HostRecord | null {
    return this.#records.find(({ self }) => !self.resident) ?? null
  }

  get records(): readonly HostRecord[] {
    return this.#records
  }

  async #claim({ room, preferred, storage }: ClaimRequest, locks: LockService): Promise<TabStorage> {
    const inMemory = storage === 'memory'
    const disks = inMemory ? this.#browser.createMemory() : this.#browser
    const store = disks.identitiesOf(this.thread, this.#stage.options.surgery.storage)
    // The simulated list of identities has no connection that could be lost or closed.
    const identities = {
      ...store,
      ...(inMemory && { browserId: async () => this.#browser.id }),
      whenLost: () => {},
      close: () => {},
      touch: async (peerId: string) => disks.touch(peerId, this.thread),
    }
    const browserId = await identities.browserId()
    const claim = await claimIdentity(
      { room, locks, identities, clock: this.thread.clock },
      inMemory ? null : preferred,
    )
    return {
      claim,
      identities,
      browserId,
      storage,
      merges: disks.mergesOf(this.thread),
      cleanupStore: inMemory ? null : disks.cleanupStoreOf(this.thread),
    }
  }

  #abilities(self: Self): Abilities {
    return { ...productAbilities, ...this.#stage.options.surgery.abilities?.(self) }
  }

  #createHost(wiring: HostWiring, linkKey: Uint8Array | null): Host {
    const { self, listener } = wiring
    const { surgery, snapshotSizes, idleAfter } = this.#stage.options
    const { peerId, incarnation } = self
    const station = {
      peerId,
      life: lifeOf(incarnation),
      browser: this.#browser.id,
      thread: this.thread,
      isResident: self.resident,
    }
    const network = this.#stage.ether.join(station)
    const histories = this.#stage.world.prng.fork(`histories of ${peerId} ${lifeOf(incarnation)}`)
    const { voters, startedAt } = this.#browser
    const host = new Host({
      ...wiring,
      KeeperRest: isKeeperId(this.#browser.id) ? KeeperRest : undefined,
      onlyKeepers:
        voters === 'keepers'
          ? (context, submit) => new OnlyKeepers(context, submit, startedAt ?? context.now)
          : undefined,
      clock: surgery.hostClock?.(this.thread.clock) ?? this.thread.clock,
      late: surgery.late?.(self, this.thread) ?? Late.of(lateCode),
      soon: (run) => this.thread.post(0, 'settles', run),
      networks: [surgery.network?.(network, self) ?? network],
      relays: new PeerRelayNetwork({
        code: Late.of(relayCode),
        ...{ peerId, incarnation, secret: this.#secretOf(self) },
        linkKey,
        patience: self.resident ? residentPatienceMs : patienceMs,
      }),
      ...(surgery.fallback && !self.resident && { fallback: surgery.fallback(self, this.thread, linkKey) }),
      seed: this.#stage.world.prng.fork(`host ${peerId} ${lifeOf(incarnation)}`).uint32(),
      randomText: () => histories.text(),
      snapshotSizes,
      ...(idleAfter !== null && { idleAfter }),
      abilities: this.#abilities(self),
      emit: (event) => {
        if (event.type === 'reset' && event.successor) {
          this.#stage.world.coverage.hit('host went over to another history')
          this.#stage.world.note(`${peerId} leaves its history for ${event.successor.roomId}`)
        }
        wiring.emit(event)
      },
      listener: {
        ...listener,
        foundedAnew: (lineage) => {
          this.#stage.world.note(`${peerId} founds the room anew as ${lineage.roomId}`)
          listener?.foundedAnew?.(lineage)
        },
        handedOver: (to) => {
          this.#stage.world.coverage.hit('host handed leadership to a better peer')
          this.#stage.world.note(`${peerId} hands over to ${to}`)
        },
        applied: (entry, machine) => this.#stage.applied(record, entry, machine),
        stopped: (failure) => {
          record.stopped = failure
          this.#stage.world.coverage.hit(failure ? `host stopped: ${failure.code}` : 'host left')
          this.#stage.world.note(`host ${peerId} stops${failure ? `: ${failure.message}` : ''}`)
          // A failed assertion is a bug, unlike a failed disk.
          if (failure?.message.startsWith('this peer stopped itself'))
            this.#stage.world.convict('invariant', failure.message)
          listener?.stopped?.(failure)
        },
      },
    })
    const record: HostRecord = { self, host, thread: this.thread, browser: this.#browser, network, stopped: undefined }
    this.#records.push(record)
    this.#stage.hostStarted(record)
    if (self.resident) this.#stage.world.note(`${this.thread.name} takes in ${peerId}`)
    return host
  }

  #secretOf({ peerId, incarnation }: Self): Uint8Array {
    const prng = this.#stage.world.prng.fork(`secret ${peerId} ${lifeOf(incarnation)}`)
    return Uint8Array.from({ length: 32 }, () => prng.integer(0, 255))
  }

  #peerGone(life: PeerLife): void {
    this.#stage.world.coverage.hit('host proof of death')
    this.#stage.world.note(`${this.thread.name} has proof that ${life.peerId} ${lifeOf(life.incarnation)} is dead`)
    for (const { network } of this.#records) network.peerGone(life.peerId, lifeOf(life.incarnation))
  }
}
