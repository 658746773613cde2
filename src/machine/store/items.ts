/** How the commands of the store change its items, and why they refuse to. */
import { compareStrings } from '../../shared/codec.js'
import type { Dots } from '../../shared/dots.js'
import { valueBytesMax } from '../../shared/value.js'
import type { SessionId } from '../command.js'
import { currentToken, isHeldUnder } from '../lock/fence.js'
import type { Outcome } from '../outcome.js'
import { type Context, limitExceeded } from '../state.js'
import { type FenceCheck, type Guard, storeKeyMax } from './command.js'
import { itemSize, storeBytesMax, storeKeysMaxAt } from './limits.js'
import { noteKey } from './origins.js'
import type { Item, StoreState } from './state.js'

/**
 * The refusal of a write whose fence is not valid. The lock must be held under exactly this token
 * at this entry: it is not enough that no newer token has written (T2). Any peer may write with the
 * token of a lock; the token of another kind of hold is valid only in its own session.
 */
export function staleness(context: Context, fence: FenceCheck, session: SessionId): Outcome | null {
  const { state } = context
  const { name, token } = fence
  if (isHeldUnder(state, name, token) || context.holdsFence(state, fence, session)) return null
  const current = currentToken(state, name)
  const now = current === null ? 'free' : `held under token ${current}`
  const message = `expected lock ${JSON.stringify(name.slice(0, 100))} to be held under token ${token}, it is ${now}`
  return { type: 'failed', failure: { code: 'stale-fence', message, details: { name, token, current } } }
}

export function overlong(key: string): Outcome | null {
  if (key.length <= storeKeyMax) return null
  return limitExceeded('storeKey', storeKeyMax, `a key has at most ${storeKeyMax} code units`)
}

export function oversize({ length }: Uint8Array): Outcome | null {
  if (length <= valueBytesMax) return null
  return limitExceeded('value', valueBytesMax, `a value takes at most ${valueBytesMax} bytes, got ${length}`)
}

/** How much the store contains, or would contain. */
export interface Fill {
  readonly keys: number
  /** Sum of `itemSize`. */
  readonly bytes: number
}

export function fillOf({ items, size }: StoreState): Fill {
  return { keys: items.size, bytes: size }
}

/** After the key is set. `old`: its present item. */
export function filled({ keys, bytes }: Fill, key: string, value: Uint8Array, old: Item | undefined): Fill {
  return {
    keys: old ? keys : keys + 1,
    bytes: bytes - (old ? itemSize(key, old.value) : 0) + itemSize(key, value),
  }
}

/** After the key is deleted. `old`: its present item. */
export function emptied({ keys, bytes }: Fill, key: string, old: Item | undefined): Fill {
  return old ? { keys: keys - 1, bytes: bytes - itemSize(key, old.value) } : { keys, bytes }
}

/** The refusal of a store with this content in a room of this machine version, or null if it fits. */
export function overfull({ keys, bytes }: Fill, version: number): Outcome | null {
  const keysMax = storeKeysMaxAt(version)
  if (keys > keysMax) return limitExceeded('storeKeys', keysMax, `the room stores ${keysMax} keys already`)
  if (bytes > storeBytesMax) {
    return limitExceeded('storeBytes', storeBytesMax, `the room stores at most ${storeBytesMax} bytes`)
  }
  return null
}

/** Null if it was written, else the refusal. */
export function write(context: Context, key: string, item: Omit<Item, 'revision'>, guard?: Guard): Outcome | null {
  const { store, version } = context.state
  const refusal =
    oversize(item.value) ?? overfull(filled(fillOf(store), key, item.value, store.items.get(key)), version)
  if (!refusal) place(context, key, item, guard)
  return refusal
}

/** Writes an item without checking the limits. `carried`: see `noteKey`. */
export function place(
  context: Context,
  key: string,
  { value, fence, session }: Omit<Item, 'revision'>,
  guard: Guard = 'condition',
  carried?: Dots,
): void {
  const { store } = context.state
  const old = store.items.get(key)
  store.size = filled(fillOf(store), key, value, old).bytes
  const item = { value, revision: context.index, fence: newer(old?.fence ?? null, fence), session }
  store.items.set(key, item)
  if (session === null || old?.session === null) noteKey(context.state, key, guard, carried)
  changed(context, key, item, old ?? null)
}

export function remove(context: Context, key: string, guard: Guard = 'condition', carried?: Dots): boolean {
  const { store } = context.state
  const old = store.items.get(key)
  if (!old) return false
  store.size = emptied(fillOf(store), key, old).bytes
  store.items.delete(key)
  if (old.session === null) noteKey(context.state, key, guard, carried)
  changed(context, key, null, old)
  return true
}

/** Deletes the ephemeral items that the session has stored. */
export function endItems(context: Context, session: SessionId): void {
  const items = [...context.state.store.items].filter(([, item]) => item.session === session)
  for (const key of items.map(([key]) => key).sort(compareStrings)) remove(context, key)
}

function newer(a: FenceCheck | null, b: FenceCheck | null): FenceCheck | null {
  if (!a || !b) return a ?? b
  return b.token >= a.token ? b : a
}

/**
 * Reports one change for each key and entry. An entry can change a key twice: it may end a ballot
 * whose time is over, and then apply a command.
 */
function changed(context: Context, key: string, item: Item | null, old: Item | null): void {
  const subject = `store.changed ${key}`
  const earlier = context.lateEvents.get(subject)
  const previous = earlier?.type === 'store.changed' ? earlier.previous : old
  if (item || previous) context.lateEvents.set(subject, { type: 'store.changed', key, item, previous })
  else context.lateEvents.delete(subject)
}
