/**
 * The pieces of uploads in an app's own storage, since a page's next connection may reach another process (X5).
 * Each box has a second one for them, which no page lists. A piece is stored behind its copy's id and its offset.
 */
import { replacesMax } from '../../shared/mailbox.js'
import { pieceBytesMin } from '../mailbox-protocol.js'
import { joined } from './body.js'
import type { Limits } from './limits.js'
import { Beginning, type Pieces, type UploadName } from './pieces.js'
import type { Quotas } from './quotas.js'
import { type BoxStore, prefixLength, type Sha256 } from './store.js'

/** The digits of a copy's id, and those of the id and the offset together. */
const [idLength, labelLength] = [64, 80]
/** Only a `put` removes anything, so this copy replaces the pieces. */
const blank = new Uint8Array(1)

export class StoredPieces implements Pieces {
  readonly #store: BoxStore
  readonly #quotas: Quotas
  readonly #sha256: Sha256
  /** As many as the largest copy has. The oldest piece gives way to a further one. */
  readonly #piecesMax: number

  constructor(store: BoxStore, quotas: Quotas, sha256: Sha256, { copyBytes }: Limits) {
    this.#store = store
    this.#quotas = quotas
    this.#sha256 = sha256
    this.#piecesMax = Math.ceil(copyBytes / pieceBytesMin)
  }

  async add({ address, box, id }: UploadName, from: number, bytes: Uint8Array): Promise<boolean> {
    const beside = this.#boxBeside(box)
    const ids = await this.#store.list(beside)
    if (!this.#quotas.charge(address, ids.length === 0 ? 1 : 0, bytes.length)) return false
    const piece = joined(new TextEncoder().encode(id + String(from).padStart(labelLength - idLength)), bytes)
    const pieceId = this.#sha256(piece)
    const oldest = ids.filter((one) => one !== pieceId).slice(0, -this.#piecesMax)
    await this.#store.put(beside, pieceId, piece, oldest.slice(0, replacesMax))
    return true
  }

  /** Also removes the pieces of other uploads. Only one page sends for a room, so those are nearly always given up. */
  async take({ address, box, id }: UploadName): Promise<Beginning> {
    const [beside, blankId, beginning] = [this.#boxBeside(box), this.#sha256(blank), new Beginning()]
    const ids = (await this.#store.list(beside)).filter((one) => one !== blankId)
    for (const one of ids) {
      const piece = (await this.#store.get(beside, one)) ?? blank
      const label = new TextDecoder().decode(piece.subarray(0, labelLength))
      if (label.startsWith(id))
        beginning.add(Number(label.slice(idLength)), new Uint8Array(piece.subarray(labelLength)))
    }
    for (let at = 0; at < ids.length; at += replacesMax)
      await this.#store.put(beside, blankId, blank, ids.slice(at, at + replacesMax))
    this.#quotas.refund(address, beginning.length)
    return beginning
  }

  #boxBeside(box: string): string {
    return box.slice(0, prefixLength) + this.#sha256(`pieces of ${box}`).slice(prefixLength)
  }
}
