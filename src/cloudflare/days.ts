/** What each network address has added today, in the SQLite of a Durable Object, which loses its memory when it is idle. */
import { dayMs } from '../signaling/mailbox/limits.js'
import type { Day, DayStore } from '../signaling/mailbox/store.js'
import type { ObjectStorage } from './platform.js'

/**
 * A day's bytes are stored rounded up to one of so many steps, since a row for each copy would cost a third of the
 * written rows. With the default limit a step has 64 KiB.
 */
const steps = 4_096
/** The most days that are deleted at once. Deleted rows count as written, and these take 1 % of a free day. */
const expiringMax = 1_000

const table = 'CREATE TABLE days (address TEXT PRIMARY KEY, began INTEGER, boxes INTEGER, bytes INTEGER) WITHOUT ROWID'

/** Its methods throw if the storage fails. */
export class SqlDays implements DayStore {
  readonly #sql: ObjectStorage['sql']
  readonly #stepBytes: number
  #hasTable = false

  constructor({ sql }: ObjectStorage, bytesPerDay: number) {
    this.#sql = sql
    this.#stepBytes = Math.ceil(bytesPerDay / steps)
  }

  read(address: string): Day | undefined {
    if (!this.#findTable()) return undefined
    return this.#sql.exec('SELECT began, boxes, bytes FROM days WHERE address = ?', address).toArray()[0] as
      | Day
      | undefined
  }

  write(address: string, { began, boxes, bytes }: Day): void {
    const stored = this.read(address)
    if (stored?.began === began && stored.boxes >= boxes && stored.bytes >= bytes) return
    if (!this.#hasTable) this.#sql.exec(table)
    const rounded = Math.ceil(bytes / this.#stepBytes) * this.#stepBytes
    this.#sql.exec('REPLACE INTO days VALUES (?, ?, ?, ?)', address, began, boxes, rounded)
  }

  /** Deletes the days that are over. `now` is in ms since 1970. */
  expire(now: number): void {
    const query = 'DELETE FROM days WHERE address IN (SELECT address FROM days WHERE began < ? LIMIT ?)'
    if (this.#findTable()) this.#sql.exec(query, now - dayMs, expiringMax)
  }

  /** Only reads, unlike `CREATE TABLE IF NOT EXISTS`. */
  #findTable(): boolean {
    this.#hasTable ||= this.#sql.exec("SELECT 1 FROM sqlite_master WHERE name = 'days'").toArray().length > 0
    return this.#hasTable
  }
}
