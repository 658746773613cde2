/**
 * Keeps the versions that wait for the server on this browser's disk, and the time until which the browser has been in
 * step with the room. They are records beside the marks of unsent work, so `forget` deletes them too.
 */
import type { MarkStore } from '../shared/unsent-marks.js'
import type { FilerParts } from './filer.js'
import { isInStep, mailboxOf } from './room-saving.js'

const prefix = 'version:'
/** The key of `{ knownAt }`. Each other key is the prefix and a random id, and has a `StoredVersion`. */
const knownKey = `${prefix}known`
/** The least time between two writes of that key, ms. */
const noteEvery = 60_000

export interface StoredVersion {
  /** An export of the room before a deletion. */
  readonly exported: Uint8Array
  /** The bytes that the deletion has taken. */
  readonly bytes: number
  /** As `WaitingStore.knownAt` at the deletion. */
  readonly knownAt: number
  /** The time of the deletion by the page's clock, ms since 1970. Absent before 0.17.0. */
  readonly at?: number | undefined
}

export class WaitingStore {
  readonly #parts: FilerParts
  readonly #disk: MarkStore
  #knownAt = 0
  #notedAt = Number.NEGATIVE_INFINITY

  constructor(parts: FilerParts) {
    const mailbox = mailboxOf(parts.room())
    this.#parts = parts
    this.#disk = mailbox.disk()
    for (const status of [mailbox.status, mailbox.saving.status]) status.subscribe(() => this.#note())
    parts.peer.connection.listen({ ended: () => this.#disk.close() })
  }

  /** The room may still have content that others have deleted after this time: ms since 1970 by the page's clock. */
  get knownAt(): number {
    this.#note()
    return this.#knownAt
  }

  newKey(): string {
    return prefix + this.#parts.peer.platform.randomAuthor()
  }

  /** Resolves with the versions of all pages of this browser by their keys, the oldest first. Never rejects. */
  async read(): Promise<[string, StoredVersion][]> {
    const records = new Map(await this.#disk.readRecords(prefix).catch(() => []))
    this.#knownAt ||= Number(Object(records.get(knownKey)).knownAt) || 0
    const versions = [...records].filter((record): record is [string, StoredVersion] => isVersion(record[1]))
    return versions.sort(([, a], [, b]) => a.knownAt - b.knownAt)
  }

  /** Begins within the call. Rejects with the disk's error. */
  write(key: string, version: StoredVersion): Promise<void> {
    return this.#disk.write([[key, version]])
  }

  /** If the disk refuses, the next page finds the version filed or outdated, and removes it. */
  remove(key: string): void {
    this.#disk.write([[key, null]]).catch(() => {})
  }

  #note(): void {
    const { peer, room } = this.#parts
    if (peer.connection.ended || !isInStep(room())) return
    const { wall, monotonic } = peer.connection.clock.now()
    this.#knownAt = wall
    if (monotonic < this.#notedAt + noteEvery) return
    this.#notedAt = monotonic
    // An earlier time is on the safe side.
    this.#disk.write([[knownKey, { knownAt: wall }]]).catch(() => {})
  }
}

function isVersion(record: unknown): boolean {
  const { exported, bytes, knownAt } = Object(record)
  return ArrayBuffer.isView(exported) && [bytes, knownAt].every(Number.isFinite)
}
