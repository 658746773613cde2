/**
 * Claims the identity of a tab, with its log: on the browser's disk, or in memory if the page asks
 * for that or the browser allows no storage.
 */

import type { ClaimRequest } from '../contract/protocol.js'
import { forgettingLockName } from '../shared/life.js'
import { StorageFault, storageFaultOf } from '../shared/storage-fault.js'
import { Identities, randomText } from '../storage/identities.js'
import { type KnownOfBrowser, MemoryIdentities } from '../storage/memory-identities.js'
import { MemoryRecord } from '../storage/shared-record.js'
import type { LockService } from '../tabs/browser.js'
import { claimIdentity } from '../tabs/identity.js'
import { holdWithin } from '../tabs/lock-set.js'
import type { TabStorage } from '../tabs/platform.js'
import type { LifeScope } from './worker-scope.js'

/**
 * Prefix of a lock name that contains the browser's id, for tabs that cannot store it. Each such
 * tab holds or waits for this lock.
 */
const browserLockPrefix = 'comity:browser:'

/**
 * Pauses before the disk is tried again, ms. A phone that wakes up may need a second or two until
 * it opens. Longer pauses would only delay the error, after which a reload helps.
 */
const pauses = [100, 400, 1_000]

/** Longest wait for a `forget` of another tab, ms. It deletes a few databases, unless that tab is suspended. */
const forgetWithin = 5_000

/**
 * Rejects with a `StorageFault` if there is a disk that cannot be used now. A reload or more free
 * space may help.
 */
export async function claim(request: ClaimRequest, scope: LifeScope): Promise<TabStorage> {
  const { locks, clock } = scope
  const { room, storage, preferred } = request
  const forgotten = await holdWithin(locks, forgettingLockName(room), clock, forgetWithin)
  forgotten?.release()
  if (storage === 'memory') return claimInMemory(room, scope)
  for (let tries = 0; ; tries += 1) {
    try {
      return await claimOnDisk(tries === 0 ? request : { room, storage, preferred }, scope)
    } catch (error) {
      const { reason, message } = storageFaultOf(error)
      if (reason !== 'unavailable') throw error
      // In a private window, nothing was stored that the tab could miss later, so it can go on in
      // memory. Safari without its database server is no such window: the room may be on its disk.
      if (preferred === null && !message.includes('Database server lost')) return claimInMemory(room, scope)
      const pause = pauses[tries]
      if (pause === undefined) {
        const advice = 'the data of this tab are on a disk that the browser does not open now: reload the page'
        throw new StorageFault('unavailable', `${advice} (${message})`, { cause: error })
      }
      await new Promise<void>((resolve) => clock.after(pause, resolve))
    }
  }
}

async function claimOnDisk(
  { room, preferred, proposal }: ClaimRequest,
  { locks, clock, signal }: LifeScope,
): Promise<TabStorage> {
  const identities = await Identities.openRegistry(room, signal)
  try {
    const browserId = await identities.browserId(proposal?.browserId)
    // The page's network is of use only with both ids, and an id that it has given up must not come back.
    const proposed = browserId === proposal?.browserId ? proposal.peerId : undefined
    const claim = await claimIdentity({ room, locks, identities, clock }, preferred, proposed)
    return { claim, identities, browserId, storage: 'indexeddb', cleanupStore: identities, merges: identities.merges() }
  } catch (error) {
    identities.close()
    throw error
  }
}

async function claimInMemory(room: string, { locks, clock }: LifeScope): Promise<TabStorage> {
  const known = (await knownOnDisk(room)) ?? { browserId: await browserIdByLock(locks), roomId: null }
  const { browserId } = known
  const identities = new MemoryIdentities(known)
  const claim = await claimIdentity({ room, locks, identities, clock }, null)
  return { claim, identities, browserId, storage: 'memory', cleanupStore: null, merges: new MemoryRecord() }
}

/**
 * What the browser's disk says about the room, or null if nothing is stored. A browser that has the
 * room must not found it again, even if this tab stores nothing (N1).
 */
async function knownOnDisk(room: string): Promise<KnownOfBrowser | null> {
  try {
    const identities = await Identities.openRegistry(room)
    try {
      return { browserId: await identities.browserId(), roomId: await identities.roomId() }
    } finally {
      identities.close()
    }
  } catch {
    return null
  }
}

async function browserIdByLock(locks: LockService): Promise<string> {
  const turn = await locks.hold('comity:browser')
  try {
    const names = await locks.heldNames()
    const known = names.find((name) => name.startsWith(browserLockPrefix))
    const id = known?.slice(browserLockPrefix.length) ?? randomText()
    // Held until this life ends. It is granted when earlier holders are gone.
    void locks.hold(browserLockPrefix + id)
    return id
  } finally {
    turn?.release()
  }
}
