/**
 * The keeper of a random run (M7), and the faults that are aimed at it. The other faults strike it
 * too, except those that need a browser. This part has its own random stream.
 */
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'

/** The faults, which are equally likely. */
export const keeperFaults = ['crash', 'stop', 'cutOff', 'evening'] as const

/** The keeper starts within this long, ms. The faults of the shortest run end later. */
const startsWithin = 5_000

export class Keeper {
  readonly #sim: Simulation
  readonly #prng: Prng
  readonly #everyMs: number
  #isOver = false

  /** The keeper starts before the first page, or moves into a room that pages have founded. */
  constructor(sim: Simulation, prng: Prng) {
    this.#sim = sim
    this.#prng = prng
    this.#everyMs = prng.between(1_500, 6_000)
    const machine = sim.createKeeper({ rate: prng.between(0.9905, 1.0095), wallOffset: prng.between(-5_000, 5_000) })
    this.#later(prng.chance(0.6) ? 0 : prng.between(0, startsWithin), 'keeper starts', () =>
      this.#plan(sim.openTab(machine)),
    )
    sim.world.check(() => this.#cover())
  }

  /** `Faults.end` restores the links, and starts the keeper if it is down. */
  end(): void {
    this.#isOver = true
  }

  #cover(): void {
    const { leader, world } = this.#sim
    if (!leader?.browser.isKeeper || leader.thread !== world.active) return
    world.coverage.hit(leader.host.status.configuration.voters.length > 1 ? 'keeper leads' : 'keeper votes alone')
  }

  #plan(keeper: SimTab): void {
    this.#later(this.#prng.tail(this.#everyMs, this.#everyMs * 4), 'fault of the keeper', () => {
      const kind = this.#prng.pick(keeperFaults)
      if (keeper.isWell) {
        this[kind](keeper)
        this.#sim.world.coverage.hit(`keeper ${kind}`)
      }
      this.#plan(keeper)
    })
  }

  /** The process dies and starts again. A keeper inside the signaling server takes the server with it. */
  crash(keeper: SimTab): void {
    const { registrar } = this.#sim
    const server = registrar?.isUp && this.#prng.chance(0.5) ? registrar : null
    keeper.crash()
    server?.goDown()
    this.#later(this.#prng.tail(1_500, 10_000), 'keeper restarts', () => {
      server?.comeUp(true)
      if (!keeper.isOpen) keeper.reload()
    })
  }

  /** The process leaves the room in order, exits, and starts again. */
  stop(keeper: SimTab): void {
    const { page } = keeper
    const exit = (): void => {
      if (keeper.page !== page) return
      keeper.crash()
      this.#reopen(keeper, this.#prng.tail(1_500, 10_000))
    }
    page.thread.post(0, 'keeper stops', () => void page.room.leave().then(() => this.#later(0, 'keeper exits', exit)))
  }

  /** The keeper runs on, and no frame passes between it and the present peers. */
  cutOff(keeper: SimTab): void {
    const { ether, hosts, world } = this.#sim
    const { peerId } = keeper.page
    const others = hosts.map(({ self }) => self.peerId).filter((other) => other !== peerId)
    const ways = others.flatMap((other) => [[peerId, other] as const, [other, peerId] as const])
    const isFatal = this.#prng.chance(0.3)
    world.note(`the keeper ${peerId} is cut off`)
    for (const [from, to] of ways) ether.block(from, to, isFatal)
    this.#later(this.#prng.tail(3_000, 15_000), `let in ${peerId}`, () => {
      for (const [from, to] of ways) ether.unblock(from, to)
    })
  }

  /** The tabs close or crash one after another, so that the keeper is alone. Then they open again. */
  evening(keeper: SimTab): void {
    const tabs = this.#prng.shuffled(this.#sim.tabs.filter((tab) => tab !== keeper && tab.isOpen))
    const apart = this.#prng.tail(400, 3_000)
    for (const [i, tab] of tabs.entries()) {
      this.#later(i * apart, `${tab.name} goes home`, () => {
        if (!tab.isOpen) return
        if (this.#prng.chance(0.7)) tab.close()
        else tab.crash()
      })
      this.#reopen(tab, tabs.length * apart + this.#prng.tail(1_500, 8_000))
    }
  }

  #reopen(tab: SimTab, after: number): void {
    this.#later(after, 'reopen', () => {
      if (!tab.isOpen) tab.reload()
    })
  }

  #later(ms: number, label: string, run: () => void): void {
    this.#sim.world.after(ms, label, () => {
      if (!this.#isOver) run()
    })
  }
}
