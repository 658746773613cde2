/**
 * Reopens the logs of dead tabs of this browser, so that tabs that die together do not cost the
 * room its quorum (L4). Such a resident votes and replicates, has no session, and stops when the
 * room has removed it. The log of a tab that stands still is carried on too, if the room needs its
 * vote. That tab loses its identity lock and begins a new life (L3).
 */
import { membersOf } from '../raft/configuration.js'
import type { Configuration, Incarnation, PeerId } from '../raft/entry.js'
import { type Clock, elapsedAtLeast } from '../shared/instant.js'
import { identityLockName, keptLockName, lifeLockName, trustedFor, wantedLockName } from '../shared/life.js'
import type { Lineage, Storage } from '../storage/storage.js'
import { isStandingStill } from './awake.js'
import type { IdentityStore, LockService } from './browser.js'
import { hasEarlierPage } from './earlier-page.js'
import { LockSet } from './lock-set.js'

export interface Resident {
  /** The history of its log. */
  readonly lineage?: Lineage | null
  /** The committed configuration in its log. Null while a change is under way. */
  readonly configuration: Configuration | null
  /** Voters of that configuration, or of a newer one in its log, to whom it has no link. */
  readonly unreachableVoters: readonly PeerId[]
  /** True once its host has stopped, for example because its disk failed. */
  readonly isOver: boolean
  /** Set if its history has ended (N2, N3). Resolves when its identity is archived. */
  readonly archiving: Promise<void> | null
  /** Stops with a goodbye, which also ends the sessions of earlier lives. */
  stop(): void
  /** Stops without a goodbye. */
  kill(): void
}

/** What a tab knows of the room by its own host. */
export interface OwnHost {
  readonly status: { readonly leader: PeerId | null; readonly configuration: Configuration }
  readonly unreachableVoters: readonly PeerId[]
  isHeard(peerId: PeerId, within: number): boolean
}

export interface ResidentsOptions {
  readonly room: string
  readonly locks: LockService
  readonly identities: IdentityStore
  readonly clock: Clock
  /** Called when this tab has held both locks of that life, which proves its end (L2). */
  readonly onDead: (life: { readonly peerId: PeerId; readonly incarnation: Incarnation }) => void
  /** True for an identity whose log must not run again (N10). */
  readonly isCopy?: (peerId: PeerId) => boolean | undefined
  /** The history of this tab's own host. */
  readonly lineage?: () => Lineage | null | undefined
  /** Starts a host on that disk. */
  readonly start: (peerId: PeerId, storage: Storage) => Resident
}

/**
 * How often `look` is called while a leader or a voter is missing, ms. When the room has had no leader for so long, the logs of dead
 * voters are reopened.
 */
export const lookEvery = 400
/**
 * Without a leader for so long, ms, this tab no longer trusts its own log to name the voters, and
 * reopens the logs of all dead tabs.
 */
const adoptAllAfter = 3_000
/**
 * Without a leader for so long, ms, this tab asks whether silent tabs stand still. Voters without a
 * leader speak several times a second.
 */
const silentFor = 1_000
/**
 * How long a takeover keeps other attempts waiting, ms. It takes about 6 s. But a tab that WebKit
 * has suspended in a transaction keeps its database locked until it runs again.
 */
const takeOverWithin = 8_000

/**
 * A dead voter's log is reopened after this many reports of its death, one for each `look`. A
 * leader with a quorum removes a voter after far fewer.
 */
const provenMax = 8

/** How much faster than this tab's clock the clock of another tab may run (C2). */
const driftRate = 0.02

/** True if the reachable voters are too few to elect a leader. */
export function isQuorumGone(voters: readonly PeerId[], unreachable: readonly PeerId[]): boolean {
  return voters.filter((peerId) => unreachable.includes(peerId)).length * 2 >= voters.length
}

type Choice = (peerId: PeerId) => boolean | Promise<boolean>

interface Dead {
  readonly peerId: PeerId
  readonly incarnation: Incarnation
  /** The dead life was a resident, and the page whose log it took has not run since. */
  readonly hasPage: boolean
  /** Released unless the node is kept. */
  readonly locks: LockSet
}

/** The log of a tab that stands still, opened here. */
interface Taken {
  readonly peerId: PeerId
  readonly storage: Storage
  readonly locks: LockSet
}

