/**
 * The upload of a large copy (X4). Small copies may pass it, as those of another writer would. After a failure the same
 * bytes go on, since the server has their beginning, and a new seal would give other bytes.
 */
import type { Box, Stored } from '../copies/box.js'
import type { Outgoing } from '../copies/packer.js'
import type { MailboxError } from '../error.js'

interface Given {
  readonly copy: Outgoing
  readonly replaces: readonly string[]
  /** The box has the copy's content already. */
  readonly isTidying: boolean
  /** The page's history when the copy was sent. */
  readonly history: string | undefined
}

export class LargeUpload {
  readonly copy: Outgoing
  readonly history: string | undefined
  state: 'running' | 'broken' | 'arrived' = 'running'
  /** What a copy cannot have before this one has arrived, without being large itself. */
  holdsUp: 'nothing' | 'documents' | 'all'
  /** The page has begun to seal a later state meanwhile. */
  isPassed = false
  readonly #box: Box
  readonly #replaces: readonly string[]
  readonly #ended: () => void
  /** The copies that the box had at the start, and those that this page has sent since. */
  readonly #known: Set<string>
  #stored: Stored | undefined
  #error: MailboxError | undefined

  /** Calls the storage at once. `ended` is called after each try. */
  constructor(box: Box, { copy, replaces, isTidying, history }: Given, ended: () => void) {
    this.copy = copy
    this.history = history
    this.holdsUp = !box.hasChanges ? 'all' : isTidying ? 'nothing' : 'documents'
    this.#box = box
    this.#replaces = replaces
    this.#ended = ended
    this.#known = new Set(box.ranked.map(({ id }) => id))
    this.#put()
  }

  /** Set once the copy has arrived, also if only a list has shown that. */
  get stored(): Stored | undefined {
    return this.#stored ?? (this.#box.has(this.copy.id) ? { replaces: [], listed: undefined } : undefined)
  }

  /** Why the last try has failed. Only the first call has it. */
  takeError(): MailboxError | undefined {
    const error = this.#error
    this.#error = undefined
    return error
  }

  /** Whether a small copy may be sealed now. One that leaves out the page's documents takes those of the box's only copy. */
  letsPass(isWin: boolean): boolean {
    const box = this.#box
    // X7: a copy that is sealed after this one has arrived could pass one that this page has not listed.
    if (this.state !== 'running' || this.stored || box.lost) return false
    return this.holdsUp === 'nothing' || (this.holdsUp === 'documents' && isWin && box.copies.size <= 1)
  }

  passedBy({ id }: Outgoing): void {
    this.#known.add(id)
  }

  /** The copy that was to pass has turned out large. */
  holdUpMore(): void {
    this.holdsUp = this.holdsUp === 'nothing' ? 'documents' : 'all'
  }

  /** Call it after a read. Tries again, unless another page has sent a copy, or this one is in another `history` now. */
  goOn(history: string | undefined): boolean {
    const isCurrent = history === this.history && this.#box.ranked.every(({ id }) => this.#known.has(id))
    if (isCurrent) this.#put()
    return isCurrent
  }

  #put(): void {
    const arrived = (stored: Stored): void => {
      this.#stored = stored
      this.state = 'arrived'
    }
    const broken = (error: MailboxError): void => {
      this.#error = error
      this.state = 'broken'
    }
    this.state = 'running'
    void this.#box.put(this.copy, this.#replaces).then(arrived, broken).then(this.#ended)
  }
}
