/**
 * The page's requests that may have to wait: the command that stands for each, and what the page
 * has been told about it.
 */

import type { Call, LockHandle, LockLoss, Notice, Reply } from '../../contract/messages.js'
import type { Ballots } from '../../machine/ballot/state.js'
import type { Command, SessionId } from '../../machine/command.js'
import type { Kind, SessionClaim } from '../../machine/define.js'
import type { MachineEvent, Outcome, Recall } from '../../machine/outcome.js'
import { claimsOf, traitsOf } from '../../machine/registry.js'
import type { Failure } from '../../shared/failure.js'
import type { HostContext } from '../context.js'
import { Arrival } from './arrival.js'
import { type OwnSession, type SubmitOptions, unknownOutcome } from './session.js'
import type { Views } from './watches.js'

type Asked = Extract<Notice, { type: 'request' }>

interface Request {
  readonly handle: LockHandle
  /** A proposal becomes `ballot.follow` once its ballot is open, so that no later session proposes again (S25). */
  command: Command
  readonly kind: Kind
  /** The hold to which the command refers, for commands of the kind `about`. */
  readonly of: LockHandle | null
  /** The number of its command in the current session, or null before it has one. */
  number: number | null
  /** The names that it asked for, less those that were released or lost one by one. */
  readonly names: Set<string>
  /** `parked`: an arrival waits for the next session, whose log shows whether its phase is still open. */
  state: 'asked' | 'parked' | 'queued' | 'held'
  /** Set for a wait at a barrier that has a value or counts users (S12). */
  readonly arrival: Arrival | null
  readonly settle: (result: Outcome | Failure | null) => void
}

export class PageRequests {
  readonly #context: HostContext
  readonly #session: OwnSession
  readonly #takeViews: () => Views | null
  readonly #requests = new Map<LockHandle, Request>()
  readonly #byNumber = new Map<number, Request>()
  /** The votes that wait in the page's line. `session`: that of the call, if the vote was free to count for any phase. */
  readonly #early = new Map<LockHandle, { readonly request: Request; readonly session?: SessionId | null }>()
  /** The number of `lost` events so far. */
  #losses = 0
  /** A page that has heard fewer `lost` events than this still relies on a hold that has expired. */
  lossesToHear = 0

  /** `takeViews` gives the views that the page shows before it hears that a request has succeeded. */
  constructor(context: HostContext, session: OwnSession, takeViews: () => Views | null = () => null) {
    this.#takeViews = takeViews
    this.#context = context
    this.#session = session
  }

  /** `isShown`: the page has a view of the barrier at which the command waits. */
  ask(asked: Asked, isShown = false): void {
    const { handle } = asked
    const early = this.#early.get(handle)
    if (!early) {
      this.#begin(asked, null, isShown)
      return
    }
    this.#early.delete(handle)
    this.#requests.set(handle, early.request)
    this.#submit(early.request, early.session !== null && early.session !== this.#session.id)
  }

  /**
   * Ignores a command about a hold that has ended. The page knows of the end, or hears of it next.
   */
  askAbout({ handle, of, command }: Extract<Notice, { type: 'about' }>): void {
    const hold = this.#requests.get(of)
    if (hold?.state !== 'held' || hold.number === null) return
    // A downgrade cancels a waiting upgrade, which must not be sent again.
    const upgrade = command.type === 'lock.downgrade' && this.#upgradeOf(hold.number, command.name)
    if (upgrade) this.#forget(upgrade)
    this.#begin({ type: 'request', handle, command: { ...command, request: hold.number } as Command }, of)
  }

  /** Changes the command itself, because the session repeats that object too. */
  amend({ handle, changes }: Extract<Notice, { type: 'amend' }>): void {
    const request = this.#requests.get(handle)
    if (request) Object.assign(request.command, changes)
  }

  /**
   * Releases what the request holds, or cancels the request if it still waits, whichever is true
   * when the entry is applied (S9). `name` releases only that one of several names.
   */
  release({ handle, name }: Extract<Call, { type: 'release' }>, reply: (reply: Reply<null>) => void): void {
    const request = this.#requests.get(handle)
    this.#early.delete(handle)
    const done = () => reply({ ok: true, value: null })
    if (!request || (name !== undefined && !request.names.delete(name))) {
      done()
      return
    }
    const isPart = name !== undefined && request.names.size > 0
    if (!isPart) this.#forget(request)
    const { command, number } = request
    if (number === null) {
      this.#session.withdraw(request.settle)
      done()
      return
    }
    const primitive = command.type.slice(0, command.type.indexOf('.'))
    const release = { type: `${primitive}.release`, request: number, ...(isPart && { name }) } as Command
    this.#session.submit(release, { exempt: true, settle: done })
  }

  /** The page's handle of the request whose command has that number. */
  handleOf(number: number): LockHandle | null {
    return this.#byNumber.get(number)?.handle ?? null
  }

