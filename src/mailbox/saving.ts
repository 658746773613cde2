/** Tells a person where her work is (X8). A keeper confirms it if the room has one, and else the box. */
import type { OpenDocument } from '../client/documents/documents.js'
import type { EntryPeer } from '../client/entry-peer.js'
import { ComityError } from '../client/errors.js'
import { ObservableValue } from '../client/observable.js'
import type { Timer } from '../shared/instant.js'
import { KeeperReceipts } from './keeper-receipts.js'
import type { SavingStatus } from './status.js'

/** Time between two looks while a server is awaited, ms. No event tells that signaling has fallen silent. */
const lookEvery = 250

/** How far a server has the work of this page. */
export interface Confirmation {
  /** `loading`: the room may lack what the server has. `sending`: the server may lack a change. */
  readonly stage: 'loading' | 'sending' | 'confirmed'
  /** True if the server may lack work of this page. */
  readonly hasWork: boolean
  /** Why the server cannot confirm anything now. */
  readonly obstacle?: ComityError | undefined
  /** A fault that does not keep the work from being saved. */
  readonly loss?: ComityError | undefined
}

/** The page's mailbox, as far as its work is concerned. */
export interface BoxRoute {
  /** Null in a room with a keeper. */
  confirmation(): Confirmation | null
  /** How many of `room.unsaved` stand for the box. */
  counted(): number
  worked(document?: string): void
}

export class Saving {
  readonly status: ObservableValue<SavingStatus> = new ObservableValue<SavingStatus>({ state: 'loading' })
  readonly #peer: EntryPeer
  readonly #box: BoxRoute | undefined
  readonly #keeper: KeeperReceipts
  /** The documents that were edited while their providers were not connected. */
  readonly #withheld = new Set<OpenDocument>()
  /** An unconfirmed edit is on no disk. */
  #hasVolatile = false
  #timer: Timer | undefined

  /** With `box`, the mailbox calls `look` after each change, and `worked` for each settled write. */
  constructor(peer: EntryPeer, box?: BoxRoute) {
    const { connection, documents } = peer
    this.#peer = peer
    this.#box = box
    this.#keeper = new KeeperReceipts(peer, this.look)
    connection.unsaved.onadd = this.look
    connection.unsaved.count.onChange(this.look)
    connection.listen({ status: this.look, members: this.look, ended: this.look })
    documents.onedit = (document) => this.#edited(document)
    if (box) return
    connection.unsaved.onsettle = () => this.worked()
    for (const document of documents.open) this.#edited(document)
    this.look()
  }

  /** A write of this page has settled, or the page has changed that document. */
  worked(document?: string): void {
    this.#keeper.worked(document)
    this.#box?.worked(document)
    this.look()
  }

  readonly look = (): void => {
    const { connection } = this.#peer
    for (const document of this.#withheld) {
      if (!document.isConnected()) continue
      this.#withheld.delete(document)
      this.worked(document.name)
    }
    const [{ current }, next] = [this.status, this.#describe()]
    if (connection.ended) this.#timer?.cancel()
    else if (next.state === 'loading' || next.state === 'saving') this.#lookLater()
    if (next.state !== current.state || next.error?.message !== current.error?.message) this.status.set(next)
    if (connection.ended) this.status.end()
  }

  #edited(document: OpenDocument): void {
    this.#hasVolatile ||= !document.isStored
    if (document.isConnected()) this.worked(document.name)
    else {
      this.#withheld.add(document)
      this.look()
    }
  }

  #describe(): SavingStatus {
    const { connection, storage } = this.#peer
    const server = this.#box?.confirmation() ?? this.#keeper.confirmation()
    const isWriting = connection.unsaved.count.current > (this.#box?.counted() ?? 0)
    const hasWork = isWriting || this.#withheld.size > 0 || (server?.hasWork ?? true)
    this.#hasVolatile &&= hasWork
    const isInMemory = isWriting || (hasWork && (this.#hasVolatile || storage === 'memory'))
    if (!server) return { state: isInMemory ? 'saving' : 'local' }
    const { stage, loss } = server
    if (stage === 'confirmed' && !hasWork) return { state: 'saved', ...(loss && { error: loss }) }
    const error = server.obstacle ?? connection.ended ?? (stage === 'confirmed' ? this.#whyWithheld() : undefined)
    if (error) return { state: isInMemory ? 'saving' : 'local', error }
    return { state: stage === 'loading' && !hasWork ? 'loading' : 'saving', ...(loss && { error: loss }) }
  }

  #whyWithheld(): ComityError | undefined {
    const [document] = this.#withheld
    const name = document && JSON.stringify(document.name)
    return name ? new ComityError('conflict', `the provider of the Yjs document ${name} is disconnected`) : undefined
  }

  #lookLater(): void {
    this.#timer ??= this.#peer.connection.clock.after(lookEvery, () => {
      this.#timer = undefined
      this.look()
    })
  }
}
