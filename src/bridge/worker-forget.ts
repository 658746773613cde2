/** Deletes all databases and records that this browser has of a room. Only tombstones stay (N8). */

import type { Reply } from '../contract/messages.js'
import { failureIn, HostFailure } from '../host/failure.js'
import { forgettingLockName, identityLockName } from '../shared/life.js'
import { storageFailure } from '../shared/storage-fault.js'
import { Identities } from '../storage/identities.js'
import { LockSet } from '../tabs/lock-set.js'
import type { LifeScope } from './worker-scope.js'

/** Longest wait for the locks of a tab that has just been closed, ms. The same as for a reload. */
const freeWithin = 1_000

/** Answers as `Identities.forgetRoom` does. Fails with `conflict` while a tab has the room open. */
export async function forget(room: string, { locks, clock, signal }: LifeScope): Promise<Reply<boolean>> {
  const held = new LockSet(locks)
  const take = async (name: string): Promise<void> => {
    if (await held.take(name, { clock, ms: freeWithin })) return
    const message = 'another tab of this browser has the room open: leave or close it first. Nothing was deleted'
    throw new HostFailure({ code: 'conflict', message })
  }
  try {
    await take(forgettingLockName(room))
    // Tabs without a disk are in no registry, so the locks tell which tabs there are. A peer id has
    // no colon, which tells this room from one with a longer name.
    const prefix = identityLockName(room, '')
    for (const name of await locks.heldNames())
      if (name.startsWith(prefix) && !name.includes(':', prefix.length)) await take(name)
    const identities = await Identities.openRegistry(room, signal)
    return { ok: true, value: await identities.forgetRoom().finally(() => identities.close()) }
  } catch (error) {
    return { ok: false, failure: failureIn(error) ?? storageFailure(error, 'the room could not be deleted') }
  } finally {
    held.release()
  }
}
