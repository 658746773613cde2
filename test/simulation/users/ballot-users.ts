import type { Responder } from '../../../src/client/ballots/ballots.js'
import type { Proposal, Verdict, Vote } from '../../../src/client/ballots/verdict.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { abortAfter, goesOn, type UserTools, waitOptions } from './user-tools.js'

/** So few keys that ballots on the same key overlap. */
const keys = ['motion a', 'motion b'] as const

/** Proposed for the first key at the end of a run. Every voter accepts it at once. */
const rollCall = 'roll call'

/** The proposers and voters of all pages. */
export class BallotUsers {
  readonly #sim: Simulation
  readonly #responders = new Map<SimPage, Responder>()
  /** What each evaluator returned, by its rationale, which names the page and the value. */
  readonly #votes = new Map<string, Vote['vote']>()

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  /** One user: votes on one key, both or none, proposes values, and writes the keys directly. */
  async use(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    await page.thread.sleep(prng.between(0, 500))
    const respond = () => tools.tolerate('respond', () => this.#respond(page, prng, tools))
    if (prng.chance(0.85)) await respond()
    while (goesOn(page, tools)) {
      const dice = prng.fraction()
      if (dice < 0.05) await respond()
      else if (dice < 0.15)
        await tools.tolerate('motion write', async () => void (await page.room.store.set(keys[0], tools.value())))
      else await tools.tolerate('propose', () => this.#propose(page, prng, tools))
      await page.thread.sleep(prng.between(100, 3_000))
    }
  }

  /** After the faults every responder still votes, however many sessions and workers it has had. */
  async checkAllVote(within: number): Promise<void> {
    const { world, tabs } = this.#sim
    const voters = tabs.filter((tab) => tab.isOpen && this.#responders.has(tab.page)).map((tab) => tab.page)
    let silent = voters
    // A closed page stays a voter until its session ends, so the ballot may need its time-out.
    voters[0]?.room.ballots.propose(keys[0], rollCall, { accept: 1, timeout: 5_000 }).then(
      ({ votes }) => {
        silent = voters.filter(({ room }) => !votes.some(({ peerId }) => peerId === room.peerId))
      },
      (error: unknown) => world.convict('liveness', `the last ballot was refused: ${String(error)}`),
    )
    if (!(await world.run(within, () => silent.length === 0)))
      world.convict('liveness', `no vote from ${silent.map(({ thread }) => thread.name).join(', ')}`)
  }

  /** Replaces the page's responder, if it has one. */
  async #respond(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    const old = this.#responders.get(page)
    this.#responders.delete(page)
    await old?.release()
    const evaluate = (proposal: Proposal<string>) => this.#evaluate(page, proposal, prng, tools)
    this.#responders.set(page, await page.room.ballots.respond(prng.chance(0.8) ? 'motion ' : keys[0], evaluate))
  }

  async #evaluate(page: SimPage, proposal: Proposal<string>, prng: Prng, tools: UserTools): Promise<Vote> {
    const { value } = proposal
    if (value === rollCall) return { vote: 'accept' }
    const { log, world } = this.#sim
    const question = `${page.thread.name} on ${value}`
    const times = 1 + [...this.#votes.keys()].filter((known) => known.endsWith(` of ${question}`)).length
    if (times > log.ballots.countOf(value)) world.convict('ballot', `one ballot asked ${question} twice`)
    const rationale = `vote ${times} of ${question}`
    const vote = prng.chance(0.7) ? 'accept' : prng.pick(['reject', 'reject', 'abstain'] as const)
    this.#votes.set(rationale, vote)
    if (prng.chance(0.5)) void tools.tolerate('verdict', async () => this.#check(page, value, await proposal.verdict))
    // Some evaluators never answer.
    await (prng.chance(0.05) ? new Promise(() => {}) : page.thread.sleep(prng.tail(100, 3_000)))
    return { vote, rationale }
  }

  async #propose(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    const { ballots, locks } = page.room
    const value = tools.value()
    const fence = prng.chance(0.2) ? await locks.acquire('floor', { ifAvailable: true }) : null
    // The lock often ends while the ballot is open.
    if (fence) page.thread.clock.after(prng.tail(200, 2_000), () => void tools.tolerate('floor', () => fence.release()))
    const verdict = await ballots.propose(prng.pick(keys), value, {
      accept: prng.pick([0.51, 0.6, 2 / 3, 0.75, 1]),
      parties: prng.pick([1, 1, 2, 3]),
      timeout: prng.pick([300, 2_000, 6_000]),
      ...(fence && { fence }),
      ...(prng.chance(0.4) && { count: 'users' as const }),
      ...waitOptions(page, prng),
      ...(prng.chance(0.1) && { timeout: Infinity, signal: abortAfter(page, 6_000) }),
    })
    this.#check(page, value, verdict)
  }

  /** The verdict is that of the log, and contains only what evaluators returned for this value. */
  #check(page: SimPage, value: string, verdict: Verdict): void {
    const { log, world } = this.#sim
    log.ballots.told(page.thread.name, value, verdict)
    for (const { peerId, vote, rationale = '' } of verdict.votes)
      if (!rationale.endsWith(` on ${value}`) || this.#votes.get(rationale) !== vote)
        world.convict('ballot', `the evaluator of ${peerId} did not return ${vote} on ${value}`)
  }
}
