import type { Clock, Timer } from '../../shared/instant.js'
import { guard } from '../guard.js'
import { report } from '../observable.js'
import { AnswerNotes } from './answer-notes.js'
import type { Resolve } from './conflict.js'
import type { PageVariables } from './page-variables.js'
import { isAnswer, shownOf, type VariableVersion, versionsOf } from './versions.js'

/** The unit of the pause before a question about answers, ms. An answer takes about that long to reach another page. */
const pauseUnit = 100

/** The longest wait for the edits of other linked peers, ms. Answers to parts of a conflict would overlap. */
const syncWithin = 2_000

/** How often the pause about answers doubles at most. It then lasts up to 25 s, which is longer than a message takes on any link. */
const doublingsMax = 8

/**
 * Asks a `resolve` function about one variable: one conflict at a time, even if the page has
 * several objects for the variable.
 *
 * Different answers are a conflict too, unless their notes show that one covers the others.
 * Functions that never agree would answer each other forever. So each further question about answers
 * follows a longer random pause, until one page's answer arrives before the others are asked.
 */
export class Question<T> {
  /** The function that was passed last. */
  resolve: Resolve<T>
  /** True if there is a conflict with a value that the function has not been given. */
  isUnasked = false
  readonly notes: AnswerNotes
  readonly #page: PageVariables
  readonly #name: string
  readonly #clock: Clock
  /** Sets an answer, and returns its dot. */
  readonly #answer: (value: T) => string
  /** The ids of the versions in conflict, and whether each is of this browser. */
  #conflict = ''
  #abort = new AbortController()
  #pause: Timer | undefined
  #awaitsSync = false
  /** As of the last look. A conflict that the disk has is asked about at once. */
  #isLoaded = false
  /** How often the page has answered since it was shown a version that is no answer. */
  #answers = 0
  /** The counts that the page will see if each other author of its last conflict answers without a note, and nothing else is set. */
  #tie = { versions: 0, updates: 0 }

  constructor(page: PageVariables, name: string, clock: Clock, resolve: Resolve<T>, answer: (value: T) => string) {
    this.notes = new AnswerNotes(page, name)
    this.#page = page
    page.followSync()
    this.#name = name
    this.#clock = clock
    this.resolve = resolve
    this.#answer = answer
  }

  /** If the versions have changed, aborts the open question, and asks about a conflict that this browser has a part in. */
  look(): void {
    const shown = this.#page.versions(this.#name)
    const versions = shown.length > 1 ? versionsOf<T>(shown, (one) => this.#page.isMine(one)) : []
    const conflict = versions.map(({ version, mine }) => [version, mine]).join()
    if (!shown.every(isAnswer)) this.#answers = 0
    const hasAnswer = shown.some(isAnswer)
    const wasLoaded = this.#isLoaded
    this.#isLoaded = this.#page.isLoaded(`=${this.#name}`)
    if (!hasAnswer && this.#isLoaded) this.notes.clear()
    if (conflict === this.#conflict && !(this.#awaitsSync && this.#page.isSynced)) return
    this.#awaitsSync = false
    this.#conflict = conflict
    this.abort()
    this.isUnasked = versions.length > 1
    if (!this.isUnasked) return
    if (hasAnswer && !this.#page.isLoaded(`=${this.notes.name}`)) {
      this.#conflict = 'unread'
      return
    }
    const uncovered = this.notes.uncovered(shown)
    const open = versions.filter((version) =>
      shownOf([version], this.#name, 'versions').some((one) => uncovered.includes(one)),
    )
    this.isUnasked = open.at(-1) !== versions[0]
    if (!this.isUnasked || !(open.length > 1 ? open : versions).some(({ mine }) => mine)) return
    const ask = () => void this.#ask(open)
    // Pages show the newest version, so an older answer that covers the others is set again.
    if (open.length === 1) ask()
    else if (this.#answers > 0 && shown.length === this.#tie.versions && this.#countUpdates() === this.#tie.updates) {
      // This page's answer took account of all that the other pages knew. Theirs may have known less.
      this.isUnasked = !versions[0]?.mine
    } else if (wasLoaded && !this.#page.isSynced) {
      this.#awaitsSync = true
      this.#pause = this.#clock.after(syncWithin, ask)
    } else if (this.#answers < 2) ask()
    else this.#pause = this.#clock.after(Math.random() * pauseUnit * 2 ** Math.min(this.#answers, doublingsMax), ask)
  }

  abort(): void {
    this.#pause?.cancel()
    this.#abort.abort()
  }

  async #ask(versions: readonly VariableVersion<T>[]): Promise<void> {
    this.isUnasked = false
    this.#awaitsSync = false
    this.#abort = new AbortController()
    const { signal } = this.#abort
    guard?.listeners(signal)
    try {
      const value = await (versions[1] ? this.resolve({ versions, signal }) : versions[0]?.value)
      if (signal.aborted) return
      if (value === undefined) throw new TypeError('options.conflict.resolve: expected a value, got undefined')
      this.#answers++
      const shown = this.#page.versions(this.#name)
      this.notes.write(this.#answer(value), shown)
      this.#tie = { versions: versions.length, updates: this.#countUpdates() + versions.length - 1 }
    } catch (error) {
      // A function that observes the signal rejects when it aborts.
      if (!signal.aborted) report(error)
    }
  }

  /** How many updates the page has seen, over all variables. */
  #countUpdates(): number {
    return [...this.#page.clock.values()].reduce((sum, count) => sum + count, 0)
  }
}
