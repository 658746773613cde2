/** The phones of a week of nights. They visit the room as guests, at any member that they reach, and play its game. */
import type { ComityError } from '../../../src/client/errors.js'
import { ShareError, TicketError } from '../../../src/guests/errors.js'
import type { visitOn } from '../../../src/guests/guest/visit.js'
import type { Guests, serveGuests } from '../../../src/guests/index.js'
import type { Replicated } from '../../../src/reducer/index.js'
import { DeviceClock } from '../../../src/simulation/doubles/clock.js'
import { SimGuests } from '../../../src/simulation/doubles/guests.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import { Thread } from '../../../src/simulation/doubles/thread.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { viewOf } from '../checkers/match-view.js'
import type { NightGames } from './night-games.js'
import type { Match, Step } from './night-rules.js'

export type OpenVisit = typeof visitOn

/** The two ends of a guest's link. A test replaces one of them to plant a bug. */
export interface GuestEnds {
  readonly visit: OpenVisit
  readonly serve: typeof serveGuests
}

/** Most pages that faults load in a week. Each new page plays, which can cause the next fault. */
const disturbancesMax = 25
/** A phone without a ticket asks a member for one this often, ms. */
const askEvery = 1_000

interface Phone {
  readonly user: string
  /** The browser whose network it shares. Null while it has none. */
  beside: string | null
  /** Null at first, and after a history that lacks the ticket has refused it. */
  ticket: string | null
  /** All its pages, also those that have ended. */
  readonly pages: Thread[]
}

export interface GuestsSetup extends GuestEnds {
  readonly world: World
  readonly prng: Prng
  readonly games: NightGames
  /** A number from 0. The browsers of members reach each other if they have the same. */
  groupOf(browserId: string): number
  /** Reloads the page of a member, ends it, or changes its network. */
  disturb(page: SimPage): void
}

export class NightGuests {
  readonly #setup: GuestsSetup
  readonly #doubles: SimGuests
  readonly #phones: readonly Phone[]
  readonly #members: { readonly page: SimPage; readonly browserId: string; readonly guests: Guests }[] = []
  /** The chance of a fault in the middle of a guest's burst of moves. */
  readonly #disturbChance: number
  #disturbances = 0
  #isOver = false

  constructor(setup: GuestsSetup) {
    const { world, prng, games } = setup
    const users = ['x', 'y', 'z'].slice(0, prng.integer(1, 3))
    this.#setup = setup
    this.#phones = users.map((user) => ({ user, beside: null, ticket: null, pages: [] }))
    this.#doubles = new SimGuests({ world, latency: prng.pick([2, 10, 60]), groupOf: (id) => this.#groupOf(id) })
    this.#disturbChance = prng.pick([0.1, 0.3, 0.6])
    games.onopen = (page, browserId, game) => this.#serve(page, browserId, game)
    games.onburst = (thread) => this.#disturbSoon(thread)
  }

  /** The open pages of all phones. */
  get pages(): Thread[] {
    return this.#phones.flatMap(openPagesOf)
  }

  /** One step of the week. `browsers`: those of the members that have an open tab. */
  step(browsers: readonly string[]): void {
    const { prng } = this.#setup
    for (const phone of this.#phones) {
      const open = openPagesOf(phone)
      if (phone.beside === null || prng.chance(0.3)) this.#move(phone, browsers)
      if (open.length < 2 && prng.chance(open.length === 0 ? 0.7 : 0.1)) this.#load(phone)
      else if (open.length > 0 && prng.chance(0.15)) this.#end(prng.pick(open))
    }
  }

  /** A member's browser has lost its network, or has it back. */
  regroup(): void {
    this.#doubles.regroup()
  }

  /** No more faults follow, and each new page of a member serves. */
  end(): void {
    this.#isOver = true
  }

  /** On the last morning each phone has the network of this browser, and a new page, which takes over saved actions. */
  gather(browserId: string): void {
    for (const phone of this.#phones) {
      this.#move(phone, [browserId])
      this.#load(phone)
    }
  }

