import type { Storable, Value } from '../shared/value.js'
import { whenAborted } from './aborted.js'
import { errorOf } from './error-of.js'
import { type ComityError, OptionsMismatchError } from './errors.js'
import { checkJoin, type Joining, type JoinOptions } from './options.js'
import { browserPlatform } from './page/browser-platform.js'
import { PagePeer } from './page/peer.js'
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

/**
 * Joins the room of this name, or founds it if it does not exist. Resolves with a handle when the
 * room is ready for use.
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
  const handle = new RoomHandle<P, S>(peer, joining.whenNoQuorum)
  peer.hold(handle as unknown as RoomHandle<Value>)
  try {
    await withAbort(untilJoined(peer, opened, handle, joining), joining.signal)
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
  const leaving = known?.peer.leaving ?? null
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
  const fixed = ({ urls, token, links, iceServers, storage, learnerOnly, state, channels }: Joining) => {
    const declared = peer.storage === 'memory' ? null : state && [...state]
    const ice = typeof iceServers === 'function' || iceServers
    return JSON.stringify([urls, token !== null, links, ice, storage, learnerOnly, declared, channels])
  }
  return fixed(first) === fixed(joining)
}

/** Only options that the second `join` names can contradict the first. */
function refuseContradiction(first: Joining, second: Joining, given: Omit<JoinOptions, 'state'>): void {
  if (given.signaling !== undefined && first.urls.join() !== second.urls.join())
    throw new OptionsMismatchError('signaling')
  if (given.links !== undefined && first.links !== second.links) throw new OptionsMismatchError('links')
  if (given.storage !== undefined && first.storage !== second.storage) throw new OptionsMismatchError('storage')
  if (given.role !== undefined && first.learnerOnly !== second.learnerOnly) throw new OptionsMismatchError('role')
  if (given.channels !== undefined && first.channels !== second.channels) throw new OptionsMismatchError('channels')
}

async function untilJoined(
  peer: PagePeer,
  opened: Promise<void>,
  handle: Pick<RoomHandle<unknown>, 'ready' | 'leader' | 'members'>,
  joining: Joining,
): Promise<void> {
  await opened
  if (joining.until === 'local') return
  let fail: (error: ComityError) => void = () => {}
  const failed = new Promise<never>((_resolve, reject) => {
    fail = reject
  })
  const stop = peer.onfailure((failure) => {
    if (failure.code === 'ice-servers') {
      // Connections are tried all the same. The page cannot have an `error` listener yet.
      console.warn(`comity: ${failure.message}`)
      return
    }
    // If another tab connects this one to the room, it works without the server and without WebRTC.
    const isReachable =
      handle.leader !== null || handle.members.current.some(({ self, connected }) => !self && connected)
    const isOptional = failure.code === 'signaling' || failure.code === 'unsupported'
    if (!isOptional || !isReachable) fail(errorOf(failure))
  })
  try {
    await Promise.race([handle.ready, failed])
  } finally {
    stop()
  }
}

function withAbort<T>(promise: Promise<T>, signal: AbortSignal | null): Promise<T> {
  if (!signal) return promise
  return new Promise((resolve, reject) => {
    const stop = whenAborted(signal, () => reject(signal.reason))
    promise.then(resolve, reject).finally(stop)
  })
}
