/** Asks the other members of the room which updates of this page they have saved. */
import type { SavedElsewhere, VariablesNotice } from '../../contract/variables.js'
import type { Dot } from '../../replica/batch.js'

interface Question {
  /** Several writes may have one id: those of one task, and those of an equal value. */
  readonly dot: Dot
  /** The peers that have saved the update. */
  readonly savedBy: Set<string>
  /** Called with these peers when there is a new one, and when the members of the room change. */
  readonly changed: (savedBy: readonly string[]) => void
  readonly reject: (error: unknown) => void
}

export class SavedByPeers {
  readonly #post: (notice: VariablesNotice) => void
  readonly #questions = new Map<Dot, Set<Question>>()
  #members: readonly string[] | null = null

  /** `post` sends a notice to the worker, and drops it if there is none. */
  constructor(post: (notice: VariablesNotice) => void) {
    this.#post = post
  }

  /** The other members of the room. Null until this peer has found the room. */
  get members(): readonly string[] | null {
    return this.#members
  }

  setMembers(members: readonly string[]): void {
    this.#members = members
    this.askAgain()
    for (const { changed, savedBy } of this.#all()) changed([...savedBy])
  }

  /**
   * Asks the members whether they have saved the update. Returns a function that ends this and
   * returns the peers that have.
   */
  ask(dot: Dot, changed: Question['changed'], reject: Question['reject']): () => readonly string[] {
    const question: Question = { dot, savedBy: new Set(), changed, reject }
    const questions = this.#questions.get(dot) ?? new Set()
    this.#questions.set(dot, questions.add(question))
    this.#post({ type: 'ask', dot, peers: this.#members ?? [] })
    return () => {
      if (questions.delete(question) && questions.size === 0) {
        this.#questions.delete(dot)
        this.#post({ type: 'ask', dot, peers: [] })
      }
      return [...question.savedBy]
    }
  }

  /** Asks those that have not answered, because the members or the worker have changed. */
  askAgain(): void {
    const members = this.#members ?? []
    for (const { dot, savedBy } of this.#all())
      this.#post({ type: 'ask', dot, peers: members.filter((peerId) => !savedBy.has(peerId)) })
  }

  hear({ dot, peerId }: SavedElsewhere): void {
    for (const { savedBy, changed } of [...(this.#questions.get(dot) ?? [])]) changed([...savedBy.add(peerId)])
  }

  #all(): Question[] {
    return [...this.#questions.values()].flatMap((questions) => [...questions])
  }

  /** The room has failed or was left. */
  end(error: Error): void {
    for (const { reject } of this.#all()) reject(error)
  }
}
