/** Keeps a value that `useStore` sets on an outdated view from replacing what that view never showed. */
import { findPeer } from '../client/entry-peer.js'
import { UpdateRefusedError } from '../client/errors.js'
import type { Revised } from '../client/store/store.js'
import { bytesOf, isEqual } from '../client/variables/versions.js'
import type { RegisteredRoom } from './context.js'

/** The unsettled calls of one key, each of which goes on from the value of the one before. */
interface Row {
  /** The id of its entry in `room.unmerged`. */
  readonly id: string
  /** The page's visit at the first call, by its start. */
  readonly visit: number
  /** The view was not loaded at one of the calls, or the page was not in touch with the room. */
  isOutdated: boolean
  /** The value of the last call. */
  last: Uint8Array
  calls: number
}

const rowsOf = new WeakMap<object, Map<string, Row>>()

class OutdatedView extends Error {}

/**
 * Sets the key by `update`, whose function gets `initial` for a missing key. The last value of a row that meets another
 * value than its view has shown is listed. Pages that are online together replace each other's values as usual.
 */
export async function setOnView(
  room: RegisteredRoom,
  key: string,
  next: unknown,
  rendered: unknown,
  update: (change: unknown) => Promise<Revised<unknown>>,
): Promise<Revised<unknown>> {
  const [peer, value] = [findPeer(room), bytesOf(next)]
  // `update` names what is wrong with the value.
  if (!peer || !value) return update(next)
  const { connection } = peer
  const { calls } = connection
  const view = room.store.observe(key, { optimistic: true })
  const shown = (): Revised<unknown> => (view.isLoaded && view.current) || { value: rendered, revision: 0 }
  const seen = bytesOf(shown().value)
  const rows = rowsOf.get(peer) ?? new Map<string, Row>()
  const before = rows.get(key)
  const row: Row =
    before && (!view.isLoaded || isEqual(seen, before.last))
      ? before
      : { id: `draft:${peer.platform.randomAuthor()}`, visit: calls.dueSince, isOutdated: false, last: value, calls: 0 }
  const [known, number] = [[seen, row.last, value], ++row.calls]
  row.last = value
  row.isOutdated ||= !view.isLoaded || calls.isKeeping || Boolean(calls.gate?.isClosed)
  rowsOf.set(peer, rows.set(key, row))
  try {
    return await update((stored: unknown) => {
      const found = (row.isOutdated || row.visit !== calls.dueSince) && bytesOf(stored)
      if (found && !known.some((one) => isEqual(one, found))) throw new OutdatedView()
      return next
    })
  } catch (error) {
    if (!(error instanceof UpdateRefusedError && error.cause instanceof OutdatedView)) throw error
    const { id } = row
    const record = { id, kind: 'key', key, value, reason: 'changed', dots: [[id, number]], from: id } as const
    if (number === row.calls)
      await connection.call({ type: 'dismiss', ids: [], record }).finally(connection.unsaved.add())
    return shown()
  } finally {
    if (number === row.calls && rows.get(key) === row) rows.delete(key)
  }
}
