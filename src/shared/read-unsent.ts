/** Reads the places of a browser's unsent work without joining (X8). `places.ts` lists them. */
import { mailboxName, variablesName, yjsPrefix } from './life.js'
import { openPageDatabase } from './page-database.js'
import { type Entry, isOutsideBox, type Places, whyWaiting } from './places.js'
import { isUnsent, lastMarksOf, mailboxStore } from './unsent-marks.js'

/** What a browser has stored of a room. */
export interface Stored extends Pick<Places, 'storage'> {
  /** The keys beside the last sealed copy, which include the marks. */
  readonly keys: readonly unknown[]
  readonly hasRoom: boolean
  readonly merges: { readonly unmerged: readonly Entry[] } | undefined
}

export interface Unsent {
  /** Undefined if a visit sends the work by itself. */
  readonly why: string | undefined
}

/** Null if a server has all work. `room` is the room's local name. */
export function unsentIn(room: string, { keys, hasRoom, merges, storage }: Stored): Unsent | null {
  const why = whyWaiting(room, { unmerged: merges?.unmerged.filter(isOutsideBox) ?? [], storage })
  return why || isUnsent(keys, hasRoom) || hasLastMark(room, storage) ? { why } : null
}

function hasLastMark(room: string, open: Stored['storage']): boolean {
  try {
    return Object.keys(open() ?? {}).some((key) => key.startsWith(lastMarksOf(room)))
  } catch {
    // A browser that refuses `localStorage` has no mark there.
    return false
  }
}

/** `registry` is `registryName`. It creates no database. Rejects with `Fault`, which is `StorageError`. */
export async function readUnsent(
  room: string,
  registry: string,
  Fault: new (message: string) => Error,
): Promise<Unsent | null> {
  try {
    // Firefox before 126 lists no databases. There the registry tells of the room.
    const names = (await indexedDB.databases?.())?.map(({ name = '' }) => name)
    const [logs, documents] = [variablesName(room).replace(/[^:]*$/, ''), yjsPrefix(room)]
    const read = <T>(name: string, store: string, ask: Ask<T>): Promise<T | undefined> | undefined =>
      !names || names.includes(name) ? readIn(name, store, ask) : undefined
    const hasRoom =
      names?.some((name) => isItemOf(logs, name) || name.startsWith(documents)) ??
      Boolean(await read(registry, 'rooms', (store) => store.count(room)))
    const keys = (await read(mailboxName(room), mailboxStore, (store) => store.getAllKeys())) ?? []
    // The record of `storage/identities.ts`.
    const merges = await read<Stored['merges']>(registry, 'rooms', (store) => store.get([room, 'merges']))
    return unsentIn(room, { keys, hasRoom, merges, storage: () => localStorage })
  } catch (error) {
    throw new Fault(`this browser cannot tell whether it has unsent work: ${error}`)
  }
}

/** A further colon belongs to a room with a longer name. */
export function isItemOf(prefix: string, name: string): boolean {
  return name.startsWith(prefix) && !name.includes(':', prefix.length)
}

type Ask<T> = (store: IDBObjectStore) => IDBRequest<T>

/** Undefined if there is no such database, which it does not create. */
export async function readIn<T>(name: string, store: string, ask: Ask<T>): Promise<T | undefined> {
  const database = await openPageDatabase(name)
  // It does not exist, or another tab has deleted it meanwhile.
  if (!database) return undefined
  return new Promise((resolve, reject) => {
    try {
      const request = ask(database.transaction(store).objectStore(store))
      request.onsuccess = () => resolve(request.result)
      request.onerror = () => reject(request.error)
    } finally {
      database.close()
    }
  })
}
