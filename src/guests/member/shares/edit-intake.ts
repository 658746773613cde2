/** Brings the edits of authors into a member's document: whole, sound and within the document's limit (U8, U13). */
import { concatBytes } from '@noble/hashes/utils.js'
import type * as Y from 'yjs'
import { encodeState } from '../../../shared/deleted-content.js'
import { guestOrigin, withoutPending } from '../../../shared/guest-documents.js'
import { ShareError } from '../../errors.js'
import { documentBytesMax, editBytesMax } from '../../limits.js'
import type { EditRefusal, GuestMessage } from '../../messages.js'
import type { YjsForGuests } from './document-share.js'
import type { Seat, ShareContext } from './shares.js'
import { soundPartOf } from './sound-update.js'

/** The most bytes of all unfinished edits of one document: two of the largest, so that one does not hold up all others. */
const uploadBytesMax: number = 2 * documentBytesMax
/** An unfinished edit gives way to another after this long without a piece, ms: the time of a piece at 140 kbit/s. */
const pieceWithin = 60_000
/** Authors fill a document up to so many bytes. The rest is for the envelope of a message, and for items that edits split. */
const filledBytesMax: number = documentBytesMax - 64 * 1024

export type Edit = Extract<GuestMessage, { type: 'edit' }>

interface Upload {
  readonly total: number
  readonly pieces: Uint8Array[]
  /** When the last piece came, ms of monotonic time. */
  heardAt: number
}

export class EditIntake {
  readonly #context: ShareContext
  readonly #doc: Y.Doc
  readonly #yjs: YjsForGuests
  readonly #uploads = new Map<Seat, Upload>()
  /** The bytes of the document when it was last measured, and of its updates since. So few edits have to measure it. */
  #size = { measured: 0, added: Number.POSITIVE_INFINITY }

  constructor(context: ShareContext, doc: Y.Doc, yjs: YjsForGuests) {
    this.#context = context
    this.#doc = doc
    this.#yjs = yjs
  }

  /** Takes each update of the document. */
  count(update: Uint8Array): void {
    this.#size.added += update.length
  }

  /** Drops the guest's unfinished edit. */
  delete(seat: Seat): void {
    this.#uploads.delete(seat)
  }

  /** Takes an edit of a guest that may edit, or a piece of one. Never throws. */
  take(seat: Seat, edit: Edit): 'applied' | 'unfinished' | EditRefusal {
    const update = this.#join(seat, edit)
    if (update !== 'unfinished') this.delete(seat)
    if (typeof update === 'string') return update
    const news = soundPartOf(this.#yjs, this.#doc, update)
    if (!news) return 'damaged'
    let outcome: 'applied' | 'again' = 'again'
    try {
      // An update that begins with 0 only deletes.
      if (news[0] !== 0 && !this.#hasRoomFor(news.length)) return 'too-large'
      // The app's observers run when this transaction ends.
      this.#yjs.transact(this.#doc, () => (outcome = this.#apply(news)), guestOrigin, false)
    } catch (cause) {
      this.#context.fail(new ShareError('view', this.#context.name, { cause }))
    }
    return outcome
  }

  #join(seat: Seat, { update, at = 0, total = update.length }: Edit): Uint8Array | 'unfinished' | EditRefusal {
    if (update.length !== Math.min(editBytesMax, total - at)) return 'damaged'
    if (update.length === total) return update
    const now = this.#context.clock.now().monotonic
    if (at === 0) this.#begin(seat, total, now)
    const upload = this.#uploads.get(seat)
    if (upload?.total !== total || upload.pieces.length * editBytesMax !== at) return 'again'
    upload.pieces.push(update)
    upload.heardAt = now
    return at + update.length < total ? 'unfinished' : concatBytes(...upload.pieces)
  }

  #begin(seat: Seat, total: number, now: number): void {
    const uploads = this.#uploads
    const fits = (): boolean => [...uploads.values()].reduce((sum, one) => sum + one.total, total) <= uploadBytesMax
    uploads.delete(seat)
    for (const [other, { heardAt }] of uploads) if (now - heardAt > pieceWithin && !fits()) uploads.delete(other)
    if (fits()) uploads.set(seat, { total, pieces: [], heardAt: now })
  }

  #hasRoomFor(bytes: number): boolean {
    const fits = (): boolean => this.#size.measured + this.#size.added + bytes <= filledBytesMax
    if (!fits() && this.#size.added > 0) this.#size = { measured: encodeState(this.#yjs, this.#doc).length, added: 0 }
    return fits()
  }

  /** Drops what builds on missing items or deletes them. Yjs would keep it, and apply it after the author's access has ended. */
  #apply(update: Uint8Array): 'applied' | 'again' {
    const doc = this.#doc
    const roots = doc.share.size
    const hasPending = (): boolean => Boolean(doc.store.pendingStructs ?? doc.store.pendingDs)
    const hasGap = withoutPending(doc, () => {
      this.#yjs.applyUpdate(doc, update)
      return hasPending()
    })
    // An empty update makes Yjs look again at the updates of members that wait.
    if (hasPending()) this.#yjs.applyUpdate(doc, Uint8Array.of(0, 0))
    if (!hasGap) return 'applied'
    // Yjs has made a root type for each name in the update, also for the dropped items.
    for (const [name, type] of [...doc.share].slice(roots))
      if (!type._start && type._map.size === 0) doc.share.delete(name)
    return 'again'
  }
}
