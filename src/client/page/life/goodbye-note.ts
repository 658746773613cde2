/** The note by which a life tells later pages of its browser that it has ended in order (S11). */
import type { Claimed } from '../../../contract/protocol.js'
import { noteOf } from '../../../shared/note.js'
import type { RoomConnection } from '../connection/connection.js'
import type { PeerPort } from '../platform.js'

/** The notes that one browser has of one room. No method throws. */
export interface NoteStore {
  /** Takes effect even if the page ends right after the call. */
  put(note: string): void
  remove(note: string): void
  /** Calls `tell` for each note, and then for each change by another page. Returns a function that ends this. */
  watch(tell: (note: string, exists: boolean) => void): () => void
}

/** Writes the note of one life, and passes the notes of other lives on to its worker. */
export class GoodbyeNote {
  readonly #store: NoteStore
  readonly #note: string
  readonly #stops: (() => void)[]
  /** A life that never had a session has held nothing, and needs no note. */
  #hadSession = false

  constructor(store: NoteStore, claimed: Claimed, port: PeerPort, connection: RoomConnection) {
    this.#store = store
    this.#note = noteOf(claimed)
    this.#stops = [
      store.watch((note, exists) => port.notice({ type: 'note', note, exists })),
      connection.listen({
        status: ({ phase }) => {
          this.#hadSession ||= phase === 'ready'
        },
        noteUsed: (note) => store.remove(note),
      }),
    ]
  }

  /** The page ends or is frozen, and may never run again. */
  write(): void {
    if (this.#hadSession) this.#store.put(this.#note)
  }

  /** The page runs again after a freeze, so it can crash again. */
  withdraw(): void {
    this.#store.remove(this.#note)
  }

  end(): void {
    this.write()
    for (const stop of this.#stops) stop()
  }
}
