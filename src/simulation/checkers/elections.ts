import type { SessionId } from '../../machine/command.js'
import type { FenceCheck } from '../../machine/store/command.js'
import type { World } from '../doubles/world.js'
import type { Caller, Step } from './steps.js'

interface Candidate extends Caller {
  score: number
  isAnointed: boolean
}

interface Election {
  readonly name: string
  readonly stability: number
  leader: (Candidate & { readonly token: number; isAskedBack: boolean }) | null
  /** In the order in which they stood. */
  waiting: Candidate[]
}

/**
 * A model of elections. The best candidate is elected by the entry that leaves an election without
 * a leader, and by no other. A leader is asked back exactly when it is beaten.
 */
export class ElectionChecker {
  readonly #world: World
  readonly #elections = new Map<string, Election>()
  /** The newest token, by name. */
  readonly #tokens = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  /** Whether the present leader has this token. */
  leads({ name, token }: FenceCheck): boolean {
    return this.#elections.get(name)?.leader?.token === token
  }

  /** Whether the session leads under this token. */
  passes(fence: FenceCheck, session: SessionId): boolean {
    return this.leads(fence) && this.#elections.get(fence.name)?.leader?.session === session
  }

  applied(step: Step): void {
    if (step.call) this.#called(step.call)
    const elected = new Map<string, number>()
    for (const [id, outcome] of step.answers) if (outcome.type === 'election.elected') elected.set(id, outcome.token)
    for (const election of this.#elections.values()) {
      election.waiting = election.waiting.filter((candidate) => !step.ends(candidate))
      if (!election.leader || step.ends(election.leader)) this.#elect(election, elected)
      this.#checkRecall(election, step)
    }
    for (const id of elected.keys()) this.#convict(`entry ${step.index} elected ${id} out of turn`)
  }

  #called({ caller, command }: NonNullable<Step['call']>): void {
    if (command.type === 'election.stand') {
      const { name, stability, score } = command
      const election: Election = this.#elections.get(name) ?? { name, stability, leader: null, waiting: [] }
      election.waiting.push({ ...caller, score, isAnointed: false })
      this.#elections.set(name, election)
    } else if (command.type === 'election.rescore') {
      const { leader, waiting = [] } = this.#elections.get(command.name) ?? {}
      for (const one of [leader, ...waiting]) if (one?.session === caller.session) one.score = command.score
    } else if (command.type === 'election.anoint') {
      const { leader, waiting = [] } = this.#elections.get(command.name) ?? {}
      const stays = leader?.peerId === command.peerId && !leader.isAskedBack
      const chosen = stays ? leader : bestOf(waiting.filter(({ peerId }) => peerId === command.peerId))
      for (const candidate of waiting) candidate.isAnointed = false
      if (chosen) chosen.isAnointed = true
      else this.#convict(`${command.peerId} was anointed in ${command.name}, and does not stand`)
    }
  }

  /** Removes the rightful leader from `elected`, which has the entry's tokens by request. */
  #elect(election: Election, elected: Map<string, number>): void {
    const { name, waiting } = election
    const best = bestOf(waiting)
    if (!best) {
      election.leader = null
      this.#elections.delete(name)
      return
    }
    const token = elected.get(best.id) ?? 0
    if (!elected.delete(best.id)) this.#convict(`${best.id} is the best candidate of ${name}, and was not elected`)
    else if (token <= (this.#tokens.get(name) ?? 0)) this.#convict(`the token of ${name} did not rise: ${token}`)
    this.#tokens.set(name, token)
    election.leader = { ...best, token, isAskedBack: false }
    election.waiting = waiting.filter((candidate) => candidate !== best)
  }

  #checkRecall({ name, stability, leader, waiting }: Election, { recalled }: Step): void {
    if (!leader || leader.isAskedBack) return
    const isBeaten = waiting.some(
      ({ isAnointed, score }) => isAnointed || (!leader.isAnointed && score > leader.score + stability),
    )
    leader.isAskedBack = recalled.has(leader.id)
    if (isBeaten) this.#world.coverage.hit('election leader beaten')
    if (isBeaten !== leader.isAskedBack)
      this.#convict(`the leader of ${name} is ${isBeaten ? 'beaten and not asked back' : 'asked back and not beaten'}`)
  }

  #convict(sentence: string): void {
    this.#world.convict('election', sentence)
  }
}

function bestOf(candidates: readonly Candidate[]): Candidate | undefined {
  const highest = Math.max(...candidates.map(({ score }) => score))
  return candidates.find(({ isAnointed }) => isAnointed) ?? candidates.find(({ score }) => score === highest)
}
