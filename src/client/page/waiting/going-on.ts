/** Drives the tables of `rules.ts`: gathers the facts of a wait, names the rule that fires, and asks for its fork. */

import type { Waiting } from '../../waiting.js'
import type { PagePeer } from '../peer.js'
import { type Rule, retryTime, type Wait, type WaitFacts, waitRules } from './rules.js'
import { knowsKeeper, type Surroundings } from './waiting.js'

/** `onWaiting` says `loading` for this long after signaling's answer at most, ms. A saved state is forked after 10 s. */
const doneWithin = 12_000

/** How a page begins its visits: as `GoingOn` does, or with a mailbox. Its peer chooses once. */
export interface VisitStart {
  /** True if the page's browser has the room, or a merge's saved state. */
  hasRoom: boolean
  /** A visit begins. It is open for a fork as long as the connection keeps the page's calls. */
  begin(hasSlept?: boolean): void
  /** A server or a transport may have answered just now. */
  answered(): void
  /** Takes the reason of a wait, and goes on if that is due. Returns the reason to tell. */
  review(why: Waiting, surroundings: Surroundings, wait: Wait): Waiting
}

export class GoingOn implements VisitStart {
  hasRoom = false
  /** Set with the option `debug`. */
  declare log?: (rule: string) => void
  readonly #peer: PagePeer
  readonly #surroundings: () => Surroundings
  /** Since when signaling answers, ms of monotonic time. */
  #answeredAt: number | null = null
  /** Whether the present worker looks for the others. Null before its first status. */
  #isLooking: boolean | null = null

  /**
   * `woke` is given with `partition: 'reopen'`, and called when a visit has to begin. The server's list is from before
   * the sleep then, and only a new socket brings a new one.
   */
  constructor(peer: PagePeer, surroundings: () => Surroundings, woke?: () => void) {
    this.#peer = peer
    this.#surroundings = surroundings
    if (woke)
      peer.connection.listen({
        status: ({ phase, isLooking = false }) => {
          const before = this.#isLooking
          this.hasRoom ||= phase === 'ready'
          if (before === null) this.answered()
          else if (isLooking && !before) woke()
          this.#isLooking = isLooking
        },
      })
  }

  /** The step of the first rule that applies. */
  decide<Facts, Step>(rules: readonly Rule<Facts, Step>[], facts: Facts): Step | 'wait' {
    const rule = rules.find(({ when }) => when(facts))
    if (!rule || rule.step === 'wait') return 'wait'
    this.log?.(`${rule.name}: ${rule.step}`)
    return rule.step
  }

  begin(): void {
    this.#peer.connection.keepCalls()
    this.#answeredAt = this.#isLooking = null
  }

  answered(): void {
    const { answer, shown } = this.#noteAnswer(this.#surroundings())
    if (answer) this.#peer.connection.notify({ type: 'shown', peerIds: answer === 'server' ? shown : null })
  }

  review(why: Waiting, surroundings: Surroundings, wait: Wait): Waiting {
    const peer = this.#peer
    const { connection, partition, isIdle, joining } = peer
    const { continueAfter } = joining
    if (!this.#noteAnswer(surroundings).answer) this.#answeredAt = null
    const mayReopen = connection.keepsCalls && this.hasRoom && !knowsKeeper(surroundings)
    const facts: WaitFacts = {
      ...wait,
      now: this.#now,
      reason: why.reason,
      answeredAt: mayReopen ? this.#answeredAt : null,
      continues:
        partition === 'continue' && !isIdle && (connection.isWaiting || (!!continueAfter && connection.isVisible)),
      lease: peer.settings.timing.lease,
      continueAfter,
    }
    const step = this.decide(waitRules, facts)
    if (step !== 'wait') {
      const ended = (refusal?: unknown): void => {
        wait.retryAt = retryTime(facts, this.#now, !!refusal)
      }
      wait.retryAt = retryTime(facts)
      peer.recover(step === 'fork' ? 'never' : 'at-once').then(ended, ended)
    }
    const isSoon = facts.answeredAt !== null && facts.now <= facts.answeredAt + doneWithin
    return isSoon && why.reason !== 'unreachable' && why.reason !== 'loading' ? { reason: 'loading', missing: [] } : why
  }

  #noteAnswer(surroundings: Surroundings): Surroundings {
    if (surroundings.answer) this.#peer.connection.calls.dueSince = this.#answeredAt ??= this.#now
    return surroundings
  }

  get #now(): number {
    return this.#peer.connection.clock.now().monotonic
  }
}
