/** Decides when `join` fails instead of waiting, and which failures become `error` events. */
import type { Failure } from '../../../shared/failure.js'
import type { Timer } from '../../../shared/instant.js'
import { errorOf } from '../../error-of.js'
import { type ComityError, OptionsMismatchError, SignalingError } from '../../errors.js'
import type { Room } from '../../room.js'
import type { PagePeer } from '../peer.js'
import { hasKeeper, unkeptFailure } from './unkept.js'

/** Time between two looks at a peer that tries to start without the network, ms: too short to notice. */
const lookEvery = 100
/** How long the logs of other tabs get to form a quorum, ms. Taking over a suspended tab needs 8 s (L4). */
const otherLogsWithin = 12_000
/**
 * How long a tab in memory waits for a member that has the room of its browser's disk, ms. Tabs that
 * a browser restores together have started by then.
 */
const memberWithin = 5_000

/** How long `join` waits for a keeper to take the room over, ms. A link through the server is up by then. */
const keeperWithin = 5_000
/** Time between two looks meanwhile, ms: a fraction of a hand-over. */
const keeperLookEvery = 20
/**
 * The longest wait if timers are late, ms. The delay of a timer does not count for `keeperWithin`,
 * since an overloaded machine delays the hand-over as much.
 */
const keeperWithinMax = 30_000

const onDiskOnly =
  "this browser has the room on its disk, and no member is online that could pass it to a tab in memory: join without storage: 'memory', or forget() the room first"

/**
 * Resolves when the room is ready. Rejects with a failure of the network only once it is clear
 * that this browser cannot go on without it.
 */
export async function untilReady(peer: PagePeer, room: Pick<Room, 'ready' | 'dispatchEvent' | 'locks'>): Promise<void> {
  const { clock } = peer.connection
  const survived: ComityError[] = []
  let timer: Timer | undefined
  let memberTimer: Timer | undefined
  let stop = (): void => {}
  const failed = new Promise<never>((_resolve, reject) => {
    const lookForMember = (): void => {
      if (peer.waiting.reason === 'no-member') reject(new OptionsMismatchError('storage', onDiskOnly))
      else memberTimer = clock.after(memberWithin, lookForMember)
    }
    if (peer.ignoresDisk) memberTimer = clock.after(memberWithin, lookForMember)
    const look = (error: ComityError, since: number, isOffline: boolean): void => {
      timer?.cancel()
      if (!(isOffline && peer.mailbox?.mayDraft) && isStuck(peer, clock.now().monotonic - since)) reject(error)
      else timer = clock.after(lookEvery, () => look(error, since, isOffline))
    }
    stop = peer.onfailure((failure: Failure) => {
      // `onWaiting` tells it. A relay or a later attempt may still complete the join.
      if (failure.code === 'connection') return
      const error = errorOf(failure)
      // Connections are tried all the same. The page cannot have an `error` listener yet.
      if (failure.code === 'ice-servers' || failure.code === 'limit-exceeded')
        console.warn(`comity: ${failure.message}`)
      else if (failure.code === 'storage') survived.push(error)
      else if (failure.code !== 'signaling' && failure.code !== 'unsupported') reject(error)
      else {
        survived.push(error)
        const isOffline = error instanceof SignalingError && error.reason === 'unreachable'
        if (!isOffline || peer.partition !== 'continue') look(error, clock.now().monotonic, isOffline)
      }
    })
  })
  try {
    await Promise.race([room.ready, failed])
    if (peer.awaitsKeeper) await untilKept(peer, room)
    if (peer.awaitsKeeper && !hasKeeper(peer.members) && !survived.some(({ code }) => code === 'storage'))
      survived.push(errorOf(unkeptFailure('it has not joined yet')))
  } finally {
    stop()
    timer?.cancel()
    memberTimer?.cancel()
  }
  // In a later task, so that the caller of `join` can add its listener.
  for (const detail of survived) clock.after(0, () => room.dispatchEvent(new CustomEvent('error', { detail })))
}

/** M7: a page that writes and closes at once would else take a new room away with it. */
async function untilKept(peer: PagePeer, { locks }: Pick<Room, 'locks'>): Promise<void> {
  const { clock } = peer.connection
  const end = clock.now().monotonic + keeperWithinMax
  const left = () => Math.max(0, end - clock.now().monotonic)
  for (let waited = 0; peer.awaitsKeeper; waited += keeperLookEvery) {
    if (waited >= keeperWithin || left() === 0) return
    await new Promise<void>((resolve) => clock.after(keeperLookEvery, resolve))
  }
  // A read is answered after the keeper's first commit. Until then it cannot go on without this page.
  await new Promise<void>((resolve) => {
    const timer = clock.after(left(), resolve)
    const done = (): void => {
      timer.cancel()
      resolve()
    }
    locks.query().then(done, done)
  })
}

function isStuck(peer: PagePeer, triedFor: number): boolean {
  const { status } = peer.connection
  // Another tab may connect this one to the room. The link to a closed tab's log is in memory.
  if (status?.raftLeader || peer.members.some(({ link }) => link && link !== 'memory')) return false
  if (peer.needsSignaling) return true
  if (peer.hasOtherLogs) return triedFor >= otherLogsWithin
  return status?.phase === 'no-quorum'
}
