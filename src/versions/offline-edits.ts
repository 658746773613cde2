/**
 * Keeps a Yjs document as this page has written it, until the server has those edits. If another page has deleted their
 * paragraph meanwhile, as a restore does, Yjs drops them on arrival. That document is then filed as a version.
 */
import { StorageError } from '../client/errors.js'
import { encodeBackup } from '../host/backup/format.js'
import { compareStrings } from '../shared/codec.js'
import type { Timer } from '../shared/instant.js'
import { rangeOf, union } from '../shared/join-updates.js'
import type { MarkStore } from '../shared/unsent-marks.js'
import { decodeValue, encodeValue } from '../shared/value.js'
import { listIn, type Range, readUpdate, writeUpdate } from '../shared/yjs-update.js'
import { hasDropped, overlap } from './dropped-edits.js'
import type { FilerParts } from './filer.js'
import type { Journal } from './journal.js'
import { pauseAfter, retryAfter } from './pace.js'
import { hasKeeper, isInStep, mailboxOf } from './room-saving.js'
import { readOwnExport } from './state.js'
import { offlineLabel } from './thin.js'
import type { WaitingStore } from './waiting-store.js'

/** Each key is this prefix, a stretch's random id, a slash and a number, and has a `Part`. */
const prefix = 'edits:'
/** A page that seems online writes its edits this long after them, ms. The server has many before that. */
const writeAfter = 500
/** Its first write has the whole document, and waits a ms for so many bytes of that, up to `writeAfterMax` ms. */
const diskBytesPerMs = 250
const writeAfterMax = 5_000
/** Offline edits stay in memory this long after the server has them, ms. A restore that has missed them may be under way. */
const watchFor = 60_000

/** What one write adds to a stretch. */
interface Part {
  readonly name: string
  readonly updates: readonly Uint8Array[]
  /** By client, the insertions of the page. */
  readonly own: readonly (readonly [number, Range[]])[]
  /** As `WaitingStore.knownAt` at the first edit. */
  readonly knownAt: number
}

/** The edits of one document that the server lacks, with what they rest on. */
interface Stretch extends Pick<Part, 'name' | 'knownAt'> {
  readonly id: string
  /** The document before those edits, and each update up to the last of them. It has no deletion of another page. */
  readonly updates: Uint8Array[]
  /** The insertions of other pages since the last edit. */
  readonly later: Uint8Array[]
  readonly own: Map<number, Range[]>
  /** Its records, and how many of `updates` they have. */
  readonly keys: string[]
  written: number
  timer?: Timer | undefined
  /** False once the server has its edits. */
  isOpen: boolean
  wasOffline: boolean
  /** Another page may have deleted an edit, and this one has yet to look. */
  isDoubtful: boolean
  /** The monotonic time at which it leaves the memory, ms. */
  endsAt?: number
}

export class OfflineEdits {
  readonly #parts: FilerParts
  readonly #journal: Journal
  readonly #store: WaitingStore
  readonly #onFiled: () => void
  readonly #disk: MarkStore
  readonly #stretches = new Set<Stretch>()
  /** An earlier page of this browser may have left stretches since the last read. */
  #wantsRead = true
  #isRunning = false
  #running: Promise<void> = Promise.resolve()
  /** The monotonic times before which no stretch is filed, and none of a page that was online, ms. */
  #retryAt = 0
  #pacedUntil = 0
  #failures = 0
  #timer: Timer | undefined

