/**
 * This page's copy of a reducer's keys. The confirmed state follows from those keys alone, so a page
 * that has heard each change and a page that has just come agree on it.
 */
import type { Revised } from '../client/store/store.js'
import type { Transaction } from '../client/store/transaction.js'
import type { Change } from '../client/store/watch.js'
import type { Unmerged } from '../client/unmerged.js'
import { compareStrings } from '../shared/codec.js'
import type { Value } from '../shared/value.js'
import { ReducerError } from './errors.js'
import { type Head, headKey, partKeys, partsOf, readBatch, readHead, readPoint } from './format.js'
import { type Applied, emptyHead, History, type StoredBatch } from './history.js'
import type { Point, Step } from './rules.js'

/** Most batches that one checkpoint covers: a transaction has 128 operations and 256 KiB. */
const coveredMax = 96

export class Mirror<S, A> {
  history: History<S, A>
  /** Set while the checkpoint cannot be read. The last state stays, and nothing is written. */
  unreadable: ReducerError | null = null
  /** True from when another page's state is seen to differ, until the next checkpoint. */
  isDisputed = false
  readonly #prefix: string
  readonly #step: Step<S, A>
  readonly #initial: Point<S>
  readonly #report: (error: ReducerError) => void
  readonly #checkpoint = new Map<string, Revised<Value>>()
  readonly #batches = new Map<string, StoredBatch>()
  readonly #foreign = new Set<string>()
  /** The batches that are new since `commit`. Null if more has changed, so that all is computed again. */
  #added: StoredBatch[] | null = null

  constructor(prefix: string, step: Step<S, A>, initial: Point<S>, report: (error: ReducerError) => void) {
    this.#prefix = prefix
    this.#step = step
    this.#initial = initial
    this.#report = report
    this.history = new History(step, emptyHead, initial)
  }

  take(change: Change): void {
    if (change.type === 'resync') {
      this.#checkpoint.clear()
      this.#batches.clear()
      this.#added = null
      return
    }
    const key = change.key.slice(this.#prefix.length)
    const { value, revision } = change
    const isCheckpoint = key === headKey || partKeys.includes(key)
    if (this.#checkpoint.delete(key) || this.#batches.delete(key) || isCheckpoint) this.#added = null
    if (change.type === 'delete') return
    const read = readBatch(key, value)
    if (isCheckpoint) this.#checkpoint.set(key, { value, revision })
    else if (read) {
      const stored = { key, revision, ...read }
      this.#batches.set(key, stored)
      this.#added?.push(stored)
    } else if (!this.#foreign.has(key)) {
      this.#foreign.add(key)
      const message = `the key ${JSON.stringify(change.key)} is ignored: no reducer wrote it. Keep the app's keys outside ${this.#prefix}`
      this.#report(new ReducerError('foreign-key', message))
    }
  }

  /** Applies the changes that were taken. Returns the actions that are new to this page. */
  commit(): Applied<S, A>[] {
    const added = this.#added
    this.#added = []
    if (added && !this.unreadable) return this.#append(added)
    const { authors } = this.history
    const stored = this.#checkpoint.get(headKey)
    const head = stored ? readHead(stored.value) : emptyHead
    const point = stored ? head && this.#pointOf(head) : this.#initial
    if (!head || !point) {
      if (this.unreadable) return []
      const message = `the checkpoint under ${this.#prefix} is damaged, or of a later release. Reload for newer code, or delete those keys to begin again`
      this.unreadable = new ReducerError('unreadable', message)
      this.#report(this.unreadable)
      return []
    }
    this.unreadable = null
    this.isDisputed = false
    this.history = new History(this.#step, head, point)
    return this.#append([...this.#batches.values()]).filter(({ author, count }) => !authors.has(author, count))
  }

  /** Writes the state and deletes the batches that it covers, unless another page has done so first. */
  checkpoint(): Transaction {
    const covered = this.history.entries.slice(0, coveredMax)
    const { head, state } = this.history.checkpointOf(covered)
    const parts = partsOf(head, state)
    const prefix = this.#prefix
    const compared = [{ key: headKey, revision: this.#checkpoint.get(headKey)?.revision ?? 0 }, ...covered.slice(-1)]
    const surplus = partKeys.slice(parts.length).filter((key) => this.#checkpoint.has(key))
    return {
      compare: compared.map(({ key, revision }) => ({ key: prefix + key, revision })),
      then: [
        ...parts.map((value, i) => ({ set: prefix + partKeys[i], value })),
        { set: prefix + headKey, value: head },
        ...[...surplus, ...covered.map(({ key }) => key)].map((key) => ({ delete: prefix + key })),
      ],
    }
  }

  /** The states of the checkpoints that merges have left out. */
  statesIn(writes: readonly Unmerged[]): S[] {
    const valuesOf = (key: string): Value[] =>
      writes.filter((write) => write.key === this.#prefix + key).map(({ value }) => value)
    return valuesOf(headKey).flatMap((value) => {
      const head = readHead(value)
      const point = head && readPoint<S>(head, partKeys.flatMap(valuesOf))
      return point ? [point.state] : []
    })
  }

  #pointOf(head: Head): Point<S> | null {
    const own = this.history.pointAt(head.chain)
    if (own?.hash === head.hash) return own
    if (own) this.#dispute()
    return readPoint<S>(
      head,
      [...this.#checkpoint.values()].map(({ value }) => value),
    )
  }

  #append(batches: StoredBatch[]): Applied<S, A>[] {
    batches.sort((a, b) => a.revision - b.revision || compareStrings(a.key, b.key))
    return batches.flatMap((stored) => {
      const [chain, hash] = stored.batch.saw
      if ((this.history.pointAt(chain)?.hash ?? hash) !== hash) this.#dispute()
      return this.history.append(stored).applied
    })
  }

  #dispute(): void {
    if (this.isDisputed) return
    this.isDisputed = true
    const message = `another page has computed another state under ${this.#prefix} from the same actions: reduce is not pure, or the pages differ in initial or reduce. All pages take the next checkpoint`
    this.#report(new ReducerError('diverged', message))
  }
}
