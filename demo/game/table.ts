/**
 * The game in the room. Each turn is a phase of a barrier: a player writes its order under its party there, arrives, and the turn is over
 * when all have. The match is one key of the store that all pages show, so they play the turn at the same moment.
 */
import {
  type Barrier,
  type BarrierView,
  OutcomeUnknownError,
  type Party,
  type Room,
  StaleFenceError,
} from '../../src/index.js'
import { messageOf } from '../frame/dom.js'
import type { Person } from '../frame/person.js'
import { isOver, type Match, newMatch, type Order, seedCount } from './rules.js'
import { matchKey, orderKey, ordersPrefix, parseOrders, parseStored, playAll, type Stored } from './stored.js'

/** A turn ends so long after its first move, ms: time to think, and not too long to wait for a player that has gone. */
const turnFor = 20_000

/**
 * What this page is to the game. `out`: not in the room, or the room has no majority. `colorless`: it wants to play, and no colour is free yet.
 * `entering`: it is in from the next turn. `away`: it has missed a turn, and the others do not wait for it until it picks a field.
 */
export type Part = 'out' | 'watching' | 'colorless' | 'entering' | 'picking' | 'ready' | 'away'

export class Table {
  readonly #room: Room<Person>
  readonly #onChange: () => void
  readonly #barrier: Barrier
  #stored: Stored = { match: newMatch(0), token: 0 }
  #view: BarrierView = { phase: 0, stage: undefined, parties: [], last: null, endsAt: null }
  /** Aborts when the person only wants to watch; null while that is so. */
  #stay: AbortController | null = null
  #party: Party | null = null
  #choice: number | null = null
  /** The token of the last turn that this page has seen end. Until the match has it, no field can be picked. */
  #ended = 0
  /** Aborts when the move of this page is void; null while this page has not arrived. */
  #arrival: AbortController | null = null
  /** One order after the other: the last one counts. */
  #orders: Promise<void> = Promise.resolve()
  #notice = ''

