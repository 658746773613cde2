import type { NoteStore } from '../../client/page/life/goodbye-note.js'
import type { Thread } from './thread.js'

/** Stands for the `localStorage` in which pages note their orderly ends (S11). */
export class SimNotes {
  readonly stored = new Set<string>()
  readonly #watchers = new Set<(note: string, exists: boolean, by: Thread) => void>()

  /** The notes as the page on this thread has them. */
  of(thread: Thread): NoteStore {
    const change = (note: string, exists: boolean): void => {
      if (thread.isDead || this.stored.has(note) === exists) return
      if (exists) this.stored.add(note)
      else this.stored.delete(note)
      for (const tell of this.#watchers) tell(note, exists, thread)
    }
    return {
      put: (note) => change(note, true),
      remove: (note) => change(note, false),
      watch: (tell) => {
        const watcher = (note: string, exists: boolean, by: Thread): void => {
          if (by !== thread) thread.post(1, 'storage', () => this.#watchers.has(watcher) && tell(note, exists))
        }
        const stop = (): boolean => this.#watchers.delete(watcher)
        this.#watchers.add(watcher)
        thread.onDeath(stop)
        for (const note of this.stored) tell(note, true)
        return stop
      },
    }
  }
}
