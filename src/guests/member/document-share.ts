/**
 * One shared Yjs document with its cursors (U8). This file imports no package of Yjs. It takes the functions from the
 * provider, so that an app which shares only observables needs none.
 */
import type { Awareness, applyAwarenessUpdate } from 'y-protocols/awareness'
import type * as Y from 'yjs'
import { cursorUpdateOf, guestOrigin } from '../../shared/guest-documents.js'
import { ShareError } from '../errors.js'
import { documentBytesMax } from '../limits.js'
import { writeMessage } from '../messages.js'
import { type Input, type Request, type Seat, type Share, type ShareContext, sendFault } from './shares.js'
import type { DocumentOptions } from './types.js'

/** What this file uses of a `ComityProvider`. */
export interface Provider {
  readonly doc: Y.Doc
  readonly awareness: Awareness
  readonly loaded: Promise<void>
}

/** What a provider has under `yjsKey`. */
export interface YjsForGuests
  extends Pick<
    typeof Y,
    'applyUpdate' | 'decodeUpdate' | 'encodeStateAsUpdate' | 'encodeStateVector' | 'mergeUpdates' | 'snapshot'
  > {
  readonly applyAwarenessUpdate: typeof applyAwarenessUpdate
  /** The provider calls these at its end. */
  readonly whenDestroyed: Set<() => void>
}

type Decoded = ReturnType<YjsForGuests['decodeUpdate']>

interface Reader {
  /** Set while the guest lacks more than the last round: its state vector. So a slow guest costs no list of updates. */
  vector: Uint8Array | null
  isAnswered: boolean
  /** True if it lacks more cursors than those of the last round. */
  needsAllCursors: boolean
  /** The ids of the cursors that it has. */
  readonly cursors: Set<number>
  /** The awareness id of its own cursor, once it has sent one. */
  client: number | null
  /** True if it has to be told of a refused edit. */
  wasRefused: boolean
}

export class DocumentShare implements Share {
  readonly answers = 'open'
  readonly #context: ShareContext
  readonly #provider: Provider
  readonly #yjs: YjsForGuests
  readonly #mayEdit: DocumentOptions['mayEdit']
  readonly #readers = new Map<Seat, Reader>()
  /** The updates and the changed cursors since the last round, and the state vector of that round. */
  #updates: Uint8Array[] = []
  #clients = new Set<number>()
  #vector: Uint8Array
  /** Kept until the document changes, so that a flood of refused edits does not walk it each time. */
  #snapshot: Y.Snapshot | null = null
  #isLoaded = false
  #hasToldFault = false

  constructor(context: ShareContext, provider: Provider, yjs: YjsForGuests, mayEdit: DocumentOptions['mayEdit']) {
    this.#context = context
    this.#provider = provider
    this.#yjs = yjs
    this.#mayEdit = mayEdit
    this.#vector = yjs.encodeStateVector(provider.doc)
    provider.doc.on('update', this.#updated)
    provider.awareness.on('update', this.#moved)
    yjs.whenDestroyed.add(context.end)
    void provider.loaded.then(() => {
      this.#isLoaded = true
      context.changed()
    })
  }

  add(seat: Seat, request: Request): void {
    const vector = request.type === 'open' ? request.vector : null
    this.#readers.set(seat, {
      vector,
      isAnswered: false,
      needsAllCursors: true,
      cursors: new Set(),
      client: null,
      wasRefused: false,
    })
    this.#context.changed()
  }

