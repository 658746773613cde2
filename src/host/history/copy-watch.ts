/** Notices that this peer runs on a copied or restored disk, whose identity has had a life elsewhere (N10). */
import type { Link } from '../../network/link.js'
import type { Incarnation } from '../../raft/entry.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { HostOptions } from '../options.js'

type Options = Pick<HostOptions, 'self' | 'storage' | 'merges' | 'listener'>

export class CopyWatch {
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

  /** The room knows this life of this peer's identity. A keeper stays as it is, since its operator restores it. */
  compare(known: Incarnation | null | undefined): void {
    const { self, storage, listener } = this.#options
    if (!known || known.nonce === self.incarnation.nonce || this.#hasNoticed || isKeeperId(self.browserId)) return
    const differs = ({ counter, nonce }: Incarnation): boolean => counter === known.counter && nonce !== known.nonce
    if (known.counter < self.incarnation.counter && !storage.earlierLives?.some(differs)) return
    this.#hasNoticed = true
    // This fails if that life has begun on the same disk, in another tab (L4).
    storage
      .confirm()
      .then(() => listener?.copied?.())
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
