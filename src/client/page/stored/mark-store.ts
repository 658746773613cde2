/**
 * Keeps the marks of unsent work in IndexedDB. A Web Lock shows that the page of a mark lives (X8). A browser may drop the
 * transaction of a page that ends, so an urgent mark is also in `localStorage` until that transaction is done (S26).
 */
import { base64Of, bytesOfBase64 } from '../../../shared/base64.js'
import { browserLocks } from '../../../shared/browser-locks.js'
import { mailboxName } from '../../../shared/life.js'
import { openPageDatabase } from '../../../shared/page-database.js'
import {
  lastMarksOf,
  type Mark,
  type MarkStore,
  mailboxStore,
  markPrefix,
  trackedKey,
} from '../../../shared/unsent-marks.js'
import { decodeValue, encodeValue } from '../../../shared/value.js'
import { withStorage } from '../../app-texts.js'
import type { PagePeer } from '../peer.js'

/** Ends the name of a page's second lock, by which it shows that it runs. */
const awakeSuffix = ':awake'

/** For a page that keeps no marks. All that its browser has stored then counts as unsent. */
export const noMarks: MarkStore = {
  claim: () => '',
  release: () => {},
  ask: () => {},
  takeIfSilent: () => {},
  read: async () => ({ isTracked: false, marks: [] }),
  readRecords: async () => [],
  write: async () => {},
  watch: () => {},
  close: () => {},
}

/** A room in memory and a process of Node keep no marks. */
export function marksOf({
  platform,
  joining,
  localName,
}: Pick<PagePeer, 'platform' | 'joining' | 'localName'>): MarkStore {
  const simulated = platform.mailboxGround?.()
  if (joining.storage === 'memory') return noMarks
  if (simulated) return simulated.marks?.() ?? noMarks
  return platform.documentCopies ? new BrowserMarks(localName, !joining.mailbox) : noMarks
}

export class BrowserMarks implements MarkStore {
  readonly #name: string
  /** What the keys of the urgent marks in `localStorage` begin with. */
  readonly #lastPrefix: string
  readonly #isLazy: boolean
  /** The last call of `write` that was urgent. */
  #urgent: unknown
  /** It stays open, so that a mark is written ahead of its work, also in a page that closes. */
  #database: IDBDatabase | undefined
  #opening: Promise<IDBDatabase> | undefined
  /** Set while the page has a key. An open channel or a lock would keep the page out of the back/forward cache. */
  #claimed: { readonly key: string; readonly channel: BroadcastChannel; readonly ended: AbortController } | undefined
  /** The keys whose locks this page waits for. */
  readonly #awaited = new Set<string>()
  #listener = (): void => {}
  #isClosed = false

  /** `room` is the room's local name. `isLazy`: only a write creates the database. */
  constructor(room: string, isLazy = false) {
    this.#isLazy = isLazy
    this.#lastPrefix = lastMarksOf(room)
    this.#name = mailboxName(room)
  }

