import type { Election } from '../../../src/client/election.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { HoldChecker } from '../checkers/holds.js'
import { drawLease, goesOn, type UserTools, waitOptions } from './user-tools.js'

/** The highest score. With so few, ties and leads of exactly the stability are common. */
const scoreMax = 4

/** The candidates of one election that all pages share. */
export class ElectionUsers {
  readonly #holds: HoldChecker

  constructor({ world, log }: Simulation) {
    this.#holds = new HoldChecker(world, (leadership) => log.elections.leads(leadership))
  }

  /** One user: stands again and again, and meanwhile changes its score and anoints candidates. */
  async use(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    const election = page.room.election('chair', { stability: prng.pick([0, 1, 1, Number.POSITIVE_INFINITY]) })
    await page.thread.sleep(prng.between(0, 1_000))
    const campaigning = campaign(page, election, prng.fork('campaign'), tools)
    while (goesOn(page, tools)) {
      await tools.tolerate('leadership', () => this.#lead(page, election, prng, tools))
      await page.thread.sleep(prng.tail(200, 2_000))
    }
    await campaigning
  }

  async #lead(page: SimPage, election: Election, prng: Prng, tools: UserTools): Promise<void> {
    const options = { score: prng.integer(0, scoreMax), lease: drawLease(page, prng), ...waitOptions(page, prng) }
    const leadership = await election.stand(options)
    this.#holds.got(page, leadership)
    for (let left = prng.integer(1, 4); left > 0 && !tools.isOver && !leadership.signal.aborted; left--) {
      await page.thread.sleep(prng.tail(400, 4_000))
      // The leadership may have ended during the sleep. Then the fence has to refuse the write.
      await tools.tolerate('leader write', async () => {
        await page.room.store.set('chair', tools.value(), { fence: leadership })
      })
    }
    await leadership.release()
  }
}

async function campaign(page: SimPage, election: Election, prng: Prng, tools: UserTools): Promise<void> {
  while (goesOn(page, tools)) {
    const peerId = prng.pick([page.room.peerId, ...page.room.members.current.map(({ peerId }) => peerId)])
    if (peerId && prng.chance(0.25)) await tools.tolerate('anoint', () => election.anoint(peerId))
    else await tools.tolerate('rescore', () => election.rescore(prng.integer(0, scoreMax)))
    await page.thread.sleep(prng.between(200, 3_000))
  }
}
