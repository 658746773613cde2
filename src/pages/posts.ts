/** Follows this tab's last POST into the next page, and ends the drafts that a POST has saved. */
import { keepText, keysIn, readText } from '../app/storage.js'
import type { Loaded } from '../records/backend.js'
import type { Attempt, Draft } from '../records/draft.js'
import type { Parts } from '../records/record.js'
import { decode, encode } from '../records/values.js'
import { addressOf, isLogin, navigationOf } from './address.js'
import { type Answer, settled } from './outcome.js'

const key = 'comity:post'
/** So long after a POST's answer, or after a POST whose answer no page has seen, others may have changed the record, ms. */
const overAfter = 60_000
/** A page that is still there so long after its POST takes her Save again, ms. She may have stopped the browser. */
const outFor = 10_000

/** In `sessionStorage`. */
interface Post {
  readonly id: string
  /** The time of the POST, and then that of its answer, ms since 1970. */
  readonly at: number
  /** True if a stored draft has what was posted. */
  readonly isStored: boolean
  readonly answer?: Answer
}

export class Posts {
  readonly #parts: Parts
  readonly #place: Promise<unknown>
  #last = decode(readText('sessionStorage', key)) as Post | undefined
  /** The POST that this page has brought the answer of, until its form has opened. */
  #answered: Post | undefined
  #isOut: Promise<void> | undefined
  #endOut = (): void => {}

  /** Call it before a record opens, which would otherwise hear of a load first. `place` resolves when the drafts are there. */
  constructor(parts: Parts, place: Promise<unknown>) {
    this.#parts = parts
    this.#place = place.catch(() => {})
    parts.backend.answered.add((id, record) => record && this.#settle(id, record), parts.signal)
    const navigation = navigationOf()
    // The load of an answer begins with its POST, however long the upload takes.
    const isAnswer = navigation?.type === 'navigate' && performance.timeOrigin - (this.#last?.at ?? 0) < outFor
    this.#answer(!isAnswer ? 'unknown' : navigation.redirectCount > 0 && !isLogin(document) ? 'redirect' : 'page')
    addEventListener('pageshow', ({ persisted }) => {
      if (!persisted) return
      this.#last = decode(readText('sessionStorage', key)) as Post | undefined
      this.#answer('unknown')
    })
  }

  /** The ids of the drafts whose POST is open. */
  get open(): string[] {
    const { drafts } = this.#parts
    return drafts.keys().filter((id) => postOf(drafts.get(id)))
  }

  /**
   * A form has opened. Returns true if the server may have filled it with values that she has posted, and that no draft has.
   * `isFirst`: it has come with the page.
   */
  noteOpened(id: string, isFirst: boolean): boolean {
    const post = this.#isOut ? this.#last : this.#answered
    this.#answered = undefined
    if (post?.id === id) return !post.isStored
    const from = document.referrer && addressOf(document.referrer)
    return isFirst && navigationOf()?.type === 'navigate' && (from === id || from === addressOf(location.href))
  }

  /** The form is posting now. Resolves if the page is still there after the answer, as with htmx and Turbo. */
  note(id: string, target: string): Promise<void> {
    const { drafts, surroundings } = this.#parts
    const since = performance.now()
    this.#endOut()
    this.#store({ id, at: this.#now, isStored: Boolean(drafts.get(id)) && drafts.isStored(id) })
    const observer = new PerformanceObserver((list) => {
      for (const one of list.getEntries() as PerformanceResourceTiming[])
        if (one.startTime >= since && addressOf(one.name) === target)
          this.#answer(one.redirectEnd ? 'redirect' : 'page')
    })
    observer.observe({ type: 'resource' })
    this.#isOut = new Promise((resolve) => {
      const timer = surroundings.clock.after(outFor, () => this.#endOut())
      this.#endOut = (): void => {
        this.#isOut = undefined
        timer.cancel()
        observer.disconnect()
        resolve()
      }
    })
    return this.#isOut
  }

  /**
   * Runs a load. During a POST it would take the message that the app keeps for the next page, and before the drafts are
   * there its answer would settle none of them.
   */
  async inTurn<T>(id: string, load: () => Promise<T>): Promise<T> {
    await this.#isOut
    const mayHaveDraft = keysIn('localStorage').some((one) => one.startsWith('comity:draft/') && one.endsWith(id))
    return (await Promise.all([load(), mayHaveDraft && this.#place]))[0]
  }

  get #now(): number {
    return this.#parts.surroundings.clock.now().wall
  }

  #store(post: Post): void {
    this.#last = post
    keepText('sessionStorage', key, encode(post))
  }

  #answer(answer: Answer): void {
    const post = this.#last
    this.#endOut()
    if (!post || post.answer) return
    this.#store({ ...post, answer, at: this.#now })
    this.#answered = answer === 'unknown' ? undefined : post
    // The server may have saved what no draft has.
    if (!post.isStored) this.#parts.company.tellChanged({ key: post.id, version: null })
  }

  #settle(id: string, { values, version }: Loaded): void {
    const { drafts, sender } = this.#parts
    const draft = drafts.areClosed ? undefined : drafts.get(id)
    const post = postOf(draft)
    if (!draft || !post?.postedAt || draft.due) return
    const { answer, at = 0 } = this.#last?.id === id ? this.#last : {}
    const isAnswered = answer !== undefined && at >= post.postedAt
    const isOver = this.#now - (isAnswered ? at : post.postedAt) > overAfter
    const rest = settled(draft, post, values, isAnswered && !isOver ? answer : 'unknown', isOver || isAnswered)
    if (rest === draft) return
    drafts.set(id, rest)
    if (!drafts.get(id)) sender.saved.tell(id, version)
  }
}

const postOf = (draft: Draft | undefined): Attempt | undefined => draft?.sent?.find(({ postedAt }) => postedAt)
