import { ObservableV2 } from 'lib0/observable'
import { Awareness } from 'y-protocols/awareness'
import { applyUpdate, Doc, encodeStateAsUpdate, encodeStateVector } from 'yjs'
import { checkMembers, checkText } from '../client/arguments.js'
import type { OpenDocument, Updates } from '../client/documents/documents.js'
import { type ComityError, RoomLeftError, StorageError } from '../client/errors.js'
import { report } from '../client/observable.js'
import type { PagePeer } from '../client/page/peer.js'
import type { Room } from '../client/room.js'
import { channelNameMax } from '../shared/channel.js'
import { yjsPrefix } from '../shared/life.js'
import { AwarenessSync } from './awareness-sync.js'
import type { Context } from './context.js'
import { DocumentSync } from './document-sync.js'
import { decodeUpdate, mergeUpdates } from './packages.js'
import { deleteCopy, StoredCopy } from './stored-copy.js'

export interface ProviderOptions {
  /** Default: a new one, which ends with the provider. */
  readonly awareness?: Awareness
  /** Whether this browser stores the document. Default true. A room in memory stores nothing. */
  readonly persist?: boolean
  /** False: the provider waits for `connect()`. Default true. */
  readonly connect?: boolean
}

export interface ProviderEvents {
  /** `synced` has changed. */
  sync(synced: boolean): void
  /** The provider has begun or ceased to exchange updates, whether or not other pages are there. */
  status(event: { status: 'connected' | 'disconnected' }): void
  /**
   * A `ChannelError` for a damaged update, a `StorageError` or a `LimitExceededError`. The provider
   * goes on. Without a listener it is reported as an uncaught error.
   */
  error(error: ComityError): void
}

/** What a provider needs of a room, whatever the types of its states. */
type AnyRoom = Pick<Room, 'channel' | 'status' | 'error' | 'peerId'> & EventTarget

/** The channels of a document are named by these and its name. */
const prefixes = { document: 'yjs/document/', awareness: 'yjs/awareness/' } as const
/** The longest name of a document, code units: a round number that fits a channel's name with its prefix. */
const nameMax = channelNameMax - 56

/** The connected providers of each peer of this page. A channel does not reach its own page. */
const connectedOf = new WeakMap<PagePeer, Set<ComityProvider>>()

/** Shares a Yjs document and its awareness with the pages of a room that have it open, and stores it in this browser. */
export class ComityProvider extends ObservableV2<ProviderEvents> {
  readonly doc: Doc
  readonly awareness: Awareness
  /** Resolves when this browser's copy is in `doc`. Never rejects: a fault of the disk is an `error` event. */
  readonly loaded: Promise<void>
  readonly #room: AnyRoom
  readonly #peer: PagePeer
  readonly #name: string
  readonly #copy: StoredCopy | null
  readonly #ownsAwareness: boolean
  /** What `room.export()` and `room.import()` use. */
  readonly #forBackup: OpenDocument
  /** The exports that wait for the answers of other pages. */
  readonly #exports: (() => void)[] = []
  #connection: { readonly end: () => void; readonly document: DocumentSync; readonly awareness: AwarenessSync } | null =
    null
  #shouldConnect: boolean
  #isLoaded = false
  #isDestroyed = false
  #shown = { synced: false, isConnected: false }

