/** What a directory has of one room beside the logs and variables: its ids, identities and merges. */
import type { Incarnation } from '../../raft/entry.js'
import { roomNameMax } from '../../shared/secret.js'
import { randomText } from '../new-identity.js'
import type { SharedRecord, Storage, Tombstone } from '../storage.js'
import { withTombstones } from '../tombstones.js'
import type { Directory } from './directory.js'
import { incarnationIn, LmdbStorage, logEndIn, type Remains, remainsIn } from './log.js'
import { type Key, keyPartOf, type Records } from './records.js'

interface Identity {
  readonly peerId: string
  /** Ms of wall time. */
  readonly lastUsed: number
  /** Set if its history has ended (N2, N3). Its tokens are at most this. */
  readonly archivedWith?: number
}

/** Archives that are kept, as in a browser. Each has a whole log. */
const archivesMax = 8
/** The key of the tombstones of all rooms. Older releases never read it. */
const tombstonesKey = ['tombstones']

/** What all keys of a room begin with. `room` is its local name, so a private room lies apart from an open one (K11). */
export function roomKeyOf(room: string): Key {
  return ['room', keyPartOf(room)]
}

/** The methods are those of the browser's `Identities`. */
export class LmdbIdentities {
  readonly #directory: Directory
  readonly #key: Key
  readonly #isOpenRoom: boolean

  constructor(directory: Directory, room: string) {
    this.#directory = directory
    this.#key = roomKeyOf(room)
    this.#isOpenRoom = room.length <= roomNameMax
  }

