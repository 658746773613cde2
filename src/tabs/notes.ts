/** The notes that pages of this browser have left of their orderly ends (S11), as a worker has them. */
import type { Host } from '../host/host.js'
import { lifeInNote } from '../shared/note.js'
import type { PeerLife } from './browser.js'

interface Note {
  readonly life: PeerLife
  /** It was written before this worker's session was opened, so the session that it is about is older. */
  readonly isOld: boolean
}

export class Notes {
  readonly #notes = new Map<string, Note>()
  readonly #used: (note: string) => void

  /** `used` is called with each note that the page can delete. */
  constructor(used: (note: string) => void) {
    this.#used = used
  }

  get lives(): readonly PeerLife[] {
    return [...this.#notes.values()].map(({ life }) => life)
  }

  /** `isOld`: this worker has no host yet. */
  changed(note: string, exists: boolean, isOld: boolean): void {
    const life = lifeInNote(note)
    if (life && exists) this.#notes.set(note, { life, isOld })
    else this.#notes.delete(note)
  }

  /**
   * Drops the notes whose sessions have ended, and returns the lives that still have one. `host`
   * must have opened its own session.
   */
  review(host: Pick<Host, 'machine' | 'hasSession'>): readonly PeerLife[] {
    const { peers } = host.machine
    for (const [note, { life, isOld }] of this.#notes) {
      // This host may not have applied the session of a new note yet.
      const isApplied = isOld || (peers.get(life.peerId)?.incarnation.counter ?? 0) >= life.incarnation.counter
      if (!isApplied || host.hasSession(life)) continue
      this.#notes.delete(note)
      this.#used(note)
    }
    return this.lives.filter((life) => host.hasSession(life))
  }
}
