/**
 * Connects a page to its room while its worker still loads (L1). A browser that has stored nothing
 * yet gets a new identity anyway, so its page chooses the ids, and proposes them to the worker.
 */
import type { Claimed, Proposal } from '../../../contract/protocol.js'
import { randomText } from '../../../shared/random-text.js'
import { registryName } from '../../../shared/registry-name.js'
import type { Joining } from '../../options.js'
import type { PageNetwork, PageNetworkEvents } from './network.js'
import { browserNetwork, type LinksPort, type NetworkIdentity, type NetworkPlatform } from './network-platform.js'

export type Open = (
  identity: NetworkIdentity,
  port: LinksPort,
  events: PageNetworkEvents,
  platform: NetworkPlatform,
) => PageNetwork

/**
 * The same for the rooms that this page begins to join together, since the first claim stores it for the browser.
 * It is dropped then: a browser whose storage is cleared later needs another id.
 */
let browserId: string | undefined

/**
 * True if the worker will most likely accept a proposal. A transport is left out, since each
 * message of a page that has to start again counts against a relay's limits.
 */
export async function mayDialEarly({ urls, transports, links, storage }: Joining): Promise<boolean> {
  if (urls.length === 0 || transports.length > 0 || links !== 'auto' || storage === 'memory') return false
  try {
    return !(await indexedDB.databases()).some(({ name }) => name === registryName)
  } catch {
    return false
  }
}

export class EarlyNetwork {
  readonly proposal: Proposal
  readonly #network: PageNetwork
  readonly #port: LinksPort
  /** Null until `adopt`. */
  #owner: Owner | null = null
  /** What waits for the worker, in order. */
  readonly #waiting: ((owner: Owner) => void)[] = []

  /** The network closes if the life has `ended` before `adopt`. `known`: the ids that the app has already. */
  constructor(open: Open, ended: AbortSignal, known?: Proposal) {
    browserId ??= known?.browserId ?? randomText()
    this.proposal = known ?? { peerId: randomText(), browserId }
    this.#port = {
      onended: null,
      onpacket: null,
      connect: (handover) => this.#later(({ port }) => port.connect(handover)),
      disconnect: (connectionId, reason) => this.#later(({ port }) => port.disconnect(connectionId, reason)),
      relay: (message) => this.#later(({ port }) => port.relay(message)),
    }
    const events: PageNetworkEvents = {
      failed: (failure) => this.#later(({ events }) => events.failed(failure)),
      forgotten: () => this.#later(({ events }) => events.forgotten()),
      answered: () => this.#owner?.events.answered?.(),
    }
    const identity = { ...this.proposal, incarnation: { counter: 1 } }
    const platform = { ...browserNetwork, whenWorkerRuns: (run: () => void) => this.#later(run) }
    this.#network = open(identity, this.#port, events, platform)
    ended.addEventListener('abort', () => {
      browserId = undefined
      if (!this.#owner) this.#network.close()
    })
  }

  /** Returns the network for the life that has claimed this identity. If the worker has chosen another, closes it and returns null. */
  adopt(joining: Joining, claimed: Claimed, port: LinksPort, events: PageNetworkEvents): PageNetwork | null {
    browserId = undefined
    if (claimed.peerId !== this.proposal.peerId || claimed.browserId !== this.proposal.browserId) {
      this.#network.close()
      return null
    }
    port.onended = this.#port.onended
    port.onpacket = this.#port.onpacket
    this.#network.updateOptions(joining)
    this.#owner = { port, events }
    for (const run of this.#waiting.splice(0)) run(this.#owner)
    return this.#network
  }

  #later(run: (owner: Owner) => void): void {
    if (this.#owner) run(this.#owner)
    else this.#waiting.push(run)
  }
}

interface Owner {
  readonly port: LinksPort
  readonly events: PageNetworkEvents
}
