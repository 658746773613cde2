/** A guest's side of a shared Yjs document (U8). The member's side is `src/guests/member/document-share.ts`. */
import { ObservableV2 } from 'lib0/observable'
import { Awareness, applyAwarenessUpdate, removeAwarenessStates } from 'y-protocols/awareness'
import { applyUpdate, Doc, encodeStateAsUpdate, encodeStateVector, mergeUpdates } from 'yjs'
import { checkMembers } from '../client/arguments.js'
import { type ComityError, LimitExceededError } from '../client/errors.js'
import { report } from '../client/observable.js'
import { ShareError } from '../guests/errors.js'
import { type Attaching, attachKey, type PartMessage, type PartPort } from '../guests/guest/part.js'
import type { Visit } from '../guests/guest/types.js'
import { cursorMax, editBytesMax } from '../guests/limits.js'
import { cursorUpdateOf } from '../shared/guest-documents.js'
import { catchUpLexical } from './lexical.js'

/** The least time between two messages of an author's edits, and of its cursor, ms: as between members. */
const sendEvery = 50

export interface GuestProviderEvents {
  /** `synced` has changed. */
  sync(synced: boolean): void
  /** The same, in the form of `y-webrtc`. */
  synced(event: { synced: boolean }): void
  /** The guest has got or lost a member. */
  status(event: { status: 'connected' | 'disconnected' }): void
  /**
   * A `ShareError`, such as `read-only` for a refused edit, or a `LimitExceededError` for an edit or a cursor that is too
   * large to send. The provider goes on. Without a listener the visit's `onError` gets it.
   */
  error(error: ComityError): void
}

/** Keeps a guest's `Y.Doc` and awareness in step with a document that members share. It stores nothing in the browser. */
export class GuestProvider extends ObservableV2<GuestProviderEvents> {
  readonly doc: Doc
  readonly awareness: Awareness
  /** Resolves when `doc` has the member's content. Rejects with a `ShareError`, or with the error that ends the visit. */
  readonly loaded: Promise<void>
  readonly #name: string
  readonly #ownsAwareness: boolean
  #port!: PartPort
  #settle!: { resolve(): void; reject(error: ComityError): void }
  #isSynced = false
  #mayEdit = false
  /** True once `doc` has content that did not come from a member. Only then does a new member get what it lacks. */
  #hasEdits: boolean
  /** True if the member lacks an edit that later ones build on. */
  #hasGap = false
  #edits: Uint8Array[] = []
  #isCursorDue = false
  #cancelPause: (() => void) | null = null
  #isDestroyed = false