  /** The users of outdated pages reload them. */
  reloadOutdated(): void {
    for (const phone of this.#phones)
      for (const page of openPagesOf(phone).filter((page) => this.#setup.games.isOutdated(page))) {
        this.#end(page)
        this.#load(phone)
      }
  }

  /** One phone ends all its pages. */
  leave(): void {
    for (const page of openPagesOf(this.#setup.prng.pick(this.#phones))) this.#end(page)
  }

  /** Some members play and serve no guests. */
  #serve(page: SimPage, browserId: string, game: Replicated<Match, Step>): void {
    const { prng, games, serve } = this.#setup
    const { thread, peer, room } = page
    if (page.isClosed || thread.isDead || (!this.#isOver && prng.chance(0.1))) return
    Object.assign(peer.platform, { guestPlatform: () => this.#doubles.platformOf({ browserId, thread }) })
    const onError = (error: ComityError): void => {
      if (!isOldMember(error)) games.checker.reported(thread.name, error)
    }
    const guests = serve(room, { onError })
    const mayAct = (_guest: unknown, action: Step): boolean => {
      games.checker.stamped(action, game.now())
      return true
    }
    guests.shareGame('match', game, { view: viewOf, mayAct, isGuestAction: ({ type }) => type !== 'online' })
    guests.online.subscribe((online) =>
      this.#setup.world.note(`${thread.name} knows of guests ${online.map(({ user }) => user)}`),
    )
    this.#members.push({ page, browserId, guests })
  }

  #load(phone: Phone): void {
    const { world, games, visit } = this.#setup
    const clock = new DeviceClock(world, { rate: 1, wallOffset: 0, countsSleep: true })
    const thread = new Thread(world, `${phone.user}${phone.pages.length + 1}`, clock)
    const platform = this.#doubles.platformOf({ browserId: phone.user, thread })
    const onError = (error: ComityError): void => {
      world.note(`${thread.name} hears: ${error.message}`)
      if (error instanceof TicketError && error.reason === 'unknown') {
        phone.ticket = null
        thread.clock.after(askEvery, () => {
          this.#end(thread)
          this.#load(phone)
        })
      } else if (!isOldMember(error)) games.checker.reported(thread.name, error)
    }
    phone.pages.push(thread)
    world.note(`${thread.name} loads`)
    this.#ticketFor(phone, thread)
      .then((ticket) =>
        visit(platform, ticket, {
          signaling: [],
          onError,
          onWaiting: ({ reason }) => world.note(`${thread.name} waits: ${reason}`),
        }),
      )
      .then((table) => games.admitted(thread, table))
      .catch(onError)
  }

  async #ticketFor(phone: Phone, thread: Thread): Promise<string> {
    await thread.sleep(0)
    while (phone.ticket === null) {
      const member = this.#membersNear(phone).find(({ page }) => page.room.status === 'ready')
      // If this member fails, the phone asks the next one.
      member?.guests.invite({ user: phone.user }).then(
        (ticket) => (phone.ticket = ticket),
        () => {},
      )
      await thread.sleep(askEvery)
    }
    return phone.ticket
  }

  /** Aims a fault at the time in which the moves of this page are on their way. */
  #disturbSoon(page: Thread): void {
    const { world, prng, disturb } = this.#setup
    const phone = this.#phones.find(({ pages }) => pages.includes(page))
    if (!phone || this.#disturbances >= disturbancesMax || !prng.chance(this.#disturbChance)) return
    this.#disturbances += 1
    world.after(prng.tail(50, 1_000), 'a guest is disturbed', () => {
      if (this.#isOver || page.isDead) return
      const fault = prng.pick(['reload', 'second tab', 'network', 'member'])
      const near = this.#membersNear(phone)
      if (fault === 'network')
        this.#move(
          phone,
          this.#members.map(({ browserId }) => browserId),
        )
      else if (fault === 'member' && near.length > 0) disturb(prng.pick(near).page)
      else {
        if (fault === 'reload' || openPagesOf(phone).length > 1) this.#end(page)
        this.#load(phone)
      }
    })
  }

  #move(phone: Phone, browsers: readonly string[]): void {
    const { world, prng } = this.#setup
    phone.beside = browsers.length === 0 || (!this.#isOver && prng.chance(0.1)) ? null : prng.pick(browsers)
    world.note(`phone ${phone.user} is ${phone.beside === null ? 'offline' : `beside ${phone.beside}`}`)
    this.regroup()
  }

  #end(page: Thread): void {
    const isOrderly = this.#setup.prng.chance(0.6)
    this.#setup.world.note(`${page.name} ${isOrderly ? 'closes' : 'crashes'}`)
    if (isOrderly) this.#doubles.hide(page)
    page.die()
  }

  #membersNear({ user }: Phone): { readonly page: SimPage; readonly guests: Guests }[] {
    return this.#members.filter(
      ({ page, browserId }) => !page.thread.isDead && this.#groupOf(browserId) === this.#groupOf(user),
    )
  }

  #groupOf(id: string): number {
    const phone = this.#phones.find(({ user }) => user === id)
    return phone?.beside === null ? -1 : this.#setup.groupOf(phone?.beside ?? id)
  }
}

/** During a deploy, a guest and its member both hear that the member has older rules. */
function isOldMember(error: ComityError): boolean {
  return error instanceof ShareError && error.reason === 'old-member'
}

function openPagesOf({ pages }: Phone): Thread[] {
  return pages.filter(({ isDead }) => !isDead)
}
