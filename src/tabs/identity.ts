/** How a peer gets its identity and its room, before there is a host. */

import type { Successor } from '../contract/messages.js'
import type { Instruction, RoomSettings } from '../machine/command.js'
import { encodeInstruction } from '../machine/instruction.js'
import { baseAt } from '../machine/token-base.js'
import type { Entry, PeerId } from '../raft/entry.js'
import { assert } from '../shared/assert.js'
import type { Clock } from '../shared/instant.js'
import {
  foundingLockName,
  identityLockName,
  keptLockName,
  lifeLockName,
  memoryRoomLockName,
  wantedLockName,
} from '../shared/life.js'
import type { Lineage, Storage, StoredGroup, StoredState } from '../storage/storage.js'
import type { HeldLock, IdentityStore, LockService, Registrar } from './browser.js'
import { hasEarlierPage } from './earlier-page.js'
import { holdWithin, LockSet } from './lock-set.js'

/**
 * A reload waits this long for its own identity, which the page before it may still be letting go
 * (L1), ms.
 */
const reclaimWithin = 1_000
/** Longest wait for a lock that another tab holds only for a quick check, ms. */
const checkWithin = 100

/**
 * Longest wait for the founding lock, ms. Its holder needs only a few small writes, unless the tab
 * or its disk is suspended.
 */
const foundingWithin = 3_000

/** The term of a room's first entries. Later entries follow an election, and have higher terms. */
const foundingTerm = 1

export interface Claim {
  readonly peerId: PeerId
  readonly storage: Storage
  /** The identity lock (L1). */
  readonly lock: HeldLock
  /** An identity that was used later was not free, perhaps because its tab was still closing. */
  readonly isOlder?: boolean
}

export interface TabContext {
  readonly room: string
  readonly locks: LockService
  readonly identities: IdentityStore
  readonly clock: Clock
}

/**
 * Claims the identity that this tab had before, else that of a resident, else the newest free one,
 * else a new one, with the id `proposed` if that is given (L1).
 */
export async function claimIdentity(options: TabContext, preferred: PeerId | null, proposed?: PeerId): Promise<Claim> {
  const { room, locks, identities, clock } = options
  const known = await identities.list()
  if (preferred !== null && known.some(({ peerId }) => peerId === preferred)) {
    const lock = await holdWithin(locks, identityLockName(room, preferred), clock, reclaimWithin)
    const claim = lock && (await openIfOver({ locks, identities, clock }, preferred, lock, reclaimWithin))
    if (claim) return claim
  }
  for (const { peerId } of known) {
    const claim = await claimKnown(options, peerId, false)
    if (claim) return { ...claim, isOlder: peerId !== known[0]?.peerId }
  }
  for (const { peerId } of known) {
    if (peerId === preferred) continue
    const claim = await claimKnown(options, peerId, true)
    if (claim) return { ...claim, isOlder: peerId !== known[0]?.peerId }
  }
  for (let wanted = proposed; ; wanted = undefined) {
    const { peerId } = await identities.create(wanted)
    // Another tab may take its lock first. Then this tab creates another one.
    const lock = await locks.hold(identityLockName(room, peerId), { ifAvailable: true })
    if (lock) return open(identities, peerId, lock)
  }
}

/**
 * Claims the identity if a resident has it, or with `orFree` also if it is free. The room needs a
 * resident's vote, and a tab serves it better: residents in two browsers cannot reach each other
 * (L4).
 */
async function claimKnown(options: TabContext, peerId: PeerId, orFree: boolean): Promise<Claim | null> {
  const { room, locks, clock } = options
  const asked = new LockSet(locks)
  try {
    // Other starting tabs, and the tab that runs the resident, hold this lock briefly.
    if (!(await asked.take(wantedLockName(room, peerId), { clock, ms: checkWithin }))) return null
    const kept = keptLockName(room, peerId)
    const isFree = await asked.take(kept)
    if (isFree && !orFree) return null
    if (!isFree && !(await asked.take(kept, { clock, ms: reclaimWithin }))) return null
    // The kept lock excludes checks for death. So if the identity is taken now, a living tab has it
    // (L1).
    const lock = await locks.hold(identityLockName(room, peerId), { ifAvailable: true })
    asked.release()
    return lock && (await openIfOver(options, peerId, lock, isFree ? checkWithin : reclaimWithin))
  } finally {
    asked.release()
  }
}

/**
 * Opens the identity only if the page of its last life is gone too (L2). A worker can die while its
 * page still holds locks, and a new life would end that page's session at once.
 */
