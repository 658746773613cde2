/** Which account a page with `login: true` has, and whether that account is still logged in at this browser (W9). */
import { unlessAborted } from '../../client/aborted.js'
import { ObservableValue } from '../../client/observable.js'
import type { JoinOptions } from '../../client/options.js'
import { MailboxError } from '../../mailbox/index.js'
import { type Account, askForAccount } from '../../mailbox/storage/account.js'
import { type DraftState, prefixOfAccount } from '../drafts.js'
import { isSamePerson, type Row, readRow, rowKeyOf, writeRow } from './row.js'

/** How long a page waits for the server's answer, ms. The server gives `identify` 5 s, so a slow backend is heard. */
const answerWithin = 6_000
/** The first and the longest pause between two questions of a page without a login, ms. A login's own form is quick. */
const [pauseMin, pauseMax] = [500, 5_000]

/** Why a page has no account yet. Each is also the key of its text in `Words`. */
export type WaitCause = 'notLoggedIn' | 'offline' | 'noServer'

/** What the browser has now: the page's own account, no login, or another account. */
export type Standing = 'own' | 'none' | 'other'

export interface LoginRequest {
  readonly url: string | URL
  /** The room's name. */
  readonly name: string
  /** The app's own option. */
  readonly token: JoinOptions['token'] | undefined
}

export class PageLogin {
  readonly name: string
  /** The page's account, which never changes. It rejects if the server has no logins, or if the visit ends first. */
  readonly known: Promise<Account>
  readonly standing: ObservableValue<Standing> = new ObservableValue<Standing>('own')
  readonly state: ObservableValue<DraftState> = new ObservableValue<DraftState>('present')
  readonly #request: LoginRequest
  readonly #signal: AbortSignal
  readonly #first: Promise<unknown>
  #account: Account | undefined
  /** The row as this page last saw it. */
  #row: Row | undefined
  /** Whether the server has ever named this page's account. Until then the page has only the stored one. */
  #isConfirmed = false
  #asking: Promise<Error | undefined> | undefined
  #isWatching = false

  /** `onWait` gets null when the wait is over. `signal` aborts when the visit ends. */
  constructor(request: LoginRequest, onWait: (cause: WaitCause | null, refusal?: string) => void, signal: AbortSignal) {
    this.name = request.name
    this.#request = request
    this.#signal = signal
    this.#first = this.check()
    this.known = unlessAborted(this.#find(onWait), signal)
    // These outlast the visit, since a form stores its draft also without the room. A frozen page misses `storage`.
    globalThis.addEventListener?.(
      'storage',
      ({ key }) => (key ?? rowKeyOf(this.name)) === rowKeyOf(this.name) && this.#lookAtRow(),
    )
    for (const type of ['focus', 'pageshow']) globalThis.addEventListener?.(type, () => this.#lookAtRow())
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
    return this.#account ?? readRow(this.name)
  }

  /** Asks the server. Resolves with the error if that fails or is slow, and then nothing changes. */
  check(): Promise<Error | undefined> {
    this.#asking ??= new Promise<Error | undefined>((resolve) => {
      const late = new MailboxError('unreachable', 'the server does not tell the login in time')
      const timer = setTimeout(resolve, answerWithin, late)
      void this.#ask()
        .then(() => resolve(undefined), resolve)
        .finally(() => clearTimeout(timer))
    }).finally(() => {
      this.#asking = undefined
    })
    return this.#asking
  }

  /** Whether the account is logged in. Without an answer that needs an earlier one, since a stored account may be another person's. */
  async confirm(): Promise<boolean> {
    await this.check()
    return this.#isConfirmed && this.state.current === 'present'
  }

  /** The server has refused the page. Its next answer tells why. */
  refused(): void {
    if (this.standing.current === 'own') this.#stand('none')
  }

  /** A logout deletes the account's drafts now. */
  forgotten(): void {
    this.state.set('forgotten')
    this.standing.set('none')
  }

  async #find(onWait: (cause: WaitCause | null, refusal?: string) => void): Promise<Account> {
    let told: WaitCause | undefined
    for (let pause = pauseMin; ; pause = Math.min(pauseMax, 2 * pause)) {
      const error = await this.check()
      const row = readRow(this.name)
      if (error && row && !row.isEnded) this.#account ??= this.#row = row
      if (this.#account) break
      if (error instanceof MailboxError && (error.reason === 'denied' || error.reason === 'no-mailbox')) throw error
      const cause = !error ? 'notLoggedIn' : globalThis.navigator?.onLine === false ? 'offline' : 'noServer'
      if (cause !== told && cause === 'noServer') console.warn(error)
      if (cause !== told) onWait(cause, error instanceof MailboxError ? error.refusal : undefined)
      told = cause
      await this.#pause(pause)
      this.#signal.throwIfAborted()
    }
    if (told) onWait(null)
    return this.#account
  }

  async #ask(): Promise<void> {
    const { url, name, token } = this.#request
    const account = await askForAccount(url, name, await token?.())
    if (this.state.current === 'forgotten') return
    const before = readRow(name)
    this.#row = account ?? (before && { ...before, isEnded: true })
    if (this.#row) writeRow(name, this.#row)
    this.#account ??= account ?? undefined
    if (!this.#account) return
    const isOwn = isSamePerson(this.#account, account ?? undefined)
    this.#isConfirmed ||= isOwn
    this.#stand(isOwn ? 'own' : account ? 'other' : 'none')
  }

  /** Another tab may have logged out, or have heard of another login. */
  #lookAtRow(): void {
    if (!this.#account || this.state.current === 'forgotten') return
    const [before, row] = [this.#row, readRow(this.name)]
    this.#row = row
    if (!row) {
      if (isSamePerson(before, this.#account)) this.forgotten()
    } else if (!isSamePerson(row, this.#account)) this.#stand(row.isEnded ? 'none' : 'other')
    else if (Boolean(row.isEnded) === (this.standing.current === 'own')) void this.check()
  }

  #stand(standing: Standing): void {
    if (this.state.current === 'forgotten') return
    this.standing.set(standing)
    this.state.set(standing === 'own' ? 'present' : 'ended')
    if (standing === 'none') void this.#watch()
  }

  /** Asks until the browser has a login again, so that the person's stored saves go out. */
  async #watch(): Promise<void> {
    if (this.#isWatching) return
    this.#isWatching = true
    const isDue = (): boolean =>
      this.standing.current === 'none' && this.state.current === 'ended' && !this.#signal.aborted
    for (let pause = pauseMin; isDue(); pause = Math.min(pauseMax, 2 * pause)) {
      await this.check()
      await this.#pause(pause)
    }
    this.#isWatching = false
  }

  /** Ends early when the person or the network returns. A hidden page waits for that. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const over = new AbortController()
      const end = (): void => {
        clearTimeout(timer)
        over.abort()
        resolve()
      }
      const timer = setTimeout(() => globalThis.document?.visibilityState === 'hidden' || end(), ms)
      for (const type of ['online', 'focus', 'visibilitychange'])
        globalThis.addEventListener?.(type, end, { signal: over.signal })
      globalThis.addEventListener?.('storage', ({ key }) => key === rowKeyOf(this.name) && end(), {
        signal: over.signal,
      })
      this.#signal.addEventListener('abort', end, { signal: over.signal })
    })
  }
}
