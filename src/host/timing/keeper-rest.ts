/**
 * How much further a leading keeper rests than a browser does, since its server pays for hundreds of rooms (M6). A host
 * gets this as an option, so a browser does not download the code.
 */
import { nextDeadline } from '../../machine/deadlines.js'
import { isUsed } from '../../machine/registry.js'
import type { FallbackNetwork } from '../../network/carried.js'
import { membersOf } from '../../raft/configuration.js'
import type { HostContext } from '../context.js'

/** The only voter rests this long after a call, ms: a round trip of a slow line, in which the next call may come. */
const restsAfter = 300
/** The time between its heartbeats, ms. With a timer's slack that stays below the 3.5 s after which a link is silent. */
const slowBeat = 2_500
/** A keeper sleeps only this long after its last company, ms. By then the presence and channels of that peer have ended. */
const aloneAfter = 30_000
/** The sleep of a keeper that is alone, ms. Each input ends it, so it only bounds the time to notice a failed disk. */
const sleepsFor = 60_000

export class KeeperRest {
  readonly #context: HostContext
  readonly #fallback: FallbackNetwork | undefined
  /** `#isUnused` at that index of the machine. Each turn asks several times. */
  #use = { index: -1, isUnused: false }
  #hadCompanyAt = Number.NEGATIVE_INFINITY

  /** `wake` ends the room's rest. Housekeeping opens the link to a visitor, which must not wait for a slow one. */
  constructor(context: HostContext, fallback: FallbackNetwork | undefined, wake: () => void) {
    this.#context = context
    this.#fallback = fallback
    if (fallback) fallback.onwanted = wake
  }

  /** The least time between the heartbeats of the idle room, ms, if no election depends on them (M9). */
  get beat(): number | undefined {
    return this.#context.onlyKeepers?.isOnlyVoter ? slowBeat : undefined
  }

  /** The time from the last call to the rest, ms, if it is shorter than in other rooms. */
  get after(): number | undefined {
    const { raft, peers } = this.#context
    // A visitor's link is opened by housekeeping.
    if (this.#fallback?.wanted.some((peerId) => !peers.peer(peerId))) return undefined
    // Pages notice a silent member only while the room is awake.
    return this.beat && raft.configuration.learners.every((peerId) => peers.isReachable(peerId))
      ? restsAfter
      : undefined
  }

  /** The time between two housekeepings of the idle room, ms, if it is longer than in other rooms. */
  get housekeepingEvery(): number | undefined {
    return this.#isUnused ? this.beat : undefined
  }

  /** Call this at the end of each turn. Returns for how long the host needs no turn, ms, or 0. */
  sleep(): number {
    const { raft, peers, machine, now, isCalm } = this.#context
    // While the log is applied after a start, the machine has sessions of the past.
    const isOnlyMember = membersOf(raft.configuration).length <= 1 && (!isCalm || machine.sessions.size <= 1)
    if (!isOnlyMember || this.#fallback?.wanted.length || peers.all().length + peers.strangers().length > 0)
      this.#hadCompanyAt = now.monotonic
    return isCalm && now.monotonic - this.#hadCompanyAt >= aloneAfter && this.#isUnused ? sleepsFor : 0
  }

  /** True if nothing is held, waited for or due. */
  get #isUnused(): boolean {
    const { machine } = this.#context
    const index = machine.appliedIndex
    if (index !== this.#use.index) this.#use = { index, isUnused: !isUsed(machine) && nextDeadline(machine) === null }
    return this.#use.isUnused
  }
}
