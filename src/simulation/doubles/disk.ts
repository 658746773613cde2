import type { Incarnation } from '../../raft/entry.js'
import { StorageFault } from '../../shared/storage-fault.js'
import { MemoryDisk } from '../../storage/memory.js'
import type { Storage, StoredState, WriteBatch } from '../../storage/storage.js'
import { JournalBooks } from './journal-books.js'
import type { Prng } from './prng.js'
import type { Thread } from './thread.js'
import type { World } from './world.js'

/** The present state of an identity's database. */
export interface DiskCondition {
  /** The typical time of a durable write, ms. */
  writeMs: number
  /** The least time of each write, ms, while the disk is busy. */
  stallMs: number
  /** Writes fail, since the quota is used up. */
  isFull: boolean
  /** The browser aborts the next transaction. */
  aborts: boolean
  /** Kills the next writer: a moment before its write is durable, or a moment after. */
  trap: { readonly moment: 'before' | 'after'; readonly spring: (writer: Thread) => void } | null
}

/** Called for each transaction that takes effect, with the state before it. */
export type WriteListener = (peerId: string, batch: WriteBatch, before: StoredState) => void

interface Pending {
  readonly batch: WriteBatch
  readonly commit: () => void
  /** The transaction never takes effect. If its writer is alive, it gets an error. */
  readonly drop: () => void
}

/** The database of one identity. It outlives the threads that open it. */
export class SimDisk {
  readonly memory = new MemoryDisk()
  readonly condition: DiskCondition = { writeMs: 0.5, stallMs: 0, isFull: false, aborts: false, trap: null }
  readonly #journal = new JournalBooks()
  readonly #world: World
  earlierLives: readonly Incarnation[] = []
  readonly #peerId: string
  readonly #onwrite: WriteListener
  readonly #prng: Prng
  /** Transactions that are under way, in the order in which they take effect. */
  #pending: Pending[] = []
  #idleAt = 0
  #open: SimStorage | null = null

  constructor(world: World, peerId: string, onwrite: WriteListener = () => {}) {
    this.#world = world
    this.#peerId = peerId
    this.#onwrite = onwrite
    this.#prng = world.prng.fork(`disk ${peerId}`)
  }

  /** The durable state, which the next opening would find. */
  read(): StoredState {
    return this.memory.read()
  }

