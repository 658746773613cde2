/**
 * Packs revisions into the commands that are under way at the same time (N4). Each revision that sets
 * a key has a command of its own, so that the carried keys keep the order of their revisions.
 */
import { hasResult } from '../../machine/store/carry.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { transactionBytesMax } from '../../machine/store/limits.js'
import type { StoreState } from '../../machine/store/state.js'
import { isMark, turnMark } from './marks.js'

/** Bytes that a dot adds to a command, rounded up, with a share of the field names. */
const dotBytes = 48
/** Most commands of a round: as many as a session sends without waiting for an answer. */
const commandsMax = 128

export class Round {
  readonly #store: StoreState
  readonly #commands: CarriedChange[][] = []
  /** The last command, if it sets no key. It takes further deletions, since those leave no revision to read. */
  #deletions: CarriedChange[] | null = null
  /** The first command has to stay the only one. */
  #isAlone = false
  #bytes = 0

  constructor(store: StoreState) {
    this.#store = store
  }

  /** Adds changes that are applied together. Returns false if they have to wait for the next round. */
  add(changes: readonly CarriedChange[]): boolean {
    if (changes.length === 0) return true
    const writes = changes.filter((change) => !hasResult(this.#store, change))
    const sets = writes.some(({ value }) => value)
    const shared = sets ? null : this.#deletions
    // Any other command would break a condition, and a mark may follow only writes that are applied.
    const isAlone =
      this.#isAlone || writes.some(({ guard }) => guard === 'condition') || changes.some(({ key }) => isMark(key))
    const count = this.#commands.length + (shared ? 0 : 1)
    const bytes = changes.reduce((sum, change) => sum + sizeOf(change), this.#bytes)
    if (this.#bytes > 0 && (count > (isAlone ? 1 : commandsMax) || bytes > transactionBytesMax)) return false
    const command = shared ?? []
    command.push(...changes)
    if (!shared) this.#commands.push(command)
    this.#deletions = sets ? null : command
    this.#isAlone = isAlone
    this.#bytes = bytes
    return true
  }

  /** The changes of each command. Only the last one has `turnMark`, which would refuse all commands after it. */
  commands(): CarriedChange[][] {
    const last = this.#store.items.has(turnMark.key) ? undefined : this.#commands.at(-1)
    return this.#commands.map((changes) => (changes === last ? [...changes, turnMark] : changes))
  }
}

function sizeOf({ key, value, dots, guard, narrow }: CarriedChange): number {
  const text = key.length + (typeof guard === 'object' ? guard.lock.length : 0)
  return 2 * text + (value?.length ?? 0) + (dots.length + (narrow ? narrow.runs.length + 1 : 0)) * dotBytes
}