interface Kept {
  /** Null while the life before it may still speak (F3). */
  readonly resident: Resident | null
  /**
   * Set if the log was taken from a page that stands still, whose session has to last for its lease.
   * That page has a life before this one, which is the first whose lock is in `locks`.
   */
  readonly pageBefore: Incarnation | null
  readonly locks: LockSet
}

export class Residents {
  readonly #options: ResidentsOptions
  readonly #kept = new Map<PeerId, Kept>()
  /** By voter, how often its death was reported without its removal. */
  readonly #proven = new Map<PeerId, number>()
  /** Identities whose disks this code cannot use. A tab with newer code may be able to (F5). */
  readonly #unfit = new Set<PeerId>()
  #failures: unknown[] = []
  #busy = false
  #closed = false

  constructor(options: ResidentsOptions) {
    this.#options = options
  }

  /**
   * Reports dead voters, and reopens the logs that the room needs. `host` is this tab's own.
   * `leaderlessFor`: how long it has known no leader, ms.
   */
  async look(host: OwnHost, leaderlessFor: number): Promise<void> {
    this.review()
    const missing = host.unreachableVoters
    const { leader, configuration } = host.status
    if (missing.length > 0 && leader !== null) return this.prove(missing)
    if (leaderlessFor < lookEvery) return
    const isKnown = configuration.voters.length > 0 && leaderlessFor < adoptAllAfter
    await this.adopt(isKnown ? [...missing, ...this.missing] : null)
    const silent = configuration.voters.filter((peerId) => !host.isHeard(peerId, silentFor))
    if (leaderlessFor < silentFor || (isKnown && !isQuorumGone(configuration.voters, silent))) return
    await this.#exclusively(async () => {
      const here = (await this.#options.identities.list()).map(({ peerId }) => peerId)
      const wanted = isKnown ? here.filter((peerId) => silent.includes(peerId)) : here
      const isSilent = (peerId: PeerId) => host.status.leader === null && !host.isHeard(peerId, silentFor)
      await this.#takeOver(wanted, isSilent)
    })
  }

  /**
   * Carries on the logs of those tabs that stand still. Their pages live, and may believe that they
   * hold locks. So no death is reported, and other pages get these locks after their leases.
   */
  async #takeOver(peerIds: readonly PeerId[], isWanted: Choice): Promise<void> {
    const takeovers = peerIds.map(async (peerId) => {
      const taken = await this.#takeIfStandingStill(peerId, isWanted)
      if (taken) await this.#startLater(taken)
    })
    // A takeover that lasts longer goes on. Its kept lock keeps later attempts off that identity.
    await new Promise<unknown>((resolve, reject) => {
      const timer = this.#options.clock.after(takeOverWithin, () => resolve(null))
      void Promise.all(takeovers)
        .then(resolve, reject)
        .finally(() => timer.cancel())
    })
  }

  async #startLater({ peerId, storage, locks }: Taken): Promise<void> {
    const { clock } = this.#options
    const since = clock.now()
    // Until then the earlier life may still answer from its memory (F3).
    while (elapsedAtLeast(since, clock.now()) < trustedFor * (1 + driftRate))
      await new Promise<void>((resolve) => clock.after(lookEvery, resolve))
    const kept = this.#kept.get(peerId)
    if (kept?.locks !== locks) {
      // Its own tab runs again, and has asked for it.
      storage.close()
      return
    }
    const resident = this.#start(peerId, storage)
    if (resident) this.#kept.set(peerId, { ...kept, resident })
    else this.release(peerId)
  }

  async #takeIfStandingStill(peerId: PeerId, isWanted: Choice): Promise<Taken | null> {
    const { room, locks, identities, clock } = this.#options
    if (this.#kept.has(peerId) || this.#unfit.has(peerId)) return null
    const held = new LockSet(locks)
    try {
      if (!(await isWanted(peerId))) return null
      // Another tab may carry on this log already, or ask the same question.
      if (!(await held.take(keptLockName(room, peerId)))) return null
      if (!(await isStandingStill(locks, room, peerId, clock)) || !(await isWanted(peerId)) || this.#closed) return null
      await held.takeAway(identityLockName(room, peerId))
      // A database without a life was deleted, and its votes with it (F2).
      if (!(await identities.lastIncarnation(peerId)) || !(await this.#isListed(peerId))) return null
      const storage = await identities.open(peerId)
      await held.take(lifeLockName(peerId, storage.incarnation))
      const taken = { peerId, storage, locks: held }
      if (this.#closed) {
        storage.close()
        return null
      }
      this.#kept.set(peerId, { resident: null, locks: held, pageBefore: storage.incarnation })
      return taken
    } catch {
      // If the disk cannot be opened, the voter stays absent.
      return null
    } finally {
      if (this.#kept.get(peerId)?.locks !== held) held.release()
    }
  }

  /**
   * Reopens the logs of those `voters` that have died in this browser. With null, the voters are
   * unknown, and the logs of all dead tabs are reopened. Does nothing during another attempt.
   */
  adopt(voters: readonly PeerId[] | null): Promise<void> {
    return this.#exclusively(async () => {
      const identities = await this.#options.identities.list()
      await this.#withDead(voters ?? identities.map(({ peerId }) => peerId), identities, (dead) => this.#takeIn(dead))
    })
  }

  /**
   * Reports which of these unreachable voters have died in this browser. If the leader keeps a
   * voter after many reports, it needs that vote to finish a change of members, so the log is
   * reopened. Archived identities are only reported: their history has ended (N2, N3), and only
   * this browser can know that they will not return.
   */
  prove(voters: readonly PeerId[]): Promise<void> {
    for (const peerId of this.#proven.keys()) if (!voters.includes(peerId)) this.#proven.delete(peerId)
    return this.#exclusively(async () => {
      const { identities } = this.#options
      await this.#withDead(voters, await identities.list(), async (dead) => {
        const { peerId } = dead
        const times = (this.#proven.get(peerId) ?? 0) + 1
        this.#proven.set(peerId, times)
        return times > provenMax ? this.#takeIn(dead) : this.#tell(dead)
      })
      await this.#withDead(voters, await identities.archived(), async (dead) => this.#tell(dead))
    })
  }

  /**
   * Reopens the logs of closed tabs that `isWanted` chooses under their locks, and takes over those among `marked`
   * whose tabs stand still. Resolves with false, and does nothing, during another attempt.
   */
  async reopen(peerIds: readonly PeerId[], isWanted: Choice, marked: readonly PeerId[]): Promise<boolean> {
    if (this.#busy) return false
    const known = peerIds.map((peerId) => ({ peerId }))
    await this.#exclusively(async () => {
      const living = new Set(peerIds.filter((peerId) => marked.includes(peerId)))
      await this.#withDead(peerIds, known, async (dead) => {
        living.delete(dead.peerId)
        return (await isWanted(dead.peerId)) ? this.#takeIn(dead) : 'done'
      })
      // iOS suspends a tab without an event, and its log may have the only copy of a write.
      await this.#takeOver([...living], isWanted)
    })
    return true
  }

  /** True if this tab has that log. */
  has(peerId: PeerId): boolean {
    return this.#kept.has(peerId)
  }

  #tell({ peerId, incarnation, hasPage }: Dead): 'done' {
    if (!hasPage) this.#options.onDead({ peerId, incarnation })
    return 'done'
  }

  async #takeIn(dead: Dead): Promise<'kept' | 'done'> {
    const { identities } = this.#options
    if (!(await this.#isListed(dead.peerId))) return 'done'
    const storage = await identities.open(dead.peerId).catch(() => null)
    // If the disk cannot be opened, the voter stays absent.
    if (!storage) return 'done'
    // Other tabs watch the resident's life lock, since this tab may die too.
    await dead.locks.take(lifeLockName(dead.peerId, storage.incarnation))
    if (dead.hasPage) {
      this.#kept.set(dead.peerId, { resident: null, locks: dead.locks, pageBefore: dead.incarnation })
      await this.#startLater({ peerId: dead.peerId, storage, locks: dead.locks })
      return 'kept'
    }
    const resident = this.#start(dead.peerId, storage)
    if (!resident) return 'done'
    this.#kept.set(dead.peerId, { resident, locks: dead.locks, pageBefore: null })
    // A resident opens no session, so only this report ends the session of the earlier life and
    // frees its locks (L2).
    this.#tell(dead)
    return 'kept'
  }

  /** False if the identity's history has ended since an earlier listing (N2, N3). */
  async #isListed(peerId: PeerId): Promise<boolean> {
    if (this.#options.isCopy?.(peerId)) return false
    return (await this.#options.identities.list()).some((known) => known.peerId === peerId)
  }

  /** Returns null on a failure, which is thrown later, so that the other residents still start. */
  #start(peerId: PeerId, storage: Storage): Resident | null {
    try {
      return this.#options.start(peerId, storage)
    } catch (error) {
      storage.close()
      this.#unfit.add(peerId)
      this.#failures.push(error)
      return null
    }
  }

  /** True if this tab has no resident and tries to get none, so that a room with all its voters needs no `look`. */
  get isIdle(): boolean {
    return this.#kept.size === 0 && !this.#busy
  }

  /** Voters that the residents cannot reach. This tab's own log may not know of them. */
  get missing(): readonly PeerId[] {
    return [...this.#kept.values()].flatMap(({ resident }) =>
      resident?.isOver === false ? resident.unreachableVoters : [],
    )
  }

  /**
   * Releases residents that the room has removed, that have stopped, or whose identity a new tab
   * wants. A tab serves the room better, since its page can connect to other browsers.
   */
  review(): void {
    for (const [peerId, { resident, pageBefore }] of this.#kept) {
      void this.#yield(peerId, pageBefore).catch(() => {})
      if (!resident) continue
      if (resident.isOver) {
        this.release(peerId)
        continue
      }
      if (!resident.configuration || this.#isOfOtherHistory(resident)) continue
      const members = membersOf(resident.configuration)
      if (members.length > 0 && !members.includes(peerId)) this.release(peerId)
    }
  }

  /** Its log may have the last copy of a write, also if it is no member there. So it stays for the merge (N4). */
  #isOfOtherHistory({ lineage }: Resident): boolean {
    const own = this.#options.lineage?.()
    return !!own && !!lineage && (own.roomId !== lineage.roomId || own.forkId !== lineage.forkId)
  }

  async #yield(peerId: PeerId, pageBefore: Incarnation | null): Promise<void> {
    const { room, locks, clock } = this.#options
    const unwanted = await locks.hold(wantedLockName(room, peerId), { ifAvailable: true })
    if (unwanted) unwanted.release()
    else if (!pageBefore || !(await hasEarlierPage(locks, clock, peerId, pageBefore))) this.release(peerId)
  }

  /** Stops that resident and frees its identity, even if it is still a member. */
  release(peerId: PeerId): void {
    const kept = this.#kept.get(peerId)
    this.#kept.delete(peerId)
    if (!kept) return
    const unlock = () => kept.locks.release()
    if (kept.pageBefore) kept.resident?.kill()
    else kept.resident?.stop()
    // No tab may claim the identity before it is archived (N2, N3).
    if (kept.resident?.archiving) void kept.resident.archiving.finally(unlock).catch(() => {})
    else unlock()
  }

  close(): void {
    this.#closed = true
    for (const peerId of [...this.#kept.keys()]) this.release(peerId)
  }

  /** Skips `run` while another attempt is under way. */
  async #exclusively(run: () => Promise<void>): Promise<void> {
    if (this.#busy || this.#closed) return
    this.#busy = true
    try {
      await run()
    } finally {
      this.#busy = false
    }
  }

  async #withDead(
    voters: readonly PeerId[],
    identities: readonly { readonly peerId: PeerId }[],
    use: (dead: Dead) => Promise<'kept' | 'done'>,
  ): Promise<void> {
    const known = new Set(identities.map(({ peerId }) => peerId))
    for (const peerId of voters)
      if (known.has(peerId) && !this.#kept.has(peerId) && !this.#unfit.has(peerId)) await this.#ifDead(peerId, use)
    const [failure] = this.#failures.splice(0)
    if (failure !== undefined) throw failure
  }

  /**
   * Calls `use` if both locks of the peer's last life are free (L2). They stay held if it returns
   * `kept`.
   */
  async #ifDead(peerId: PeerId, use: (dead: Dead) => Promise<'kept' | 'done'>): Promise<void> {
    const { room, locks, identities, clock } = this.#options
    const held = new LockSet(locks)
    let outcome: 'kept' | 'done' = 'done'
    try {
      if (!(await held.takeIdentity(room, peerId))) return
      const incarnation = await identities.lastIncarnation(peerId)
      if (!incarnation || !(await held.take(lifeLockName(peerId, incarnation)))) return
      const hasPage = await hasEarlierPage(locks, clock, peerId, incarnation)
      if (!this.#closed) outcome = await use({ peerId, incarnation, hasPage, locks: held })
    } finally {
      if (outcome === 'done') held.release()
    }
  }
}
