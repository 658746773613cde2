/**
 * What a browser saves of a game beside its room: the pending actions of its pages, and the seed of
 * a game that has not begun. They are keys of `localStorage`, whose writes survive a reload at any moment.
 */
import * as v from 'valibot'
import type { TextStorage } from '../client/page/platform.js'
import { type Action, actionKinds, contentOf, idOf } from './action.js'
import { GameError } from './errors.js'
import { authorSchema, natural, prefixOf } from './format.js'
import type { Pending } from './outbox.js'

const recordSchema = v.object({
  author: authorSchema,
  count: natural,
  user: v.string(),
  time: natural,
  version: natural,
  kind: v.picklist(actionKinds),
  /** Base64. */
  bytes: v.string(),
  game: v.nullable(v.string()),
  /** The position of the game at the dispatch. */
  position: natural,
  /** The wall time of the dispatch, ms. It orders the actions of different pages. */
  savedAt: v.number(),
})

export type SavedAction = Pick<Pending<never>, 'action' | 'game' | 'sentAt'>

export class Saved {
  readonly #storage: () => TextStorage | null
  readonly #prefix: string
  readonly #report: (error: GameError) => void
  #seed: string | null = null
  #hasFailed = false

  /** `storage` returns null if the page saves nothing, and may throw. `room` is the room's local name. */
  constructor(storage: () => TextStorage | null, room: string, name: string, report: (error: GameError) => void) {
    this.#storage = storage
    // `forget` deletes the keys that begin like this, up to the reducer's prefix.
    this.#prefix = `comity:actions:${room.length}:${room}:${prefixOf(name)}`
    this.#report = report
  }

  /** The actions of this user that earlier pages have left, and those of other tabs, each page's in their order. */
  actionsOf(user: string): SavedAction[] {
    const keys = this.#attempt((storage) => Array.from({ length: storage.length }, (_, i) => storage.key(i) ?? ''))
    const records = (keys ?? []).flatMap((key) => (key.startsWith(this.#prefix) && this.#read(key)) || [])
    records.sort((a, b) => a.savedAt - b.savedAt)
    const authors = [...new Set(records.map(({ action }) => action.author))]
    records.sort(
      ({ action: a }, { action: b }) => authors.indexOf(a.author) - authors.indexOf(b.author) || a.count - b.count,
    )
    return records.filter(({ action }) => action.user === user)
  }

  /** Reports the first failure after a success. */
  put({ action, game }: Pick<SavedAction, 'action' | 'game'>, position: number, savedAt: number): void {
    const bytes = btoa(Array.from(action.bytes, (byte) => String.fromCharCode(byte)).join(''))
    try {
      this.#storage()?.setItem(
        this.#prefix + idOf(action),
        JSON.stringify({ ...action, bytes, game, position, savedAt }),
      )
      this.#hasFailed = false
    } catch (cause) {
      const message = `localStorage has not saved a pending action, so a reload before the room has confirmed it would drop it. Free some space, or allow this site to store data (${cause})`
      if (!this.#hasFailed) this.#report(new GameError('unsaved', message, { cause }))
      this.#hasFailed = true
    }
  }

  remove(action: Action): void {
    this.#attempt((storage) => storage.removeItem(this.#prefix + idOf(action)))
  }

  /** The seed with which this browser would begin the game, so that a reload gives its first action no other dice. */
  seed(draw: () => string): string {
    if (this.#seed) return this.#seed
    const seed = this.#attempt((storage) => storage.getItem(this.#prefix)) || draw()
    this.#attempt((storage) => storage.setItem(this.#prefix, seed))
    this.#seed = seed
    return seed
  }

  /** The game has begun. The next one of this name gets another seed. */
  forgetSeed(): void {
    this.#seed = null
    this.#attempt((storage) => storage.removeItem(this.#prefix))
  }

  #read(key: string): (SavedAction & { readonly savedAt: number }) | undefined {
    return this.#attempt((storage) => {
      const { game, position, savedAt, ...stamp } = v.parse(recordSchema, JSON.parse(storage.getItem(key) ?? ''))
      const action = { ...stamp, bytes: Uint8Array.from(atob(stamp.bytes), (letter) => letter.charCodeAt(0)) }
      contentOf(action)
      return { action, game, sentAt: position, savedAt }
    })
  }

  /** Undefined if the browser refuses, or another program has written the key. Only `put` has to tell the app. */
  #attempt<T>(use: (storage: TextStorage) => T): T | undefined {
    try {
      const storage = this.#storage()
      return storage ? use(storage) : undefined
    } catch {
      return undefined
    }
  }
}
