/** A server with `identify`: asks the app for a request's login, and derives secrets from the server's key (W9). */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { secretOfSeed } from '../../shared/secret.js'
import { userMax } from '../../shared/user.js'
import { MailboxRefusal } from '../mailbox/refusal.js'
import { type Account, stampLength } from '../mailbox-protocol.js'
import type { AuthorizeRequest, Identify } from '../public.js'

/** How long `identify` may take, ms. A page dials again after as long. */
export const identifyWithinMs = 5_000
/** The least time between two reports of a fault, ms, so that the retries of pages do not fill a log. */
const reportEveryMs = 60_000
/** A longer name is cut to this many code units, which is what a page shows. */
const nameMax = 64
/** A field that may be meant as `space`. Only a plain name fits, since an error repeats it. */
const likeSpace = /^\w{0,16}(space|company|tenant|org|team)\w{0,16}$/i

export const noLoginMessage = 'this page is not logged in, or its account is not one of this room'
export const noStampMessage = 'this server has logins: open the room with openRoom(name, { login: true })'

/** A checked answer of `identify`. `space` is empty in an app that has none. */
export type Person = Pick<Account, 'user' | 'name' | 'space'>

export interface LoginsOptions {
  readonly identify: Identify
  /** Returns the server's key. It is first called after the server's storage has opened. */
  readonly key: () => string
  /** Gets the error of a hook that has failed, at most once a minute. */
  readonly onFault: (error: Error) => void
}

export class Logins {
  readonly #options: LoginsOptions
  #reportedAt = Number.NEGATIVE_INFINITY

  constructor(options: LoginsOptions) {
    this.#options = options
  }

  /** What a page needs to open the room of that name, or null without a login. Rejects with `MailboxRefusal` if the hook fails. */
  async accountOf(request: AuthorizeRequest, name: string): Promise<Account | null> {
    const person = await this.#identify(request)
    if (!person) return null
    const { secret, address } = await secretOfSeed(name, this.#derive('secret', person.space, name))
    return { ...person, secret, stamp: this.#stampOf(person, address).toString('hex') }
  }

  /**
   * The person of a page at that address. Null unless the request has a login, and its token begins with the stamp that
   * this user has got for that address in the present space. Rejects with `MailboxRefusal` if the hook fails.
   */
  async userAt({ url, headers, token }: AuthorizeRequest, address: string): Promise<Person | null> {
    if (!hasStamp(token)) return null
    const person = await this.#identify({ url, headers, token: token.slice(stampLength) || undefined })
    const stamp = Buffer.from(token.slice(0, stampLength), 'hex')
    return person && timingSafeEqual(stamp, this.#stampOf(person, address)) ? person : null
  }

  #stampOf({ user, space }: Person, address: string): Buffer {
    return this.#derive('stamp', space, user, address)
  }

  /** 16 bytes. JSON keeps the parts apart, whatever text they have. */
  #derive(...parts: string[]): Buffer {
    return createHmac('sha256', this.#options.key()).update(JSON.stringify(parts)).digest().subarray(0, 16)
  }

  async #identify(request: AuthorizeRequest): Promise<Person | null> {
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<never>((_, reject) => {
      const fail = (): void => reject(new Error(`identify: expected an answer within ${identifyWithinMs / 1_000} s`))
      timer = setTimeout(fail, identifyWithinMs)
    })
    try {
      return checkLogin(await Promise.race([this.#options.identify(request), late]))
    } catch (error) {
      this.#report(error)
      // The text of the error stays on the server.
      throw new MailboxRefusal('unavailable', 'the server could not check the login, and its log has the cause')
    } finally {
      clearTimeout(timer)
    }
  }

  #report(error: unknown): void {
    if (performance.now() - this.#reportedAt < reportEveryMs) return
    this.#reportedAt = performance.now()
    this.#options.onFault(error instanceof Error ? error : new Error(`identify: has thrown ${kindOf(error)}`))
  }
}

/** Whether this is the token of a page with `login: true`. */
export function hasStamp(token: string | undefined): token is string {
  return token !== undefined && token.length >= stampLength && /^[0-9a-f]+$/.test(token.slice(0, stampLength))
}

/** Checks an answer of `identify`. Throws a `TypeError` that names the field, and never its value. */
export function checkLogin(answer: unknown): Person | null {
  if (answer === null || answer === undefined || answer === false) return null
  if (typeof answer !== 'object' || Array.isArray(answer))
    throw new TypeError(`identify: expected { user, name, space } or null, got ${kindOf(answer)}`)
  const fields = answer as Readonly<Record<string, unknown>>
  const { name } = fields
  const user = idOf(fields['user'], 'identify: user')
  if (typeof name !== 'string') throw new TypeError(`identify: name: expected a string, got ${kindOf(name)}`)
  return { user, name: name.slice(0, nameMax).replace(/\p{Surrogate}/gu, ''), space: spaceOf(fields) }
}

/** Only null is the single space. A misspelt field or column would otherwise put all companies into one room. */
function spaceOf(fields: Readonly<Record<string, unknown>>): string {
  const { space } = fields
  if (space !== undefined) return space === null ? '' : idOf(space, 'identify: space')
  const near = Object.keys(fields).find((key) => key !== 'space' && likeSpace.test(key))
  const hint = near ? `. The answer has ${near}: give that as space if it is this id` : ''
  throw new TypeError(
    `identify: space: expected the id of the account's company or team, or null if all accounts share their rooms${hint}`,
  )
}

/** The id of an account or a space as text. Throws a `TypeError` that begins with `path`. */
export function idOf(id: unknown, path: string): string {
  const text = typeof id === 'bigint' || Number.isSafeInteger(id) ? String(id) : id
  if (typeof text === 'string' && text !== '' && text.length <= userMax && !/\p{Surrogate}/u.test(text)) return text
  throw new TypeError(`${path}: expected an integer, or a string of 1 to ${userMax} characters, got ${kindOf(id)}`)
}

/** Throws `TypeError` for an `identify` that is no function, or for an option that cannot go with it. */
export function checkBesideIdentify(
  options: Readonly<Partial<Record<'identify' | 'authorize' | 'userOf' | 'keep', unknown>>>,
  isListed: (origin: string) => boolean,
): void {
  if (typeof options.identify !== 'function')
    throw new TypeError(`identify: expected a function, got ${kindOf(options.identify)}`)
  for (const name of ['authorize', 'userOf'] as const)
    if (options[name] !== undefined) throw new TypeError(`identify: expected no ${name}, since it takes its place`)
  if (options.keep !== undefined)
    throw new TypeError('identify: expected no keep, since a keeper does not get the secrets of these rooms')
  if (['https://any.invalid', 'http://any.invalid', 'null'].some(isListed))
    throw new TypeError("origins: expected only your own beside identify, since any site could use a visitor's cookie")
}

function kindOf(value: unknown): string {
  if (typeof value === 'string') return `a string of ${value.length} characters`
  return value === null ? 'null' : Array.isArray(value) ? 'an array' : typeof value
}
