/** `room.setRole`: tells the room whether this peer may vote, and waits until the leader has acted on it (M4). */
import { NoQuorumError, OptionsMismatchError, RoomLeftError } from './errors.js'
import type { Member } from './room.js'
import type { Scope } from './scope.js'
import { needQuorum } from './wait.js'

/** What `setRole` needs of the page's peer. */
export interface RolePeer {
  readonly storage: 'indexeddb' | 'memory'
  /** True if the page has asked not to vote. A new value reaches the present host, and each later one. */
  learnerOnly: boolean
}

/** The longest wait for a new role, ms. A new learner settles for 5 s, and a failed hand-over is repeated after 5 s. */
const changeWithin = 10_000
/** Time between two reads of the role, ms: about as long as a change of voters takes between homes. */
const readEvery = 100

/** See `Room.setRole`. */
export async function setRole(scope: Scope, peer: RolePeer, role: unknown): Promise<Member['role']> {
  if (role !== 'voter' && role !== 'learner')
    throw new TypeError(`role: expected 'voter' or 'learner', got ${typeof role === 'string' ? role : typeof role}`)
  scope.check()
  const { connection } = scope
  const before = peer.learnerOnly
  const learnerOnly = role === 'learner'
  peer.learnerOnly = learnerOnly
  let present: Member['role'] | null = null
  let isOver = false
  const stops: (() => void)[] = []

  // A read reaches the leader after the wish. So its answer also shows a change that the leader began before.
  const follow = async (): Promise<Member['role'] | null> => {
    while (!isOver) {
      const answer = await connection.call({ type: 'role' })
      present = answer.role ?? present
      const isReplaced = peer.learnerOnly !== learnerOnly
      if (!learnerOnly && peer.storage === 'memory' && answer.roomStorage !== 'memory') {
        if (!isReplaced) peer.learnerOnly = before
        throw new OptionsMismatchError('storage', 'a peer in memory cannot vote in a room that is stored on disk')
      }
      if (answer.role === role || (answer.role && (isReplaced || answer.isOnlyMember))) break
      await new Promise<void>((resolve) => connection.clock.after(readEvery, resolve))
    }
    return present
  }

  try {
    const reached = await new Promise<Member['role'] | null>((resolve, reject) => {
      stops.push(needQuorum(connection, 'reject', reject))
      const timer = connection.clock.after(changeWithin, () => resolve(present))
      stops.push(
        () => timer.cancel(),
        scope.whenLeft(() => reject(new RoomLeftError())),
      )
      follow().then(resolve, reject)
    })
    if (reached) return reached
    throw new NoQuorumError([])
  } finally {
    isOver = true
    for (const stop of stops) stop()
  }
}
