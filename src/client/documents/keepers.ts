/** Finds the keepers that store a room's Yjs documents, and makes the requests of a backup to them. */
import type { MemberRecord } from '../../contract/messages.js'
import { type KeeperAnswer, type KeptContent, keeperChannel, type Refusal } from '../../shared/documents.js'
import { isKeeperId } from '../../shared/keeper.js'
import { encodeValue } from '../../shared/value.js'
import { whenAborted } from '../aborted.js'
import { type ComityError, InvalidExportError, LimitExceededError, StorageError } from '../errors.js'
import type { RoomConnection } from '../page/connection/connection.js'

/** The pause between two surveys, ms: about the time in which a link comes up. */
const surveyAgainAfter = 100

/**
 * How long a page of a ready room waits for a keeper that it cannot reach, ms. A page that needs
 * that keeper's vote has lost its quorum by then, also in an idle room.
 */
const keeperWithin = 12_000

export class DocumentKeepers {
  readonly #connection: RoomConnection
  readonly #members: () => readonly MemberRecord[]
  readonly #warn: ((text: string) => void) | undefined
  /** Since when the surveys of a ready room lack a keeper, ms of monotonic time. */
  #lacksSince: number | null = null
  #requests = 0

  constructor(connection: RoomConnection, members: () => readonly MemberRecord[], warn?: (text: string) => void) {
    this.#connection = connection
    this.#members = members
    this.#warn = warn
  }

  /**
   * Resolves with the peers in reach when the room is past `joining`, and this page has their streams.
   * It waits for a keeper that is a member and out of reach: for 12 s in a ready room, and without a
   * quorum while `insists` says so. Rejects with the signal's reason, and when the room ends.
   */
  async survey(insists: () => boolean, signal?: AbortSignal): Promise<readonly string[]> {
    const connection = this.#connection
    for (;;) {
      if (connection.ended) throw connection.ended
      signal?.throwIfAborted()
      const phase = connection.status?.phase ?? 'joining'
      if (phase !== 'ready' && insists()) connection.isWanted = true
      const reached = phase === 'joining' ? [] : await connection.channels.survey()
      const lacksKeeper = this.#keepers.some(({ peerId }) => !reached.includes(peerId))
      const now = connection.clock.now().monotonic
      const since = lacksKeeper && connection.status?.phase === 'ready' ? (this.#lacksSince ?? now) : null
      this.#lacksSince = since
      const waits = since === null ? lacksKeeper && insists() : now - since < keeperWithin
      if (reached.length > 0 && !waits) return reached
      await new Promise<void>((resolve) => connection.clock.after(surveyAgainAfter, resolve))
    }
  }

  /**
   * Lets each keeper store the document, or without one send all that it has. Resolves with null if
   * no keeper stores documents. Rejects with a keeper's refusal, or with the `ChannelError` of its stream.
   */
  async request(document?: KeptContent): Promise<KeptContent[] | null> {
    if (this.#keepers.length === 0) return null
    await this.survey(() => true)
    const { channels } = this.#connection
    let found: KeptContent[] | null = null
    for (const { peerId, signal } of channels.peers(keeperChannel)) {
      const answerTo = `${keeperChannel}/${++this.#requests}`
      const documents: KeptContent[] = []
      const stops: (() => void)[] = []
      const refusal = await new Promise<Refusal | undefined>((resolve, reject) => {
        signal.throwIfAborted()
        stops.push(whenAborted(signal, () => reject(signal.reason)))
        const stop = channels.listen(answerTo, (value) => {
          const answer = value as KeeperAnswer
          if (answer.warning) this.#warn?.(answer.warning)
          if (answer.document) documents.push(answer.document)
          else resolve(answer.refusal)
        })
        stops.push(stop)
        const request = { type: document ? 'import' : 'export', answerTo, document }
        channels.send(keeperChannel, [peerId], encodeValue(request), () => {})
      }).finally(() => {
        for (const stop of stops) stop()
      })
      const error = refusal && this.errorOf(refusal)
      if (error) throw error
      if (!refusal) found = [...(found ?? []), ...documents]
    }
    return found
  }

  /** Null for a keeper that stores no documents at all. */
  errorOf(refusal: Refusal): ComityError | null {
    if (refusal.code === 'unkept') return null
    if (refusal.code === 'limit-exceeded') return new LimitExceededError(refusal.message, refusal.limit, refusal.value)
    if (refusal.code === 'invalid-export') return new InvalidExportError(refusal.message, 'damaged')
    return new StorageError(refusal.message, refusal.reason)
  }

  get #keepers(): readonly MemberRecord[] {
    return this.#members().filter(({ browserId }) => isKeeperId(browserId))
  }
}
