/**
 * One shared Yjs document with its cursors (U8). This file imports no package of Yjs. It takes the functions from the
 * provider, so that an app which shares only observables needs none.
 */
import type { Awareness, applyAwarenessUpdate } from 'y-protocols/awareness'
import type * as Y from 'yjs'
import { cursorUpdateOf, guestOrigin } from '../../../shared/guest-documents.js'
import { ShareError } from '../../errors.js'
import { documentBytesMax } from '../../limits.js'
import { writeMessage } from '../../messages.js'
import type { DocumentOptions } from '../types.js'
import { type Input, type Request, type Seat, type Share, type ShareContext, sendFault } from './shares.js'

/** A round answers no further guest after so many bytes of the document, so that a crowd does not block the page. */
const roundBytes: number = 1024 * 1024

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
    | 'applyUpdate'
    | 'decodeUpdate'
    | 'diffUpdate'
    | 'encodeStateAsUpdate'
    | 'encodeStateVector'
    | 'mergeUpdates'
    | 'snapshot'
  > {
  readonly applyAwarenessUpdate: typeof applyAwarenessUpdate
  /** The provider calls these at its end. */
  readonly whenDestroyed: Set<() => void>
}

interface Reader {
  /** Set while the guest lacks more than the last round: its state vector. So a slow guest costs no list of updates. */
  vector: Uint8Array | null
  isAnswered: boolean
  /** True if it lacks more cursors than those of the last round. */
  needsAllCursors: boolean
  /** The ids of the cursors that it has. */
  readonly cursors: Set<number>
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
  /** The awareness id of each guest that has sent a cursor. It lasts as long as the link, since awareness forgets no id. */
  readonly #authors = new WeakMap<Seat, number>()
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
      wasRefused: false,
    })
    this.#context.changed()
  }

  delete(seat: Seat): void {
    if (this.#readers.delete(seat)) this.#putCursor(seat, 'null')
    if (this.#readers.size === 0) this.#updates = []
  }

  receive(seat: Seat, input: Input): boolean {
    const reader = this.#readers.get(seat)
    if (!reader) return true
    return input.type === 'edit' ? this.#takeEdit(seat, reader, input.update) : this.#takeCursor(seat, input.state)
  }

  flush(): void {
    if (!this.#isLoaded || this.#readers.size === 0) return
    const { name } = this.#context
    const [updates, clients, before] = [this.#updates, this.#clients, this.#vector]
    this.#updates = []
    this.#clients = new Set()
    this.#vector = this.#yjs.encodeStateVector(this.#provider.doc)
    const update = updates.length > 0 && this.#written(() => this.#yjs.mergeUpdates(updates))
    const message = update instanceof Uint8Array && writeMessage({ type: 'update', name, update })
    let spent = 0
    for (const [seat, reader] of this.#readers) {
      const { isIdle } = seat.link
      if (update && !(isIdle && message)) reader.vector ??= before
      if (!isIdle || (reader.vector && spent >= roundBytes)) {
        reader.needsAllCursors ||= clients.size > 0
        if (isIdle) this.#context.changed()
        continue
      }
      if (reader.vector) spent += reader.vector.length + this.#catchUp(seat, reader, reader.vector)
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

  /** Returns the bytes that this has cost. */
  #catchUp(seat: Seat, reader: Reader, vector: Uint8Array): number {
    const { name, fail } = this.#context
    const update = this.#written(() => this.#lackOf(vector))
    if (update instanceof ShareError) {
      this.delete(seat)
      sendFault(seat, name, update.reason)
      fail(update)
      return documentBytesMax
    }
    const answer = !reader.isAnswered && { vector: this.#vector, mayEdit: this.#allows(seat) }
    reader.vector = null
    reader.isAnswered = true
    seat.link.send(
      writeMessage(answer ? { type: 'document', name, update, ...answer } : { type: 'update', name, update }),
    )
    return update.length
  }

  /** Yjs takes content that it cannot write, and a throw would end the round of all shares. */
  #written(write: () => Uint8Array): Uint8Array | ShareError {
    try {
      const update = write()
      return update.length > documentBytesMax ? new ShareError('too-large', this.#context.name) : update
    } catch (cause) {
      return new ShareError('view', this.#context.name, { cause })
    }
  }

  /** A guest may have the whole document, so a damaged vector only costs it time. */
  #lackOf(vector: Uint8Array): Uint8Array {
    try {
      return this.#yjs.encodeStateAsUpdate(this.#provider.doc, vector)
    } catch {
      return this.#yjs.encodeStateAsUpdate(this.#provider.doc)
    }
  }

  #sendCursors(seat: Seat, reader: Reader, changed: ReadonlySet<number>): void {
    const all = this.#provider.awareness.getStates()
    const clients = reader.needsAllCursors ? new Set([...reader.cursors, ...all.keys()]) : changed
    const states = [...clients]
      .filter((client) => client !== this.#authors.get(seat) && (all.has(client) || reader.cursors.has(client)))
      .map((client) => ({ client, state: JSON.stringify(all.get(client) ?? null) }))
    reader.needsAllCursors = false
    for (const { client } of states) reader.cursors[all.has(client) ? 'add' : 'delete'](client)
    if (states.length > 0) seat.link.send(writeMessage({ type: 'cursors', name: this.#context.name, states }))
  }

  #takeEdit(seat: Seat, reader: Reader, update: Uint8Array): boolean {
    const { doc } = this.#provider
    const { name, fail, changed } = this.#context
    const isAllowed = this.#allows(seat)
    try {
      // Reads the update and writes it again. With content that Yjs cannot write, no page could get the document.
      if (isAllowed) this.#yjs.diffUpdate(update, Uint8Array.of(0))
      else reader.wasRefused ||= this.#changes(update)
    } catch {
      return false
    }
    if (!isAllowed) {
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

  /** Whether the update has an item, or a deletion that the document lacks. Throws for a damaged one. */
  #changes(update: Uint8Array): boolean {
    // An update begins with the number of clients that have items. Those are not decoded: a few bytes make a `Y.Doc`.
    if (update[0] !== 0) return true
    const { ds } = this.#yjs.decodeUpdate(update)
    this.#snapshot ??= this.#yjs.snapshot(this.#provider.doc)
    const own = this.#snapshot
    return [...ds.clients].some(([client, ranges]) => !covers(own.ds.clients.get(client) ?? [], ranges))
  }

  #takeCursor(seat: Seat, state: string): boolean {
    try {
      const parsed: unknown = JSON.parse(state)
      if (typeof parsed !== 'object' || Array.isArray(parsed)) return false
    } catch {
      return false
    }
    const isAllowed = this.#allows(seat)
    if (isAllowed && !this.#authors.has(seat)) this.#authors.set(seat, this.#unusedClient())
    this.#putCursor(seat, isAllowed ? state : 'null')
    return true
  }

  #unusedClient(): number {
    const [client = 0] = crypto.getRandomValues(new Uint32Array(1))
    return this.#provider.awareness.meta.has(client) ? this.#unusedClient() : client
  }

  #putCursor(seat: Seat, state: string): void {
    const { awareness } = this.#provider
    const client = this.#authors.get(seat)
    if (client === undefined) return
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
