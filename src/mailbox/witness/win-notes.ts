/** Tells the other tabs of a browser, and its later pages, which wins the box may lack (X13). */
import type { PagePeer } from '../../client/page/peer.js'
import type { EntryRecord } from '../../contract/messages.js'
import { withTabStorage } from './tab-note.js'

/** A note has no larger value, since the app shares the few MB of `localStorage`. */
const valueBytesMax = 64 * 1024

/** What a win may do to one key. */
export interface KeyEffect {
  /** `hashOf` each value that it may write, and 0 for a deletion. */
  readonly hashes: number[]
  /** The record that it may replace. Absent while that is unknown. */
  before?: EntryRecord | null
}

/** What a win may change. */
export interface WinNote {
  readonly peerId: string
  readonly keys: Map<string, KeyEffect>
  /** As `counter NAME`, `lock NAME`, `semaphore NAME` or `election NAME`. */
  readonly names: readonly string[]
}

/** One key of `localStorage` for each win. Without that storage, a page knows only its own wins. */
export class WinNotes {
  readonly #peer: PagePeer
  /** The text of the key `wins` at the last read. Each write changes it, so that a page need not list all keys each time. */
  #stamp: string | null = null
  #writes = 0

  constructor(peer: PagePeer) {
    this.#peer = peer
  }

  /** All notes by their ids. Undefined if no other page has changed one since the last call. */
  readIfChanged(): Map<string, WinNote> | undefined {
    return withTabStorage(this.#peer, 'wins', (storage, key) => {
      const stamp = storage.getItem(key)
      if (stamp === this.#stamp) return undefined
      this.#stamp = stamp
      const notes = new Map<string, WinNote>()
      for (const name of Array.from({ length: storage.length }, (_, i) => storage.key(i))) {
        if (!name?.startsWith(`${key} `)) continue
        const note = parse(storage.getItem(name))
        if (note) notes.set(name.slice(key.length + 1), note)
        else storage.removeItem(name)
      }
      return notes
    })
  }

  write(id: string, note: WinNote): void {
    withTabStorage(this.#peer, 'wins', (storage, key) => {
      storage.setItem(`${key} ${id}`, textOf(note))
      this.#renew(storage, key)
    })
  }

  /** `isLast`: this page knows of no other note. */
  remove(id: string, isLast: boolean): void {
    withTabStorage(this.#peer, 'wins', (storage, key) => {
      storage.removeItem(`${key} ${id}`)
      if (!isLast || storage.getItem(key) !== this.#stamp) return this.#renew(storage, key)
      storage.removeItem(key)
      this.#stamp = null
    })
  }

  #renew(storage: Pick<Storage, 'getItem' | 'setItem'>, key: string): void {
    const isCurrent = storage.getItem(key) === this.#stamp
    const stamp = `${this.#peer.peerId} ${this.#peer.connection.clock.now().wall} ${++this.#writes}`
    storage.setItem(key, stamp)
    if (isCurrent) this.#stamp = stamp
  }
}

function textOf({ peerId, names, keys }: WinNote): string {
  const effects = [...keys].map(([key, { hashes, before }]) => {
    if (before === undefined || (before && before.value.length > valueBytesMax)) return [key, hashes]
    return [key, hashes, before && [before.revision, before.ephemeral, [...before.value]]]
  })
  return JSON.stringify([peerId, names, effects])
}

/** Undefined for a text that is no note. */
function parse(text: string | null): WinNote | undefined {
  type Effect = [key: string, hashes: number[], before?: [number, boolean, number[]] | null]
  try {
    const [peerId, names, effects] = JSON.parse(text ?? '') as [string, string[], Effect[]]
    const keys = effects.map(([key, hashes, stored]): [string, KeyEffect] => {
      const before = stored && { key, revision: stored[0], ephemeral: stored[1], value: Uint8Array.from(stored[2]) }
      return [String(key), { hashes: [...hashes], ...(before !== undefined && { before }) }]
    })
    return { peerId, names: names.map(String), keys: new Map(keys) }
  } catch {
    return undefined
  }
}
