/** Finds out which drafts have lost their record, so that the bar lists them. */
import type { Backend, Loaded } from './backend.js'
import type { Drafts } from './drafts.js'
import { isNewKey } from './ids.js'
import { type Surroundings, whenWoken } from './surroundings.js'

/** The record of a waiting save counts as deleted when the backend has denied it for so long, ms. */
const deletedAfter = 15_000
/** The record of a draft is loaded again if no page has seen it for so long, ms. No list leads to a deleted one. */
const lookAfter = 3_600_000

export class Deletions {
  readonly #backend: Backend
  readonly #drafts: Drafts
  readonly #clock: Surroundings['clock']

  constructor(backend: Backend, drafts: Drafts, surroundings: Surroundings, signal: AbortSignal) {
    this.#backend = backend
    this.#drafts = drafts
    this.#clock = surroundings.clock
    backend.answered.add((key, record) => void this.#note(key, record), signal)
    whenWoken(surroundings, this.look, signal)
  }

  /** The sender loads the records whose saves are due. */
  readonly look = (): void => {
    for (const key of this.#drafts.state === 'present' ? this.#drafts.keys() : []) {
      const draft = this.#drafts.get(key)
      if (draft && !draft.due && !isNewKey(key) && (draft.isDeleted || this.#isUnseen(draft.seenAt)))
        this.#backend.load(draft.id).catch(() => {})
    }
  }

  /** A page says that it has deleted the record, so one denial of the backend is enough. */
  hear(key: string): void {
    const draft = !this.#drafts.areClosed && this.#drafts.get(key)
    if (!draft) return
    this.#drafts.set(key, { ...draft, missingAt: draft.missingAt ?? this.#clock.now().wall - deletedAfter })
    this.#backend.load(draft.id).catch(() => {})
  }

  #isUnseen(seenAt = 0): boolean {
    return this.#clock.now().wall - seenAt > lookAfter
  }

  async #note(key: string, record: Loaded | null): Promise<void> {
    const drafts = this.#drafts
    const [draft, now] = [drafts.get(key), this.#clock.now().wall]
    if (!draft || drafts.areClosed) return
    if (record) {
      if (draft.missingAt !== undefined || this.#isUnseen(draft.seenAt))
        drafts.set(key, { ...draft, missingAt: undefined, isDeleted: undefined, seenAt: now })
      return
    }
    if (draft.isDeleted) return
    drafts.set(key, { ...draft, missingAt: draft.missingAt ?? now })
    // The backend denies her record to another account too.
    if ((await drafts.place?.confirm()) === 'no') return drafts.update(key, (one) => ({ ...one, missingAt: undefined }))
    drafts.update(key, (one) => {
      const { due, missingAt } = one
      return missingAt !== undefined && (!due || now - missingAt >= deletedAfter) ? { ...one, isDeleted: true } : one
    })
  }
}
