/** Notices that this peer runs on a copied or restored disk, whose identity has had a life elsewhere (N10). */
import type { Link } from '../../network/link.js'
import type { Incarnation } from '../../raft/entry.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { HostOptions } from '../options.js'
import type { Connection } from '../wire/connections.js'
import type { Standing } from '../wire/greeting.js'

type Options = Pick<HostOptions, 'self' | 'storage' | 'merges' | 'listener' | 'outdated'>

export class CopyWatch {
  /** What other peers of this history have said of their logs, until `judgeStandings` has compared it (N11). */
  readonly standings: Map<Connection, Standing> = new Map()
  readonly #options: Options
  readonly #failed: (error: unknown) => void
  #hasNoticed = false

  /** `failed` stops the host for a fault of its disk. */
  constructor(options: Options, failed: (error: unknown) => void) {
    this.#options = options
    this.#failed = failed
  }

  /** True once the browser has stored that this identity is a copy. */
  get isMarked(): boolean {
    return this.#isCopy(this.#options.self.peerId)
  }

  /** True if this peer must neither lead nor accept a frame. */
  get isOutdated(): boolean {
    return this.#hasNoticed || this.isMarked
  }

  /** The room knows this life of this peer's identity. */
  compare(known: Incarnation | null | undefined): void {
    const { self, storage } = this.#options
    if (!known || known.nonce === self.incarnation.nonce) return
    const differs = ({ counter, nonce }: Incarnation): boolean => counter === known.counter && nonce !== known.nonce
    if (known.counter < self.incarnation.counter && !storage.earlierLives?.some(differs)) return
    this.notice(false)
  }

  /** Gives up this disk's identities. A keeper stays as it is, and tells its operator. `hasParted`: see `copied`. */
  notice(hasParted: boolean): void {
    const { self, storage, listener, outdated } = this.#options
    outdated?.()
    if (this.#hasNoticed || isKeeperId(self.browserId)) return
    this.#hasNoticed = true
    // This fails if that life has begun on the same disk, in another tab (L4).
    storage
      .confirm()
      .then(() => listener?.copied?.(hasParted))
      .catch(this.#failed)
  }

  /** A tab of this browser may still run a copied log. On other links, the same id is that of the original. */
  ignores({ peerId, kind }: Link): boolean {
    return this.isOutdated || (kind === 'broadcast' && this.#isCopy(peerId))
  }

  #isCopy(peerId: string): boolean {
    return this.#options.merges?.current.copies?.includes(peerId) ?? false
  }
}
