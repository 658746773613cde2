/** Tells when the room's content changes, and exports it between two actions. */

import type { EntryPeer } from '../client/entry-peer.js'
import type { Room } from '../client/room.js'
import { libraryPrefixes } from '../shared/library-keys.js'
import { mailboxOf } from './room-saving.js'

type AnyRoom = Room<unknown, unknown>

/** The room is still after this long without a change, ms. On most lines the parts of one action arrive within it. */
const stillAfter = 300
/** The longest wait for a still room, ms. A fast typist leaves no pause. */
const stillWithin = 2_000

export class Activity {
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
    mailboxOf(room()).ondocument = this.#changed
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

  /** Watches end with their handle, so this goes on with the next one. */
  async #follow(): Promise<void> {
    for (let room = this.#room(); room.status !== 'left' && !this.#connection.ended; room = this.#room()) {
      const variables = room.variables('')
      let known = variables.current
      const stop = variables.subscribe((current) => {
        if (current !== known) this.#changed()
        known = current
      })
      await Promise.all(['', ...libraryPrefixes].map((prefix) => this.#watch(room, prefix)))
      stop()
      if (this.#room() === room) return
    }
  }

  async #watch({ store }: AnyRoom, prefix: string): Promise<void> {
    // No version has an ephemeral key.
    for await (const change of store.watch(prefix)) if (change.type !== 'set' || !change.ephemeral) this.#changed()
  }
}