  /** Each room has its own, so that copies of a directory are strangers in the rooms that they join later. */
  browserId(): Promise<string> {
    return this.#directory.transact(this.#key, (records) => {
      const known = records.get<string>([...this.#key, 'browser'])
      const id = known ?? randomText()
      if (known === undefined) records.put([...this.#key, 'browser'], id)
      if (this.#isOpenRoom && records.count([...this.#key, 'open']) === 0) records.put([...this.#key, 'open'], true)
      return id
    })
  }

  renewBrowserId(): Promise<void> {
    return this.#directory.transact(this.#key, (records) => records.put([...this.#key, 'browser'], randomText()))
  }

  async list(): Promise<readonly Identity[]> {
    return this.#directory.read((records) => this.#newestFirst(records).filter((one) => !isArchived(one)))
  }

  async archived(): Promise<readonly Identity[]> {
    return this.#directory.read((records) => this.#newestFirst(records).filter(isArchived))
  }

  async tokenFloor(): Promise<number> {
    return tokenFloorOf(await this.archived())
  }

  archive(peerId: string, tokenFloor: number): Promise<void> {
    return this.#directory.transact(this.#key, (records) => {
      const older = this.#newestFirst(records).filter((one) => isArchived(one) && one.peerId !== peerId)
      // The newest archive has the highest token, so that older ones can go (T1).
      this.#change(records, peerId, { archivedWith: Math.max(tokenFloor, tokenFloorOf(older)) })
      for (const old of older.slice(archivesMax - 1)) this.#remove(records, old.peerId)
    })
  }

  async create(): Promise<Identity> {
    const identity = { peerId: randomText(), lastUsed: Date.now() }
    await this.#directory.transact(this.#key, (records) =>
      records.put([...this.#key, 'identity', identity.peerId], identity),
    )
    return identity
  }

  touch(peerId: string): Promise<void> {
    return this.#directory.transact(this.#key, (records) => this.#change(records, peerId, { lastUsed: Date.now() }))
  }

  async roomId(): Promise<string | null> {
    return this.#directory.read((records) => records.get<string>([...this.#key, 'id']) ?? null)
  }

  setRoomId(roomId: string): Promise<void> {
    return this.#directory.transact(this.#key, (records) => records.put([...this.#key, 'id'], roomId))
  }

  async lastIncarnation(peerId: string): Promise<Incarnation | null> {
    return this.#directory.read((records) => incarnationIn(records, this.#logKey(peerId)))
  }

  async remains(peerId: string): Promise<Remains> {
    return this.#directory.read((records) => remainsIn(records, this.#logKey(peerId)))
  }

  remove(peerId: string): Promise<void> {
    return this.#directory.transact(this.#key, (records) => this.#remove(records, peerId))
  }

  async open(peerId: string): Promise<Storage> {
    const opening = LmdbStorage.open(this.#directory, this.#logKey(peerId), randomText())
    return (await Promise.all([opening, this.touch(peerId)]))[0]
  }

  merges<T>(): SharedRecord<T> {
    const key = [...this.#key, 'merges']
    return {
      onchange: null,
      // A transaction, so that it resolves after the updates before it.
      read: () => this.#directory.transact(this.#key, (records) => records.get<T>(key)),
      update: (change) =>
        this.#directory.transact(this.#key, (records) => {
          const value = change(records.get<T>(key))
          records.put(key, value)
          return value
        }),
    }
  }

  /** Deletes all of the room, or nothing. Leaves tombstones (N8), unless the disk is full or damaged. */
  async forgetRoom(): Promise<void> {
    const bury = (records: Records): void => {
      const more = this.#tombstonesIn(records)
      if (more.length > 0) records.put(tombstonesKey, withTombstones(records.get(tombstonesKey), more))
      records.delete(this.#key)
    }
    await this.#directory
      .transact([], bury)
      .catch(() => this.#directory.transact(this.#key, (records) => records.delete(this.#key)))
  }

  /**
   * True if the directory has never had the room, and has one that may be private (K11). Each key is a hash, so only its
   * mark tells an open room. Releases up to 0.15.0 wrote no mark.
   */
  async mayBePrivate(): Promise<boolean> {
    const hasPrivate = await this.#directory.read((records) => {
      const rooms = records.children(['room'])
      return (
        !rooms.includes(this.#key[1] as string) && rooms.some((room) => records.count(['room', room, 'open']) === 0)
      )
    })
    return hasPrivate && (await this.tombstones()).length === 0
  }

  async tombstones(): Promise<readonly Tombstone[]> {
    const all = await this.#directory.read((records) => records.get<Tombstone[]>(tombstonesKey) ?? [])
    return all.filter(({ room }) => room === this.#key[1])
  }

  /** A keeper forgets each room that it never got. Such identities must not displace the tombstones of voters. */
  #tombstonesIn(records: Records): Tombstone[] {
    const room = String(this.#key[1])
    const { archived = [] } = records.get<{ archived?: string[] }>([...this.#key, 'merges']) ?? {}
    const hasLog = ({ peerId }: Identity): boolean => records.count([...this.#logKey(peerId), 'journal']) > 0
    const listed = this.#newestFirst(records).filter(hasLog).reverse()
    const peerIds = new Set([...archived, ...listed.map(({ peerId }) => peerId)])
    return [...peerIds].map((peerId) => ({ room, peerId, end: logEndIn(records, this.#logKey(peerId)) }))
  }

  /** A directory shows a failure only when it is used. */
  whenLost(): void {}

  /** The directory is closed by the code that opened it. */
  close(): void {}

  #logKey(peerId: string): Key {
    return [...this.#key, 'log', peerId]
  }

  #newestFirst(records: Records): Identity[] {
    const all = records.list<Identity>([...this.#key, 'identity']).map(({ value }) => value)
    return all.sort((a, b) => b.lastUsed - a.lastUsed)
  }

  #change(records: Records, peerId: string, change: Partial<Identity>): void {
    const key = [...this.#key, 'identity', peerId]
    const found = records.get<Identity>(key)
    if (found) records.put(key, { ...found, ...change })
  }

  #remove(records: Records, peerId: string): void {
    records.delete(this.#logKey(peerId))
    records.delete([...this.#key, 'identity', peerId])
  }
}

function isArchived({ archivedWith }: Identity): boolean {
  return archivedWith !== undefined
}

function tokenFloorOf(archives: readonly Identity[]): number {
  return Math.max(0, ...archives.map(({ archivedWith = 0 }) => archivedWith))
}