  /** True if the page has a hold that keeps other pages out. */
  get isExcluding(): boolean {
    for (const request of this.#requests.values()) if (excludes(request)) return true
    return false
  }

  shortestLease(): number | null {
    const leases = [...this.#requests.values()].flatMap(({ command }) => ('lease' in command ? [command.lease] : []))
    return leases.length > 0 ? Math.min(...leases) : null
  }

  happened(events: readonly MachineEvent[]): void {
    for (const event of events) {
      // A vote that waits for the next phase learns the seed before it.
      if (event.type === 'changed' && event.primitive === 'barrier')
        for (const { arrival, number } of this.#byNumber.values()) arrival?.queued(number)
      if (!('request' in event) || event.session !== this.#session.id) continue
      const upgrade = event.type === 'answered' ? event.upgrade : undefined
      const request =
        upgrade === undefined ? this.#byNumber.get(event.request) : this.#upgradeOf(event.request, upgrade)
      if (!request && event.type === 'lost') this.#partyLost(event)
      if (!request) continue
      if (event.type === 'lock.revoked') this.#recall(request, event)
      else if (event.type === 'answered' && request.state === 'queued') this.#answer(request, event.outcome)
      // A request that waits is sent again after the end of its session (`sessionEnded`). If the
      // session lives on, the page has to ask again: it was silent, and does so once it runs.
      else if (event.type === 'lost' && (request.state === 'held' || isDropped(request, event)))
        this.#lose(request, event.reason, event.name)
    }
  }

  /**
   * All holds have ended with the session. Waiting requests are sent again, and go to the end of
   * the queue. `isSeen`: this host has applied the log up to that end, so it has missed no answer.
   */
  sessionEnded(isSeen: boolean): void {
    this.#byNumber.clear()
    for (const request of this.#remaining()) {
      const isUnsent = request.number === null
      request.number = null
      if (request.state === 'held') this.#lose(request, 'expired')
      else if (request.state === 'queued' || request.arrival) this.#askAgain(request, isSeen || isUnsent)
    }
  }

  sessionOpened(): void {
    for (const request of this.#remaining()) if (request.state === 'parked') this.#askAgain(request, true)
  }

  /** The party of an arrival ends before its session if the page has taken a longer lease since. */
  #partyLost({ session, request: party }: Extract<MachineEvent, { type: 'lost' }>): void {
    if (!this.#context.machine.sessions.has(session)) return
    for (const request of this.#remaining())
      if (request.state === 'queued' && request.arrival?.party === party) this.#askAgain(request, true)
  }

  /** Compares the requests with a snapshot, and tells the page the difference (S10). */
  reconcile(): void {
    const session = this.#session.id
    if (session === null) return
    const claims = new Map(claimsOf(this.#context.machine, session).map((claim) => [claim.request, claim]))
    for (const request of this.#remaining()) {
      if (request.number === null || request.state === 'asked') continue
      const claim = claims.get(request.number)
      if (!claim && request.state === 'held') this.#lose(request, 'expired')
      else if (!claim) this.#askAgain(request, false)
      else if (claim.answer) this.#compare(request, claim, claim.answer)
    }
  }

  /** Tells the page what the request holds now, compared with what it knows. */
  #compare(request: Request, { names, recalls = [] }: SessionClaim, answer: Outcome): void {
    for (const recall of recalls) this.#recall(request, recall)
    if (request.state === 'queued') this.#answer(request, answer)
    for (const name of names ? [...request.names] : []) if (!names?.includes(name)) this.#lose(request, 'expired', name)
  }

  /**
   * Skips requests that were removed during the iteration: the end of a hold removes the requests
   * about it.
   */
  *#remaining(): Iterable<Request> {
    for (const request of [...this.#requests.values()]) if (this.#isPresent(request)) yield request
  }

  #isPresent(request: Request): boolean {
    return this.#requests.get(request.handle) === request
  }

  #begin({ handle, command, isEarly, round }: Asked, of: LockHandle | null, isShown = false): void {
    const hasPhase = command.type === 'barrier.wait' && (command.value || command.count)
    const request: Request = {
      ...{ handle, command, kind: traitsOf(command).kind, of, number: null, state: 'asked' },
      names: new Set('names' in command ? command.names : 'name' in command ? [command.name] : []),
      arrival: hasPhase ? new Arrival(this.#context, this.#session, command, handle, round) : null,
      settle: (result) => this.#settled(request, result),
    }
    const session = this.#session.id
    const isTied = round !== undefined || (session === null ? isShown : request.arrival?.isExpected(this.#byNumber))
    if (session !== null || isShown) request.arrival?.note()
    if (isEarly) {
      this.#early.set(handle, isTied ? { request } : { request, session })
      return
    }
    this.#requests.set(handle, request)
    this.#submit(request, isTied)
  }

  /** `isTied`: an arrival may count only for its own phase. */
  #submit(request: Request, isTied = false): void {
    const { arrival } = request
    const options: SubmitOptions = {
      // The machine limits how many requests wait, and answers for itself.
      exempt: true,
      numbered: (number) => {
        request.number = number
        arrival?.note()
        if (this.#isPresent(request)) this.#byNumber.set(number, request)
      },
      // `sessionEnded` sends an arrival again.
      wanted: () => this.#isPresent(request) && !arrival,
      settle: request.settle,
    }
    if (!arrival || !isTied) this.#session.submit(request.command, options)
    else if (this.#session.id === null) request.state = 'parked'
    else arrival.submit(options)
  }

  /**
   * Sends a waiting request again. A verdict that this host may have missed is not repeated: an
   * arrival would count for the next phase of the barrier, for which the page has done nothing yet.
   * A user's vote is tied to its round instead.
   */
  #askAgain(request: Request, isSeen: boolean): void {
    const isRepeatable = request.arrival?.isVote || request.command.type === 'ballot.follow'
    if (request.kind === 'verdict' && !isSeen && !isRepeatable) {
      const failure = unknownOutcome(this.#session.id, 'this page missed some changes of the room')
      this.#answer(request, { type: 'failed', failure })
      return
    }
    request.state = 'asked'
    // The old number belongs to the old command. Without a number, a release cancels the request
    // before it is sent.
    if (request.number !== null) this.#byNumber.delete(request.number)
    request.number = null
    if (request.arrival) this.#session.withdraw(request.settle)
    request.arrival?.leave()
    this.#submit(request, true)
  }

  /**
   * Handles the answer to the command, or the failure to get one. Null: the hold that it was about
   * has ended, or the page has cancelled it.
   */
  #settled(request: Request, result: Outcome | Failure | null): void {
    if (!result || !this.#isPresent(request)) return
    if (!('type' in result)) this.#answer(request, { type: 'failed', failure: result })
    else if (!result.type.endsWith('.queued')) this.#answer(request, result)
    else {
      request.state = 'queued'
      request.arrival?.queued(request.number)
      if (request.command.type === 'ballot.propose') this.#followBallot(request)
      const { handle, command } = request
      this.#context.emit({
        type: 'queued',
        handle,
        ...(command.type === 'ballot.follow' && { ballot: command.ballot }),
      })
    }
  }

  #followBallot(request: Request): void {
    const { open } = this.#context.machine.parts.get('ballot') as Ballots
    const own = [...open.values()].find((one) => one.session === this.#session.id && one.request === request.number)
    if (own?.proposer) request.command = { type: 'ballot.follow', ballot: own.id }
  }

  #answer(request: Request, answer: Outcome): void {
    const outcome = request.arrival?.answerFor(answer) ?? answer
    const views = outcome.type === 'failed' ? null : this.#takeViews()
    const isHeld = request.kind === 'hold' && outcome.type !== 'failed' && !outcome.type.endsWith('.unavailable')
    if (isHeld) request.state = 'held'
    else this.#forget(request)
    this.#context.emit({
      type: 'answered',
      handle: request.handle,
      outcome,
      isHeld,
      ...views,
    })
  }

  /** With `name` only that name is lost, and the request goes on if it has others. */
  #lose(request: Request, reason: LockLoss, name?: string): void {
    if (name !== undefined && !request.names.delete(name)) return
    const isPart = name !== undefined && request.names.size > 0
    if (!isPart) this.#forget(request)
    this.#losses += 1
    if (reason === 'expired' && excludes(request)) this.lossesToHear = this.#losses
    this.#context.emit({ type: 'lost', handle: request.handle, reason, ...(isPart && { name }) })
  }

  #recall({ handle }: Request, { name, endsAt, grace }: Recall): void {
    this.#context.emit({ type: 'lock.revoked', handle, name, endsAt, grace })
  }

  /** The waiting upgrade of that name, for the hold with that number. */
  #upgradeOf(number: number, name: string): Request | undefined {
    return [...this.#requests.values()].find(
      ({ command }) => command.type === 'lock.upgrade' && command.request === number && command.name === name,
    )
  }

  #forget({ handle, number, arrival }: Request): void {
    this.#requests.delete(handle)
    arrival?.leave()
    if (number !== null) this.#byNumber.delete(number)
    for (const about of this.#requests.values()) if (about.of === handle) this.#forget(about)
  }
}

/** True for a held lock, permits, a leadership or a task. The turns of `store.update` do not count. */
function excludes({ state, command }: Request): boolean {
  const isTurn = 'names' in command && command.names[0]?.startsWith('comity:update:')
  return state === 'held' && /^(lock|semaphore|election|queue)\./.test(command.type) && !isTurn
}

function isDropped({ state }: Request, { reason }: Extract<MachineEvent, { type: 'lost' }>): boolean {
  return state === 'queued' && reason === 'revoked'
}
