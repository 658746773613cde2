/** Keeps the pieces of a copy until its last one comes, so that an upload goes on after its line has broken (X5). */
import type { Limits } from './limits.js'
import type { Transfers } from './transfers.js'

/** Pieces wait this many times `stalledMs` for the next one: a page's longest pause between two tries, and a tunnel. */
const patience = 8

/** The upload of the copy `id`. `address` is the network address of its latest request. */
export interface UploadName {
  readonly address: string
  readonly box: string
  readonly id: string
}

export interface Pieces {
  /** `bytes` begin at the offset `from`. Resolves with false if the page has to begin again. */
  add(upload: UploadName, from: number, bytes: Uint8Array): Promise<boolean>
  /** Forgets the upload, and resolves with what has come of it. */
  take(upload: UploadName): Promise<Beginning>
}

/** The first bytes of a copy. */
export class Beginning {
  length = 0
  readonly #pieces: Uint8Array[] = []

  /** Returns false if that would leave a gap. A piece may overlap the earlier ones, since its answer may have been lost. */
  add(from: number, bytes: Uint8Array): boolean {
    if (from > this.length) return false
    const news = bytes.slice(this.length - from)
    if (news.length > 0) this.#pieces.push(news)
    this.length += news.length
    return true
  }

  joined(): Uint8Array {
    const bytes = new Uint8Array(this.length)
    let at = 0
    for (const piece of this.#pieces) {
      bytes.set(piece, at)
      at += piece.length
    }
    return bytes
  }
}

/** For a server that is alone with its store. The pieces count for `transferBytes`, and cost no write. */
export class MemoryPieces implements Pieces {
  readonly #transfers: Transfers
  readonly #keptMs: number
  readonly #uploads = new Map<string, { readonly beginning: Beginning; readonly forget: () => void }>()

  constructor(transfers: Transfers, { stalledMs }: Limits) {
    this.#transfers = transfers
    this.#keptMs = patience * stalledMs
  }

  async add({ address, box, id }: UploadName, from: number, bytes: Uint8Array): Promise<boolean> {
    const name = box + id
    const beginning = this.#take(name)
    if (!beginning.add(from, bytes)) return false
    const forget = (): void => {
      clearTimeout(timer)
      this.#uploads.delete(name)
      this.#transfers.release(forget)
    }
    // The timer also keeps a Durable Object from hibernating. It must not keep a process of Node alive.
    const timer = setTimeout(forget, this.#keptMs)
    timer.unref?.()
    this.#uploads.set(name, { beginning, forget })
    this.#transfers.keep(address, beginning.length, forget)
    return this.#uploads.has(name)
  }

  async take({ box, id }: UploadName): Promise<Beginning> {
    return this.#take(box + id)
  }

  #take(name: string): Beginning {
    const upload = this.#uploads.get(name)
    upload?.forget()
    return upload?.beginning ?? new Beginning()
  }
}
