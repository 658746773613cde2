/** Which account a page with `login: true` has, and whether that account is still logged in at this browser (W9). */
import { unlessAborted } from '../../client/aborted.js'
import { ObservableValue } from '../../client/observable.js'
import type { JoinOptions } from '../../client/options.js'
import { MailboxError } from '../../mailbox/index.js'
import type { Account } from '../../mailbox/storage/account.js'
import { type Confirmation, type DraftState, prefixOfAccount } from '../drafts.js'
import { type LoginPage, type LoginRequest, pageOf } from './login-page.js'
import { isSamePerson, type Row } from './row.js'

/** How long a page waits for the server's answer, ms. The server gives `identify` 5 s, so a slow backend is heard. */
const answerWithin = 6_000
/** The first and the longest pause between two questions of a page without a login, ms. A login's own form is quick. */
const [pauseMin, pauseMax] = [500, 5_000]

/** Why a page has no account yet. Each is also the key of its text in `Words`. */
export type WaitCause = 'notLoggedIn' | 'offline' | 'noServer'

/** What the browser has now: the page's own account, no login, or another account. */
export type Standing = 'own' | 'none' | 'other'

type OnWait = (cause: WaitCause | null, refusal?: string) => void

export class PageLogin {
  readonly name: string
  /** The page's account, which never changes. It rejects if the server has no logins, or if the visit ends first. */
  readonly known: Promise<Account>
  readonly standing: ObservableValue<Standing> = new ObservableValue<Standing>('own')
  readonly state: ObservableValue<DraftState> = new ObservableValue<DraftState>('present')
  readonly #request: LoginRequest
  readonly #page: LoginPage
  /** The page asks for an ended login until all of these have aborted. */
  readonly #signals: AbortSignal[]
  readonly #first: Promise<unknown>
  #account: Account | undefined
  /** The row as this page last saw it. */
  #row: Row | undefined
  #asking: Promise<Error | undefined> | undefined
  /** Grows with each question and each piece of news, so that a late answer is not taken for the newest. */
  #order = 0
  /** True from `forgetRoom` until the page knows of a new login. The app ends the old session only after that call. */
  #isLeaving = false
  #hasSession = false
  #isWatching = false
  /** Ends the present pause. */
  #wake: (() => void) | undefined

