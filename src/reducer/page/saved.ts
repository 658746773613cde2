/**
 * What a browser saves of a game beside its room: the pending actions of its pages, and the seed of
 * a game that has not begun. They are keys of `localStorage`, whose writes survive a reload at any moment.
 */

import * as v from 'valibot'
import type { TextStorage } from '../../client/page/platform.js'
import { base64Of, bytesOfBase64 } from '../../shared/base64.js'
import { type Action, contentOf, idOf } from '../game/action.js'
import { isSecret } from '../game/dice.js'
import { GameError } from '../game/errors.js'
import { gameIdOf, unmarked } from '../game/seed.js'
import type { DeletedList } from '../stored/deleted.js'
import { authorSchema, encodeKind, natural, readKind, storedKinds } from '../stored/format.js'
import type { Context } from './context.js'
import { lastDeletionOf } from './first-actions.js'
import type { Follower } from './follower.js'
import type { Pending } from './outbox.js'

const recordSchema = v.object({
  author: authorSchema,
  count: natural,
  user: v.string(),
  time: natural,
  version: natural,
  kind: v.picklist(storedKinds),
  /** Base64. */
  bytes: v.string(),
  game: v.nullable(v.string()),
  /** The position of the game at the dispatch. */
  position: natural,
  /** The wall time of the dispatch, ms. It orders the actions of different pages. */
  savedAt: v.number(),
  /** The history that the page was in, if the room was ready. Release 0.5.0 has not saved it. */
  history: v.optional(v.string()),
  /** Releases up to 0.6.0 neither save nor read it. */
  lastDeletion: v.optional(v.string()),
})

export type SavedAction = Pick<Pending<never>, 'action' | 'game' | 'sentAt' | 'history' | 'lastDeletion' | 'savedAt'>

/** The beginning of the keys of all rooms and games. */
const savedPrefix = 'comity:actions:'
/** Most code units of all those keys and their values: a fifth of what Chromium and Firefox give a site. */
const savedMax = 1024 * 1024
/** Code units that one game may always take, also if abandoned games have taken `savedMax`: the largest action fits. */
const ownShare = 80 * 1024
/** The keys are measured again after so many code units, since other games and tabs save too: about 100 small actions. */
const measureEvery = 32 * 1024

export class Saved<S, A> {
  readonly #context: Context<S, A>
  readonly #follower: Follower<S, A>
  readonly #prefix: string
  /** The seed of the game in the store. */
  #storedSeed = ''
  #seed: string | null = null
  #hasFailed = false
  /** How many code units may be saved before the keys are measured again. Null if they are full, until one is removed. */
  #allowance: number | null = 0

  constructor(context: Context<S, A>, follower: Follower<S, A>) {
    this.#context = context
    this.#follower = follower
    context.peer.ownActions ??= new Set()
    // `forget` deletes the keys that begin like this, up to the reducer's prefix. `shared/places.ts` reads them.
    this.#prefix = `${savedPrefix}${context.peer.localName.length}:${context.peer.localName}:${context.prefix}`
  }

