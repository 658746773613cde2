/** Which decisions depend on the box (X13). This file is pure. */
import { type Gate, keysOf } from '../../client/page/connection/calls.js'
import { reducerPrefixOf } from '../../shared/reducer-copy.js'

export type AnyCommand = Parameters<Gate['refuse']>[0]

/**
 * - `win`: only one page may get its answer. So a lone page gives that answer once the box has it.
 * - `turn`: a game's action, or taking a task. It needs a current room, but a merge may repeat it.
 */
export type Stake = 'win' | 'turn'

const stakes: Partial<Record<AnyCommand['type'], Stake>> = {
  'store.compareAndSet': 'win',
  'counter.add': 'win',
  'counter.compareAndSet': 'win',
  'calendar.put': 'win',
  'lock.request': 'win',
  'lock.acquire': 'win',
  'lock.upgrade': 'win',
  'semaphore.acquire': 'win',
  'election.stand': 'win',
  'barrier.join': 'win',
  'barrier.arrive': 'win',
  'barrier.wait': 'win',
  'barrier.delete': 'win',
  'ballot.propose': 'win',
  'queue.take': 'turn',
}

/** Takes a command that is no plain write. Undefined for one that gives nothing away, such as a release. */
export function stakeOf(command: AnyCommand): Stake | undefined {
  if (command.type !== 'store.transact') return stakes[command.type]
  if (command.compare.length === 0 || isTick(command)) return undefined
  return keysOf(command).some(reducerPrefixOf) ? 'turn' : 'win'
}

/** The empty transaction with which a game stores its clock decides nothing. */
export function isTick(command: AnyCommand): boolean {
  return command.type === 'store.transact' && command.success.length + command.failure.length === 0
}
