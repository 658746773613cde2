/** A page that runs the contract of storages on real databases, and lends its own to the tests. */

import { openDB } from 'idb'
import { Writer } from '../../../src/replica/test-replicas.js'
import { Identities } from '../../../src/storage/identities.js'
import { IndexedDbStorage } from '../../../src/storage/indexeddb.js'
import { IndexedDbVariables } from '../../../src/storage/indexeddb-variables.js'
import type { Storage, StoredGroup } from '../../../src/storage/storage.js'
import { storageCases } from '../../contract/storage-cases.js'
import { Tab, variablesCases } from '../../contract/variables-cases.js'

const storages = new Map<string, Storage>()
let runs = 0

const storagePage = {
  IndexedDbStorage,
  Identities,
  /** Null when the case holds, else what it says. */
  async run(index: number): Promise<string | null> {
    runs += 1
    const name = `contract ${performance.timeOrigin} ${runs}`
    const opened: Storage[] = []
    const open = async (nonce: string) => {
      const storage = await IndexedDbStorage.open(name, nonce)
      opened.push(storage)
      return storage
    }
    try {
      // No database clones a function.
      await storageCases[index]?.run({ open, unstorable: () => {} })
      return null
    } catch (error) {
      return String(error)
    } finally {
      for (const storage of opened) storage.close()
    }
  },
  /** The same for the contract of variables. */
  async runVariables(index: number): Promise<string | null> {
    runs += 1
    const room = `contract ${performance.timeOrigin} ${runs}`
    const opened: IndexedDbVariables[] = []
    const open = async () => {
      const storage = await IndexedDbVariables.open(room)
      opened.push(storage)
      return storage
    }
    try {
      await variablesCases[index]?.run({ open })
      return null
    } catch (error) {
      return String(error)
    } finally {
      for (const storage of opened) storage.close()
    }
  },
  /** How often two tabs that write variables in turns read the whole clock. */
  async clockReadsInTurns(): Promise<number> {
    const disk = { open: () => IndexedDbVariables.open(`turns ${performance.timeOrigin}`) }
    const { getAll } = IDBObjectStore.prototype
    let reads = 0
    IDBObjectStore.prototype.getAll = function (...args) {
      if (this.name === 'clock') reads += 1
      return getAll.apply(this, args)
    }
    const tabs = [await Tab.open(disk), await Tab.open(disk)].map((tab, i) => ({ tab, writer: new Writer(`tab ${i}`) }))
    try {
      for (let turn = 0; turn < 10; turn++)
        for (const { tab, writer } of tabs) {
          writer.set(tab.replica, { shared: `${turn}`, [writer.author]: turn % 2 ? null : 'own' }, turn)
          await tab.exchange()
        }
      return reads
    } finally {
      IDBObjectStore.prototype.getAll = getAll
      for (const { tab } of tabs) tab.close()
    }
  },
  /** The durability of what is written for a new value, for a flush without one, and for a look at the disk. */
  async durabilities(): Promise<string[][]> {
    const tab = await Tab.open({ open: () => IndexedDbVariables.open(`flushes ${performance.timeOrigin}`) })
    const { put } = IDBObjectStore.prototype
    const written: Set<string>[] = []
    IDBObjectStore.prototype.put = function (...args) {
      written.at(-1)?.add(this.transaction.durability)
      return put.apply(this, args)
    }
    try {
      new Writer('tab').set(tab.replica, { x: '1' }, 1)
      for (const flushes of [false, true, false]) {
        written.push(new Set())
        await tab.exchange([], flushes)
      }
      return written.map((kinds) => [...kinds])
    } finally {
      IDBObjectStore.prototype.put = put
      tab.close()
    }
  },
  async open(name: string, nonce: string): Promise<number> {
    const storage = await IndexedDbStorage.open(name, nonce)
    storages.set(nonce, storage)
    return storage.incarnation.counter
  },
  /** Appends so many entries in the name of that opening; what became of it. */
  async append(nonce: string, from: number, count: number, bytes = 10): Promise<string> {
    const entries = Array.from({ length: count }, (_, i) => ({
      ...{ term: 1, index: from + i, time: 0 },
      type: 'command' as const,
      data: new Uint8Array(bytes),
    }))
    try {
      await storages.get(nonce)?.write({
        groups: [{ group: 0, entries, hardState: { term: 1, votedFor: null, promisedTo: null, commitIndex: 0 } }],
      })
      return 'written'
    } catch (error) {
      return String(error)
    }
  },
  /** The indexes that were there at that opening. */
  indexes(nonce: string): number[] {
    return (
      storages
        .get(nonce)
        ?.stored.groups.get(0)
        ?.entries.map(({ index }) => index) ?? []
    )
  },
  /** All that was there at that opening. */
  stored(nonce: string) {
    const { lineage = null, groups = new Map<number, StoredGroup>() } = storages.get(nonce)?.stored ?? {}
    return { lineage, groups: [...groups].sort(([a], [b]) => a - b) }
  },
  /** A database as an earlier version of the library left it after its fourth life; or only just made. */
  async makeOlder(name: string, version: number, isFull = true): Promise<void> {
    const older = await openDB(name, version, {
      upgrade(database) {
        for (const store of ['meta', 'hardStates', 'log', 'snapshots', 'chunks']) database.createObjectStore(store)
        if (version === 2) database.createObjectStore('writers').createIndex('counter', 'counter', { unique: true })
      },
    })
    const put = (store: string, value: unknown, key: IDBValidKey) => older.put(store, value, key)
    const hardState = { term: 3, votedFor: 'ann', promisedTo: null, commitIndex: 8 }
    const configuration = { voters: ['ann'], outgoing: [], learners: [], learnersNext: [], incarnations: {} }
    if (isFull) {
      await put('meta', { counter: 4, nonce: 'old' }, 'incarnation')
      await put('meta', { roomId: 'room', epoch: 0, forkId: '' }, 'lineage')
      if (version === 2) await put('writers', { counter: 4 }, 'now')
      await put('hardStates', hardState, 0)
      await put('hardStates', { ...hardState, term: 9 }, 2)
      for (const index of [7, 8, 9, 10]) await put('log', { term: 3, index, time: 0, type: 'noop' }, [0, index])
      await put('snapshots', { term: 2, index: 8, configuration, time: 0 }, 0)
      await put('chunks', Uint8Array.of(1, 2), [0, 0])
      await put('chunks', Uint8Array.of(3), [0, 1])
      await put('snapshots', { term: 2, index: 20, configuration, time: 0 }, 1)
    }
    older.close()
  },
  close(nonce: string): void {
    storages.get(nonce)?.close()
  },
}

declare global {
  interface Window {
    storagePage: typeof storagePage
  }
}

window.storagePage = storagePage
