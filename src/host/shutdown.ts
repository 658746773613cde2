/** How a host ends: it leaves the room, fails, or its history has ended. */

import type { Network } from '../network/link.js'
import type { Failure } from '../shared/failure.js'
import type { WriteQueue } from './log/write-queue.js'
import type { HostOptions } from './options.js'
import type { PageSide } from './page/calls.js'
import type { Presence } from './presence/presence.js'
import type { Turns } from './turns.js'
import type { Peers } from './wire/peers.js'

/** The answer to calls of a page whose peer has left. */
export const left: Failure = { code: 'room-left', message: 'this peer has left the room' }

export interface ShutdownParts {
  readonly options: Pick<HostOptions, 'emit' | 'listener' | 'relays' | 'self' | 'storage'>
  readonly turns: Pick<Turns, 'run' | 'stop'>
  readonly writeQueue: Pick<WriteQueue, 'stop'>
  readonly peers: Pick<Peers, 'all' | 'drain' | 'send'>
  readonly presence: Pick<Presence, 'stop'>
  readonly page: Pick<PageSide, 'fail' | 'goodbye'>
  readonly networks: readonly Pick<Network, 'close'>[]
  /** Rejects the calls of `recover()` that wait. */
  failRecovery(failure: Failure): void
}

export class Shutdown {
  readonly #parts: ShutdownParts
  #isStopped = false
  #isLeaving = false

  constructor(parts: ShutdownParts) {
    this.#parts = parts
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** True from the goodbyes on. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /** Says goodbye on each link and stops. */
  leave(): void {
    if (this.#isStopped) return
    const { turns, options } = this.#parts
    this.#isLeaving = true
    turns.run(() => this.sayGoodbye())
    // Relayed links send their last messages over the other links, after the goodbyes.
    turns.run(() => options.relays?.close())
    this.stop(null)
  }

  sayGoodbye(): void {
    const { peers, page } = this.#parts
    peers.drain()
    for (const { peerId } of peers.all()) peers.send(peerId, page.goodbye(peerId))
  }

  /**
   * Stops because the host cannot go on, for example without its disk. The page is told, and sends
   * the goodbyes (M1), since only the page knows when it has given up its locks. The links stay
   * open until then.
   */
  fail(failure: Failure): void {
    if (this.#isStopped) return
    const { page, options } = this.#parts
    page.fail(failure)
    options.emit({ type: 'failed', failure })
    this.stop(failure)
  }

  /** Rejects everything that waits, and stops. */
  stop(failure: Failure | null): void {
    if (this.#isStopped) return
    const { page } = this.#parts
    const reason = failure ?? left
    this.#parts.failRecovery(reason)
    page.fail(reason)
    this.end(failure)
  }

  /** Stops without an answer to what waits. */
  end(failure: Failure | null): void {
    const { options, turns, presence, writeQueue, networks } = this.#parts
    this.#isStopped = true
    turns.stop()
    presence.stop()
    writeQueue.stop()
    if (failure === null || options.self.resident) for (const network of networks) network.close()
    options.storage.close()
    options.listener?.stopped?.(failure)
  }
}