  claim(onlost: () => void): string {
    const [key, channel, ended] = [
      `${markPrefix}${crypto.randomUUID()}`,
      new BroadcastChannel(this.#name),
      new AbortController(),
    ]
    const showAwake = (): void => this.#hold(key + awakeSuffix, ended.signal, showAwake)
    channel.onmessage = () => this.#listener()
    const hear = ({ key }: StorageEvent): unknown => key?.startsWith(this.#lastPrefix) && this.#listener()
    addEventListener('storage', hear, { signal: ended.signal })
    this.#claimed = { key, channel, ended }
    this.#hold(key, ended.signal, onlost)
    showAwake()
    return key
  }

  /** Frees the second lock of that page, which takes it back at once if it runs. */
  ask(key: string): void {
    this.#free(key + awakeSuffix)
  }

  takeIfSilent(key: string): void {
    browserLocks
      .request(this.#lockOf(key + awakeSuffix), { ifAvailable: true }, (isFree) => isFree && this.#free(key))
      .catch(() => {})
  }

  release(): void {
    this.#claimed?.channel.close()
    this.#claimed?.ended.abort()
    this.#claimed = undefined
  }

  async read(): ReturnType<MarkStore['read']> {
    // First, since a mark leaves `localStorage` once the database has it.
    const last = this.#readLast()
    const { isTracked, marks } = await this.#readDatabase()
    // After the marks, since a page asks for its lock before it writes one.
    const { held = [], pending = [] } = await browserLocks.query()
    const living = [...held, ...pending].filter(({ mode }) => mode === 'exclusive').map(({ name }) => name)
    const found = [...new Map([...marks, ...last])].map(([key, mark]) => {
      const isOrphan = !living.includes(this.#lockOf(key))
      if (!isOrphan) this.#awaitEnd(key)
      return { key, mark, isOrphan }
    })
    return { isTracked, marks: found }
  }

  async readRecords(prefix: string): ReturnType<MarkStore['readRecords']> {
    const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`)
    const [keys, values] = await this.#transact(
      'readonly',
      (store) => [store.getAllKeys(range), store.getAll(range)] as const,
    )
    return keys.result.map((key, i) => [String(key), values.result[i]])
  }

  async write(changes: Parameters<MarkStore['write']>[0], isUrgent = false): Promise<void> {
    if (isUrgent) this.#urgent = changes
    const urgent = this.#urgent
    for (const [key, value] of changes) if (!this.#isClosed && (isUrgent || !value)) this.#writeLast(key, value)
    await this.#transact('readwrite', (store) => {
      for (const [key, value] of changes) {
        if (value) store.put(value, key)
        else store.delete(key)
      }
    })
    if (urgent && urgent === this.#urgent) for (const [key] of changes) this.#writeLast(key, null)
    const channel = this.#claimed?.channel ?? new BroadcastChannel(this.#name)
    channel.postMessage(null)
    if (!this.#claimed) channel.close()
  }

  watch(listener: () => void): void {
    this.#listener = listener
  }

  close(): void {
    this.#isClosed = true
    this.release()
    this.#opening?.then((database) => database.close()).catch(() => {})
  }

  async #readDatabase(): Promise<{ isTracked: boolean; marks: (readonly [string, Mark])[] }> {
    if (this.#isLazy && !this.#opening) {
      const found = await openPageDatabase(this.#name)
      if (!found) return { isTracked: false, marks: [] }
      found.close()
    }
    const range = IDBKeyRange.bound(markPrefix, `${markPrefix}\uffff`)
    const [keys, marks, tracked] = await this.#transact(
      'readonly',
      (store) => [store.getAllKeys(range), store.getAll(range), store.count(trackedKey)] as const,
    )
    return { isTracked: tracked.result > 0, marks: keys.result.map((key, i) => [String(key), marks.result[i]]) }
  }

  #readLast(): (readonly [string, Mark])[] {
    const names = withStorage('localStorage', Object.keys)?.filter((name) => name.startsWith(this.#lastPrefix)) ?? []
    return names.flatMap((name) => {
      const key = name.slice(this.#lastPrefix.length)
      const mark = withStorage(
        'localStorage',
        (storage) => decodeValue(bytesOfBase64(storage[name])) as unknown as Mark,
      )
      if (Array.isArray((mark?.waiting as { writes?: unknown })?.writes)) return [[key, mark as Mark] as const]
      // Another program has written it.
      this.#writeLast(key, null)
      return []
    })
  }

  #writeLast(key: string, value: unknown): void {
    withStorage('localStorage', (storage) => {
      // If that storage is full, an older mark must not hide the one in the database.
      storage.removeItem(this.#lastPrefix + key)
      if (value) storage.setItem(this.#lastPrefix + key, base64Of(encodeValue(value)))
    })
  }

  #lockOf(key: string): string {
    return `${this.#name}:${key}`
  }

  /** Holds that lock until `ended` aborts. Calls `onlost` if another page takes it. */
  #hold(name: string, ended: AbortSignal, onlost: () => void): void {
    const released = (): unknown => ended.aborted || new Promise((resolve) => ended.addEventListener('abort', resolve))
    browserLocks.request(this.#lockOf(name), released).catch((error: Error) => {
      if (error.name === 'AbortError' && !ended.aborted) onlost()
    })
  }

  #free(name: string): void {
    browserLocks.request(this.#lockOf(name), { steal: true }, () => {}).catch(() => {})
  }

  #awaitEnd(key: string): void {
    const claimed = this.#claimed
    if (!claimed || key === claimed.key || this.#awaited.has(key)) return
    this.#awaited.add(key)
    browserLocks
      .request(this.#lockOf(key), { mode: 'shared', signal: claimed.ended.signal }, () => this.#listener())
      .catch(() => {})
      .finally(() => this.#awaited.delete(key))
  }

  async #transact<T>(mode: IDBTransactionMode, use: (store: IDBObjectStore) => T): Promise<T> {
    // `forget()` may have deleted the database, and it must not come back.
    if (this.#isClosed) throw new Error('the room has ended')
    const database = this.#database ?? (await this.#open())
    return new Promise((resolve, reject) => {
      const transaction = database.transaction(mailboxStore, mode, { durability: 'strict' })
      const result = use(transaction.objectStore(mailboxStore))
      transaction.oncomplete = () => resolve(result)
      transaction.onabort = () => reject(transaction.error)
      transaction.commit()
    })
  }

  #open(): Promise<IDBDatabase> {
    const drop = (): void => {
      this.#database?.close()
      this.#database = this.#opening = undefined
    }
    this.#opening ??= openPageDatabase(this.#name, (created) => created.createObjectStore(mailboxStore)).then(
      (database) => {
        this.#database = Object.assign(database, { onversionchange: drop, onclose: drop })
        return database
      },
      (error: unknown) => {
        drop()
        throw error
      },
    )
    return this.#opening
  }
}
