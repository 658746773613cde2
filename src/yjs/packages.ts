/**
 * What this entry takes from its packages, and their old versions lack. A named import of these would fail before any
 * code runs, with an error that names no remedy.
 */
import * as storage from 'y-indexeddb'
import * as Y from 'yjs'
import { requireFeatures } from '../shared/optional-package.js'
import type { Yjs } from './content.js'

export const decodeUpdate: typeof Y.decodeUpdate = Y.decodeUpdate
export const encodeStateVectorFromUpdate: typeof Y.encodeStateVectorFromUpdate = Y.encodeStateVectorFromUpdate
export const mergeUpdates: typeof Y.mergeUpdates = Y.mergeUpdates
export const IndexeddbPersistence: typeof storage.IndexeddbPersistence = storage.IndexeddbPersistence
export type IndexeddbPersistence = storage.IndexeddbPersistence

/** Names each function, so that a bundler can drop the others. */
export const yjs: Yjs = {
  ContentDeleted: Y.ContentDeleted,
  GC: Y.GC,
  Item: Y.Item,
  applyUpdate: Y.applyUpdate,
  decodeStateVector: Y.decodeStateVector,
  decodeUpdate,
  diffUpdate: Y.diffUpdate,
  encodeSnapshot: Y.encodeSnapshot,
  encodeStateAsUpdate: Y.encodeStateAsUpdate,
  encodeStateVector: Y.encodeStateVector,
  mergeUpdates,
  snapshot: Y.snapshot,
  transact: Y.transact,
}

requireFeatures('yjs', '13.5.28', { decodeUpdate, mergeUpdates })
requireFeatures('y-indexeddb', '9.0.3', { IndexeddbPersistence })
