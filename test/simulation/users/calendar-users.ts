import { type Calendar, RoomCalendar } from '../../../src/client/calendar.js'
import { ConflictError } from '../../../src/client/errors.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { CalendarChecker } from '../checkers/calendar.js'
import { goesOn, scopeOf, type UserTools } from './user-tools.js'

const prefix = 'hall '

/** The hours that can be booked. So few that many bookings overlap or touch. */
const day = { start: 0, end: 6 }

/** All users act at multiples of this time, ms, so that their bookings race. */
const beat = 1_000

/** The users of one calendar that all pages share. */
export class CalendarUsers {
  readonly #sim: Simulation
  readonly #capacity: number
  readonly #checker: CalendarChecker

  constructor(sim: Simulation) {
    this.#sim = sim
    this.#capacity = sim.world.prng.fork('capacity').pick([1, 1, 2, 3])
    this.#checker = new CalendarChecker(sim.world, sim.log.changes, prefix, this.#capacity)
  }

  /** One user: books and moves slots, looks for free ones, and cancels the bookings of any page. */
  async use(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    const options = { capacity: this.#capacity }
    const calendar = new RoomCalendar(scopeOf(page), page.room, prefix, options, () => tools.value())
    while (goesOn(page, tools)) {
      await page.thread.sleep(beat - (this.#sim.world.now % beat))
      const dice = prng.fraction()
      if (dice < 0.6) await tools.tolerate('book', () => this.#book(calendar, prng))
      else if (dice < 0.75) await tools.tolerate('free', () => this.#findFree(calendar))
      else
        await tools.tolerate('cancel', async () => {
          for (const { key } of await calendar.list()) if (prng.chance(0.6)) await calendar.cancel(key)
        })
    }
  }

  async #book(calendar: Calendar, prng: Prng): Promise<void> {
    const start = prng.integer(day.start, day.end - 1)
    const slot = { start, end: Math.min(day.end, start + prng.integer(1, 3)) }
    const [old] = prng.chance(0.3) ? await calendar.list() : []
    const { after } = this.#sim.history.begin(prefix)
    try {
      const { key } = old
        ? await calendar.move(old.key, slot)
        : await calendar.book({ ...slot, ephemeral: prng.chance(0.3) })
      this.#checker.booked(after, key, slot)
    } catch (error) {
      if (error instanceof ConflictError) this.#checker.refused(after, slot)
      throw error
    }
  }

  async #findFree(calendar: Calendar): Promise<void> {
    const { after } = this.#sim.history.begin(prefix)
    this.#checker.foundFree(after, day, await calendar.free({ duration: 1, from: day.start, until: day.end }))
  }
}