  /** `onFiled` is called when the newest version may be an earlier state. The journal has to get each edit first. */
  constructor(parts: FilerParts, journal: Journal, store: WaitingStore, onFiled: () => void) {
    const [mailbox, { connection }] = [mailboxOf(parts.room()), parts.peer]
    this.#parts = parts
    this.#journal = journal
    this.#store = store
    this.#onFiled = onFiled
    this.#disk = mailbox.disk()
    // This opens the database, so that a write can begin in a page that closes.
    this.#disk.readRecords(`${prefix}/`).catch(() => {})
    parts.activity.onEdit.add(({ kind, name, value, isOwn }) => {
      if (kind !== 'documents' || hasKeeper(parts.room())) return
      if (isOwn()) this.#edited(name, value)
      else this.#received(name, value)
    })
    for (const status of [mailbox.status, mailbox.saving.status]) status.subscribe(() => this.#look())
    connection.listen({
      clocks: () => connection.isVisible || this.#writeAll(),
      ended: () => {
        if (connection.ended?.code === 'room-left') this.#writeAll()
        for (const { timer } of this.#stretches) timer?.cancel()
        this.#timer?.cancel()
        this.#disk.close()
      },
    })
  }

  /** Resolves when the dropped edits are filed, or cannot be now. Never rejects. */
  async hurry(): Promise<void> {
    await this.#running
    this.#retryAt = this.#pacedUntil = 0
    this.#look()
    await this.#running
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }

  #edited(name: string, update: Uint8Array): void {
    const { peer, room } = this.#parts
    const { structs } = readUpdate(update)
    let stretch = [...this.#stretches].find((one) => one.isOpen && one.name === name)
    if (stretch) stretch.updates.push(...stretch.later.splice(0), update)
    else {
      const updates = structs.size > 0 && this.#journal.updatesOf(name)
      if (!updates) return
      stretch = this.#add(peer.platform.randomAuthor(), { name, updates, own: [], knownAt: this.#store.knownAt })
    }
    for (const [client, added] of structs)
      stretch.own.set(client, union([...listIn(stretch.own, client), ...added.map(rangeOf)]))
    const isOffline = !isInStep(room()) || !this.#isConnected(name)
    if (isOffline) stretch.wasOffline = stretch.isDoubtful = true
    if (isOffline || !peer.connection.isVisible) this.#write(stretch)
    else {
      const bytes = stretch.written > 0 ? 0 : (stretch.updates[0]?.length ?? 0)
      const ms = Math.min(Math.max(writeAfter, bytes / diskBytesPerMs), writeAfterMax)
      stretch.timer ??= peer.connection.clock.after(Math.ceil(ms), () => this.#write(stretch))
    }
  }

  #received(name: string, update: Uint8Array): void {
    const stretches = [...this.#stretches].filter((one) => one.name === name)
    if (stretches.length === 0) return
    const { structs, deletions } = readUpdate(update)
    for (const stretch of stretches) {
      if (stretch.isOpen && structs.size > 0) stretch.later.push(writeUpdate({ structs, deletions: new Map() }))
      stretch.isDoubtful ||= overlap(stretch.own, deletions)
    }
    if (stretches.some(({ isOpen, isDoubtful }) => isDoubtful && !isOpen)) this.#look()
  }

  #add(id: string, { name, updates, knownAt }: Part): Stretch {
    const flags = { isOpen: true, wasOffline: false, isDoubtful: false }
    const stretch = {
      id,
      name,
      knownAt,
      updates: [...updates],
      later: [],
      own: new Map(),
      keys: [],
      written: 0,
      ...flags,
    }
    this.#stretches.add(stretch)
    return stretch
  }

  #writeAll(): void {
    for (const stretch of this.#stretches) if (stretch.timer) this.#write(stretch)
  }

  #write(stretch: Stretch): void {
    const { peer, onError } = this.#parts
    const { id, name, knownAt, keys } = stretch
    const [key, updates] = [`${prefix}${id}/${keys.length}`, stretch.updates.slice(stretch.written)]
    stretch.timer?.cancel()
    stretch.timer = undefined
    stretch.written = stretch.updates.length
    const isFirst = keys.push(key) === 1
    const part: Part = { name, updates, own: [...stretch.own], knownAt }
    this.#disk.write([[key, part]]).catch((cause) => {
      if (isFirst && !peer.connection.ended)
        onError(new StorageError(`this browser cannot store a version that waits: ${cause}`))
    })
  }

  #isConnected(name: string): boolean {
    return [...this.#parts.peer.documents.open].every((one) => one.name !== name || one.isConnected())
  }

  /** A listed conflict keeps no edit from the server. */
  get #isSaved(): boolean {
    const { state, error } = mailboxOf(this.#parts.room()).saving.status.current
    return isInStep(this.#parts.room()) && (state === 'saved' || (state === 'local' && error?.code === 'conflict'))
  }

  #dueAt({ wasOffline }: Stretch): number {
    return Math.max(this.#retryAt, wasOffline ? 0 : this.#pacedUntil)
  }

  #look(): void {
    const { peer, room } = this.#parts
    this.#timer?.cancel()
    if (peer.connection.ended) return
    if (hasKeeper(room())) for (const stretch of this.#stretches) this.#drop(stretch)
    if (!isInStep(room())) {
      this.#wantsRead = true
      for (const stretch of this.#stretches) if (stretch.isOpen) stretch.wasOffline = stretch.isDoubtful = true
    }
    if (this.#isRunning || !this.#isSaved) return
    const sent = [...this.#stretches].filter(({ name, isOpen }) => !isOpen || this.#isConnected(name))
    for (const stretch of sent) if (!stretch.isDoubtful) this.#close(stretch)
    const due = sent.filter((stretch) => stretch.isDoubtful && this.#dueAt(stretch) <= this.#now)
    if (due.length > 0 || this.#wantsRead) {
      this.#isRunning = true
      this.#running = this.#run(due).then(() => {
        this.#isRunning = false
        this.#look()
      })
      return
    }
    const times = sent.flatMap((one) =>
      one.isDoubtful ? this.#dueAt(one) : this.#stretches.has(one) ? (one.endsAt ?? []) : [],
    )
    if (times.length > 0)
      this.#timer = peer.connection.clock.after(Math.ceil(Math.max(0, Math.min(...times) - this.#now)), () =>
        this.#look(),
      )
  }

  /** If the disk refuses, a later page looks at the stretch again. */
  #close(stretch: Stretch): void {
    stretch.isOpen = false
    stretch.timer?.cancel()
    stretch.timer = undefined
    stretch.endsAt ??= stretch.wasOffline ? this.#now + watchFor : 0
    if (stretch.endsAt <= this.#now) this.#stretches.delete(stretch)
    if (stretch.keys.length > 0) this.#disk.write(stretch.keys.splice(0).map((key) => [key, null])).catch(() => {})
  }

  /** Never rejects. */
  async #run(due: Stretch[]): Promise<void> {
    const { room, every, inTurn, onError } = this.#parts
    for (const stretch of due) stretch.isOpen = false
    if (this.#wantsRead) due.push(...(await this.#adopt()))
    for (const stretch of due) {
      try {
        stretch.isDoubtful = false
        if (await inTurn(() => this.#file(stretch))) this.#drop(stretch)
        this.#failures = 0
      } catch (error) {
        const { reason } = Object(error)
        // The page may be offline, and not know it yet.
        if (reason !== 'unreachable' && room().status !== 'left' && !room().error) onError(error as Error)
        if (reason === 'too-large') this.#drop(stretch)
        else stretch.isDoubtful = true
        this.#retryAt = this.#now + retryAfter(error, every, this.#failures++)
        return
      }
    }
  }

  #drop(stretch: Stretch): void {
    stretch.endsAt = 0
    this.#close(stretch)
  }

  /** Takes over what other pages of this browser have stored. The server has their edits, since all of the browser's are saved. */
  async #adopt(): Promise<Stretch[]> {
    this.#wantsRead = false
    const adopted = new Map<string, Stretch>()
    for (const [key, part] of await this.#disk.readRecords(prefix).catch(() => [])) {
      const id = key.slice(prefix.length, key.lastIndexOf('/'))
      if (!isPart(part) || (!adopted.has(id) && [...this.#stretches].some((one) => one.id === id))) continue
      const stretch = adopted.get(id) ?? this.#add(id, { ...part, updates: [] })
      adopted.set(id, Object.assign(stretch, { isOpen: false, wasOffline: true, isDoubtful: true }))
      stretch.keys.push(key)
      for (const update of part.updates) stretch.updates.push(update)
      for (const [client, ranges] of part.own)
        stretch.own.set(client, union([...listIn(stretch.own, client), ...ranges]))
    }
    return [...adopted.values()]
  }

  /** Resolves with false if none of its edits is dropped. The version has the rest of the room as it is now. */
  async #file({ name, updates, own, knownAt, wasOffline }: Stretch): Promise<boolean> {
    const { shelf, room, every, stateOf } = this.#parts
    const present = readOwnExport(await room().export({ consistency: 'local' }))
    const documents = new Map(present.documents)
    const now = documents.get(name)
    if (!now || !hasDropped(updates, own, decodeValue(now) as Uint8Array[], wasOffline)) return false
    const sorted = [...documents.set(name, encodeValue(updates))].sort(([a], [b]) => compareStrings(a, b))
    const state = await stateOf(encodeBackup({ ...present, documents: sorted }))
    if (await shelf.fileUnlessOutdated(state, room().user, knownAt, { label: wasOffline ? offlineLabel : '' }))
      this.#onFiled()
    this.#pacedUntil = this.#now + pauseAfter((await shelf.list()).at(-1), every)
    return true
  }
}

function isPart(record: unknown): record is Part {
  const { name, updates, own, knownAt } = Object(record)
  return typeof name === 'string' && [updates, own].every(Array.isArray) && Number.isFinite(knownAt)
}
