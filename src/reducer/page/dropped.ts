/** The list `dropped` of one page: the game's notices for its user, and the saved actions that could not go in. */
import type { Timer } from '../../shared/instant.js'
import { dropListeners } from '../../shared/unread-drops.js'
import { type Action, contentOf, idOf } from '../game/action.js'
import { GameError } from '../game/errors.js'
import type { Notice } from '../game/game.js'
import type { DroppedAction } from '../replicated.js'
import type { Context } from './context.js'

/** Time that an app has to read the list before `onError` hears of a new entry, ms: enough for a render. */
const reportAfter = 1_000

export class Dropped<S, A> {
  /** The same array until it changes. */
  list: readonly DroppedAction<A>[] = []
  /** True once the app has read the list. */
  isRead = false
  /** For the bar. */
  dismiss: (ids: readonly string[]) => Promise<void> = async () => {}
  readonly #context: Context<S, A>
  /** The saved actions stay saved until they are dismissed, so the next page lists them again. */
  #own: readonly Notice[] = []
  #stored: readonly Notice[] = []
  /** The ids whose dismissal is on its way. */
  readonly #hidden = new Set<string>()
  readonly #reported = new Set<string>()
  #timer: Timer | undefined

  constructor(context: Context<S, A>) {
    this.#context = context
    context.stop.signal.addEventListener('abort', () => {
      this.#timer?.cancel()
      this.#tellBar([])
    })
  }

  /** For a saved action. */
  add(notice: Notice): void {
    this.#own = [...this.#own, notice]
    this.#compute()
  }

  /** For the game's notices. */
  show(notices: readonly Notice[]): void {
    const stored = notices.filter(({ action }) => action.user === this.#context.room.user)
    if (stored.length === this.#stored.length && stored.every((notice, i) => notice === this.#stored[i])) return
    this.#stored = stored
    this.#compute()
  }

  /** Takes the entries off the list. Returns the saved actions among them, and the ids that the game has. */
  hide(ids: readonly string[]): { readonly saved: Action[]; readonly stored: string[] } {
    const chosen = new Set(ids)
    const saved = this.#own.map(({ action }) => action).filter((action) => chosen.has(idOf(action)))
    const stored = this.#stored.map(({ action }) => idOf(action)).filter((id) => chosen.has(id))
    this.#own = this.#own.filter(({ action }) => !saved.includes(action))
    for (const id of stored) this.#hidden.add(id)
    this.#compute()
    return { saved, stored }
  }

  /** The dismissal of these has ended. */
  unhide(ids: readonly string[]): void {
    for (const id of ids) this.#hidden.delete(id)
    this.#compute()
  }

  #compute(): void {
    const before = new Map(this.list.map((entry) => [entry.id, entry]))
    const notices = new Map([...this.#own, ...this.#stored].map((notice) => [idOf(notice.action), notice]))
    const list = [...notices]
      .filter(([id]) => !this.#hidden.has(id))
      .map(([id, { action, reason, message }]) => {
        return before.get(id) ?? Object.freeze({ id, action: contentOf<A>(action).value, reason, message })
      })
    if (list.length === this.list.length && list.every((entry, i) => entry === this.list[i])) return
    this.list = Object.freeze(list)
    this.#timer?.cancel()
    this.#tellBar(this.isRead ? [] : list.filter(({ id }) => this.#reported.has(id)))
    if (!this.isRead) this.#timer = this.#context.clock.after(reportAfter, () => this.#reportUnread())
  }

  #tellBar(entries: readonly DroppedAction<A>[]): void {
    dropListeners.get(this.#context.peer)?.(this, { entries, dismiss: this.dismiss })
  }

  #reportUnread(): void {
    const news = this.list.filter(({ id }) => !this.#reported.has(id))
    for (const { id } of news) this.#reported.add(id)
    const [first] = news
    if (!first || this.isRead) return
    this.#tellBar(this.list)
    const message = `${news.length} of this user's actions were dropped (${first.message}). Show them to the user with the option onDropped, or read the list dropped and call dismiss()`
    this.#context.report(new GameError('dropped', message, { cause: news }))
  }
}