  open(thread: Thread): SimStorage {
    this.#interrupt()
    this.earlierLives = [...this.earlierLives, this.memory.incarnation]
    this.memory.incarnation = { counter: this.memory.incarnation.counter + 1, nonce: this.#prng.text() }
    const storage = new SimStorage(this, thread, this.memory.incarnation, this.read())
    this.#journal.reopen()
    const contradiction = this.#journal.contradiction(storage.stored)
    if (contradiction !== null) this.#world.convict('F2', contradiction)
    this.#open = storage
    thread.onDeath(() => {
      if (this.memory.incarnation === storage.incarnation) this.#interrupt()
    })
    return storage
  }

  /** The browser deletes the database although it is open. Transactions under way are undone. */
  delete(): void {
    this.#interrupt()
    this.#open?.lose(new StorageFault('cleared', 'the database was deleted'))
  }

  /** The browser closes the database, and does not say whether it keeps the data. */
  disconnect(): void {
    this.#interrupt()
    this.#open?.lose(new StorageFault('closed', 'the browser closed the database'))
  }

  /**
   * Writes in a transaction of that incarnation. `done` is called on the thread when it is durable
   * or has failed.
   */
  write(thread: Thread, incarnation: Incarnation, batch: WriteBatch, done: (error: Error | null) => void): void {
    const { writeMs, stallMs } = this.condition
    const took = this.#prng.tail(writeMs, writeMs * 50) + stallMs
    this.#idleAt = Math.max(this.#idleAt, this.#world.now) + took
    const tell = (error: Error | null) => thread.post(0, error ? 'write failed' : 'written', () => done(error))
    const pending: Pending = {
      batch,
      commit: () => {
        // The transaction first reads the incarnation record (F3).
        const refusal = this.#refusal(incarnation)
        if (!refusal) this.#apply(batch)
        tell(refusal)
      },
      drop: () => tell(takenOver()),
    }
    this.#pending.push(pending)
    this.#world.after(this.#idleAt - this.#world.now, `disk of ${thread.name}`, () => {
      const at = this.#pending.indexOf(pending)
      if (at < 0) return
      const { trap } = this.condition
      this.condition.trap = null
      if (trap?.moment === 'before') trap.spring(thread)
      // `#interrupt` has decided about the writes of a dead thread.
      if (thread.isDead) return
      this.#pending.splice(at, 1)
      pending.commit()
      if (trap?.moment === 'after') trap.spring(thread)
    })
  }

  /** Like `write`, but only checks the incarnation. */
  confirm(thread: Thread, incarnation: Incarnation, done: (error: Error | null) => void): void {
    const { writeMs, stallMs } = this.condition
    this.#world.after(this.#prng.tail(writeMs, writeMs * 5) + stallMs, `disk of ${thread.name} confirms`, () => {
      const error = this.memory.incarnation === incarnation ? null : takenOver()
      thread.post(0, error ? 'ended' : 'confirmed', () => done(error))
    })
  }

  #refusal(incarnation: Incarnation): Error | null {
    const { condition } = this
    const { coverage } = this.#world
    if (this.memory.incarnation !== incarnation) {
      coverage.hit('disk write of an earlier incarnation')
      return takenOver()
    }
    if (condition.isFull) {
      coverage.hit('disk write over the quota')
      return new DOMException('the quota is used up', 'QuotaExceededError')
    }
    if (!condition.aborts) return null
    condition.aborts = false
    coverage.hit('disk write aborted')
    return new DOMException('the transaction was aborted', 'AbortError')
  }

  #apply(batch: WriteBatch): void {
    this.#onwrite(this.#peerId, batch, this.memory.read())
    this.overwrite(batch)
  }

  /** Changes the content of the disk, for any writer. */
  overwrite(batch: WriteBatch): void {
    this.memory.apply(batch)
    this.#journal.write(batch)
  }

  /** Copies everything, like a cloned profile (F2). */
  copyFrom(other: SimDisk): void {
    const { lineage, groups } = other.read()
    this.memory.incarnation = other.memory.incarnation
    this.earlierLives = other.earlierLives
    this.overwrite({
      reset: true,
      ...(lineage && { lineage }),
      groups: [...groups].map(([group, { hardState, snapshot, entries }]) => ({
        group,
        hardState,
        entries,
        ...(snapshot && { installed: snapshot }),
      })),
    })
  }

  /**
   * The writer is gone. Some of the first transactions under way take effect, and the others never
   * do.
   */
  #interrupt(): void {
    const pending = this.#pending
    this.#pending = []
    this.#idleAt = 0
    const done = pending.slice(0, this.#prng.integer(0, pending.length))
    this.#world.coverage.hit('disk write finished after a crash', done.length)
    this.#world.coverage.hit('disk write lost in a crash', pending.length - done.length)
    for (const { commit } of done) commit()
    for (const { drop } of pending.slice(done.length)) drop()
  }
}

function takenOver(): StorageFault {
  return new StorageFault('taken-over', 'another incarnation has opened this storage')
}

/** A database that one incarnation has opened, on one thread. */
export class SimStorage implements Storage {
  readonly incarnation: Incarnation
  readonly earlierLives: readonly Incarnation[]
  readonly stored: StoredState
  readonly #disk: SimDisk
  readonly #thread: Thread
  #failure: Error | null = null
  #onlost: (fault: StorageFault) => void = () => {}

  constructor(disk: SimDisk, thread: Thread, incarnation: Incarnation, stored: StoredState) {
    this.#disk = disk
    this.#thread = thread
    this.incarnation = incarnation
    this.stored = stored
    this.earlierLives = disk.earlierLives
  }

  write(batch: WriteBatch): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#failure) {
        reject(this.#failure)
        return
      }
      this.#disk.write(this.#thread, this.incarnation, batch, (error) => {
        this.#failure ??= error
        if (this.#failure) reject(this.#failure)
        else resolve()
      })
    })
  }

  confirm(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#failure) {
        reject(this.#failure)
        return
      }
      this.#disk.confirm(this.#thread, this.incarnation, (error) => {
        this.#failure ??= error
        if (this.#failure) reject(this.#failure)
        else resolve()
      })
    })
  }

  setDurability(): void {}

  whenLost(tell: (fault: StorageFault) => void): void {
    this.#onlost = tell
  }

  /** The browser has deleted or closed the open database. */
  lose(fault: StorageFault): void {
    this.#failure ??= fault
    this.#thread.post(0, 'database deleted', () => this.#onlost(fault))
  }

  close(): void {
    this.#failure ??= new Error('the storage is closed')
  }
}
