import type { HoldState } from '../../../src/client/holds/hold.js'
import type { FenceCheck } from '../../../src/machine/store/command.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { SimPage } from '../../../src/simulation/page.js'

type Hold = FenceCheck & { readonly state: HoldState }

/**
 * No page reads `held` for a leadership or task that the room has ended (S4). The room has one
 * holder at a time, so the old holder stops before the next one begins.
 */
export class HoldChecker {
  readonly #world: World
  readonly #mayBeHeld: (hold: FenceCheck) => boolean
  readonly #pages = new Map<Hold, SimPage>()

  /** Checks after every event of the world. `mayBeHeld` answers by the committed log. */
  constructor(world: World, mayBeHeld: (hold: FenceCheck) => boolean) {
    this.#world = world
    this.#mayBeHeld = mayBeHeld
    world.check(() => this.#check())
  }

  got(page: SimPage, hold: Hold): void {
    this.#world.note(`${page.thread.name} got ${hold.name} under ${hold.token}: ${hold.state}`)
    this.#pages.set(hold, page)
  }

  #check(): void {
    for (const [hold, { thread }] of this.#pages) {
      if (this.#mayBeHeld(hold)) continue
      const { name, token, state } = hold
      if (thread.isDead || state === 'lost' || state === 'released') this.#pages.delete(hold)
      else if (state === 'held')
        this.#world.convict('belief', `${thread.name} reads held for ${name} under ${token}, which has ended`)
    }
  }
}
