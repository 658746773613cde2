import type { Storable, Value } from '../shared/value.js'
import { whenAborted } from './aborted.js'
import { ComityError, OptionsMismatchError } from './errors.js'
import { checkJoin, type Joining, type JoinOptions } from './options.js'
import { browserPlatform, forgetRoom } from './page/browser-platform.js'
import { PagePeer } from './page/peer.js'
import { untilReady } from './page/until-ready.js'
import { requirePlatform } from './platform.js'
import type { Room } from './room.js'
import { RoomHandle } from './room-handle.js'

interface Shared {
  readonly joining: Joining
  readonly peer: PagePeer
  readonly opened: Promise<void>
}

/**
 * The peers of this page, one for each room, whatever the number of handles. A peer stays for a
 * moment after its last handle (`linger`).
 */
const shared = new Map<string, Shared>()
/** The last `forget` of each room. A later `join` starts after it. */
const forgetting = new Map<string, Promise<void>>()

/**
 * Joins the room of this name, or founds it if it does not exist. Resolves with a handle when the
 * room is ready for use. `options.onWaiting` says why that takes long.
 *
 * All handles of a page on one room share a peer. It stays for `linger` ms after the last of them
 * has left. A `join` within that time continues with this peer, or with a new one if its options
 * require that.
 *
 * Rejects with `TypeError` or `RangeError` for wrong arguments, with `signal.reason`,
 * `UnsupportedError`, `WorkerBlockedError`, `OptionsMismatchError`, `SignalingError`,
 * `RoomAuthError`, `IncompatiblePeerError` and `StorageError`.
 *
 * This module can be imported on a server; only the call needs a page.
 */
export async function join<P = Value, S = Value>(
  room: string,
  options: JoinOptions<P> & { state?: Value | NoInfer<Storable<P>> | undefined } = {},
): Promise<Room<P, S>> {
  const joining = checkJoin(room, options)
  joining.signal?.throwIfAborted()
  requirePlatform(joining)
  const { peer, opened } = shareWith(joining, options)
  const handle = new RoomHandle<P, S>(peer, joining.whenNoQuorum, joining.onWaiting)
  peer.hold(handle as unknown as RoomHandle<Value>)
  try {
    await withAbort(joining.until === 'local' ? opened : opened.then(() => untilReady(peer, handle)), joining.signal)
    return handle
  } catch (error) {
    void handle.leave().catch(() => {})
    throw error
  }
}

function shareWith(joining: Joining, options: Omit<JoinOptions, 'state'>): Shared {
  const known = shared.get(joining.room)
  if (known && !known.peer.leaving) {
    if (!known.peer.isIdle) {
      refuseContradiction(known.joining, joining, options)
      return known
    }
    if (canContinue(known, joining)) {
      known.peer.updateOptions(joining)
      const entry = { ...known, joining }
      shared.set(joining.room, entry)
      return entry
    }
    known.peer.leaveNow()
  }
  const leaving =
    known || forgetting.has(joining.room) ? Promise.all([known?.peer.leaving, forgetting.get(joining.room)]) : null
  const peer = new PagePeer(joining, browserPlatform, () => {
    if (shared.get(joining.room)?.peer === peer) shared.delete(joining.room)
  })
  // The leaving peer may be the only one that has the room, and it uses the identity of this tab.
  // So the new peer starts after it.
  const opened = leaving ? leaving.then(() => peer.open()) : peer.open()
  const entry = { joining, peer, opened }
  shared.set(joining.room, entry)
  opened.catch(() => {})
  return entry
}

/**
 * Whether an idle peer can continue with new options. Only the options that cannot change while it
 * runs are compared. A peer that stores the room in memory may be the only one that has it, so a
 * new `state` alone does not replace it.
 */
function canContinue({ joining: first, peer }: Shared, joining: Joining): boolean {
  const fixed = ({
    urls,
    token,
    links,
    iceServers,
    storage,
    learnerOnly,
    state,
    channels,
    partition,
    ...more
  }: Joining) => {
    const declared = peer.storage === 'memory' ? null : state && [...state]
    const ice = [typeof iceServers === 'function' || iceServers, more.hasIceServers, more.serverRelay]
    return JSON.stringify([urls, token !== null, links, ice, storage, learnerOnly, declared, channels, partition])
  }
  return fixed(first) === fixed(joining) && (first.create === joining.create || peer.members.length > 0)
}

/** Only options that the second `join` names can contradict the first. */
function refuseContradiction(first: Joining, second: Joining, given: Omit<JoinOptions, 'state'>): void {
  if (given.signaling !== undefined && first.urls.join() !== second.urls.join())
    throw new OptionsMismatchError('signaling')
  if (given.links !== undefined && first.links !== second.links) throw new OptionsMismatchError('links')
  if (given.serverRelay !== undefined && first.serverRelay !== second.serverRelay)
    throw new OptionsMismatchError('serverRelay')
  if (given.storage !== undefined && first.storage !== second.storage) throw new OptionsMismatchError('storage')
  if (given.role !== undefined && first.learnerOnly !== second.learnerOnly) throw new OptionsMismatchError('role')
  if (given.channels !== undefined && first.channels !== second.channels) throw new OptionsMismatchError('channels')
  if (given.partition !== undefined && first.partition !== second.partition) throw new OptionsMismatchError('partition')
}

/** The options of `forget`. */
export interface ForgetOptions {
  /** This browser may have the only copy of the room, or a vote that the other members need. */
  acceptDataLoss: true
  /** As for `join`. */
  worker?: () => Worker
}

/**
 * Deletes all that this browser has of the room: logs, identities, variables and unmerged writes.
 * Other browsers keep their copies. Does nothing for a room that this browser never joined.
 *
 * Rejects with the code `conflict`, and deletes nothing, while this page or another tab has the
 * room open: call `leave()` first. Also rejects with `TypeError` or `RangeError` for wrong
 * arguments, `UnsupportedError`, `WorkerBlockedError` and `StorageError`. It can be repeated.
 */
export async function forget(room: string, options: ForgetOptions): Promise<void> {
  if (options?.acceptDataLoss !== true)
    throw new TypeError('options.acceptDataLoss: expected true, since this browser may have the only copy of the room')
  const joining = checkJoin(room, { worker: options.worker })
  requirePlatform(joining)
  const peer = shared.get(room)?.peer
  if (peer && !peer.isIdle) throw new ComityError('conflict', 'this page has the room open: await room.leave() first')
  peer?.leaveNow()
  const done = Promise.all([peer?.leaving, forgetting.get(room)]).then(() => forgetRoom(joining))
  forgetting.set(
    room,
    done.catch(() => {}),
  )
  await done
}

function withAbort<T>(promise: Promise<T>, signal: AbortSignal | null): Promise<T> {
  if (!signal) return promise
  return new Promise((resolve, reject) => {
    const stop = whenAborted(signal, () => reject(signal.reason))
    promise.then(resolve, reject).finally(stop)
  })
}
