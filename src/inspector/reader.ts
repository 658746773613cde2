/** Reads a room for the inspector. It sends nothing to other peers, and needs neither a quorum nor a DOM. */

import { type EntryPeer, peerOf } from '../client/entry-peer.js'
import type { ComityError } from '../client/errors.js'
import type { Room } from '../client/room.js'
import type { Unmerged } from '../client/unmerged.js'
import { payloadsOf } from '../client/variables/versions.js'
import type { Inventory, LogEntry } from '../contract/inspection.js'
import { decodeValue, type Value } from '../shared/value.js'
import { type Piece, preview } from './text.js'

export type AnyRoom = Room<unknown, unknown>

export interface RoomEvent extends Omit<LogEntry, 'topic'> {
  readonly topic: LogEntry['topic'] | 'error'
}

/** Time between two readings, ms: quick enough to follow by eye. */
const readEvery = 500
/** The most events kept: some minutes of a troubled room. */
const eventsMax = 500
/** The most rows of one kind in a table. The filter finds the others. */
export const rowsMax = 50

export class RoomReader {
  readonly room: AnyRoom
  readonly peer: EntryPeer
  /** The oldest first. */
  readonly events: RoomEvent[] = []
  /** Null until the worker has answered, and while the page has none. */
  inventory: Inventory | null = null
  unmerged: readonly Unmerged[] = []
  /** The last error event since the room was ready. */
  lastError: ComityError | null = null
  /** Only names that contain this are listed. */
  filter = ''
  readonly #changed: () => void
  readonly #stops: (() => void)[] = []
  /** What ends when the reading does. Empty while it does not run. */
  readonly #reading: (() => void)[] = []
  #stopAsking: (() => void) | null = null
  #keys = new Map<string, { readonly revision: number; readonly value: Piece }>()
  /** By the array of a variable's versions, which stays the same until they change. */
  readonly #variables = new WeakMap<object, readonly Piece[]>()

  /** Records events from now on. Calls `changed` when there is something new to show. Throws `TypeError`. */
  constructor(room: AnyRoom, changed: () => void) {
    const peer = peerOf(room)
    this.room = room
    this.peer = peer
    this.#changed = changed
    this.#stops.push(
      peer.connection.watch(
        { type: 'log' },
        (value) => value.type === 'log' && this.#record(value.entries),
        // In another history the same revision may have another value.
        () => this.#keys.clear(),
      ),
    )
    this.#listen('memberschange', changed)
    this.#listen('statuschange', () => this.#statusChanged())
    this.#listen('error', (event) => {
      this.lastError = (event as CustomEvent<ComityError>).detail
      this.#note('error', `${this.lastError.name}: ${this.lastError.message}`)
    })
  }

  /** Reads the room twice a second, until `pause`. */
  resume(): void {
    if (this.#reading.length > 0 || this.#hasEnded) return
    const { connection, variables } = this.peer
    const tick = (): void => {
      timer = connection.clock.after(readEvery, tick)
      if (!connection.attached) this.inventory = null
      if (!this.#stopAsking) this.#ask()
      // Only if no answer will, such as while the worker starts or is blocked.
      else this.#changed()
    }
    let timer = connection.clock.after(readEvery, tick)
    this.#reading.push(
      () => timer.cancel(),
      variables.hold('*'),
      this.room.unmerged.subscribe((list) => {
        this.unmerged = list
      }),
    )
    this.#ask()
  }

  pause(): void {
    for (const stop of this.#reading.splice(0)) stop()
    this.#stopAsking?.()
    this.#stopAsking = null
  }

  close(): void {
    this.pause()
    for (const stop of this.#stops.splice(0)) stop()
  }

  /** The preview of a key of the inventory. */
  valueOf(key: string): Piece {
    return this.#keys.get(key)?.value ?? ''
  }

  /** The previews of a variable's different values, the newest first. Several are a conflict. */
  valuesOf(name: string): readonly Piece[] {
    const versions = this.peer.variables.versions(name)
    const values = this.#variables.get(versions) ?? payloadsOf(versions).map(previewOf)
    this.#variables.set(versions, values)
    return values
  }

  get #hasEnded(): boolean {
    return this.room.status === 'left' || this.room.status === 'failed'
  }

  #ask(): void {
    const query = () => ({
      type: 'inventory' as const,
      filter: this.filter,
      rows: rowsMax,
      known: [...this.#keys].map(([key, { revision }]) => [key, revision] as const),
    })
    const { stop } = this.peer.connection.watches.open(query, (value) => {
      stop()
      this.#stopAsking = null
      if (value.type === 'inventory') this.#take(value.inventory)
    })
    this.#stopAsking = stop
  }

  #take(inventory: Inventory): void {
    this.inventory = inventory
    this.#keys = new Map(
      inventory.keys.rows.map(({ key, revision, value }) => [
        key,
        { revision, value: value ? previewOf(value) : this.valueOf(key) },
      ]),
    )
    this.#changed()
  }

  #statusChanged(): void {
    const { status } = this.room
    if (status === 'ready') this.lastError = null
    if (this.#hasEnded) {
      this.pause()
      this.inventory = null
    }
    // The worker logs the others.
    if (this.#hasEnded || status === 'suspended') this.#note('status', status)
    else this.#changed()
  }

  #listen(type: string, listener: (event: Event) => void): void {
    this.room.addEventListener(type, listener)
    this.#stops.push(() => this.room.removeEventListener(type, listener))
  }

  #note(topic: RoomEvent['topic'], text: string): void {
    this.#record([{ at: this.peer.connection.clock.now().wall, topic, text }])
  }

  #record(events: readonly RoomEvent[]): void {
    this.events.push(...events)
    this.events.splice(0, this.events.length - eventsMax)
    this.#changed()
  }
}

function previewOf(bytes: Uint8Array): Piece {
  try {
    return preview(decodeValue(bytes) as Value)
  } catch {
    return '(cannot be decoded)'
  }
}
