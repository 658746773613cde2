/**
 * Gives a room's new keeper what the room's log lacks: the box's Yjs documents and variables (X12). A note stands in the
 * box until that is done, so that a later visit can finish it. A box without that note is older than its keeper's room.
 */
import type { ComityError } from '../../client/errors.js'
import type { MailboxParts } from '../../client/page/mailbox.js'
import type { Dot } from '../../replica/batch.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { Box } from '../copies/box.js'
import { forKeeper } from '../copies/notes.js'
import type { MailedDocuments } from '../reading/documents.js'
import type { Reader, VisitRecord } from '../reading/reader.js'
import { untilKept } from '../saving/keeper-receipts.js'

export class HandOver {
  readonly #peer: MailboxParts['peer']
  readonly #box: Box
  readonly #reader: Reader
  readonly #documents: MailedDocuments
  /** This page has to hand the box over, also if the box has refused the note. */
  #isBegun = false
  /** A visit tries once. */
  #triedIn: VisitRecord | undefined

  constructor(peer: MailboxParts['peer'], box: Box, reader: Reader, documents: MailedDocuments) {
    this.#peer = peer
    this.#box = box
    this.#reader = reader
    this.#documents = documents
  }

  /** The box has the room, and its keeper does not. Never rejects. */
  async begin(): Promise<void> {
    if (this.#isBegun) return
    this.#isBegun = true
    await this.#box.leaveNote(forKeeper).catch(() => {})
    await this.#reader.read()
  }

  /** Call it after each change of a room that knows a keeper. Rejects only if the room ends. */
  async step(): Promise<void> {
    const [peer, box, reader, { visit }] = [this.#peer, this.#box, this.#reader, this.#reader]
    if (this.#triedIn === visit || box.sound.length === 0) return
    // The keeper has come during a visit that has used the box.
    if (visit.stage === 'applied') await this.begin()
    if (!this.#isBegun && !box.notes.awaitKeeper) return
    await reader.take()
    const mark = await peer.connection.call({ type: 'mail.mark', consistency: 'local' })
    if (!mark || !peer.members.some(({ browserId, connected }) => connected && isKeeperId(browserId))) return
    this.#triedIn = visit
    if (!(await this.#sendDocuments())) return
    await Promise.all(mark.tips.map((dot) => untilKept(peer, dot as Dot)))
    this.#isBegun = false
    await reader.read()
    // If this fails, the next visit sends the documents again, which changes nothing.
    await box.removeNote(forKeeper).catch(() => {})
  }

  /** False if a later visit has to try again. */
  async #sendDocuments(): Promise<boolean> {
    const peer = this.#peer
    let isDone = true
    for (const [name, updates] of this.#documents.all()) {
      const isOver = await peer.documents.keepers.request({ name, updates }).catch(({ code, message }: ComityError) => {
        if (!peer.connection.ended) peer.warn(`cannot pass a document of its mailbox on to the keeper: ${message}`)
        return code === 'invalid-export'
      })
      isDone &&= Boolean(isOver)
    }
    return isDone
  }
}
