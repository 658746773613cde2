/** A keeper's own copy of a document, in the shape of a provider: for the app's `serve`, and for `shareDocument` (W1). */
import type * as protocol from 'y-protocols/awareness'
import type * as Y from 'yjs'
import type { PageChannels } from '../client/channels/page-channels.js'
import { ComityError, LimitExceededError, StorageError } from '../client/errors.js'
import type { YjsForGuests } from '../guests/member/shares/document-share.js'
import type { Fault } from '../shared/documents.js'
import { yjsKey } from '../shared/guest-documents.js'
import { AwarenessSync, awarenessPrefix } from '../yjs/awareness-sync.js'
import type { Context } from '../yjs/context.js'
import { PeerChannel } from '../yjs/peer-channel.js'
import type { KeeperYjs } from './kept-document.js'
import { guardListeners } from './kept-listeners.js'

/** The open document, or the last stored state of a refused one. */
export interface HeldDocument {
  readonly yjs: KeeperYjs
  readonly doc: Y.Doc
  /** Aborts when the keeper drops `doc`. */
  readonly signal: AbortSignal
  /** Resolves with null when all of `doc` is on the disk, else with the reason why it is not. */
  stored(): Promise<Fault | 'dropped' | null>
}

export interface KeptProviderOptions extends Omit<Context, 'signal'> {
  readonly channels: PageChannels
  readonly protocol: typeof protocol
  /** As in `YjsForGuests`. */
  readonly defersCursors: boolean
  /** Called at the first use of `awareness`, which shows that a guest or the app follows the typing. */
  onFollowed(): void
}

export class KeptProvider {
  readonly doc: Y.Doc
  readonly signal: AbortSignal
  readonly loaded: Promise<void> = Promise.resolve()
  readonly #held: HeldDocument
  readonly #options: KeptProviderOptions
  #awareness: protocol.Awareness | undefined

  constructor(held: HeldDocument, options: KeptProviderOptions) {
    const { doc, signal, yjs } = held
    this.doc = doc
    this.signal = signal
    this.#held = held
    this.#options = options
    this.#guard(doc, 'the Yjs document')
    const { applyAwarenessUpdate } = options.protocol
    const forGuests: YjsForGuests = {
      ...yjs,
      applyAwarenessUpdate,
      whenDestroyed: new Set(),
      defersCursors: options.defersCursors,
    }
    Object.defineProperty(this, yjsKey, { get: () => (signal.aborted ? undefined : forGuests) })
    signal.addEventListener('abort', () => {
      for (const end of forGuests.whenDestroyed) end()
    })
  }

  /** Made at its first use, since it costs a timer and one of the peer's channels. It ends with `doc`. */
  get awareness(): protocol.Awareness {
    if (this.#awareness) return this.#awareness
    const { signal } = this
    if (signal.aborted) throw this.#dropped()
    const { protocol, channels, name } = this.#options
    this.#options.onFollowed()
    const awareness = new protocol.Awareness(this.doc)
    this.#guard(awareness, 'the awareness of the Yjs document')
    // Editors would show the keeper as a person without a name.
    awareness.setLocalState(null)
    const channel = new PeerChannel<Uint8Array>(channels, awarenessPrefix + name, signal)
    try {
      new AwarenessSync({ ...this.#options, signal, origin: this }, channel, awareness, () => {}).greet()
    } catch (error) {
      // The peer listens to too many channels. Guests then get the text without the cursors of pages.
      if (!this.#options.defersCursors) throw error
      this.#options.fail(error as ComityError)
    }
    this.#awareness = awareness
    return awareness
  }

  /** As `ServedDocument.flush`. Apps take it out of the object, as they do with `document`. */
  readonly flush = async (): Promise<void> => {
    const fault = await this.#held.stored()
    if (fault === 'dropped') throw this.#dropped()
    if (fault?.code === 'storage') throw new StorageError(fault.message, fault.reason)
    if (fault) throw new LimitExceededError(fault.message, fault.limit, fault.value)
  }

  #guard(emitter: Y.Doc | protocol.Awareness, subject: string): void {
    const { name, fail } = this.#options
    guardListeners(emitter, `${subject} ${JSON.stringify(name)}`, (text) => fail(new ComityError('conflict', text)))
  }

  #dropped(): ComityError {
    const name = JSON.stringify(this.#options.name)
    return new ComityError(
      'conflict',
      `the keeper has closed this copy of the Yjs document ${name}: call document() again`,
    )
  }
}
