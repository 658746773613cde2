/** Where one life of a Node peer stores its room: in a directory, or in memory. */
import type { NoteStore } from '../client/page/life/goodbye-note.js'
import type { VariablesPort } from '../client/variables/page-variables.js'
import type { Merges } from '../contract/merges.js'
import { keeperIdOf } from '../shared/keeper.js'
import { Directory } from '../storage/lmdb/directory.js'
import { inUse } from '../storage/lmdb/faults.js'
import { LmdbIdentities } from '../storage/lmdb/identities.js'
import { type Key, keyPartOf } from '../storage/lmdb/records.js'
import { LmdbVariables } from '../storage/lmdb/variables.js'
import { MemoryIdentities } from '../storage/memory-identities.js'
import { MemoryVariables } from '../storage/memory-variables.js'
import { MemoryRecord } from '../storage/shared-record.js'
import type { VariableStorage } from '../storage/variables.js'
import type { TabStorage } from '../tabs/platform.js'
import { leftoversIn } from './leftovers.js'
import { notesIn } from './notes.js'

export interface Place extends Omit<TabStorage, 'claim' | 'browserId'> {
  readonly variables: VariableStorage
  readonly leftovers: VariablesPort['leftovers']
  readonly notes: NoteStore | null
  /** Frees the room at once. Resolves when the writes under way have ended. */
  close(): Promise<void>
}

export interface StoredPlace extends Place {
  readonly identities: LmdbIdentities
  /** Deletes all that the directory has of the room. `address` is the name by which a keeper may have listed it. */
  forget(address: string | null): Promise<void>
}

/** The key that lists a room as kept. `address` is the name by which servers know the room. */
export function keptKeyOf(address: string): Key {
  return ['kept', keyPartOf(address)]
}

/** The key that has a kept room's address, by the address of its guests. That one is the value of the room's `keptKeyOf`. */
export function guestsKeyOf(guestAddress: string): Key {
  return ['guests', keyPartOf(guestAddress)]
}

/** A kept room that was deleted. Servers remember its keeper until they are told (M7). */
export interface DeletedRoom {
  /** The name by which servers know the room. */
  readonly address: string
  /** The browser id that its keeper had. */
  readonly browserId: string
}

/** The prefix of the keys of `DeletedRoom`s. */
export const deletedPrefix: Key = ['deleted']

export function deletedKeyOf({ browserId }: DeletedRoom): Key {
  return [...deletedPrefix, keyPartOf(browserId)]
}

/** The rooms that this process has open, each as the JSON of its directory and its local name. */
const taken = new Set<string>()

export function placeInMemory(browserId: string): Place {
  return {
    storage: 'memory',
    identities: new MemoryIdentities({ browserId, roomId: null }),
    cleanupStore: null,
    merges: new MemoryRecord<Merges>(),
    variables: new MemoryVariables(),
    leftovers: null,
    notes: null,
    close: async () => {},
  }
}

/** `room` is the local name. Rejects with a `StorageFault`, also if another peer has this room open there. */
export async function placeInDirectory(path: string, room: string): Promise<StoredPlace> {
  const directory = await Directory.open(path)
  try {
    const [leftovers, notes] = await Promise.all([leftoversIn(directory, room), notesIn(directory, room)])
    return placeOf(directory, room, leftovers, notes)
  } catch (error) {
    await directory.close()
    throw error
  }
}

function placeOf(directory: Directory, room: string, leftovers: Place['leftovers'], notes: NoteStore): StoredPlace {
  const id = JSON.stringify([directory.path, room])
  if (taken.has(id)) throw inUse(directory.path)
  taken.add(id)
  const identities = new LmdbIdentities(directory, room)
  return {
    // The name of the released API for a peer with a disk.
    storage: 'indexeddb',
    identities,
    cleanupStore: identities,
    merges: identities.merges(),
    variables: new LmdbVariables(directory, room),
    leftovers,
    notes,
    forget: async (address) => {
      const key = address !== null && keptKeyOf(address)
      const wasKept = key && directory.read((records) => records.count(key) > 0)
      const deleted = wasKept && { address, browserId: keeperIdOf(await identities.browserId()) }
      await identities.forgetRoom()
      if (!key || !deleted) return
      await directory.transact(key, (records) => {
        const guestAddress = records.get(key)
        if (typeof guestAddress === 'string') records.delete(guestsKeyOf(guestAddress))
        records.delete(key)
        records.put(deletedKeyOf(deleted), deleted)
      })
    },
    close: async () => {
      taken.delete(id)
      // The page stores its leftovers and its note right after it has closed its worker.
      await Promise.resolve()
      await directory.close()
    },
  }
}
