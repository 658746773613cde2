import * as v from 'valibot'
import { compareStrings } from '../../shared/codec.js'
import type { Primitive } from '../primitive.js'
import { applyStore } from './apply.js'
import type { StoreCommand } from './command.js'
import { endItems } from './items.js'
import { itemSize, largeStoreSince } from './limits.js'
import { originsSince } from './origins.js'
import { savedStoreSchema, savedWithOriginsSchema } from './schema.js'
import type { StoreState } from './state.js'
import { readStore } from './view.js'

export const storePrimitive: Primitive<StoreCommand> = {
  commands: {
    'store.set': { since: 1, kind: 'write' },
    'store.delete': { since: 1, kind: 'write' },
    'store.compareAndSet': { since: 1, kind: 'write' },
    'store.transact': { since: 2, kind: 'write' },
    'store.carry': { since: 4, kind: 'write' },
    'store.enlarge': { since: largeStoreSince, kind: 'write' },
  },
  apply: applyStore,
  sessionEnded: endItems,
  sessionSilent: () => {},
  leases: () => [],
  view: (state, key) => readStore(state, key) ?? null,
  save: ({ store, version }) => {
    const items = byKey(store.items).map(([key, item]) => ({ key, ...item }))
    if (version < originsSince) return items
    const { clock, keys, deleted, forgotten, counters } = store.origins
    return {
      items,
      clock: [...clock],
      keys: byKey(keys),
      deleted: [...deleted],
      forgotten: [...forgotten],
      counters: [...counters],
    }
  },
  load: ({ store, sessions, version }, saved) => {
    const items = version < originsSince ? v.parse(savedStoreSchema, saved) : loadOrigins(store, saved)
    for (const { key, ...item } of items) {
      if (item.session !== null && !sessions.has(item.session)) {
        throw new TypeError('a snapshot has an ephemeral item of an unknown session')
      }
      store.items.set(key, item)
      store.size += itemSize(key, item.value)
    }
  },
}

function byKey<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([a], [b]) => compareStrings(a, b))
}

/** Restores the origins, and returns the saved items. */
function loadOrigins(store: StoreState, saved: unknown): v.InferOutput<typeof savedStoreSchema> {
  const { items, clock, keys, deleted, forgotten, counters } = v.parse(savedWithOriginsSchema, saved)
  store.origins = {
    clock: new Map(clock),
    keys: new Map(keys),
    deleted: new Map(deleted),
    forgotten: new Map(forgotten),
    counters: new Map(counters),
  }
  return items
}
