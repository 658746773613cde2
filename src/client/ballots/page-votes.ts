/// <reference lib="esnext.disposable" preserve="true" />
/** The votes of one page, for all of its handles on a room. */
import type { BallotRecord, VoterRecord } from '../../machine/ballot/view.js'
import { decodeValue } from '../../shared/value.js'
import { endWithBlock } from '../disposal.js'
import { OutcomeUnknownError, RoomLeftError, StorageError } from '../errors.js'
import { answerOf, Request } from '../holds/request.js'
import { report } from '../observable.js'
import type { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { checkVote, type Identity, type Proposal, type Verdict, verdictOf } from './verdict.js'

type Evaluate = (proposal: Proposal<unknown>) => unknown

/** One object for each page. */
const pages = new WeakMap<RoomConnection, PageVotes>()

export class PageVotes {
  readonly #responders = new Set<Responding>()
  readonly #identity: Identity
  #open: VoterRecord = []
  /** The open ballots that this page was asked about, each with a function that reports its end. */
  readonly #asked = new Map<number, () => void>()

  static of(connection: RoomConnection, identity: Identity): PageVotes {
    const votes = pages.get(connection) ?? new PageVotes(connection, identity)
    pages.set(connection, votes)
    return votes
  }

  private constructor(connection: RoomConnection, identity: Identity) {
    this.#identity = identity
    // Each host of this page may have another peer id, so the name is made anew for each.
    const mine = () => ({ type: 'part', primitive: 'ballot', name: `voter ${identity.peerId}` }) as const
    connection.watches.open(mine, (told) => {
      if (told.type === 'part' && told.view) this.#hear(told.view as VoterRecord)
    })
    connection.listen({ ended: () => this.#hear([]) })
  }

  /** Also asks about ballots that are open already, in which this peer voted before a reload. */
  add(responder: Responding): void {
    this.#responders.add(responder)
    this.#hear(this.#open)
  }

  delete(responder: Responding): void {
    this.#responders.delete(responder)
  }

  #hear(open: VoterRecord): void {
    this.#open = open
    for (const [id, end] of [...this.#asked]) {
      if (open.some(({ ballot }) => ballot === id)) continue
      this.#asked.delete(id)
      end()
    }
    for (const { ballot, key } of open) {
      const responder = this.#asked.has(ballot) ? undefined : this.#responderTo(key)
      if (responder) this.#ask(responder, ballot, key).catch((error) => reportUnlessEnded(responder.scope, error))
    }
  }

  #responderTo(key: string): Responding | undefined {
    const fitting = [...this.#responders].filter(({ prefix, scope }) => key.startsWith(prefix) && !scope.isLeft)
    return fitting.sort((a, b) => b.prefix.length - a.prefix.length)[0]
  }

  async #ask({ scope, evaluate }: Responding, ballot: number, key: string): Promise<void> {
    let hasVoted = false
    const ended = new Promise<void>((resolve) => {
      const stop = scope.whenLeft(() => {
        resolve()
        if (!hasVoted) this.#leave(scope, ballot, key)
      })
      this.#asked.set(ballot, () => {
        stop()
        resolve()
      })
    })
    const view = `ballot ${ballot}`
    const { proposal } = (await scope.view<BallotRecord | null>('ballot', view, 'local', 'wait')) ?? {}
    if (!proposal) return
    let verdict: Promise<Verdict> | null = null
    const read = () => readVerdict(scope, view, this.#identity)
    const vote = await voteOf(evaluate, {
      key,
      value: decodeValue(proposal.value),
      proposer: proposal.proposer,
      user: proposal.user,
      // Read only if the page asks for it.
      get verdict() {
        verdict ??= ended.then(read)
        return verdict
      },
    })
    if (scope.isLeft) return
    while (this.#asked.has(ballot)) {
      try {
        await answerOf(scope, { command: { type: 'ballot.vote', ballot, ...vote }, bounds: {} })
        hasVoted = true
        return
      } catch (error) {
        // The first vote of a peer counts, so it can be sent again.
        if (!(error instanceof OutcomeUnknownError)) throw error
      }
    }
  }

  /** The handle that was asked has left. Another handle of this page is asked, or the ballot stops waiting for it (S25). */
  #leave(scope: Scope, ballot: number, key: string): void {
    this.#asked.delete(ballot)
    if (this.#responderTo(key)) this.#hear(this.#open)
    // If this is refused or lost, the end of the session has the same effect after a lease.
    else scope.lasting.write({ type: 'ballot.leave', ballot }, 'reject').catch(() => {})
  }
}

async function voteOf(evaluate: Evaluate, proposal: Proposal<unknown>): Promise<ReturnType<typeof checkVote>> {
  try {
    return checkVote(await evaluate(proposal))
  } catch (error) {
    report(error)
    return { vote: 'abstain', confidence: null, rationale: null }
  }
}

async function readVerdict(scope: Scope, view: string, identity: Identity): Promise<Verdict> {
  const record = await scope.view<BallotRecord | null>('ballot', view, 'linearizable', 'wait')
  if (record?.verdict) return verdictOf(record.verdict, identity)
  throw new OutcomeUnknownError('the room has forgotten the verdict of this ballot: read the key')
}

/**
 * Reports an error that no call can reject with. The room reports its own end. A host whose storage
 * has failed refuses the open requests just before that.
 */
function reportUnlessEnded({ connection }: Scope, error: unknown): void {
  if (!(connection.ended || error instanceof RoomLeftError || error instanceof StorageError)) report(error)
}

/** The offer of a page to vote on the keys with a prefix. Each session of the page repeats it. */
export class Responding implements AsyncDisposable {
  readonly scope: Scope
  readonly prefix: string
  readonly evaluate: Evaluate
  /** Resolves when the room counts this page as a voter. */
  readonly ready: Promise<void>
  readonly #votes: PageVotes
  #request: Request<'ballot.respond'> | null = null
  #isReady = false

  constructor(scope: Scope, votes: PageVotes, prefix: string, evaluate: Evaluate) {
    this.scope = scope
    this.prefix = prefix
    this.evaluate = evaluate
    this.#votes = votes
    this.ready = new Promise((resolve, reject) => this.#offer(resolve, reject))
    votes.add(this)
    endWithBlock(this, 'asyncDispose', () => this.release())
  }

  declare [Symbol.asyncDispose]: () => Promise<void>

  get [Symbol.toStringTag](): string {
    return 'Responder'
  }

  async release(): Promise<void> {
    this.#votes.delete(this)
    await this.#request?.release()
  }

  #offer(queued: () => void, reject: (error: unknown) => void): void {
    const command = { type: 'ballot.respond', prefix: this.prefix } as const
    this.#request = new Request(
      this.scope,
      { command, bounds: this.#isReady ? {} : this.scope.boundsOf({}) },
      {
        queued: () => {
          // Only `respond()` rejects without a quorum. A voter stays one.
          this.#request?.unbind()
          this.#isReady = true
          queued()
        },
        answered: () => {},
        failed: (error) => {
          // The host was replaced. The next one gets a new offer.
          if (error instanceof OutcomeUnknownError) {
            this.#offer(queued, reject)
            return
          }
          this.#votes.delete(this)
          reject(error)
          if (this.#isReady) reportUnlessEnded(this.scope, error)
        },
      },
    )
  }
}
