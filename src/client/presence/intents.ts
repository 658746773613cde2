import type { LockRecord } from '../../contract/messages.js'
import { lockNameMax } from '../../machine/lock/command.js'
import { checkDuration, checkObject, checkText } from '../arguments.js'
import { endWithBlock } from '../disposal.js'
import { withLiveness } from '../liveness.js'
import { infoOf, type LockInfo } from '../locks/info.js'
import { type Observable, ObservableValue } from '../observable.js'
import type { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { type IntentInfo, PageIntents, type Plan, type Planned } from './page-intents.js'
import type { Identity } from './presence.js'

export type { IntentInfo } from './page-intents.js'

export interface IntentOptions {
  /**
   * The name of what is used, up to 1,024 code units. A lock of the same name that another page
   * holds counts as a conflict too.
   */
  resource: string
  /** What is done with it, for people to read, up to 256 code units. */
  action: string
  /** When it begins, ms from now. Default: 0. */
  in?: number
  /** How long it lasts at most, ms. Default: until it is withdrawn. */
  duration?: number
}

/**
 * An intent of this page. It ends when it is withdrawn, when its time is over, when `leave()` is
 * called on the room through which it was announced, and with the page.
 */
export interface Intent extends IntentInfo, Disposable {
  /** The linked peers that had the intent when `announce` resolved. */
  readonly acks: readonly string[]
  /**
   * The intents of other pages for the same resource at the same time, and the locks of that name
   * that other pages hold. Both pages see the same conflict. A conflict is only information; pages
   * that must exclude each other need a lock. Each lock has `isLive`, as in `locks.observe()`.
   */
  readonly conflicts: Observable<readonly (IntentInfo | LockInfo)[]>
  /**
   * Ends the intent for all pages. Does nothing if it has ended. `using` calls it at the end of the
   * block.
   */
  withdraw(): void
}

/**
 * What the pages of the room do or are about to do, this page included, in the order of their
 * begin. Works without a quorum.
 */
export interface Intents extends Observable<readonly IntentInfo[]> {
  /**
   * Announces an intent to all pages. Resolves when all linked peers have it, after 1 s at the
   * latest. If two linked pages announce a conflict at the same moment, at least one of them sees
   * it by then.
   *
   * Rejects with `TypeError`, with `RangeError` for wrong times, with `LimitExceededError` for long
   * texts or a 65th intent of the page, and with `RoomLeftError`.
   */
  announce(intent: IntentOptions): Promise<Intent>
}

const actionMax = 256
/** The longest delay that browser timers accept, ms. */
const timeMax = 2 ** 31 - 1

/** One object for each page, shared by its handles on the room. */
const pages = new WeakMap<RoomConnection, PageIntents>()

export class RoomIntents extends ObservableValue<readonly IntentInfo[]> implements Intents {
  readonly #scope: Scope
  readonly #page: PageIntents

  constructor(scope: Scope, identity: Identity) {
    const { connection } = scope
    const page = pages.get(connection) ?? new PageIntents(connection, identity)
    pages.set(connection, page)
    super(page.all)
    this.#scope = scope
    this.#page = page
    const show = () => this.set(page.all)
    const stop = [page.listen(show), identity.onpeerchange(show)]
    scope.whenLeft(() => {
      for (const end of stop) end()
      this.end()
    })
  }

  async announce(intent: IntentOptions): Promise<Intent> {
    const plan = checkIntent(intent)
    this.#scope.check()
    const own = new OwnIntent(this.#scope, this.#page, plan)
    own.acks = await this.#page.acknowledged()
    this.#scope.check()
    return own
  }
}

class OwnIntent implements Intent {
  readonly #page: PageIntents
  readonly #planned: Planned
  readonly #conflicts = new ObservableValue<readonly (IntentInfo | LockInfo)[]>([])
  readonly #stop: (() => void)[]
  #locks: readonly LockInfo[] = []
  acks: readonly string[] = []

  constructor(scope: Scope, page: PageIntents, plan: Plan) {
    this.#page = page
    this.#planned = page.add(plan)
    const hear = (holders: readonly LockRecord[], isLive?: boolean) => {
      this.#locks = holders
        .filter(({ handle }) => handle === null)
        .map((one) => withLiveness(infoOf(one), scope, isLive))
      this.#show()
    }
    this.#stop = [
      page.listen(() => this.#show()),
      scope.connection.watch({ type: 'lock', name: plan.resource, live: true }, (value) => {
        if (value.type === 'lock') hear(value.holders, value.isLive)
      }),
      scope.whenLeft(() => this.withdraw()),
    ]
    endWithBlock(this, 'dispose', () => this.withdraw())
    this.#show()
  }

  get [Symbol.toStringTag](): string {
    return 'Intent'
  }

  declare [Symbol.dispose]: () => void

  get peerId(): string {
    return this.#page.self
  }

  get resource(): string {
    return this.#planned.info.resource
  }

  get action(): string {
    return this.#planned.info.action
  }

  get from(): number {
    return this.#planned.info.from
  }

  get until(): number | null {
    return this.#planned.info.until
  }

  get conflicts(): Observable<readonly (IntentInfo | LockInfo)[]> {
    return this.#conflicts
  }

  withdraw(): void {
    this.#page.withdraw(this.#planned)
  }

  #show(): void {
    const isOpen = this.#page.isOpen(this.#planned)
    const conflicts = isOpen ? [...this.#page.conflictsOf(this.#planned), ...this.#locks] : []
    const { current } = this.#conflicts
    if (conflicts.length !== current.length || conflicts.some((one, i) => one !== current[i]))
      this.#conflicts.set(conflicts)
    if (isOpen) return
    this.#conflicts.end()
    for (const stop of this.#stop) stop()
  }
}

function checkIntent(intent: unknown): Plan {
  const given = checkObject(intent, 'intent')
  return {
    resource: checkText(given['resource'], 'intent.resource', 'intentResource', lockNameMax),
    action: checkText(given['action'], 'intent.action', 'intentAction', actionMax),
    in: checkDuration(given['in'], 'intent.in', 0, timeMax) ?? 0,
    duration: checkDuration(given['duration'], 'intent.duration', 0, timeMax) ?? null,
  }
}
