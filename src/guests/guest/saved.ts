/** A guest's pending actions in `localStorage`, one key each, so that its next page sends them under the same ids. */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { GameError } from '../../reducer/game/errors.js'
import * as s from '../../shared/shape.js'
import { decodeValue } from '../../shared/value.js'
import { actionBytesMax } from '../limits.js'
import { actionId, dropReason, mark } from '../messages.js'
import type { GuestPlatform } from '../platform.js'

const record = s.object({
  ...actionId,
  /** The encoded action as hex digits. */
  action: s.text(2 * actionBytesMax),
  /** Its place among the pending actions of the browser. */
  order: s.integer(),
  /** Those of the view in which it was made. Null until the page has a view. */
  version: s.nullable(s.integer()),
  mark: s.nullable(mark),
  /** That of the view in which it was sent, or else made. It is `several` once it may have reached two histories. */
  epoch: s.text(),
  /** Set by a page that has found it here. The page that has made it may still be open in another tab. */
  isTakenOver: s.boolean,
  /** Set if it has failed after a reload. It stays saved until it is dismissed. */
  failure: s.nullable(s.object({ reason: dropReason, message: s.text() })),
})
export type SavedAction = Omit<s.Of<typeof record>, 'action'> & { readonly action: Uint8Array }

export function idOf({ author, count }: Pick<SavedAction, 'author' | 'count'>): string {
  return `${author}/${count}`
}

export class Saved {
  readonly #platform: GuestPlatform
  readonly #prefix: string
  readonly #report: (error: GameError) => void
  /** What this page has written, by the ids of the actions. */
  readonly #written = new Map<string, string>()
  #hasFailed = false

  /** `prefix` names the room, the user and the game. */
  constructor(platform: GuestPlatform, prefix: string, report: (error: GameError) => void) {
    this.#platform = platform
    this.#prefix = prefix
    this.#report = report
  }

  /** The actions of earlier pages and of other tabs, the oldest first. */
  read(): SavedAction[] {
    const storage = attempt(() => this.#platform.storage())
    const keys = Array.from({ length: storage?.length ?? 0 }, (_, i) => storage?.key(i) ?? '')
    const readKey = (key: string): SavedAction => {
      const saved = record(JSON.parse(storage?.getItem(key) ?? ''))
      const action = hexToBytes(saved.action)
      decodeValue(action)
      return { ...saved, action }
    }
    return keys
      .flatMap((key) => (key.startsWith(this.#prefix) && attempt(() => readKey(key))) || [])
      .sort((a, b) => a.order - b.order)
  }

  /** Reports the first failure after a success. */
  put(saved: SavedAction): void {
    try {
      const storage = this.#platform.storage()
      if (!storage && typeof document !== 'undefined') throw new TypeError('it is null')
      const text = JSON.stringify({ ...saved, action: bytesToHex(saved.action) })
      storage?.setItem(this.#prefix + idOf(saved), text)
      if (storage) this.#written.set(idOf(saved), text)
      this.#hasFailed = false
    } catch (cause) {
      const message = `localStorage has not saved a pending action, so a reload could drop it. Free some space, or allow this site to store data (${cause})`
      if (!this.#hasFailed) queueMicrotask(() => this.#report(new GameError('unsaved', message, { cause })))
      this.#hasFailed = true
    }
  }

  /** True if another tab has changed or removed what this page has saved of the action. */
  isTouched(saved: SavedAction): boolean {
    const written = this.#written.get(idOf(saved))
    return (
      written !== undefined && written !== attempt(() => this.#platform.storage()?.getItem(this.#prefix + idOf(saved)))
    )
  }

  remove(saved: SavedAction): void {
    this.#written.delete(idOf(saved))
    attempt(() => this.#platform.storage()?.removeItem(this.#prefix + idOf(saved)))
  }
}

/** Undefined if the browser refuses, or another program has written the key. */
function attempt<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch {
    return undefined
  }
}
