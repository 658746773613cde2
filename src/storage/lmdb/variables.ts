/** A room's variables in a directory: a `summary`, the `clock` and the next `turn` by author, and each `version` by its dot. */
import { StorageFault } from '../../shared/storage-fault.js'
import {
  advance,
  type Exchanged,
  type KnownReplica,
  type StoredReplica,
  type StoredVersion,
  type VariableStorage,
  type Visitor,
} from '../variables.js'
import type { Directory } from './directory.js'
import { roomKeyOf } from './identities.js'
import { type Key, keyPartOf, type Records } from './records.js'

interface Summary {
  readonly print: number
  readonly tips: ReadonlySet<string>
}

/** Keys have only a hash of an author or a dot, so each record begins with the name itself. */
type Named<T> = [name: string, value: T]

export class LmdbVariables implements VariableStorage {
  readonly #directory: Directory
  readonly #key: Key
  /** The state as this object left it. It is valid while the fingerprint on the disk is the same. */
  #known: { readonly print: number; readonly there: KnownReplica } | null = null
  /** Set by the first failure. Every later exchange fails too. */
  #failure: unknown = null

  constructor(directory: Directory, room: string) {
    this.#directory = directory
    this.#key = [...roomKeyOf(room), 'variables']
  }

  async exchange(visitor: Visitor): Promise<Exchanged | null> {
    if (this.#failure) throw this.#failure
    try {
      return await this.#directory.transact(this.#key, (records) => this.#meet(records, visitor))
    } catch (error) {
      this.#failure ??= error
      throw error
    }
  }

  async claimTurn(author: string, turn: number): Promise<boolean> {
    if (this.#failure) throw this.#failure
    const key = this.#keyOf('turn', author)
    return this.#directory.transact(this.#key, (records) => {
      if ((records.get<number>(key) ?? 0) !== turn) return false
      records.put(key, turn + 1)
      return true
    })
  }

  /** A directory shows a failure only when it is used. */
  whenLost(): void {}

  close(): void {
    this.#failure ??= new StorageFault('closed', 'the storage is closed')
  }

  #meet(records: Records, visitor: Visitor): Exchanged | null {
    const summary = records.get<Summary>([...this.#key, 'summary'])
    if (summary && summary.print === visitor.print()) return null
    const known = this.#known?.print === summary?.print ? this.#known : null
    const there = known?.there ?? this.#readAll(records, summary?.tips)
    const { next, print, missing } = visitor.meet(there)
    if (summary?.print !== print) this.#write(records, there, next, print)
    const read = new Map<string, StoredVersion>()
    for (const dot of missing) {
      const version = next.versions.get(dot) ?? records.get<Named<StoredVersion>>(this.#keyOf('version', dot))?.[1]
      if (version) read.set(dot, version)
    }
    this.#known = { print, there: advance(there, next) }
    return { next, read }
  }

  #readAll(records: Records, tips: ReadonlySet<string> = new Set()): KnownReplica {
    const clock = records.list<Named<{ number: number; at: number }>>([...this.#key, 'clock'])
    const versions = records.list<Named<StoredVersion>>([...this.#key, 'version'])
    return {
      clock: new Map(clock.map(({ value }) => value)),
      tips,
      versions: new Map(versions.map(({ value: [dot] }) => [dot, null])),
    }
  }

  #write(records: Records, there: StoredReplica, next: StoredReplica, print: number): void {
    for (const [author, seen] of next.clock)
      if (there.clock.get(author) !== seen) records.put(this.#keyOf('clock', author), [author, seen])
    for (const [dot, version] of next.versions)
      if (!there.versions.has(dot)) records.put(this.#keyOf('version', dot), [dot, version])
    for (const dot of there.versions.keys()) if (!next.versions.has(dot)) records.delete(this.#keyOf('version', dot))
    records.put([...this.#key, 'summary'], { print, tips: next.tips })
  }

  #keyOf(part: 'clock' | 'version' | 'turn', name: string): Key {
    return [...this.#key, part, keyPartOf(name)]
  }
}
