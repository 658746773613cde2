/**
 * Lists the writes that a first visit has made on a value of the copy which the room no longer has (R4). An edit
 * compares the value under it by itself (S18).
 */
import type { FirstCopy } from '../../client/early/copy.js'
import type { RoomConnection } from '../../client/page/connection/connection.js'
import { type Bytes, type Prediction, runOf } from '../../client/page/connection/predictions.js'
import { isSameRecord } from '../../client/unchanged.js'
import type { Call } from '../../contract/messages.js'
import { answerOfListed, isOlderWrite } from '../reading/older-write.js'

type Command = Extract<Call, { type: 'write' }>['command']

/** The entry of `room.unmerged` for one key. Each later write of that key takes the place of the last. */
interface Entry {
  readonly id: string
  readonly base: Bytes
  version: number
}

export class OutdatedWrites {
  readonly #connection: RoomConnection
  readonly #randomId: () => string
  /** The values that the page's views have had last. */
  readonly #shown: Map<string, Bytes>
  readonly #entries = new WeakMap<Prediction, Entry>()
  #isUsed = false

  /** Call it in the task in which views get that copy, or before the page has a host. */
  constructor(connection: RoomConnection, { store }: FirstCopy, randomId: () => string) {
    this.#connection = connection
    this.#randomId = randomId
    this.#shown = new Map([...store].map(([key, { value }]) => [key, value]))
    // A host sends its views ahead of the status, and the writes wait for that.
    const unwatch = connection.watch({ type: 'entries', prefix: '', current: true }, (told) => {
      if (told.type !== 'entries') return
      const gone = told.isAll ? [...this.#shown.keys()].map((key) => [key, null] as const) : []
      for (const [key, record] of new Map([...gone, ...told.records])) this.#hear(key, record?.value)
    })
    const unlisten = connection.listen({
      status: ({ phase }) => {
        if (phase !== 'ready') return
        unwatch()
        unlisten()
        this.#shown.clear()
        // A room in which nothing was outdated pays nothing for its later writes.
        if (!this.#isUsed) delete connection.calls.divert
      },
    })
    connection.calls.divert = (call) => (call.type === 'write' ? this.#listIfOlder(call.command) : undefined)
  }

  #hear(key: string, value: Bytes): void {
    const before = this.#shown.get(key)
    if (isSameRecord(before, value)) return
    this.#shown.set(key, value)
    const chain = this.#chainOf(key)
    const [head] = chain
    if (!head) return
    this.#isUsed = true
    if (!this.#entries.has(head)) {
      head.first ??= runOf(head, before)
      head.older = head.first
      this.#entries.set(head, { id: `draft:${this.#randomId()}`, base: head.first.from, version: 0 })
    }
    // The room has the same text already.
    if (chain.length === 1 && head.terms?.rule === undefined && isSameRecord(head.older?.to, value))
      this.#entries.delete(head)
    this.#passOn(key)
  }

  /** An optimistic view shows a waiting write in place of the room's value, so she has not seen that at a later write either. */
  #passOn(key: string): void {
    let last: Prediction | undefined
    for (const one of this.#chainOf(key)) {
      const entry = last && this.#entries.get(last)
      if (entry && !this.#entries.has(one)) {
        one.older ??= runOf(one, last?.older?.to, one.first)
        this.#entries.set(one, entry)
      }
      last = one
    }
  }

  #chainOf(key: string): Prediction[] {
    const chain = this.#connection.predictions.chains.find(([one]) => one?.key === key) ?? []
    return chain.filter(({ terms }) => terms && !terms.retry && !terms.ephemeral)
  }

  /** Undefined if the room is to get the command. The writes of one transaction are listed together. */
  #listIfOlder(command: Command): Promise<unknown> | undefined {
    const connection = this.#connection
    const all = connection.predictions.ofCommand.get(command) ?? []
    for (const { key } of all) this.#passOn(key)
    if (!all.some((one) => this.#entries.has(one)) || !isOlderWrite(connection, command)) return undefined
    const listed = all.map((one) => this.#list(one))
    return Promise.all(listed)
      .then(() => answerOfListed(connection, command))
      .finally(() => {
        for (const { key } of all) this.#passOn(key)
      })
  }

  #list(one: Prediction): Promise<unknown> {
    const entry = this.#entries.get(one) ?? { id: `draft:${this.#randomId()}`, base: undefined, version: 0 }
    const [{ id, base }, value] = [entry, (one.older ?? runOf(one, undefined, one.sent)).to]
    const written = value
      ? ({ kind: 'key', value, ...(base && { base }) } as const)
      : ({ kind: 'deletion', value: null } as const)
    // No log has this writer, so no merge takes the entry for a write that the room has.
    const record = { id, key: one.key, ...written, reason: 'changed', dots: [[id, ++entry.version]], from: id } as const
    return this.#connection.call({ type: 'dismiss', ids: [], record })
  }
}