  /**
   * `name` tells the documents of a room apart. Throws `TypeError`, `LimitExceededError` for a name
   * of more than 200 code units, and `RoomLeftError`.
   */
  constructor(room: AnyRoom, name: string, doc: Doc, options: ProviderOptions = {}) {
    super()
    const peer = (room as unknown as Record<symbol, PagePeer | undefined> | null)?.[Symbol.for('comity.peer')]
    if (!peer) throw new TypeError('room: expected the room that join() has resolved with')
    checkText(name, 'name', 'documentName', nameMax)
    if (!(doc instanceof Doc)) throw new TypeError('doc: expected a Y.Doc of the one copy of yjs that the app has')
    checkOptions(options, doc)
    if (room.status === 'left') throw new RoomLeftError()
    this.#room = room
    this.#peer = peer
    this.#name = name
    this.doc = doc
    this.awareness = options.awareness ?? new Awareness(doc)
    this.#ownsAwareness = !options.awareness
    this.#shouldConnect = options.connect !== false
    this.#copy = options.persist !== false && peer.hasDatabases ? this.#openCopy() : null
    this.#forBackup = {
      name,
      read: (isLocal) => this.#read(isLocal),
      check: decodeUpdate,
      merge: (updates) => this.#merge(updates),
    }
    peer.documents.open.add(this.#forBackup)
    doc.on('update', this.#updated)
    doc.on('destroy', this.#destroy)
    room.addEventListener('statuschange', this.#follow)
    // Connects only then, or the stored document would be sent to pages that have it.
    this.loaded = Promise.resolve(this.#copy?.loaded).then(() => {
      this.#merge(peer.documents.imported.get(name) ?? [])
      this.#isLoaded = true
      this.#follow()
    })
  }

  /** Vue puts no proxy around an object with a tag. A proxy cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return 'ComityProvider'
  }

  /**
   * True while this browser's copy is loaded, the room is past `joining`, and each page that has the
   * document open has answered. An absent page may still have more, so it never means that the document is new.
   */
  get synced(): boolean {
    return this.#isConnected && this.#room.status !== 'joining' && this.#connection?.document.isAnswered === true
  }

  /** Exchanges updates again after `disconnect()`, or for the first time with `connect: false`. */
  connect(): void {
    this.#shouldConnect = true
    this.#follow()
  }

  /** Ends the exchange, and removes the awareness states of other pages. Edits are still stored. */
  disconnect(): void {
    this.#shouldConnect = false
    this.#follow()
  }

  /** Disconnects and ends the storing. Also happens when the document is destroyed or the room is left. */
  override destroy(): void {
    if (this.#isDestroyed) return
    this.#isDestroyed = true
    this.#peer.documents.open.delete(this.#forBackup)
    this.#follow()
    this.#copy?.close()
    this.doc.off('update', this.#updated)
    this.doc.off('destroy', this.#destroy)
    this.#room.removeEventListener('statuschange', this.#follow)
    if (this.#ownsAwareness) this.awareness.destroy()
    super.destroy()
  }

  /**
   * Deletes this browser's copy, and stores nothing more. `doc` and other browsers keep their
   * content. Rejects with `StorageError`.
   */
  async clearData(): Promise<void> {
    this.#copy?.close()
    this.#peer.documents.imported.delete(this.#name)
    if (this.#peer.hasDatabases) await deleteCopy(this.#database)
  }

  get #database(): string {
    return yjsPrefix(this.#peer.localName) + JSON.stringify(this.#name)
  }

  get #isConnected(): boolean {
    return this.#connection !== null && this.#room.status !== 'suspended'
  }

  /** The other connected providers of this document in this page. */
  get #siblings(): readonly ComityProvider[] {
    return [...(connectedOf.get(this.#peer) ?? [])].filter((one) => one !== this && one.#name === this.#name)
  }

  #openCopy(): StoredCopy {
    return new StoredCopy(this.#database, this.doc, ({ message, reason }) => {
      const text = `the Yjs document ${JSON.stringify(this.#name)} goes on in memory only: ${message}`
      this.#fail(new StorageError(text, reason))
    })
  }

  get #awaitsAnswers(): boolean {
    return this.#isConnected && this.#connection?.document.isAnswered === false
  }

  async #read(isLocal: boolean): Promise<Uint8Array> {
    await this.loaded
    if (!isLocal && this.#awaitsAnswers) await new Promise<void>((resolve) => this.#exports.push(resolve))
    return encodeStateAsUpdate(this.doc)
  }

  #merge(updates: Updates): void {
    if (updates.length > 0) this.#tell(() => applyUpdate(this.doc, mergeUpdates([...updates])))
  }

  readonly #destroy = (): void => this.destroy()

  readonly #updated = (update: Uint8Array, origin: unknown): void => {
    if (!this.#connection) return
    const siblings = this.#siblings
    const isOwn = ![this, this.#copy?.origin ?? this, ...siblings].some((one) => one === origin)
    this.#connection.document.changed(isOwn ? update : null)
    if (isOwn) for (const { doc } of siblings) applyUpdate(doc, update, this)
  }

  /** Connects, disconnects or ends, as the app and the room's status ask. */
  readonly #follow = (): void => {
    const { status } = this.#room
    const isWanted =
      this.#shouldConnect && this.#isLoaded && !this.#isDestroyed && status !== 'left' && status !== 'failed'
    const connection = this.#connection
    if (isWanted && !connection) this.#open()
    else if (!isWanted && connection) {
      this.#connection = null
      connectedOf.get(this.#peer)?.delete(this)
      connection.end()
    }
    this.#show()
    if (status === 'left') this.destroy()
  }

  #open(): void {
    const [room, name, { doc }] = [this.#room, this.#name, this]
    const siblings = this.#siblings
    for (const other of siblings) {
      applyUpdate(doc, encodeStateAsUpdate(other.doc, encodeStateVector(doc)), other)
      applyUpdate(other.doc, encodeStateAsUpdate(doc, encodeStateVector(other.doc)), other)
    }
    const controller = new AbortController()
    const { clock } = this.#peer.connection
    const context: Context = {
      name,
      doc,
      clock,
      origin: this,
      signal: controller.signal,
      fail: (error) => this.#fail(error),
    }
    const tellPage = (update: Uint8Array) => {
      for (const other of this.#siblings) other.#connection?.awareness.receive(update, room.peerId)
    }
    try {
      this.#connection = {
        end: () => controller.abort(),
        document: new DocumentSync(context, room.channel(prefixes.document + name), () => this.#show()),
        awareness: new AwarenessSync(context, room.channel(prefixes.awareness + name), this.awareness, tellPage),
      }
    } catch (error) {
      // The page listens to too many channels.
      controller.abort()
      if ((error as ComityError).code !== 'limit-exceeded') throw error
      this.#shouldConnect = false
      this.#fail(error as ComityError)
      return
    }
    connectedOf.set(this.#peer, (connectedOf.get(this.#peer) ?? new Set()).add(this))
    this.#connection.awareness.greet()
  }

  #show(): void {
    if (!this.#awaitsAnswers) for (const resolve of this.#exports.splice(0)) resolve()
    const isConnected = this.#isConnected
    if (isConnected !== this.#shown.isConnected) {
      this.#shown.isConnected = isConnected
      this.#tell(() => this.emit('status', [{ status: isConnected ? 'connected' : 'disconnected' }]))
    }
    const { synced } = this
    if (synced === this.#shown.synced) return
    this.#shown.synced = synced
    this.#tell(() => this.emit('sync', [synced]))
  }

  #fail(error: ComityError): void {
    if (this._observers.has('error')) this.#tell(() => this.emit('error', [error]))
    else report(error)
  }

  /** A listener that throws must not leave the provider halfway through a change. */
  #tell(emit: () => void): void {
    try {
      emit()
    } catch (error) {
      report(error)
    }
  }
}

function checkOptions(options: unknown, doc: Doc): void {
  const { awareness, ...flags } = checkMembers(options, 'options')
  // By its id, since Vue may have put a proxy around the document.
  if (awareness !== undefined && (awareness as Awareness | null)?.doc?.clientID !== doc.clientID)
    throw new TypeError('options.awareness: expected an Awareness of this document')
  for (const name of ['persist', 'connect'])
    if (flags[name] !== undefined && typeof flags[name] !== 'boolean')
      throw new TypeError(`options.${name}: expected a boolean`)
}
