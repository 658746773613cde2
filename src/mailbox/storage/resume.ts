/** Uploads and downloads that go on where a broken line has left them, also in a later call for the same copy (X5). */
import { concatBytes } from '@noble/hashes/utils.js'
import { pieceBytesMin } from '../../signaling/mailbox-protocol.js'
import type { MailboxError } from '../error.js'
import { type Answer, type OnBytes, silenceMax } from './http-post.js'

/** A piece is as large as the line carries in this time, ms. A break loses one piece, and each costs a round trip. */
const pieceMs = 3_000
/** The largest piece, bytes. With its head it is within nginx's default limit of 1 MiB. */
const pieceBytesMax = 1_000_000
/** The pauses between the tries on a broken line double from the first to the second, ms. */
const tryAgainAfter = { first: 250, most: 1_000 } as const

/** The range of a copy that one request has. Empty for the whole copy. */
export interface Range {
  readonly from?: number
  readonly to?: number
}

export class Uploads {
  /** How many bytes of the last copy the server has confirmed. */
  #last = { id: '', sent: 0 }

  /** `fetch` shows no progress of an upload, and a proxy drops one that breaks. So the copy goes up in pieces. */
  put(id: string, length: number, send: (range: Range) => Promise<Answer>): Promise<Answer> {
    const upload = this.#last.id === id ? this.#last : { id, sent: 0 }
    this.#last = upload
    let losses = 0
    return whileMoving(async (moved) => {
      for (let size = pieceBytesMin; losses < 2;) {
        const [from, began] = [upload.sent, performance.now()]
        const to = Math.min(length, from + size)
        const answer = await send({ from, to })
        upload.sent = answer.head.received === to ? to : 0
        if (answer.head.received === undefined) return answer
        if (upload.sent === 0) losses += 1
        else moved()
        const carried = Math.floor(((to - from) * pieceMs) / (performance.now() - began))
        size = Math.min(pieceBytesMax, Math.max(pieceBytesMin, carried))
      }
      // The server has no room for pieces now.
      return send({})
    })
  }
}

export class Downloads {
  /** By id, the first bytes of each copy whose download has broken. */
  readonly #begun = new Map<string, Uint8Array>()

  /** The next `get` of that copy asks only for what follows these bytes. */
  keep(id: string, bytes: Uint8Array): void {
    this.#begun.set(id, bytes)
  }

  /** Forgets the copies that the box no longer has. */
  listed(ids: readonly string[]): void {
    for (const id of this.#begun.keys()) if (!ids.includes(id)) this.#begun.delete(id)
  }

  /** Resolves with undefined if the box has no such copy. */
  get(id: string, ask: (from: number, onBytes: OnBytes) => Promise<Answer>): Promise<Uint8Array | undefined> {
    return whileMoving(async (moved) => {
      const had = this.#begun.get(id) ?? new Uint8Array()
      let got = [had]
      try {
        const { copy } = await ask(had.length, (bytes) => {
          got = [had, bytes]
        })
        this.#begun.delete(id)
        return copy && had.length > 0 ? concatBytes(had, copy) : copy
      } catch (error) {
        const begun = concatBytes(...got)
        if (begun.length > had.length) {
          this.keep(id, begun)
          moved()
        }
        throw error
      }
    })
  }
}

/** Repeats a transfer that has moved before its line broke, for as long as a silent line may stand still. */
async function whileMoving<T>(transfer: (moved: () => void) => Promise<T>): Promise<T> {
  /** Null from a move until the next failure. */
  let giveUpAt: number | null = 0
  let pause: number = tryAgainAfter.first
  const moved = (): void => {
    giveUpAt = null
    pause = tryAgainAfter.first
  }
  for (;;) {
    try {
      return await transfer(moved)
    } catch (error) {
      const { reason, refusal } = error as MailboxError
      giveUpAt ??= performance.now() + silenceMax
      if (reason !== 'unreachable' || refusal || performance.now() >= giveUpAt) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, pause))
    pause = Math.min(tryAgainAfter.most, 2 * pause)
  }
}
