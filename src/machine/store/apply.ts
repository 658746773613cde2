import { unreachable } from '../../shared/assert.js'
import { isHeldUnder } from '../lock/fence.js'
import type { Outcome } from '../outcome.js'
import type { Caller, Context } from '../state.js'
import { carry } from './carry.js'
import type { Expected, FenceCheck, Guard, StoreCommand } from './command.js'
import { overlong, oversize, remove, staleness, write } from './items.js'
import type { Item } from './state.js'
import { transact } from './transact.js'

type StoreSet = Extract<StoreCommand, { type: 'store.set' }>
type StoreDelete = Extract<StoreCommand, { type: 'store.delete' }>
type StoreCompareAndSet = Extract<StoreCommand, { type: 'store.compareAndSet' }>

export function applyStore(context: Context, caller: Caller, command: StoreCommand): Outcome {
  switch (command.type) {
    case 'store.set':
      return set(context, caller, command)
    case 'store.delete':
      return erase(context, caller, command)
    case 'store.compareAndSet':
      return compareAndSet(context, command)
    case 'store.transact':
      return transact(context, caller, command)
    case 'store.carry':
      return carry(context, command)
    case 'store.enlarge':
      return { type: 'store.set', revision: context.index }
    default:
      return unreachable(command)
  }
}

function set(context: Context, caller: Caller, { key, value, fence, ephemeral }: StoreSet): Outcome {
  const refusal =
    overlong(key) ??
    (fence && staleness(context, fence, caller.session)) ??
    write(context, key, { value, fence, session: ephemeral ? caller.session : null }, guardOf(context, fence))
  return refusal ?? { type: 'store.set', revision: context.index }
}

function erase(context: Context, caller: Caller, { key, fence }: StoreDelete): Outcome {
  const refusal = overlong(key) ?? (fence && staleness(context, fence, caller.session))
  return (
    refusal ?? {
      type: 'store.deleted',
      revision: context.index,
      existed: remove(context, key, guardOf(context, fence)),
    }
  )
}

function guardOf({ state }: Context, fence: FenceCheck | null): Guard {
  if (!fence) return 'none'
  return isHeldUnder(state, fence.name, fence.token) ? { lock: fence.name } : 'condition'
}

/**
 * Only a value that will be stored has to fit into the store. If the comparison fails, the command
 * is answered however full the store is.
 */
function compareAndSet(context: Context, { key, expected, next }: StoreCompareAndSet): Outcome {
  const refusal = overlong(key) ?? ('value' in expected ? oversize(expected.value) : null) ?? oversize(next)
  if (refusal) return refusal
  const swapped = isAsExpected(context.state.store.items.get(key), expected)
  const full = swapped ? write(context, key, { value: next, fence: null, session: null }) : null
  return full ?? { type: 'store.compared', revision: context.index, swapped }
}

function isAsExpected(item: Item | undefined, expected: Expected): boolean {
  if ('revision' in expected) return (item?.revision ?? 0) === expected.revision
  const { value } = expected
  return item?.value.length === value.length && item.value.every((byte, i) => byte === value[i])
}
