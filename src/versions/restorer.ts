/** The steps of a restore: files the room, ends the edits of the keys that change, and writes. */
import { ComityError } from '../client/errors.js'
import type { Lock } from '../client/locks/lock.js'
import type { Backup } from '../host/backup/format.js'
import { type Changes, calendarOf, changesBetween } from './changes.js'
import type { FilerParts } from './filer.js'
import { writeBookings, writeKeys, writeRest } from './restore.js'
import { mailboxOf, whenSaved } from './room-saving.js'
import { readOwnExport, type State } from './state.js'
import { restoreLabel } from './thin.js'

type Only = (name: string) => boolean

/** A restore holds this lock, in all releases. */
export const restoreLock = 'comity:restore'
/** The `owner` of the locks of `editKey`, in all releases. */
const editOwner = 'comity:edit'
/** A restore repeats a failed one within this time, ms. Later the undo of the first try would take back much other work. */
const repeatWithin = 3_600_000
/** The most tries to write the bookings. A try fails only if a page books during its round trip. */
const bookingTriesMax = 8

/** The room at one moment, and what the restore has to write then. */
interface Plan {
  readonly exported: Uint8Array
  /** The index of the log at which the keys were read. */
  readonly revision: number
  readonly changes: Changes
}

/** A restore that has begun to write, until it has succeeded. */
interface Attempt {
  readonly id: string
  /** The version that has the room before the first write. */
  undo: string
  /** Set if `id` is the version that the room's last restore has replaced. */
  readonly isUndo: true | undefined
  /** That of the state that was filed before the first try. */
  readonly digest: string
  /** The room at the first write, while no version has it. Others may have worked since `undo` was captured. */
  replaced: Uint8Array | undefined
  /** The room before each further try to write the bookings, while no version has it. */
  readonly unfiled: Uint8Array[]
  /** The monotonic time of its last try, ms. */
  at: number
}

export class Restorer {
  readonly #parts: FilerParts
  readonly #save: (label: string, isBeforeUndo?: true) => Promise<{ id: string; state: State }>
  #attempt: Attempt | undefined

  /** `save` files the room as it is. */
  constructor(parts: FilerParts, save: (label: string, isBeforeUndo?: true) => Promise<{ id: string; state: State }>) {
    this.#parts = parts
    this.#save = save
  }

  /** `old` is the content of the version `id`. Resolves and rejects as `Versions.restore` does. */
  restore(id: string, old: Backup, only: Only = () => true): Promise<string> {
    const { peer, shelf, room, activity, inTurn } = this.#parts
    const run = async (lock: Lock): Promise<string> => {
      const at = peer.connection.clock.now().monotonic
      // A repeat finds the room half restored, so its undo is that of the first try.
      const earlier = this.#attempt?.id === id && at < this.#attempt.at + repeatWithin ? this.#attempt : undefined
      const last = (await inTurn(() => shelf.list())).filter(({ label }) => label === restoreLabel).at(-1)
      // The undo of an undo takes the room back again.
      const isUndo = (last?.id === id && !last.isBeforeUndo) || undefined
      const saved = await (earlier ? this.#save('') : this.#save(restoreLabel, isUndo))
      activity.isRestoring = true
      const queues = await inTurn(() => shelf.queues())
      const attempt = earlier ?? {
        id,
        undo: saved.id,
        isUndo,
        digest: saved.state.digest,
        replaced: undefined,
        unfiled: [],
        at,
      }
      const plan = async (): Promise<Plan> => {
        const exported = await room().export()
        const present = readOwnExport((await this.#parts.stateOf(exported)).body)
        const { revision } = readOwnExport(exported)
        return { exported, revision, changes: changesBetween(old, present, queues, only) }
      }
      try {
        await this.#write(lock, plan, (exported, isFirst) => {
          this.#attempt = Object.assign(attempt, { at })
          if (isFirst && !earlier) attempt.replaced = exported
          else attempt.unfiled.push(exported)
        })
      } catch (error) {
        // A repeat files the rest.
        await this.#fileReplaced(attempt, saved.state).catch(() => {})
        throw error
      }
      await this.#fileReplaced(attempt, saved.state)
      // The next holder has to see these writes.
      await mailboxOf(room()).flush()
      await whenSaved(room())
      this.#attempt = undefined
      return attempt.undo
    }
    return room().locks.request(restoreLock, (lock) =>
      run(lock).finally(() => {
        activity.isRestoring = false
      }),
    )
  }

  /** Calls `replaces` with each export that it is about to write over. */
  async #write(
    lock: Lock,
    makePlan: () => Promise<Plan>,
    replaces: (exported: Uint8Array, isFirst: boolean) => void,
  ): Promise<void> {
    const room = this.#parts.room()
    const taken: Lock[] = []
    try {
      let plan = await makePlan()
      // The second export has all that those edits have saved.
      if (await this.#endEdits(plan.changes, taken)) plan = await makePlan()
      const { changes } = plan
      replaces(plan.exported, true)
      await writeKeys(room, lock, changes.keys)
      for (let tries = 1; !(await writeBookings(room, lock, plan.changes.keys, plan.revision)); tries++) {
        if (tries === bookingTriesMax)
          throw new ComityError(
            'update-refused',
            'others keep booking in a calendar that the restore changes: try again',
            {
              retryable: true,
            },
          )
        plan = await makePlan()
        replaces(plan.exported, false)
        const cancelled = plan.changes.keys.filter(({ name }) => calendarOf(name) !== undefined)
        await writeKeys(room, lock, cancelled)
      }
      await writeRest(room, lock, changes)
      // An edit may have begun between the export and the writes.
      await this.#endEdits(changes, taken)
    } finally {
      // A release fails only if the room has ended, which releases too.
      for (const one of taken) one.release().catch(() => {})
    }
  }

  /** Steals the lock of each edit of a key that changes, and adds it to `taken`. Resolves with whether there was one. */
  async #endEdits({ keys }: Changes, taken: Lock[]): Promise<boolean> {
    if (keys.length === 0) return false
    const { locks } = this.#parts.room()
    const names = new Set(keys.map(({ name }) => name))
    const { held } = await locks.query()
    const edited = new Set(
      held.filter(({ name, owner }) => owner === editOwner && names.has(name)).map(({ name }) => name),
    )
    for (const name of edited) taken.push(await locks.acquire(name, { steal: true }))
    return edited.size > 0
  }

  /** Files the states that the writes have replaced, unless a version has them. `saved` was filed before this try. */
  async #fileReplaced(attempt: Attempt, saved: State): Promise<void> {
    const { shelf, room, inTurn, stateOf } = this.#parts
    await inTurn(async () => {
      const state = attempt.replaced && (await stateOf(attempt.replaced))
      const outdated = attempt.undo
      if (state && state.digest !== attempt.digest)
        attempt.undo = await shelf.file(state, room().user, restoreLabel, { isBeforeUndo: attempt.isUndo })
      attempt.replaced = undefined
      // The list has one "before a restore" for each restore.
      if (attempt.undo !== outdated) await shelf.tidy([outdated])
      for (; attempt.unfiled[0]; attempt.unfiled.shift()) {
        const later = await stateOf(attempt.unfiled[0])
        if (later.digest !== saved.digest) await shelf.file(later, room().user, '')
      }
    })
  }
}