  /** `onWait` gets null when the wait is over. `signal` aborts when the visit ends. */
  constructor(request: LoginRequest, onWait: OnWait, signal: AbortSignal, page: LoginPage = pageOf(request)) {
    this.name = request.name
    this.#request = request
    this.#page = page
    this.#signals = [signal]
    this.#first = this.check()
    this.known = unlessAborted(this.#find(onWait, signal), signal)
    // These outlast the visit, since a form stores its draft also without the room. A frozen page misses `storage`.
    page.followRow(() => this.#lookAtRow())
    page.events.addEventListener?.('pageshow', () => this.#lookAtRow())
    page.events.addEventListener?.('focus', () => {
      this.#lookAtRow()
      // Another tab may have logged in as another account, on a page without a room.
      if (this.#account && this.#isWanted) void this.check()
    })
  }

  /** The prefix of the account's drafts, once `known` has resolved. */
  get prefix(): string {
    return prefixOfAccount(this.name, this.#account as Account)
  }

  /** The options of `join` for the account's room. */
  async options(): Promise<Required<Pick<JoinOptions, 'secret' | 'token' | 'admission'>> & { user: string }> {
    const { secret, user, stamp } = await this.known
    const token = async (): Promise<string> => stamp + ((await this.#request.token?.()) ?? '')
    return { secret, user, token, admission: 'server' }
  }

  /** The account that a logout is for: the page's, or else the browser's last. It waits only for the first question. */
  async lastAccount(): Promise<Account | undefined> {
    await this.#first
    return this.#account ?? this.#page.readRow()
  }

  /** The page looks out for its account also after the visit, until `signal` aborts. */
  follow(signal: AbortSignal): void {
    this.#signals.push(signal)
    void this.#watch()
  }

  /** Asks the server. Resolves with the error if that fails or is slow, and then nothing changes. */
  check(): Promise<Error | undefined> {
    if (this.#asking) return this.#asking
    const asking = new Promise<Error | undefined>((resolve) => {
      const late = new MailboxError('unreachable', 'the server does not tell the login in time')
      const timer = this.#page.clock.after(answerWithin, () => resolve(late))
      void this.#ask()
        .then(() => resolve(undefined), resolve)
        .finally(() => timer.cancel())
    }).finally(() => {
      if (this.#asking === asking) this.#asking = undefined
    })
    this.#asking = asking
    return asking
  }

  async confirm(): Promise<Confirmation> {
    const error = await this.check()
    if (this.state.current !== 'present') return 'no'
    if (!error) return 'yes'
    return error instanceof MailboxError && error.refusal === 'unavailable' ? 'faulty' : 'silent'
  }

  /** The app goes on to work for the account, so a session that the server knows now is meant. */
  resume(): void {
    this.#isLeaving = false
    if (this.state.current !== 'present') void this.check()
  }

  /** The server has refused the page. Its next answer tells why. */
  refused(): void {
    if (this.standing.current === 'own') this.#stand('none')
  }

  /** A logout deletes the account's drafts now. */
  forgotten(): void {
    this.#dropQuestion()
    this.#isLeaving = true
    this.state.set('forgotten')
    this.#stand('none')
  }

  get #isWanted(): boolean {
    return this.#signals.some(({ aborted }) => !aborted)
  }

  async #find(onWait: OnWait, signal: AbortSignal): Promise<Account> {
    let told: WaitCause | undefined
    for (let pause = pauseMin; ; pause = Math.min(pauseMax, 2 * pause)) {
      const error = await this.check()
      const row = this.#page.readRow()
      if (error && row && !row.isEnded) this.#account ??= this.#row = row
      if (this.#account) break
      if (error instanceof MailboxError && (error.reason === 'denied' || error.reason === 'no-mailbox')) throw error
      const cause = !error ? 'notLoggedIn' : globalThis.navigator?.onLine === false ? 'offline' : 'noServer'
      if (cause !== told && cause === 'noServer') console.warn(error)
      if (cause !== told) onWait(cause, error instanceof MailboxError ? error.refusal : undefined)
      told = cause
      await this.#pause(pause, signal)
      signal.throwIfAborted()
    }
    if (told) onWait(null)
    return this.#account
  }

  async #ask(): Promise<void> {
    const order = ++this.#order
    const account = await this.#page.ask()
    if (order !== this.#order && (this.#account || this.#isLeaving)) return
    this.#hasSession = Boolean(account)
    if (this.#isLeaving && account && (!this.#account || isSamePerson(this.#account, account))) return
    this.#isLeaving = false
    const before = this.#page.readRow()
    const row = account ?? (before && { ...before, isEnded: true })
    this.#row = row
    this.#account ??= account ?? undefined
    if (this.#account) this.#stand(!account ? 'none' : isSamePerson(this.#account, account) ? 'own' : 'other')
    if (row) this.#page.writeRow(row)
  }

  /** A question that is under way may have the earlier cookie. */
  #dropQuestion(): void {
    this.#order += 1
    this.#asking = undefined
  }

  /** Another tab may have logged out, or have heard of another login. */
  #lookAtRow(): void {
    const [before, row] = [this.#row, this.#page.readRow()]
    if (!this.#account) return void this.#wake?.()
    this.#row = row
    if (!row) {
      if (isSamePerson(before, this.#account)) this.forgotten()
    } else if (!isSamePerson(row, this.#account)) {
      if (!isSamePerson(row, before)) this.#dropQuestion()
      this.#isLeaving = false
      if (!row.isEnded || !isSamePerson(row, before)) this.#stand('other')
      if (row.isEnded) this.#stand('none')
    } else if (Boolean(row.isEnded) === (this.standing.current === 'own') && this.#isWanted) {
      if (!before) this.#isLeaving = false
      void this.check()
    }
  }

  /** The drafts stay hidden after the other account's logout, since that person may still be at the browser. */
  #stand(standing: Standing): void {
    const before = this.state.current
    // The next pause may need a timer.
    if (standing !== this.standing.current && standing !== 'other') this.#wake?.()
    this.standing.set(standing)
    if (standing === 'own') this.state.set('present')
    else if (before === 'present' || before === 'ended') this.state.set(standing === 'other' ? 'other' : 'ended')
    void this.#watch()
  }

  /** Asks until the account is back. While the browser has a session it asks only when a person acts, so that the session can idle. */
  async #watch(): Promise<void> {
    if (this.#isWatching) return
    this.#isWatching = true
    const isDue = (): boolean => this.standing.current !== 'own' && this.#isWanted
    for (let pause = pauseMin; isDue(); pause = Math.min(pauseMax, 2 * pause)) {
      if (pause > pauseMin || this.state.current === 'ended') await this.check()
      const isIdle = this.standing.current === 'other' || (this.#hasSession && pause === pauseMax)
      if (isDue()) await this.#pause(isIdle ? undefined : pause)
    }
    this.#isWatching = false
  }

  /** Ends early when the person or the network returns. A hidden page waits for that. */
  #pause(ms: number | undefined, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const over = new AbortController()
      const end = (): void => {
        timer?.cancel()
        over.abort()
        resolve()
      }
      const isHidden = (): boolean => globalThis.document?.visibilityState === 'hidden'
      const timer = ms === undefined ? undefined : this.#page.clock.after(ms, () => isHidden() || end())
      for (const type of ['online', 'focus', 'visibilitychange', 'click', 'submit'])
        this.#page.events.addEventListener?.(type, end, over)
      signal?.addEventListener('abort', end, over)
      this.#wake = end
    })
  }
}
