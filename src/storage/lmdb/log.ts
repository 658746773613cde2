/**
 * The state of one identity in a directory. Below the identity's key are `incarnation`, `lineage`,
 * the `snapshot` of each group, and the `journal` by life and number.
 */
import type { Incarnation } from '../../raft/entry.js'
import type { Snapshot } from '../../raft/message.js'
import { StorageFault } from '../../shared/storage-fault.js'
import { Journal, type JournalKey, type JournalRecord, lastIndexIn, nothingReplayed, replay } from '../journal.js'
import type { GroupId, Lineage, LogEnd, Storage, StoredGroup, StoredState, WriteBatch } from '../storage.js'
import { logEndOf } from '../tombstones.js'
import type { Directory } from './directory.js'
import type { Key, Records } from './records.js'

/** What decides whether an identity may be deleted. `lastIndex`: that of the log of group 0. */
export interface Remains {
  readonly incarnation: Incarnation | null
  readonly lineage: Lineage | null
  readonly lastIndex: number
}

export class LmdbStorage implements Storage {
  readonly incarnation: Incarnation
  readonly stored: StoredState
  readonly #directory: Directory
  readonly #key: Key
  readonly #journal: Journal
  /** Set by the first failure. Every later write fails too. */
  #failure: unknown = null
  /** Settles with the last write that was requested. */
  #last: Promise<void> = Promise.resolve()

  private constructor(directory: Directory, key: Key, records: Records, nonce: string) {
    this.#directory = directory
    this.#key = key
    this.incarnation = { counter: (incarnationIn(records, key)?.counter ?? 0) + 1, nonce }
    records.put([...key, 'incarnation'], this.incarnation)
    const journal = journalIn(records, key)
    this.#journal = new Journal(this.incarnation.counter, journal)
    this.stored = stateIn(records, key, journal)
  }

  /** Begins a new incarnation, which is durable when this resolves (F2). Rejects with a `StorageFault`. */
  static open(directory: Directory, key: Key, nonce: string): Promise<LmdbStorage> {
    return directory.transact(key, (records) => new LmdbStorage(directory, key, records, nonce))
  }

  /** Writes one batch after another, because a write must fail if one before it fails. */
  write(batch: WriteBatch): Promise<void> {
    const write = (records: Records): void => {
      this.#requireLastLife(records)
      this.#write(records, batch)
    }
    return this.#inOrder(() => this.#directory.transact(this.#key, write))
  }

  confirm(): Promise<void> {
    return this.#inOrder(async () => this.#directory.read((records) => this.#requireLastLife(records)))
  }

  /** A directory shows a failure only when it is used. */
  whenLost(): void {}

  /** Every write is flushed. */
  setDurability(): void {}

  close(): void {
    this.#failure ??= new StorageFault('closed', 'the storage is closed')
  }

  #inOrder(run: () => Promise<void>): Promise<void> {
    const done = this.#last.then(() => (this.#failure ? Promise.reject(this.#failure) : run()))
    this.#last = done.catch((error: unknown) => {
      this.#failure ??= error
    })
    return done
  }

  /** F3. */
  #requireLastLife(records: Records): void {
    const { counter, nonce } = this.incarnation
    const last = incarnationIn(records, this.#key)
    if (last?.counter === counter && last.nonce === nonce) return
    throw new StorageFault('taken-over', `a later incarnation has taken this database over from incarnation ${counter}`)
  }

  #write(records: Records, batch: WriteBatch): void {
    const key = this.#key
    const step = this.#journal.step(batch)
    if (step) records.put([...key, 'journal', ...step.key], step.record)
    for (const [from, to] of step?.obsolete ?? [])
      records.delete([...key, 'journal', ...from], [...key, 'journal', ...to])
    if (batch.reset) for (const part of ['lineage', 'snapshot']) records.delete([...key, part])
    if (batch.lineage) records.put([...key, 'lineage'], batch.lineage)
    for (const { group, installed, compacted } of batch.groups) {
      const snapshot = compacted?.snapshot ?? installed
      if (snapshot) records.put([...key, 'snapshot', group], snapshot)
    }
  }
}

/** The last life of the identity with this key, or null. */
export function incarnationIn(records: Records, key: Key): Incarnation | null {
  return records.get<Incarnation>([...key, 'incarnation']) ?? null
}

export function remainsIn(records: Records, key: Key): Remains {
  const lastIndex = journalIn(records, key).reduce((last, [, record]) => lastIndexIn(record, 0) ?? last, 0)
  return { incarnation: incarnationIn(records, key), lineage: records.get([...key, 'lineage']) ?? null, lastIndex }
}

/** The end of the identity's log. Null if the log is empty or damaged. */
export function logEndIn(records: Records, key: Key): LogEnd | null {
  try {
    return logEndOf(stateIn(records, key, journalIn(records, key)))
  } catch {
    return null
  }
}

function journalIn(records: Records, key: Key): [JournalKey, JournalRecord][] {
  return records.list<JournalRecord>([...key, 'journal']).map((one) => [one.key.slice(-2) as JournalKey, one.value])
}

function stateIn(records: Records, key: Key, journal: readonly [JournalKey, JournalRecord][]): StoredState {
  const groups = new Map<GroupId, StoredGroup>()
  for (const [id, replayed] of replay(journal.map(([, record]) => record)))
    groups.set(id, { ...replayed, snapshot: null })
  for (const found of records.list<Snapshot>([...key, 'snapshot'])) {
    const id = Number(found.key.at(-1))
    groups.set(id, { ...(groups.get(id) ?? nothingReplayed), snapshot: found.value })
  }
  return { lineage: records.get([...key, 'lineage']) ?? null, groups }
}