async function openIfOver(
  { locks, identities, clock }: Pick<TabContext, 'locks' | 'identities' | 'clock'>,
  peerId: PeerId,
  lock: HeldLock,
  within: number,
): Promise<Claim | null> {
  const last = await identities.lastIncarnation(peerId)
  // A listed identity without a life has lost its database, and with it its votes. It is never used
  // again: its lives would count from one, and after a few the room would accept it (F2).
  const lifeLock = last && (await holdWithin(locks, lifeLockName(peerId, last), clock, within))
  if (!lifeLock) {
    lock.release()
    return null
  }
  try {
    // Its history may have ended since it was listed. It was archived before its locks were freed
    // (N2, N3).
    const isListed = (await identities.list()).some((known) => known.peerId === peerId)
    if (isListed && !(await hasEarlierPage(locks, clock, peerId, last))) return await open(identities, peerId, lock)
    lock.release()
    return null
  } finally {
    lifeLock.release()
  }
}

async function open(identities: IdentityStore, peerId: PeerId, lock: HeldLock): Promise<Claim> {
  try {
    return { peerId, lock, storage: await identities.open(peerId) }
  } catch (error) {
    lock.release()
    throw error
  }
}

export interface Settled {
  readonly stored: StoredState
  /** The room to look for when this peer is not in it yet. */
  readonly expectedRoomId: string | null
  /** The lock that tells other tabs of a room that was founded in memory (N1). */
  readonly carrier: HeldLock | null
  /** Set if this peer expects the room from another tab, which holds that lock. */
  readonly followsTab?: true
}

export interface SettleOptions extends TabContext {
  readonly registrar: Registrar | null
  /** What the room gets if this peer founds it. */
  readonly settings: RoomSettings
  /** The machine version of the room if this peer founds it (F5). */
  readonly machineVersion: number
  readonly randomText: () => string
  /** True if the log is in memory, and ends with the tab. */
  readonly inMemory: boolean
  /** False if this peer must not found the room. @default true */
  readonly create?: boolean
}

/**
 * Finds or founds the room (N1). A peer that has the room continues with it. Else the founder is
 * the first tab of this browser (by lock) and at the signaling servers (by compare-and-set). A
 * founding is written, then registered, and only then acknowledged.
 */
export async function settleRoom(claim: Claim, options: SettleOptions): Promise<Settled> {
  const { identities, registrar } = options
  const known = await identities.roomId()
  let { stored } = claim.storage
  if (known === null && hasOnlyLineage(stored)) stored = await forget(claim)
  if (stored.lineage) return continueRoom(claim, stored.lineage, known, options)
  // The browser stores the id only once it has a copy of the room.
  const waits = { stored, expectedRoomId: known, carrier: null }
  if (known !== null || options.create === false) return waits
  if (registrar && (await isCarried(options))) return { ...waits, followsTab: true }
  const registered = registrar ? await registrar.lookUp() : null
  return registered === null ? foundUnlessCarried(claim, options) : { ...waits, expectedRoomId: registered ?? null }
}

/** Whether an open tab has the room. Then this one needs no server to find it. */
function isCarried(options: TabContext): Promise<boolean> {
  return withFoundingLock(options, async () => {
    const lock = await options.locks.hold(memoryRoomLockName(options.room), { ifAvailable: true })
    lock?.release()
    return !lock
  })
}

/**
 * Runs under the founding lock, so `run` must not wait for the network. If a suspended tab blocks
 * the lock, two rooms may be founded. They merge when their tabs meet (N2).
 */
async function withFoundingLock<T>(
  { room, locks, clock }: Pick<TabContext, 'room' | 'locks' | 'clock'>,
  run: () => Promise<T>,
): Promise<T> {
  const founding = await holdWithin(locks, foundingLockName(room), clock, foundingWithin)
  try {
    return await run()
  } finally {
    founding?.release()
  }
}

/** True if the peer has met a room, but has stored no entry and cast no vote. */
function hasOnlyLineage({ lineage, groups }: StoredState): boolean {
  const group = groups.get(0)
  if (!lineage || !group) return lineage !== null
  const { votedFor, promisedTo } = group.hardState
  return group.entries.length === 0 && !group.snapshot && votedFor === null && promisedTo === null
}

/**
 * Continues with the stored room. A founding that was never acknowledged yields to one that was.
 */
async function continueRoom(
  claim: Claim,
  lineage: Lineage,
  known: string | null,
  options: SettleOptions,
): Promise<Settled> {
  const { identities, registrar } = options
  const { stored } = claim.storage
  const yieldsTo = (winner: string) => winner !== lineage.roomId && hasOnlyFounding(stored)
  let winner = known
  if (winner === null) {
    const registered = (await registrar?.register(lineage.roomId, false)) ?? lineage.roomId
    winner = await withFoundingLock(options, async () => {
      const noted = await identities.roomId()
      // The founder may have died before it registered, and another peer may have founded the room
      // since. This browser has no copy of that room, so it does not store the id.
      if (noted === null && !yieldsTo(registered)) await identities.setRoomId(registered)
      return noted ?? registered
    })
  }
  if (yieldsTo(winner)) return giveUp(claim, winner)
  // The servers may have restarted and forgotten the room; nothing here waits for them.
  if (known !== null) void registrar?.register(lineage.roomId, true).catch(() => {})
  return { stored, expectedRoomId: lineage.roomId, carrier: null }
}

/**
 * True if the log has only its founding entries. A room with more ends only when it meets the other
 * one (N2).
 */
