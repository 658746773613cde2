/** A page that only shows a barrier takes a place there. That is a command, but no *work* that a merge could lose (N12). */
import { decodeInstruction } from '../../machine/instruction.js'
import { decodeMachine } from '../../machine/machine.js'
import { type EntryId, noEntry } from '../../raft/entry.js'
import type { Snapshot } from '../../raft/message.js'
import type { Raft } from '../../raft/raft.js'
import type { HistoryClaim } from './compare.js'

/** The last command in each snapshot that was decoded for it, which takes seconds with a large store. */
const lastCommands = new WeakMap<Snapshot, EntryId>()

/**
 * The last command of this claim that neither takes nor leaves a place at a barrier, or `noEntry`. If the log does not
 * reach back to it, this is the earliest later command that the log or the snapshot names.
 */
export function lastWork(raft: Raft, { lastCommand, branches }: HistoryClaim): EntryId {
  let last = lastCommand
  for (const entry of [...raft.entriesAfter(raft.status().firstIndex - 1)].reverse()) {
    const said = entry.type === 'command' && entry.index <= last.index ? decodeInstruction(entry.data) : null
    if (said?.type === 'fork') last = branches.find(({ forkId }) => forkId === said.forkId)?.lastCommand ?? last
    if (said?.type !== 'numbered') continue
    last = { term: entry.term, index: entry.index }
    if (said.command?.type !== 'barrier.join' && said.command?.type !== 'barrier.release') return last
  }
  const { snapshot } = raft
  if (!snapshot) return noEntry
  if (last.index <= snapshot.meta.index) return last
  const saved = lastCommands.get(snapshot) ?? decodeMachine(snapshot.data).lastCommand
  lastCommands.set(snapshot, saved)
  return saved
}
