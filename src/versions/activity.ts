/** Tells when the room's content changes, and exports it between two actions. */

import type { EntryPeer } from '../client/entry-peer.js'
import type { Room } from '../client/room.js'
import { libraryPrefixes } from '../shared/library-keys.js'
import { encodeValue } from '../shared/value.js'
import { mailboxOf } from './room-saving.js'

type AnyRoom = Room<unknown, unknown>

/** The room is still after this long without a change, ms. On most lines the parts of one action arrive within it. */
const stillAfter = 300
/** The longest wait for a still room, ms. A fast typist leaves no pause. */
const stillWithin = 2_000

/** A new encoded value of a key or variable, its deletion, or an update of a Yjs document. */
export type Edit = {
  readonly name: string
  /** Ask it after the edit's task. A key or variable does not name its writer, so it counts as own while the page has unsent work. */
  isOwn(): boolean
} & (
  | { readonly kind: 'keys' | 'variables'; readonly value: Uint8Array | undefined }
  | { readonly kind: 'documents'; readonly value: Uint8Array }
)

export class Activity {
  /** True while a restore of this page writes. */
  isRestoring = false
  /** Each gets all edits, by any page. */
  readonly onEdit: Set<(edit: Edit) => void> = new Set()
  readonly #connection: EntryPeer['connection']
  readonly #room: () => AnyRoom
  readonly #listeners: (() => void)[] = []
  /** The number of changes so far. */
  #count = 0
  /** The monotonic time of the last change, ms. */
  #changedAt = Number.NEGATIVE_INFINITY

  /** `room` returns a handle that has not left, if the page has one. */
  constructor({ connection }: EntryPeer, room: () => AnyRoom) {
    this.#connection = connection
    this.#room = room
    const mailbox = mailboxOf(room())
    mailbox.ondocument = this.#changed
    mailbox.onupdate = (name, value, isOwn) => this.#edited({ kind: 'documents', name, value, isOwn: () => isOwn })
    // A watch fails only with its room, and the filer reports that.
    this.#follow().catch(() => {})
  }

  /** Calls `listener` for each change of a key, a variable or a Yjs document, by any page. */
  listen(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /**
   * `room.export` reads variables, documents and keys one after the other, and a key changes a round trip later than
   * the rest of its action. So this exports in a pause, and again if a change falls into the export. A room without a
   * pause is exported as it is. Rejects as `room.export` does.
   */
  async exportWhole(consistency: 'local' | 'linearizable'): Promise<Uint8Array> {
    const { clock } = this.#connection
    const now = (): number => clock.now().monotonic
    const end = now() + stillWithin
    const stillIn = (): number => (this.#isWriting ? stillAfter : this.#changedAt + stillAfter - now())
    for (;;) {
      while (stillIn() > 0 && now() < end)
        await new Promise<void>((resolve) => clock.after(Math.ceil(Math.min(stillIn(), end - now())), resolve))
      const count = this.#count
      const exported = await this.#room().export({ consistency })
      if ((count === this.#count && !this.#isWriting) || now() >= end) return exported
    }
  }

  get #isWriting(): boolean {
    return this.#connection.unsaved.needsPage
  }

  readonly #changed = (): void => {
    this.#count += 1
    this.#changedAt = this.#connection.clock.now().monotonic
    for (const listener of this.#listeners) listener()
  }

  #edited(edit: Edit): void {
    for (const listener of this.onEdit) listener(edit)
  }

  /** `written` is empty for a deletion. */
  #wrote(kind: 'keys' | 'variables', name: string, ...written: unknown[]): void {
    const isOwn = (): boolean =>
      this.#connection.unsaved.count.current > 0 || mailboxOf(this.#room()).saving.status.current.state === 'local'
    this.#edited({ kind, name, value: written.length > 0 ? encodeValue(written[0]) : undefined, isOwn })
    this.#changed()
  }

  /** Watches end with their handle, so this goes on with the next one. */
  async #follow(): Promise<void> {
    for (let room = this.#room(); room.status !== 'left' && !this.#connection.ended; room = this.#room()) {
      const variables = room.variables('')
      let known = variables.current
      const stop = variables.subscribe((current) => {
        const before = known
        known = current
        for (const name of before.keys()) if (!current.has(name)) this.#wrote('variables', name)
        for (const [name, value] of current)
          if (!before.has(name) || !Object.is(before.get(name), value)) this.#wrote('variables', name, value)
      })
      await Promise.all(['', ...libraryPrefixes].map((prefix) => this.#watch(room, prefix)))
      stop()
      if (this.#room() === room) return
    }
  }

  async #watch({ store }: AnyRoom, prefix: string): Promise<void> {
    for await (const change of store.watch(prefix)) {
      if (change.type === 'delete') this.#wrote('keys', change.key)
      else if (change.type !== 'set') this.#changed()
      // No version has an ephemeral key.
      else if (!change.ephemeral) this.#wrote('keys', change.key, change.value)
    }
  }
}
