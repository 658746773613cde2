/** What one tab tells the other tabs of its browser during an outage, also those that open later (X10, X15). */
import type { MailboxParts } from '../../client/page/mailbox.js'
import type { TextStorage } from '../../client/page/platform.js'

/** A note that no tab has renewed for this long is void, ms. A server that has just started lets no page go on for 15 s. */
export const noteLasts = 12_000
/** The time between two renewals, ms. */
export const renewEvery = 2_000

export interface Note {
  /** When it was last known to be true, ms since 1970. Tabs share no other clock. */
  readonly at: number
  readonly history?: string
}

/** One key of `localStorage`. Without that storage no note exists, so each tab waits as it would alone. */
export class TabNote {
  readonly #peer: MailboxParts['peer']
  readonly #name: string

  constructor(peer: MailboxParts['peer'], name: string) {
    this.#peer = peer
    this.#name = name
  }

  /** Undefined if there is none. Removes one that is void, damaged, or from before the clock was set back. */
  read(): Note | undefined {
    return this.#use((storage, key) => {
      const text = storage.getItem(key)
      if (text === null) return undefined
      const [, at, history] = /^(\d+) (.*)/.exec(text) ?? []
      const age = this.#peer.connection.clock.now().wall - Number(at)
      if (age > -renewEvery && age < noteLasts) return { at: Number(at), ...(history && { history }) }
      storage.removeItem(key)
      return undefined
    })
  }

  write({ at, history = '' }: Note): void {
    this.#use((storage, key) => storage.setItem(key, `${at} ${history}`))
  }

  remove(): void {
    this.#use((storage, key) => storage.removeItem(key))
  }

  #use<T>(use: (storage: TextStorage, key: string) => T): T | undefined {
    return withTabStorage(this.#peer, this.#name, use)
  }
}

/** Calls `use` with `localStorage` and the room's key of that name. Undefined if that storage is missing or throws. */
export function withTabStorage<T>(
  { platform, localName, hasDatabases }: MailboxParts['peer'],
  name: string,
  use: (storage: TextStorage, key: string) => T,
): T | undefined {
  try {
    const storage = platform.textStorage?.() ?? (hasDatabases ? localStorage : undefined)
    // In Android's WebView it can be null.
    if (!storage) return undefined
    // As in `storedNotes`, by which `forget()` finds it.
    return use(storage, `comity:tabs:${localName.length}:${localName}:${name}`)
  } catch {
    return undefined
  }
}