  /**
   * `name` is that of `shareDocument`. Throws `TypeError`, `LimitExceededError` for a name of more than 200 code
   * units, and the code `conflict` if this visit has the name open already.
   */
  constructor(visit: Visit, name: string, doc: Doc, options?: { readonly awareness?: Awareness }) {
    super()
    const attaching = visit as Partial<Attaching> | null
    const { awareness } = checkMembers(options, 'options') as { awareness?: Awareness }
    if (!attaching?.[attachKey]) throw new TypeError('visit: expected what visit() of comity/guests has resolved with')
    if (!(doc instanceof Doc)) throw new TypeError('doc: expected a Y.Doc of the copy of yjs that comity/yjs imports')
    if (awareness !== undefined && awareness?.doc?.clientID !== doc.clientID)
      throw new TypeError('options.awareness: expected an Awareness of this document')
    this.doc = doc
    this.#name = name
    this.#hasEdits = doc.store.clients.size > 0
    this.loaded = new Promise((resolve, reject) => {
      this.#settle = { resolve, reject }
    })
    this.loaded.catch(() => {})
    attaching[attachKey](name, (port) => {
      this.#port = port
      return {
        linked: () => this.#open(),
        unlinked: () => this.#unlink(),
        receive: (message) => this.#receive(message),
        end: (error) => {
          this.#settle.reject(error)
          this.#unlink()
        },
      }
    })
    this.awareness = awareness ?? new Awareness(doc)
    this.#ownsAwareness = !awareness
    doc.on('update', this.#updated)
    doc.on('destroy', this.#destroy)
    this.awareness.on('update', this.#moved)
  }

  /** Vue puts no proxy around an object with a tag. A proxy cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return 'GuestProvider'
  }

  /** True while the guest has a member, and has got that member's content. */
  get synced(): boolean {
    return this.#isSynced
  }

  /** What the member's `mayEdit` said at the last sync. Make the editor read-only without it. */
  get mayEdit(): boolean {
    return this.#mayEdit
  }

  /** For Lexical, which calls it: gives the editor the content that `doc` had before. A provider connects by itself. */
  connect(): void {
    this.#tell(() => catchUpLexical(this.doc, this))
  }

  /** For Lexical, which calls it. Only `destroy()` ends the exchange. */
  disconnect(): void {}

  /** Sends the last edits, and ends the exchange. Also happens when the document is destroyed. */
  override destroy(): void {
    if (this.#isDestroyed) return
    this.#isDestroyed = true
    this.#sendDue()
    this.#cancelPause?.()
    this.#port.detach()
    this.#unlink()
    this.doc.off('update', this.#updated)
    this.doc.off('destroy', this.#destroy)
    this.awareness.off('update', this.#moved)
    if (this.#ownsAwareness) this.awareness.destroy()
    super.destroy()
  }

  readonly #destroy = (): void => this.destroy()

  readonly #updated = (update: Uint8Array, origin: unknown): void => {
    if (origin === this) return
    this.#hasEdits = true
    if (!this.#isSynced) return
    this.#edits.push(update)
    this.#sendSoon()
  }

  readonly #moved = (changes: Readonly<Record<string, readonly number[]>>): void => {
    if (!this.#isSynced || !this.#mayEdit || !Object.values(changes).flat().includes(this.awareness.clientID)) return
    this.#isCursorDue = true
    this.#sendSoon()
  }

  #open(): void {
    this.#hasGap = false
    this.#port.send({ type: 'open', name: this.#name, vector: encodeStateVector(this.doc) })
  }

  #unlink(): void {
    this.#edits = []
    this.#forgetCursors()
    this.#show(false)
  }

  #receive(message: PartMessage): boolean {
    const { doc, awareness } = this
    if (message.type === 'cursors') {
      const states = message.states.filter(({ client }) => client !== awareness.clientID)
      this.#tell(() => applyAwarenessUpdate(awareness, cursorUpdateOf(awareness.meta, states), this))
    } else if (message.type === 'update') this.#tell(() => applyUpdate(doc, message.update, this))
    else if (message.type === 'fault') this.#fault(new ShareError(message.reason, this.#name))
    else if (message.type === 'document') {
      this.#forgetCursors()
      this.#tell(() => applyUpdate(doc, message.update, this))
      this.#mayEdit = message.mayEdit
      this.#edits = this.#hasEdits ? [encodeStateAsUpdate(doc, message.vector)] : []
      this.#isCursorDue = message.mayEdit
      this.#hasGap = false
      this.#sendSoon()
      this.#settle.resolve()
      this.#show(true)
    }
    return true
  }

  #fault(error: ShareError): void {
    if (error.reason === 'read-only') this.#hasGap = true
    else {
      this.#settle.reject(error)
      this.#unlink()
    }
    this.#fail(error)
  }

  #sendSoon(): void {
    if (this.#cancelPause || (this.#edits.length === 0 && !this.#isCursorDue)) return
    this.#cancelPause = this.#port.setTimer(() => {
      this.#cancelPause = null
      this.#sendSoon()
    }, sendEvery)
    this.#sendDue()
  }

  #sendDue(): void {
    const name = this.#name
    const edits = this.#edits.splice(0)
    const state = this.#isCursorDue ? JSON.stringify(this.awareness.getLocalState()) : null
    this.#isCursorDue = false
    if (edits.length > 0) this.#sendEdit(mergeUpdates(edits))
    if (state !== null && state.length <= cursorMax) this.#port.send({ type: 'cursor', name, state })
    else if (state !== null)
      this.#fail(
        new LimitExceededError(
          `a guest's awareness state has at most ${cursorMax} characters as JSON`,
          'guestCursor',
          cursorMax,
        ),
      )
  }

  #sendEdit(update: Uint8Array): void {
    // The answer brings the member's state vector, and this provider then sends all that the member lacks.
    if (this.#hasGap) this.#open()
    else if (update.length <= editBytesMax) this.#port.send({ type: 'edit', name: this.#name, update })
    else {
      this.#hasGap = true
      const message = `a guest sends at most ${editBytesMax} bytes of edits at once, got ${update.length}: no further edit leaves this page until that content is deleted`
      this.#fail(new LimitExceededError(message, 'guestEditBytes', editBytesMax))
    }
  }

  #forgetCursors(): void {
    const { awareness } = this
    const others = [...awareness.getStates().keys()].filter((client) => client !== awareness.clientID)
    this.#tell(() => removeAwarenessStates(awareness, others, this))
  }

  #show(isSynced: boolean): void {
    if (isSynced === this.#isSynced) return
    this.#isSynced = isSynced
    this.#tell(() => this.emit('status', [{ status: isSynced ? 'connected' : 'disconnected' }]))
    this.#tell(() => this.emit('sync', [isSynced]))
    this.#tell(() => this.emit('synced', [{ synced: isSynced }]))
  }

  #fail(error: ComityError): void {
    if (this._observers.has('error')) this.#tell(() => this.emit('error', [error]))
    else this.#port.report(error)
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
