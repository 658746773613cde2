/**
 * The identities of a tab that stores nothing on the disk. They end with its worker, so no later
 * life can vote under them.
 */
import type { Incarnation } from '../raft/entry.js'
import { MemoryDisk, MemoryStorage } from './memory.js'
import { randomText } from './new-identity.js'
import type { Storage } from './storage.js'

/** What the browser knows although this tab stores nothing. */
export interface KnownOfBrowser {
  readonly browserId: string
  readonly roomId: string | null
}

export class MemoryIdentities {
  readonly #disks = new Map<string, MemoryDisk>()
  readonly #browserId: string
  #roomId: string | null

  constructor({ browserId, roomId }: KnownOfBrowser) {
    this.#browserId = browserId
    this.#roomId = roomId
  }

  async browserId(): Promise<string> {
    return this.#browserId
  }

  async list(): Promise<readonly { readonly peerId: string }[]> {
    return [...this.#disks.keys()].map((peerId) => ({ peerId }))
  }

  async create(): Promise<{ readonly peerId: string }> {
    const peerId = randomText()
    this.#disks.set(peerId, new MemoryDisk())
    return { peerId }
  }

  async roomId(): Promise<string | null> {
    return this.#roomId
  }

  async setRoomId(roomId: string): Promise<void> {
    this.#roomId = roomId
  }

  /**
   * A peer that comes back from an ended history does so in another worker. Its page tells that
   * worker the highest token (T1).
   */
  async archive(peerId: string): Promise<void> {
    this.#disks.delete(peerId)
  }

  /** Another worker cannot reach the archived identities. */
  async archived(): Promise<readonly { readonly peerId: string }[]> {
    return []
  }

  async tokenFloor(): Promise<number> {
    return 0
  }

  async lastIncarnation(peerId: string): Promise<Incarnation | null> {
    const incarnation = this.#disks.get(peerId)?.incarnation
    return incarnation && incarnation.counter > 0 ? incarnation : null
  }

  async open(peerId: string): Promise<Storage> {
    const disk = this.#disks.get(peerId) ?? new MemoryDisk()
    this.#disks.set(peerId, disk)
    return new MemoryStorage(disk, randomText())
  }

  /** No later tab chooses among these identities. */
  async touch(): Promise<void> {}

  /** Memory is never lost. */
  whenLost(): void {}

  close(): void {}
}