  /** The actions of this user that earlier pages have left, and those of other tabs, each page's in their order. */
  actionsOf(user: string): SavedAction[] {
    const keys = this.#attempt(keysOf)
    const records = (keys ?? []).flatMap((key) => (key.startsWith(this.#prefix) && this.#read(key)) || [])
    records.sort((a, b) => Number(a.savedAt) - Number(b.savedAt))
    const authors = [...new Set(records.map(({ action }) => action.author))]
    records.sort(
      ({ action: a }, { action: b }) => authors.indexOf(a.author) - authors.indexOf(b.author) || a.count - b.count,
    )
    return records.filter(({ action }) => action.user === user)
  }

  /** Reports the first failure after a success. */
  put({ action, ...one }: SavedAction): void {
    if (action.kind === 'online') return
    const { peer, engine, clock, report } = this.#context
    const { status } = peer.connection
    const { view, list, isLoaded } = this.#follower
    const history = one.history ?? (status?.phase === 'ready' ? status.history : undefined)
    const game = one.game ?? view.game.ids[0] ?? null
    const lastDeletion = one.lastDeletion ?? (game === null && isLoaded ? lastDeletionOf(list, engine.name) : undefined)
    const place = { game, position: view.game.position, savedAt: clock.now().wall, history, lastDeletion }
    const bytes = base64Of(action.bytes)
    try {
      const storage = storageOf(this.#context.peer)
      const key = this.#prefix + idOf(action)
      const value = JSON.stringify({ ...action, kind: storedKinds[encodeKind(action.kind)], bytes, ...place })
      if (storage) this.#reserve(storage, key.length + value.length)
      storage?.setItem(key, value)
      this.take(action)
      this.#hasFailed = false
    } catch (cause) {
      const remedy =
        this.#allowance === null ? 'Wait for earlier actions' : 'Free some space, or allow this site to store data'
      const message = `localStorage has not saved a pending action, so a reload before the room has confirmed it would drop it. ${remedy} (${cause})`
      if (!this.#hasFailed) report(new GameError('unsaved', message, { cause }))
      this.#hasFailed = true
    }
  }

  /** The page is not `saved` while that action is stored, also once its game is closed. */
  take(action: Action): void {
    this.#context.peer.ownActions?.add(this.#prefix + idOf(action))
  }

  /** The action can never go in, so it is no unsent work. It stays stored for the list `dropped`. */
  drop(action: Action): void {
    this.amend(action, { isDropped: true })
  }

  /** Changes these fields of the action's record, if it has one. */
  amend(action: Action, fields: { isDropped?: true; history?: string | undefined }): void {
    const key = this.#prefix + idOf(action)
    this.#attempt((storage) => {
      storage.setItem(key, JSON.stringify({ ...JSON.parse(storage.getItem(key) ?? ''), ...fields }))
    })
  }

  remove(action: Action): void {
    this.#context.peer.ownActions?.delete(this.#prefix + idOf(action))
    this.#allowance ??= 0
    this.#attempt((storage) => storage.removeItem(this.#prefix + idOf(action)))
  }

  /** The seed with which this browser would begin the game, so that a reload gives its first action no other dice. */
  seed(): string {
    const { engine, peer } = this.#context
    const fits = (seed?: string | null): seed is string => !!seed && isSecret(seed) === engine.format > 2
    if (fits(this.#seed)) return engine.marked(this.#seed)
    const stored = this.#attempt((storage) => storage.getItem(this.#prefix))
    // Earlier releases read this key too, and would take a marked seed for an open one.
    const seed = fits(stored) ? stored : unmarked(engine.newSeed(peer.platform.randomAuthor))
    this.#attempt((storage) => storage.setItem(this.#prefix, seed))
    this.#seed = seed
    return engine.marked(seed)
  }

  /** Forgets the seed once its game has begun, also if that was deleted before any page of this browser saw it. */
  forgetUsedSeed({ deletions }: DeletedList): void {
    const { head, history } = this.#follower.mirror
    const hasBegun = head && history.game.point.seed !== this.#storedSeed
    const seed = !head && (this.#seed ?? this.#attempt((storage) => storage.getItem(this.#prefix)))
    const isDeleted = seed && deletions.some(({ games }) => games.includes(gameIdOf(seed)))
    this.#storedSeed = history.game.point.seed
    if (!hasBegun && !isDeleted) return
    this.#seed = null
    this.#attempt((storage) => storage.removeItem(this.#prefix))
  }

  /** Throws a `RangeError` if so many more code units would leave the app too little of the storage. */
  #reserve(storage: TextStorage, size: number): void {
    if (this.#allowance !== null && size > this.#allowance) {
      const free = Math.max(savedMax - sizeOf(storage, savedPrefix), ownShare - sizeOf(storage, this.#prefix))
      this.#allowance = size > free ? null : Math.min(free, size + measureEvery)
    }
    if (this.#allowance === null)
      throw new RangeError(`pending actions may take ${savedMax} characters in all, or ${ownShare} in each game`)
    this.#allowance -= size
  }

  #read(key: string): SavedAction | undefined {
    return this.#attempt((storage) => {
      const record = v.parse(recordSchema, JSON.parse(storage.getItem(key) ?? ''))
      const { game, position, savedAt, history, lastDeletion, ...stamp } = record
      const bytes = bytesOfBase64(stamp.bytes)
      const action = { ...stamp, kind: readKind(storedKinds.indexOf(stamp.kind), bytes), bytes }
      contentOf(action)
      return { action, game, sentAt: position, savedAt, history, lastDeletion }
    })
  }

  /** Undefined if the browser refuses, or another program has written the key. Only `put` has to tell the app. */
  #attempt<T>(use: (storage: TextStorage) => T): T | undefined {
    try {
      const storage = storageOf(this.#context.peer)
      return storage ? use(storage) : undefined
    } catch {
      return undefined
    }
  }
}

/** Null for a room in memory, and in Node. Throws if the browser does not allow `localStorage`. */
function storageOf({ storage, platform }: Context<never, never>['peer']): TextStorage | null {
  if (storage === 'memory') return null
  if (platform.textStorage) return platform.textStorage()
  if (typeof document === 'undefined') return null
  if (localStorage === null) throw new TypeError('it is null, as in a WebView without DOM storage')
  return localStorage
}

function keysOf(storage: TextStorage): string[] {
  return Array.from({ length: storage.length }, (_, i) => storage.key(i) ?? '')
}

/** The code units of the keys with this prefix, and of their values. */
function sizeOf(storage: TextStorage, prefix: string): number {
  const keys = keysOf(storage).filter((key) => key.startsWith(prefix))
  return keys.reduce((sum, key) => sum + key.length + (storage.getItem(key)?.length ?? 0), 0)
}
