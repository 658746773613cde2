/**
 * Carries the author of a page that has ended to a later page, so that reloads do not grow the
 * clock (V2). A baton travels only by ways that a copied or restored profile does not have: the
 * tab's `sessionStorage` for a minute, and the memory of the room's other tabs.
 */
import type { Baton } from '../../contract/variables.js'

export interface Batons {
  /** Offers the author of a life that has ended. */
  put(baton: Baton): void
  /** A baton for this life, or null. Another page may have the same one: the disk decides. */
  take(): Baton | null
  close(): void
}

/**
 * How long a baton in `sessionStorage` counts, ms. Enough for a slow reload, and too short for a
 * browser that restores its session from a backup.
 */
const storedFor = 60_000

type News = 'wanted' | { readonly offered: readonly Baton[] } | { readonly taken: Baton }

export class BrowserBatons implements Batons {
  readonly #key: string
  readonly #channel: BroadcastChannel
  /** By author, the batons that tabs of this browser have offered. */
  readonly #offered = new Map<string, Baton>()

  /** Asks the other tabs. They answer while the worker starts. */
  constructor(room: string) {
    this.#key = keyOf(room)
    this.#channel = new BroadcastChannel(this.#key)
    this.#channel.onmessage = ({ data }) => this.#hear(data)
    this.#post('wanted')
  }

  put(baton: Baton): void {
    this.#post({ offered: [baton] })
    try {
      sessionStorage.setItem(this.#key, JSON.stringify({ baton, at: Date.now() }))
    } catch {
      // The next page of this tab has a new author.
    }
  }

  take(): Baton | null {
    const [baton = null] = [...this.#takeStored(), ...this.#offered.values()]
    if (!baton) return null
    this.#offered.delete(baton.author)
    this.#post({ taken: baton })
    return baton
  }

  close(): void {
    this.#channel.close()
  }

  #takeStored(): Baton[] {
    try {
      const { baton, at } = JSON.parse(sessionStorage.getItem(this.#key) ?? '{}')
      sessionStorage.removeItem(this.#key)
      return isBaton(baton) && Math.abs(Date.now() - at) < storedFor ? [baton] : []
    } catch {
      return []
    }
  }

  #hear(news: News): void {
    const turnOf = ({ author }: Baton) => this.#offered.get(author)?.turn ?? -1
    if (news === 'wanted') {
      if (this.#offered.size > 0) this.#post({ offered: [...this.#offered.values()] })
    } else if ('taken' in news) {
      if (turnOf(news.taken) <= news.taken.turn) this.#offered.delete(news.taken.author)
    } else for (const baton of news.offered) if (turnOf(baton) < baton.turn) this.#offered.set(baton.author, baton)
  }

  #post(news: News): void {
    this.#channel.postMessage(news)
  }
}

/** Deletes this tab's baton of a room that is forgotten. */
export function forgetBaton(room: string): void {
  try {
    sessionStorage.removeItem(keyOf(room))
  } catch {
    // The browser allows no storage, so nothing was stored.
  }
}

function keyOf(room: string): string {
  return `comity:baton:${room}`
}

function isBaton(baton: Partial<Baton> | undefined): baton is Baton {
  return typeof baton?.author === 'string' && Number.isInteger(baton.number) && Number.isInteger(baton.turn)
}
