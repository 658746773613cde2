/** Seals and opens the stored copies of one box, and splits a change that is too large for one (X1, X11). */
import { concatBytes } from '@noble/hashes/utils.js'
import type { MailboxGround } from '../../client/page/mailbox.js'
import { MailboxError } from '../error.js'
import type { Opened } from './listing.js'
import { type BoxKeys, type Change, contentBytesMax, type Flaw, idOf, type Sealed, seal, unseal } from './seal.js'

/** The most parts of a change. With a server's default limit they hold more than `contentBytesMax`. */
const partsMax = 10

/** A sealed copy that is not in the box yet. */
export interface Outgoing extends Opened {
  /** They go out before it. */
  readonly parts: readonly Opened[]
}

export function tooLargeRoom(): MailboxError {
  return new MailboxError('too-large', `the room has more than the ${contentBytesMax} bytes that a copy can hold`)
}

export class Packer {
  readonly #outside: MailboxGround['outside']
  readonly #keys: Promise<BoxKeys>

  constructor({ outside }: Pick<MailboxGround, 'outside'>, keys: Promise<BoxKeys>) {
    this.#outside = outside
    this.#keys = keys
  }

  /** Rejects with `MailboxError` if the content is too large. */
  async seal(sealed: Sealed): Promise<Outgoing> {
    const bytes = await this.#outside(seal(sealed, (await this.#keys).key))
    if (!bytes) throw tooLargeRoom()
    return { id: await this.#outside(idOf(bytes)), bytes, sealed, parts: [] }
  }

  /** Each stored copy gets at most about `copyBytes`. Rejects with `MailboxError` if that needs too many parts. */
  async sealChange(change: Change, copyBytes: number, browser: string): Promise<Outgoing> {
    const whole = await this.seal(change)
    const { bytes } = whole
    if (bytes.length <= copyBytes) return whole
    const count = Math.ceil(bytes.length / copyBytes)
    if (count > partsMax) {
      const limit = `${partsMax} parts within the server's mailbox limit copyBytes`
      throw new MailboxError('too-large', `the room's copy has ${bytes.length} bytes, which is more than ${limit}`)
    }
    const [parts, size]: [Opened[], number] = [[], Math.ceil(bytes.length / count)]
    for (let from = 0; from < bytes.length; from += size)
      parts.push(await this.seal({ part: bytes.subarray(from, from + size), ends: [], browser, at: change.at }))
    const head = await this.seal({ ...change, letter: [], documents: [], parts: parts.map(({ id }) => id) })
    return { ...head, joined: change, parts }
  }

  async open(bytes: Uint8Array, expected?: string): Promise<Opened | Flaw> {
    const { key } = await this.#keys
    const [id, sealed] = await this.#outside(Promise.all([idOf(bytes), unseal(bytes, key)]))
    if (id !== (expected ?? id)) return 'damaged'
    return typeof sealed === 'string' ? sealed : { id, bytes, sealed }
  }

  /** Opens each split change whose parts are all there. */
  async join(all: ReadonlyMap<string, Opened | Flaw>): Promise<void> {
    for (const one of all.values()) {
      if (typeof one === 'string' || one.joined || !('base' in one.sealed) || one.sealed.parts.length === 0) continue
      const parts = one.sealed.parts.map(
        (id) => (Object(all.get(id)).sealed as { part?: Uint8Array } | undefined)?.part,
      )
      if (parts.length > partsMax) one.joined = 'too-large'
      else if (parts.every((part) => part !== undefined)) {
        const joined = await this.#outside(unseal(concatBytes(...parts), (await this.#keys).key))
        one.joined = typeof joined === 'string' || 'base' in joined ? joined : 'damaged'
      }
    }
  }
}