  delete(seat: Seat): void {
    const client = this.#readers.get(seat)?.client ?? null
    this.#readers.delete(seat)
    if (client !== null) this.#putCursor(client, 'null')
    if (this.#readers.size === 0) this.#updates = []
  }

  receive(seat: Seat, input: Input): boolean {
    const reader = this.#readers.get(seat)
    if (!reader) return true
    return input.type === 'edit'
      ? this.#takeEdit(seat, reader, input.update)
      : this.#takeCursor(seat, reader, input.state)
  }

  flush(): void {
    if (!this.#isLoaded || this.#readers.size === 0) return
    const { name } = this.#context
    const [updates, clients, before] = [this.#updates, this.#clients, this.#vector]
    this.#updates = []
    this.#clients = new Set()
    this.#vector = this.#yjs.encodeStateVector(this.#provider.doc)
    const update = updates.length > 0 ? this.#yjs.mergeUpdates(updates) : null
    const message = update && update.length <= documentBytesMax && writeMessage({ type: 'update', name, update })
    for (const [seat, reader] of this.#readers) {
      const { isIdle } = seat.link
      if (update && !(isIdle && message)) reader.vector ??= before
      if (!isIdle) reader.needsAllCursors ||= clients.size > 0
      if (!isIdle) continue
      if (reader.vector) this.#catchUp(seat, reader, reader.vector)
      else if (message) seat.link.send(message)
      if (this.#readers.has(seat)) this.#sendCursors(seat, reader, clients)
      if (reader.wasRefused) sendFault(seat, name, 'read-only')
      reader.wasRefused = false
    }
  }

  close(): void {
    for (const seat of this.#readers.keys()) this.delete(seat)
    this.#provider.doc.off('update', this.#updated)
    this.#provider.awareness.off('update', this.#moved)
    this.#yjs.whenDestroyed.delete(this.#context.end)
  }

  readonly #updated = (update: Uint8Array): void => {
    this.#snapshot = null
    if (this.#readers.size === 0) return
    this.#updates.push(update)
    this.#context.changed()
  }

  readonly #moved = (changes: Readonly<Record<string, readonly number[]>>): void => {
    if (this.#readers.size === 0) return
    for (const client of Object.values(changes).flat()) this.#clients.add(client)
    this.#context.changed()
  }

  #catchUp(seat: Seat, reader: Reader, vector: Uint8Array): void {
    const { name, fail } = this.#context
    const update = this.#lackOf(vector)
    if (update.length > documentBytesMax) {
      this.delete(seat)
      sendFault(seat, name, 'too-large')
      fail(new ShareError('too-large', name))
      return
    }
    const answer = !reader.isAnswered && { vector: this.#vector, mayEdit: this.#allows(seat) }
    reader.vector = null
    reader.isAnswered = true
    seat.link.send(
      writeMessage(answer ? { type: 'document', name, update, ...answer } : { type: 'update', name, update }),
    )
  }

  /** A guest may have the whole document, so a damaged vector only costs it time. */
  #lackOf(vector: Uint8Array): Uint8Array {
    try {
      return this.#yjs.encodeStateAsUpdate(this.#provider.doc, vector)
    } catch {
      return this.#yjs.encodeStateAsUpdate(this.#provider.doc)
    }
  }

  #sendCursors({ link }: Seat, reader: Reader, changed: ReadonlySet<number>): void {
    const all = this.#provider.awareness.getStates()
    const clients = reader.needsAllCursors ? new Set([...reader.cursors, ...all.keys()]) : changed
    const states = [...clients]
      .filter((client) => client !== reader.client && (all.has(client) || reader.cursors.has(client)))
      .map((client) => ({ client, state: JSON.stringify(all.get(client) ?? null) }))
    reader.needsAllCursors = false
    for (const { client } of states) reader.cursors[all.has(client) ? 'add' : 'delete'](client)
    if (states.length > 0) link.send(writeMessage({ type: 'cursors', name: this.#context.name, states }))
  }

  #takeEdit(seat: Seat, reader: Reader, update: Uint8Array): boolean {
    const { doc } = this.#provider
    const { name, fail, changed } = this.#context
    let decoded: Decoded
    try {
      decoded = this.#yjs.decodeUpdate(update)
    } catch {
      return false
    }
    if (!this.#allows(seat)) {
      reader.wasRefused ||= this.#changes(decoded)
      if (reader.wasRefused) changed()
      return true
    }
    try {
      this.#yjs.applyUpdate(doc, update, guestOrigin)
    } catch (cause) {
      fail(new ShareError('view', name, { cause }))
    }
    return true
  }

  /** Whether the update has an item or a deletion that the document lacks. */
  #changes({ structs, ds }: Decoded): boolean {
    this.#snapshot ??= this.#yjs.snapshot(this.#provider.doc)
    const own = this.#snapshot
    if (structs.some(({ id, length }) => id.clock + length > (own.sv.get(id.client) ?? 0))) return true
    return [...ds.clients].some(([client, ranges]) => !covers(own.ds.clients.get(client) ?? [], ranges))
  }

  #takeCursor(seat: Seat, reader: Reader, state: string): boolean {
    try {
      const parsed: unknown = JSON.parse(state)
      if (typeof parsed !== 'object' || Array.isArray(parsed)) return false
    } catch {
      return false
    }
    const isAllowed = this.#allows(seat)
    if (isAllowed) reader.client ??= this.#unusedClient()
    if (reader.client !== null) this.#putCursor(reader.client, isAllowed ? state : 'null')
    return true
  }

  #unusedClient(): number {
    const [client = 0] = crypto.getRandomValues(new Uint32Array(1))
    return this.#provider.awareness.meta.has(client) ? this.#unusedClient() : client
  }

  #putCursor(client: number, state: string): void {
    const { awareness } = this.#provider
    try {
      this.#yjs.applyAwarenessUpdate(awareness, cursorUpdateOf(awareness.meta, [{ client, state }]), guestOrigin)
    } catch (cause) {
      this.#context.fail(new ShareError('view', this.#context.name, { cause }))
    }
  }

  #allows({ guest }: Seat): boolean {
    try {
      return this.#mayEdit?.(guest) === true
    } catch (cause) {
      if (!this.#hasToldFault) this.#context.fail(new ShareError('view', this.#context.name, { cause }))
      this.#hasToldFault = true
      return false
    }
  }
}

interface Range {
  readonly clock: number
  readonly len: number
}

/** Whether each of `ranges` lies within one of `known`, which are sorted and do not touch. */
function covers(known: readonly Range[], ranges: readonly Range[]): boolean {
  let at = 0
  return [...ranges]
    .sort((a, b) => a.clock - b.clock)
    .every(({ clock, len }) => {
      while ((known[at + 1]?.clock ?? Number.POSITIVE_INFINITY) <= clock) at += 1
      const around = known[at]
      return around !== undefined && around.clock <= clock && clock + len <= around.clock + around.len
    })
}
