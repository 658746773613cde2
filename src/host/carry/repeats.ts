/**
 * A write that is under way at a fork can be applied in both histories, under two dots (N4). Its session and its number
 * are the same in both, and a session's commands are applied in the order of their numbers (S2).
 */
import type { EndedStore, NumberedWrite } from '../../contract/merges.js'
import { decodeInstruction } from '../../machine/instruction.js'
import type { MachineState } from '../../machine/machine.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { originOf } from '../../machine/store/origins.js'
import type { Entry } from '../../raft/entry.js'
import type { Raft } from '../../raft/raft.js'
import { clockCovers } from '../../shared/dots.js'
import type { Lineage } from '../../storage/storage.js'

/**
 * A letter names the writes of so many entries around its fork. Before it, a leader has appended some seconds of its own
 * typing behind the write of the absent peer. After it, the writes that were under way come first.
 */
const forkEntries = { before: 64, after: 8 } as const

/** The `numbers` of an ended store. `machine` has applied all of `log`. */
export function numbersIn(log: readonly Entry[], { store }: MachineState, partsAt: number): Map<string, NumberedWrite> {
  const numbers = new Map<string, NumberedWrite>()
  for (const entry of log) {
    const [session = partsAt, number = 0, key = ''] = writeIn(entry)
    const revision = originOf(store.origins, key)?.revision ?? 0
    if (session < partsAt && entry.index <= revision) numbers.set(key, [session, number, entry.index === revision])
  }
  return numbers
}

/** The `numbers` of the writes that may have been under way at a history's last fork, for its letters. */
export function numbersAtFork(
  raft: Pick<Raft, 'entriesAfter' | 'status'>,
  machine: MachineState,
  { foundation }: Lineage,
): [key: string, NumberedWrite][] {
  if (!foundation) return []
  const { index } = foundation
  const from = Math.max(raft.status().firstIndex - 1, index - forkEntries.before)
  const entries = raft.entriesAfter(from).filter((entry) => entry.index <= index + forkEntries.after)
  return [...numbersIn(entries, machine, index + 1)]
}

/** If one session has written a key in both histories, the result's dots say which write has replaced the other. */
export function withRepeats(ended: EndedStore, { store }: MachineState, raft: Pick<Raft, 'entriesAfter'>): EndedStore {
  const changes = ended.changes.map((change): CarriedChange => {
    const [own, origin] = [ended.numbers?.get(change.key), originOf(store.origins, change.key)]
    const [entry] = own && origin ? raft.entriesAfter(origin.revision - 1) : []
    const [session, number = 0] = entry ? writeIn(entry) : []
    if (!own || !origin || session !== own[0]) return change
    const [dot] = origin.dots
    if (own[1] >= number) return { ...change, dots: own[2] && own[1] === number ? [dot] : [...change.dots, dot] }
    // The room has had this write before its own, which the ended history still lacks.
    const isRepeated = own[2] && !clockCovers(store.origins.clock, change.dots[0])
    return isRepeated ? { ...change, dots: [[dot[0], dot[1] - 1]] } : change
  })
  return { ...ended, changes }
}

/** Empty unless the entry is a `set` or a `delete`. */
function writeIn(entry: Entry): readonly [session?: number, number?: number, key?: string] {
  const said = entry.type === 'command' ? decodeInstruction(entry.data) : null
  const command = said?.type === 'numbered' ? said.command : null
  const isPlain = said?.type === 'numbered' && (command?.type === 'store.set' || command?.type === 'store.delete')
  return isPlain ? [said.session, said.number, command.key] : []
}
