/** The type of `room.store` in an app that declares `store` in `Register`. `Store` documents the calls. */
import type { AnyKey, Declared, KeyOf, PrefixOf, Under } from '../../shared/register.js'
import type { Loadable } from '../observable.js'
import type {
  Entries,
  Expectation,
  MergeOptions,
  ObserveOptions,
  ReadOptions,
  Revised,
  SetOptions,
  UpdateOptions,
  WriteOptions,
} from './store.js'
import type { Compare, Operation, TransactionOutcome } from './transaction.js'
import type { Change, WatchOptions } from './watch.js'

type Key = KeyOf<'store'>
type Values = Declared<'store'>
type Prefix<P extends string> = PrefixOf<'store', P>
type Listed<P extends string> = Under<'store', P>

/** Each kind of comparison or operation, with `K` as its key and `T` as its value. */
type Part<Kind, K, T> = {
  [Field in keyof Kind]: [Kind[Field]] extends [undefined]
    ? Kind[Field]
    : Field extends 'key' | 'set' | 'delete' | 'get'
      ? K
      : Field extends 'value'
        ? T
        : Kind[Field]
}
type DeclaredPart<Kind, K = Key> = K extends Key ? Part<Kind, K, Values[K]> : never

interface TransactionOf<Comparison, Op> {
  readonly compare?: readonly Comparison[]
  readonly then?: readonly Op[]
  readonly else?: readonly Op[]
}

/**
 * Each call has two forms. The first takes a type argument and any key. The second takes a declared key, and is the last
 * one, since the compiler's message is about that.
 */
export interface DeclaredStore {
  /** Reads a value with its revision. See `Store.get`. */
  get<T = never>(key: AnyKey<T>, options?: ReadOptions): Promise<Revised<NoInfer<T>> | undefined>
  get<K extends Key>(key: K, options?: ReadOptions): Promise<Revised<Values[K]> | undefined>
  /** Writes a value, and resolves with the new revision. See `Store.set`. */
  set<T = never>(key: AnyKey<T>, value: NoInfer<T>, options?: SetOptions): Promise<number>
  set<K extends Key>(key: K, value: Values[K], options?: SetOptions): Promise<number>
  /** Changes a value without losing the write of another page. `change` may run several times. See `Store.update`. */
  update<T = never>(
    key: AnyKey<T>,
    change: NoInfer<(value: T | undefined) => T>,
    options?: UpdateOptions,
  ): Promise<Revised<NoInfer<T>>>
  update<K extends Key>(
    key: K,
    change: (value: Values[K] | undefined) => Values[K],
    options?: UpdateOptions,
  ): Promise<Revised<Values[K]>>
  /** Deletes a key. Resolves with whether it existed. */
  delete<T = never>(key: AnyKey<T>, options?: WriteOptions): Promise<boolean>
  delete(key: Key, options?: WriteOptions): Promise<boolean>
  /** Writes `next` only if the key is as expected. See `Store.compareAndSet`. */
  compareAndSet<E = never, N = E>(
    key: AnyKey<E>,
    expected: Expectation<NoInfer<E>>,
    next: NoInfer<N>,
    options?: SetOptions & MergeOptions,
  ): Promise<boolean>
  compareAndSet<K extends Key>(
    key: K,
    expected: Expectation<Values[K]>,
    next: Values[K],
    options?: SetOptions & MergeOptions,
  ): Promise<boolean>
  /** Compares keys, and runs one of two lists of operations, in one step. See `Store.transact`. */
  transact<T = never>(
    ops: NoInfer<TransactionOf<Part<Compare, AnyKey<T>, T>, Part<Operation, AnyKey<T>, T>>>,
    options?: WriteOptions & MergeOptions,
  ): Promise<TransactionOutcome>
  transact(
    ops: TransactionOf<DeclaredPart<Compare>, DeclaredPart<Operation>>,
    options?: WriteOptions & MergeOptions,
  ): Promise<TransactionOutcome>
  /** Lists all keys that begin with `prefix`. See `Store.entries`. */
  entries<T = Listed<''>>(): Promise<Entries<NoInfer<T>>>
  entries<T = never>(prefix: AnyKey<T>, options?: ReadOptions): Promise<Entries<NoInfer<T>>>
  entries<P extends string>(prefix: Prefix<P>, options?: ReadOptions): Promise<Entries<Listed<P>>>
  /** Iterates over the changes of all keys that begin with `prefix`. See `Store.watch`. */
  watch<T = Listed<''>>(): AsyncIterableIterator<Change<NoInfer<T>>, undefined>
  watch<T = never>(prefix: AnyKey<T>, options?: WatchOptions): AsyncIterableIterator<Change<NoInfer<T>>, undefined>
  watch<P extends string>(
    prefix: Prefix<P>,
    options?: WatchOptions,
  ): AsyncIterableIterator<Change<Listed<P>>, undefined>
  /** Observes one key for a user interface. See `Store.observe`. */
  observe<T = never>(key: AnyKey<T>, options?: ObserveOptions): Loadable<Revised<NoInfer<T>> | undefined>
  observe<K extends Key>(key: K, options?: ObserveOptions): Loadable<Revised<Values[K]> | undefined>
  /** Observes all keys that begin with `prefix`. See `Store.observeAll`. */
  observeAll<T = never>(prefix: AnyKey<T>, options?: ObserveOptions): Loadable<ReadonlyMap<string, Revised<NoInfer<T>>>>
  observeAll<P extends string>(
    prefix: Prefix<P>,
    options?: ObserveOptions,
  ): Loadable<ReadonlyMap<string, Revised<Listed<P>>>>
}