  constructor(room: Room<Person>, onChange: () => void) {
    this.#room = room
    this.#onChange = onChange
    // One party is enough, since a player may be alone; all that are there are waited for.
    this.#barrier = room.barrier('splash', { parties: 1, timeout: turnFor })
    this.#barrier.observe().subscribe((view) => {
      this.#view = view
      onChange()
    })
    room.store.observe(matchKey).subscribe((record) => {
      const { match } = this.#stored
      this.#stored = parseStored(record?.value)
      // With a new game each player has to pick again.
      if (this.match.seed !== match.seed) this.#arrival?.abort()
      this.#choice = null
      this.#notice = ''
      onChange()
    })
    room.addEventListener('statuschange', onChange)
  }

  get match(): Match {
    return this.#stored.match
  }

  get view(): BarrierView {
    return this.#view
  }

  /** The field that this page has picked in the open turn. */
  get choice(): number | null {
    return this.#choice
  }

  /** What went wrong, in a sentence; empty if nothing did. */
  get notice(): string {
    return this.#notice
  }

  get part(): Part {
    if (this.#room.status !== 'ready') return 'out'
    if (!this.#stay) return 'watching'
    if (!this.#party) return 'entering'
    const own = this.#view.parties.find(({ peerId }) => peerId === this.#room.peerId)
    if (own?.state === 'absent') return 'away'
    return own?.state === 'arrived' && this.#choice !== null ? 'ready' : 'picking'
  }

  get mayPick(): boolean {
    const isIn = this.part === 'picking' || this.part === 'ready' || this.part === 'away'
    return isIn && this.#stored.token >= this.#ended && !isOver(this.match)
  }

  /** From now on each turn waits for this page. */
  join(): void {
    if (this.#stay) return
    this.#stay = new AbortController()
    void this.#sit(this.#stay.signal)
    this.#onChange()
  }

  /** The others do not wait for this page any more. Resolves when the room has agreed. */
  async watch(): Promise<void> {
    const party = this.#party
    this.#stay?.abort()
    this.#stay = null
    this.#party = null
    this.#choice = null
    this.#onChange()
    await party?.release()
  }

  /** Picks a field, also instead of another one. The turn ends when all have picked one. */
  pick(order: Order): void {
    const party = this.#party
    if (!party || !this.mayPick) return
    this.#choice = order.field
    this.#notice = ''
    this.#onChange()
    this.#orders = this.#orders.then(() => this.#order(party, order))
  }

  /** Begins a new match for all. Two players that ask for one at once get one. */
  async restart(): Promise<void> {
    const { store } = this.#room
    try {
      const found = await store.get(matchKey)
      const { match, token } = parseStored(found?.value)
      const orders = await store.entries(ordersPrefix)
      const seed = (match.seed + 1 + Math.floor(Math.random() * (seedCount - 1))) % seedCount
      await store.transact({
        compare: [{ key: matchKey, revision: found?.revision ?? 0 }],
        then: [
          { set: matchKey, value: { match: newMatch(seed), token } },
          ...orders.map(({ key }) => ({ delete: key })),
        ],
      })
    } catch (error) {
      this.#fail('The new game did not begin', error)
    }
  }

  /** A page that was asleep for too long loses its party, and takes part again when it wakes. */
  async #sit(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const party = await this.#barrier.join({ signal })
        if (signal.aborted) {
          await party.release()
          return
        }
        this.#party = party
        this.#tell('')
        await event(party.signal, 'abort', signal)
        this.#party = null
        this.#choice = null
        this.#onChange()
      } catch (error) {
        if (signal.aborted) return
        // Such as a member with older code, which has to leave first.
        this.#fail('You cannot play now', error)
        await event(this.#room, 'memberschange', signal)
      }
    }
  }

  async #order(party: Party, order: Order): Promise<void> {
    try {
      // A party that has missed a turn is led to the open one by arriving at the one that it missed.
      while (!this.#arrival && party.phase < this.#view.phase) await party.arrive()
      await this.#room.store.set(orderKey(party.token, order.color), order, { fence: party })
      if (!this.#arrival) void this.#arrive(party)
    } catch (error) {
      this.#choice = null
      if (error instanceof StaleFenceError) this.#tell('Too late: that turn was over.')
      else this.#fail('Your move did not count', error)
    }
  }

  async #arrive(party: Party): Promise<void> {
    const { token } = party
    const arrival = new AbortController()
    this.#arrival = arrival
    try {
      await party.arrive({ signal: arrival.signal }).finally(() => {
        this.#arrival = null
      })
      this.#ended = token
      await this.#settle(token)
    } catch (error) {
      // Without its party this page takes part again by itself.
      const isExpected = arrival.signal.aborted || party.state === 'lost' || party.state === 'released'
      if (!isExpected) this.#fail('The turn did not end here', error)
    }
    this.#onChange()
  }

  /**
   * Adds the ended turns to the match, up to the one with that token. Each page tries, and the first one does it: the others find it done. No
   * order can come in late, since the room refuses those of a turn that has ended.
   */
  async #settle(token: number): Promise<void> {
    const { store } = this.#room
    for (;;) {
      const found = await store.get(matchKey)
      const stored = parseStored(found?.value)
      if (stored.token >= token) return
      const orders = parseOrders(await store.entries(ordersPrefix)).filter((order) => order.token <= token)
      const change = {
        compare: [{ key: matchKey, revision: found?.revision ?? 0 }],
        then: [
          { set: matchKey, value: { match: playAll(stored.match, orders), token } },
          ...orders.map(({ key }) => ({ delete: key })),
        ],
      }
      try {
        if ((await store.transact(change)).succeeded) return
      } catch (error) {
        // The next look says whether it was done.
        if (!(error instanceof OutcomeUnknownError)) throw error
      }
    }
  }

  #fail(what: string, error: unknown): void {
    this.#tell(`${what}: ${messageOf(error)}.`)
  }

  #tell(notice: string): void {
    this.#notice = notice
    this.#onChange()
  }
}

/** Resolves with the next event of that type, or when `signal` aborts. */
function event(target: EventTarget, type: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    target.addEventListener(type, () => resolve(), { once: true, signal })
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}
