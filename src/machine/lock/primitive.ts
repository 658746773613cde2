import type { Primitive } from '../primitive.js'
import { applyLock } from './apply.js'
import { heldBy } from './bookkeeping.js'
import type { LockCommand } from './command.js'
import { endLocks, expireLocks, fireLocks, nextDue } from './ending.js'
import { loadLocks, saveLocks } from './saved.js'
import { lockClaims } from './view.js'
import { lockWaits } from './waits.js'

export const lockPrimitive: Primitive<LockCommand> = {
  commands: {
    'lock.request': { since: 1, kind: 'hold' },
    'lock.acquire': { since: 2, kind: 'hold' },
    'lock.release': { since: 1, kind: 'about' },
    'lock.upgrade': { since: 2, kind: 'about' },
    'lock.downgrade': { since: 2, kind: 'about' },
    'lock.acknowledge': { since: 2, kind: 'about' },
    'lock.revoke': { since: 2, kind: 'write' },
  },
  apply: applyLock,
  sessionEnded: endLocks,
  sessionSilent: expireLocks,
  leases: (state, session) => heldBy(state.locks, session).map(({ held }) => held.lease),
  claims: lockClaims,
  isUsed: ({ locks }) => locks.resources.size > 0,
  // How many requests hold the lock or wait for it.
  view: ({ locks }, name) => {
    const resource = locks.resources.get(name)
    return resource ? resource.held.length + resource.queue.length : null
  },
  save: ({ locks }) => saveLocks(locks),
  load: loadLocks,
  nextDeadline: nextDue,
  fire: fireLocks,
  waits: ({ locks, version }) => lockWaits(locks, version),
}
