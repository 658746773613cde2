// For tests: a private room in memory, whose members serve guests.
import { onTestFinished } from 'vitest'
import type { ComityError } from '../client/errors.js'
import type { JoinOptions } from '../client/options.js'
import { createSecret } from '../client/secret.js'
import type { NetworkOptions } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { type GuestWaiting, serveGuests, type VisitOptions } from './index.js'

export async function createParty(options: NetworkOptions = {}) {
  const network = createRepeatingNetwork({ latency: 10, ...options })
  const secret = await createSecret('party')
  onTestFinished(() => network.close())

  /** Lets virtual time pass until the promise has settled. */
  async function soon<T>(promise: Promise<T>, within = 30_000): Promise<T> {
    let isSettled = false
    promise.finally(() => (isSettled = true)).catch(() => {})
    await until(() => isSettled, within)
    return promise
  }

  /** Resolves with the virtual ms that it took. */
  async function until(condition: () => boolean, within = 30_000): Promise<number> {
    for (let waited = 0; waited <= within; waited += 20) {
      if (condition()) return waited
      await network.advance(20)
    }
    throw new Error(`not within ${within} virtual ms: ${condition}`)
  }

  async function join(browser: string, more: JoinOptions = {}) {
    const page = network.page(browser)
    return { page, room: await soon(page.join('party', { secret, onWaiting: () => {}, ...more })) }
  }

  /** A member that serves, and shares the key `title`. */
  async function member(browser: string, more: JoinOptions = {}) {
    const { page, room } = await join(browser, more)
    const errors: ComityError[] = []
    const guests = serveGuests(room, { onError: (error) => errors.push(error) })
    guests.share('title', room.store.observe('title'), { view: (found) => found?.value })
    return { page, room, guests, errors }
  }

  /** A guest whose `visit` may still be waiting. */
  function knock(ticket: string, browser?: string, more: Partial<VisitOptions> = {}) {
    const page = network.page(browser)
    const errors: ComityError[] = []
    const waits: GuestWaiting['reason'][] = []
    const visiting = page.visit(ticket, {
      onError: (error) => errors.push(error),
      onWaiting: ({ reason }) => waits.push(reason),
      ...more,
    })
    visiting.catch(() => {})
    return { page, errors, waits, visiting }
  }

  async function guest(ticket: string, browser?: string) {
    const knocked = knock(ticket, browser)
    const table = await soon(knocked.visiting)
    return { ...knocked, table }
  }

  return { network, secret, soon, until, join, member, knock, guest }
}