function hasOnlyFounding({ lineage, groups }: StoredState): boolean {
  const group = groups.get(0)
  return lineage?.epoch === 0 && !group?.snapshot && (group?.entries ?? []).every(({ term }) => term === foundingTerm)
}

/** Founds the room, unless other tabs have it on disk or in memory (N1). */
async function foundUnlessCarried(claim: Claim, options: SettleOptions): Promise<Settled> {
  const { locks, room, inMemory, identities, registrar } = options
  const waits = { stored: claim.storage.stored, carrier: null }
  const founded = await withFoundingLock(options, async (): Promise<Settled> => {
    // Another tab may have founded it while this one looked for it.
    const known = await identities.roomId()
    if (known !== null) return { ...waits, expectedRoomId: known }
    const carrier = await locks.hold(memoryRoomLockName(room), { ifAvailable: true })
    if (!carrier) return { ...waits, expectedRoomId: null, followsTab: true }
    if (!inMemory) carrier.release()
    try {
      return { ...(await found(claim, options)), carrier: inMemory ? carrier : null }
    } catch (error) {
      carrier.release()
      throw error
    }
  })
  const roomId = founded.stored.lineage?.roomId
  if (!registrar || roomId === undefined) return founded
  try {
    const winner = await registrar.register(roomId, false)
    if (winner === roomId) {
      await identities.setRoomId(roomId)
      return founded
    }
    founded.carrier?.release()
    return await giveUp(claim, winner)
  } catch (error) {
    founded.carrier?.release()
    throw error
  }
}

/**
 * Writes the founding to the disk. With signaling, the browser stores the id only after it is
 * registered.
 */
async function found(claim: Claim, options: SettleOptions): Promise<Settled> {
  const { registrar, identities, randomText } = options
  invariant: assert(
    !claim.storage.stored.lineage || hasOnlyLineage(claim.storage.stored),
    'a room is founded only on a disk without a log (N1)',
  )
  const roomId = randomText()
  const lineage = { roomId, epoch: 0, forkId: '' }
  const group = foundingGroup(claim, roomId, options)
  await claim.storage.write({ lineage, groups: [{ group: 0, hardState: group.hardState, entries: group.entries }] })
  if (!registrar) await identities.setRoomId(roomId)
  return { stored: { lineage, groups: new Map([[0, group]]) }, expectedRoomId: roomId, carrier: null }
}

/** Deletes a founding that was never acknowledged. */
async function giveUp(claim: Claim, winner: string): Promise<Settled> {
  return { stored: await forget(claim), expectedRoomId: winner, carrier: null }
}

async function forget({ storage }: Claim): Promise<StoredState> {
  invariant: assert(
    (storage.stored.groups.get(0)?.entries ?? []).every(({ term }) => term === foundingTerm) &&
      !storage.stored.groups.get(0)?.snapshot,
    'a log is erased only if no leader has added to it (N1)',
  )
  await storage.write({ reset: true, groups: [] })
  return { lineage: null, groups: new Map() }
}

/**
 * The first entries of a room: its configuration, settings and machine version (F5). They are
 * committed, since the founder is the only voter.
 */
function foundingGroup(
  { peerId, storage }: Claim,
  roomId: string,
  { settings: chosen, inMemory, clock, machineVersion }: SettleOptions,
): StoredGroup {
  const configuration = {
    voters: [peerId],
    outgoing: [],
    learners: [],
    learnersNext: [],
    incarnations: { [peerId]: storage.incarnation },
  }
  const settings: RoomSettings = inMemory ? { ...chosen, storage: 'memory' } : chosen
  const tokenBase = baseAt(clock.now().wall)
  const instructions: Instruction[] = [{ type: 'found', roomId, tokenBase, settings }]
  if (machineVersion > 1) instructions.push({ type: 'raise', version: machineVersion })
  const commands = instructions.map(
    (instruction, i): Entry => ({
      term: foundingTerm,
      index: i + 2,
      time: 0,
      type: 'command',
      data: encodeInstruction(instruction),
    }),
  )
  const first: Entry = { term: foundingTerm, index: 1, time: 0, type: 'configuration', configuration }
  const entries = [first, ...commands]
  const hardState = { term: foundingTerm, votedFor: null, promisedTo: null, commitIndex: entries.length }
  return { hardState, snapshot: null, entries }
}

/**
 * Archives an identity whose history has ended, and stores the successor's room id (N2, N3).
 * Rejects if the registry fails. Then the tab returns with its old identity, and meets the other
 * history again.
 */
export async function leaveHistory(
  options: TabContext,
  peerId: PeerId,
  { roomId, tokenFloor }: Successor,
): Promise<void> {
  await options.identities.archive(peerId, tokenFloor)
  await storeRoomId(options, roomId)
}

/** Stores the room's new id, after a merge or a new founding. */
export function storeRoomId(options: TabContext, roomId: string): Promise<void> {
  return withFoundingLock(options, () => options.identities.setRoomId(roomId))
}
