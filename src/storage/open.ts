/**
 * Opens and deletes databases within a limited time. A tab with older code can block an upgrade for
 * ever, above all a frozen one.
 */
import { type DBSchema, deleteDB, type IDBPDatabase, type OpenDBCallbacks, openDB } from 'idb'
import { checkDataLoss, isUnusable, type LossListener } from '../shared/data-loss.js'
import { StorageFault, storageFaultOf } from '../shared/storage-fault.js'

/**
 * How long to wait after the browser has reported that another tab blocks the upgrade, ms. A tab
 * that gives way does so within milliseconds.
 */
const blockedFor = 5_000
/**
 * How long opening may take otherwise, ms. It usually takes milliseconds, and seconds on a busy
 * disk. After this time the user should know.
 */
const slowFor = 20_000

/** Ends the name of a database that stands in for an unusable one. No other name of Comity ends with it. */
export const spareSuffix = '~'
/** The pauses before further tries to open an unusable file, ms. A virus scanner holds one briefly, and a damaged one delays each visit. */
const retryPauses = [100, 500]

export let tellDataLoss: LossListener = () => {}

/** Sets the one listener that hears of lost databases. */
export function whenDataLost(listener: LossListener): void {
  tellDataLoss = listener
}

/**
 * Rejects with a `StorageFault`: `blocked`, `slow`, `newer-schema`, `quota`, or `unavailable` for
 * any other error of the browser. The connection closes when `signal` is aborted.
 * A file that the browser cannot open in three tries is replaced by an empty database.
 */
export async function openDatabase<S extends DBSchema>(
  name: string,
  version: number,
  upgrade: NonNullable<OpenDBCallbacks<S>['upgrade']>,
  signal?: AbortSignal,
  [pause, ...later]: readonly number[] = retryPauses,
): Promise<IDBPDatabase<S>> {
  refuseIfAborted(signal)
  let timer: ReturnType<typeof setTimeout> | undefined
  let giveUp: (fault: StorageFault) => void = () => {}
  const late = new Promise<never>((_resolve, reject) => {
    giveUp = reject
  })
  const limit = (ms: number, fault: StorageFault) => {
    clearTimeout(timer)
    timer = setTimeout(() => giveUp(fault), ms)
  }
  const why = 'the disk is slow, or a tab that stands still is in the way'
  limit(slowFor, new StorageFault('slow', `the database ${name} did not open within ${slowFor} ms: ${why}`))
  // Some browsers throw instead of rejecting.
  const opening = Promise.resolve().then(() =>
    openDB<S>(name, version, {
      upgrade(database, oldVersion, newVersion, transaction, event) {
        checkDataLoss(event, tellDataLoss)
        return upgrade(database, oldVersion, newVersion, transaction, event)
      },
      blocked: (current) => {
        const tab = `another tab has version ${current} of it open, and must be closed or reloaded`
        limit(blockedFor, new StorageFault('blocked', `the database ${name} does not open: ${tab}`))
      },
    }),
  )
  try {
    const database = await Promise.race([opening, late])
    refuseIfAborted(signal)
    signal?.addEventListener('abort', () => database.close())
    return database
  } catch (error) {
    if (isUnusable(error) && !name.endsWith(spareSuffix)) {
      if (pause) {
        await new Promise((resolve) => setTimeout(resolve, pause))
        return openDatabase(name, version, upgrade, signal, later)
      }
      const create: typeof upgrade = (...given) => {
        tellDataLoss(String(error), name)
        return upgrade(...given)
      }
      return openDatabase(name + spareSuffix, version, create, signal)
    }
    // If the database opens later, it would block other tabs.
    opening.then((database) => database.close()).catch(() => {})
    throw storageFaultOf(error, 'unavailable')
  } finally {
    clearTimeout(timer)
  }
}

/** Throws a `StorageFault` if the user of a database has ended. */
export function refuseIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw new StorageFault('closed', 'the storage is closed')
}

/**
 * Rejects with a `StorageFault`: `blocked` if another tab keeps the database open. The browser then
 * deletes it later. The spare goes too, and an unusable file stays.
 */
export async function deleteDatabase(name: string): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined
  const late = new Promise<never>((_, reject) => {
    const fault = new StorageFault('blocked', `the database ${name} was not deleted within ${blockedFor} ms`)
    timer = setTimeout(() => reject(fault), blockedFor)
  })
  try {
    await Promise.race([deleteDB(name + spareSuffix).finally(() => deleteDB(name)), late])
  } catch (error) {
    if (!isUnusable(error)) throw storageFaultOf(error, 'unavailable')
  } finally {
    clearTimeout(timer)
  }
}

/** Calls `gone` when a connection ends that its user did not close. */
export function watchConnection<S extends DBSchema>(
  database: IDBPDatabase<S>,
  gone: (fault: StorageFault) => void,
): void {
  database.addEventListener('close', () => {
    gone(
      new StorageFault(
        'closed',
        `the browser closed the database ${database.name}. Reload the page: unless the data was cleared, it is still there`,
      ),
    )
  })
  // A tab that deletes or upgrades the database has to wait for this connection, so it is closed at
  // once.
  database.addEventListener('versionchange', ({ newVersion }) => {
    database.close()
    gone(
      newVersion === null
        ? new StorageFault('cleared', `the database ${database.name} was deleted`)
        : new StorageFault(
            'upgraded',
            `another tab has upgraded ${database.name} to version ${newVersion}: reload this page`,
          ),
    )
  })
}
