/**
 * Cuts a leader off at the moment when a change of members is in its log and in no other. The next
 * leader may not know of that change. Random cuts almost never come at this moment, since a leader
 * asks for answers just before (`quorum-check.ts`). This part has its own random stream.
 */
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { HostRecord } from '../../../src/simulation/doubles/worker.js'
import type { Simulation } from '../../../src/simulation/simulation.js'

export class Ambush {
  readonly #sim: Simulation
  readonly #prng: Prng
  #isSet = true
  #isOver = false

  constructor(sim: Simulation, prng: Prng) {
    this.#sim = sim
    this.#prng = prng
    sim.world.check(() => this.#look())
  }

  /** `Faults.end` restores the links. */
  end(): void {
    this.#isOver = true
  }

  #look(): void {
    const { hosts, world } = this.#sim
    if (!this.#isSet || this.#isOver) return
    const record = hosts.find(({ thread }) => thread === world.active)
    if (!record || record.stopped !== undefined) return
    const { role, configurationIndex, commitIndex, configuration } = record.host.status
    if (role !== 'leader' || configurationIndex <= commitIndex || configuration.voters.length < 2) return
    this.#isSet = false
    this.#spring(record)
  }

  #spring({ self: { peerId } }: HostRecord): void {
    const { ether, hosts, world } = this.#sim
    const others = hosts.map(({ self }) => self.peerId).filter((other) => other !== peerId)
    world.note(`${peerId} is cut off with a change of members in its log alone`)
    world.coverage.hit('fault ambush')
    const ways = others.flatMap((other) => [[peerId, other] as const, [other, peerId] as const])
    // Frames on their way are lost too.
    for (const [from, to] of ways) ether.block(from, to, true)
    world.after(this.#prng.tail(2_000, 8_000), `let in ${peerId}`, () => {
      if (!this.#isOver) for (const [from, to] of ways) ether.unblock(from, to)
    })
    world.after(this.#prng.tail(4_000, 12_000), 'ambush', () => {
      this.#isSet = true
    })
  }
}
