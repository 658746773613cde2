/** Keeps the marks of unsent work in IndexedDB. A Web Lock shows that the page of a mark lives (X8). */
import { browserLocks } from '../../shared/browser-locks.js'
import { mailboxName } from '../../shared/life.js'
import { type Mark, type MarkStore, mailboxStore, markPrefix, trackedKey } from '../../shared/unsent-marks.js'

/** Ends the name of a page's second lock, by which it shows that it runs. */
const awakeSuffix = ':awake'
/** Begins the key of a page that has that lock. Pages of 0.13.0 and earlier have none, so their silence proves nothing. */
const askablePrefix = `${markPrefix}askable:`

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

export class BrowserMarks implements MarkStore {
  readonly #name: string
  /** It stays open, so that a mark is written ahead of its work, also in a page that closes. */
  #database: IDBDatabase | undefined
  #opening: Promise<IDBDatabase> | undefined
  /** Set while the page has a key. An open channel or a lock would keep the page out of the back/forward cache. */
  #claimed: { readonly key: string; readonly channel: BroadcastChannel; readonly ended: AbortController } | undefined
  /** The keys whose locks this page waits for. */
  readonly #awaited = new Set<string>()
  #listener = (): void => {}
  #isClosed = false

  /** `room` is the room's local name. */
  constructor(room: string) {
    this.#name = mailboxName(room)
  }

  claim(onlost: () => void): string {
    const [key, channel, ended] = [
      askablePrefix + crypto.randomUUID(),
      new BroadcastChannel(this.#name),
      new AbortController(),
    ]
    const showAwake = (): void => this.#hold(key + awakeSuffix, ended.signal, showAwake)
    channel.onmessage = () => this.#listener()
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
    if (!key.startsWith(askablePrefix)) return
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
    const range = IDBKeyRange.bound(markPrefix, `${markPrefix}\uffff`)
    const [keys, marks, tracked] = await this.#transact(
      'readonly',
      (store) => [store.getAllKeys(range), store.getAll(range), store.count(trackedKey)] as const,
    )
    // After the marks, since a page asks for its lock before it writes one.
    const { held = [], pending = [] } = await browserLocks.query()
    const living = [...held, ...pending].filter(({ mode }) => mode === 'exclusive').map(({ name }) => name)
    const found = keys.result.map(String).map((key, i) => {
      const isOrphan = !living.includes(this.#lockOf(key))
      if (!isOrphan) this.#awaitEnd(key)
      return { key, mark: marks.result[i] as Mark, isOrphan }
    })
    return { isTracked: tracked.result > 0, marks: found }
  }

  async readRecords(prefix: string): ReturnType<MarkStore['readRecords']> {
    const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`)
    const [keys, values] = await this.#transact(
      'readonly',
      (store) => [store.getAllKeys(range), store.getAll(range)] as const,
    )
    return keys.result.map((key, i) => [String(key), values.result[i]])
  }

  async write(changes: Parameters<MarkStore['write']>[0]): Promise<void> {
    await this.#transact('readwrite', (store) => {
      for (const [key, value] of changes) {
        if (value) store.put(value, key)
        else store.delete(key)
      }
    })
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
    this.#opening ??= new Promise((resolve, reject) => {
      const opening = indexedDB.open(this.#name)
      opening.onupgradeneeded = () => opening.result.createObjectStore(mailboxStore)
      opening.onerror = () => {
        drop()
        reject(opening.error)
      }
      opening.onsuccess = () => {
        this.#database = Object.assign(opening.result, { onversionchange: drop, onclose: drop })
        resolve(opening.result)
      }
    })
    return this.#opening
  }
}
