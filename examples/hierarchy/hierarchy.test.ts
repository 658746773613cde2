import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Room, Value } from '../../src/index.js'
import { createNetwork, type TestPage } from '../../src/testing/index.js'
import { coordinate, type Passed, type Report, workInRounds } from './hierarchy.js'

const rounds = 3
/** The lease of the teams' rooms, virtual ms: short, since a skip runs every heartbeat. */
const lease = 2_000

/** What a coordinator is about to do in a round. */
const steps = ['arrive', 'wait', 'tell its team', 'go on'] as const
type Step = (typeof steps)[number]

interface Member {
  readonly team: string
  readonly name: string
  /** A power of ten, so that each digit of a team's result shows how often one part was counted. */
  readonly part: number
  readonly page: TestPage
  readonly room: Room
  parent?: Room<Value, Report>
  isOver?: boolean
}

/** Teams whose pages each have a browser of their own, so that a crash takes a vote with it. */
class Story {
  readonly network = createNetwork({ seed: expect.getState().currentTestName ?? '' })
  readonly members: Member[] = []
  /** Each call of `work`, with what the page knew then. */
  readonly begun: { member: Member; round: number; last: Passed | undefined }[] = []
  /** By team, the teams that its coordinator has last said to wait for. */
  readonly waiting = new Map<string, readonly string[]>()
  readonly errors: unknown[] = []
  /** The work of these teams, in that round, waits. */
  readonly #gates = new Map<string, Promise<void>>()
  #trap: { team: string; round: number; step: Step; spring: (member: Member) => Promise<void> } | undefined

  readonly teams: readonly string[]

  constructor(teams: readonly string[]) {
    this.teams = teams
    onTestFinished(() => this.network.close())
  }

  async start(size = 3): Promise<void> {
    for (const team of this.teams) for (let i = 0; i < size; i++) await this.open(team, i)
    await this.network.settle()
    const releases = this.teams.map((team) => this.hold(team, 1))
    // One team after the other, so that the first one's coordinator founds and leads the parent room.
    for (const team of this.teams) {
      for (const member of this.of(team)) this.run(member)
      await this.network.settle()
    }
    for (const release of releases) release()
  }

  async open(team: string, index: number): Promise<Member> {
    const name = `${team} ${index}`
    const page = this.network.page(name)
    const room = await page.join(team, { timing: { lease }, onWaiting: () => {} })
    const member = { team, name, part: 10 ** index, page, room }
    this.members.push(member)
    return member
  }

  run(member: Member): void {
    const { team, room } = member
    const { set } = room.store
    vi.spyOn(room.store, 'set').mockImplementation(async (key, ...rest) => {
      const round = Number(/^passed\/(\d+)/.exec(key)?.[1])
      await this.#reach(member, round, 'tell its team')
      const revision = await set.call(room.store, key, ...rest)
      await this.#reach(member, round, 'go on')
      return revision
    })
    const coordinating = coordinate(room, {
      team,
      teams: this.teams,
      joinParent: async (options) => this.#watch(member, await member.page.join<Value, Report>('parent', options)),
      onWaiting: (round, teams) => {
        this.waiting.set(team, teams)
        if (teams.length > 0) void this.#reach(member, round, 'wait')
      },
    })
    for (const running of [coordinating, this.#work(member)]) running.catch((error) => this.errors.push(error))
  }

  #watch(member: Member, parent: Room<Value, Report>): Room<Value, Report> {
    member.parent = parent
    const declare = parent.presence.declare.bind(parent.presence)
    vi.spyOn(parent.presence, 'declare').mockImplementation((report) => {
      const stopped = this.#reach(member, report?.round ?? 0, 'arrive')
      if (stopped) void stopped.then(() => parent.status === 'left' || declare(report))
      else declare(report)
    })
    return parent
  }

  async #work(member: Member): Promise<void> {
    const work = async (round: number, last: Passed | undefined) => {
      this.begun.push({ member, round, last })
      await this.#gates.get(`${member.team} ${round}`)
      return member.part * round
    }
    while (!member.isOver) {
      try {
        await workInRounds(member.room, { rounds, member: member.name, work })
        member.isOver = true
      } catch (error) {
        if (!['lock-lost', 'stale-fence', 'outcome-unknown'].includes((error as { code: string }).code)) throw error
      }
    }
  }

  /** Holds up the work of a team in a round, until the result is called. */
  hold(team: string, round: number): () => void {
    let release = () => {}
    this.#gates.set(`${team} ${round}`, new Promise((resolve) => (release = resolve)))
    return release
  }

  /** Calls `spring` when the team's coordinator is at that step. It goes on when that has resolved. */
  at(team: string, round: number, step: Step, spring: (member: Member) => Promise<void>): void {
    this.#trap = { team, round, step, spring }
  }

  #reach(member: Member, round: number, step: Step): Promise<void> | undefined {
    const trap = this.#trap
    if (trap?.team !== member.team || trap.round !== round || trap.step !== step) return undefined
    this.#trap = undefined
    return trap.spring(member)
  }

  crash(member: Member): Promise<never> {
    member.page.crash()
    this.members.splice(this.members.indexOf(member), 1)
    return new Promise(() => {})
  }

  of(team: string): Member[] {
    return this.members.filter((member) => member.team === team)
  }

  coordinators(): Member[] {
    return this.members.filter(({ parent }) => parent && parent.status !== 'left')
  }

  /** The last round that a page of the team has begun. */
  roundOf(team: string): number {
    return Math.max(0, ...this.begun.filter(({ member }) => member.team === team).map(({ round }) => round))
  }

  /** Skips time until the condition holds, for at most 30 virtual seconds. */
  async until(condition: () => unknown): Promise<void> {
    for (let ms = 0; ms < 30_000 && !condition() && this.errors.length === 0; ms += 50) await this.network.advance(50)
    expect(this.errors).toEqual([])
    expect(condition(), String(condition)).toBeTruthy()
  }

  /** Runs to the end. Returns, for each team, the digits of its result in each round: '111' if three parts counted once. */
  async end(): Promise<Record<string, string[]>> {
    await this.until(() => this.members.every(({ isOver }) => isOver))
    expect(this.#trap, 'a step was never reached').toBeUndefined()
    const [passed = [], ...others] = await Promise.all(
      this.members.map(async ({ room }) => (await room.store.entries<Passed>('passed/')).map(({ value }) => value)),
    )
    for (const other of others) expect(other).toEqual(passed)
    expect(passed.map(({ round }) => round)).toEqual([1, 2, 3])
    // No page has begun a round without the results of all teams in the one before.
    for (const { round, last } of this.begun) expect(last).toEqual(passed[round - 2])
    const digitsOf = (team: string) => passed.map(({ round, results }) => String((results[team] ?? 0) / round))
    return Object.fromEntries(this.teams.map((team) => [team, digitsOf(team)]))
  }
}

const whole = ['111', '111', '111']
/** The digits of a team of three without this member. */
const without = ({ part }: Member) => String(111 - part)

it('a round waits for the last team, and its coordinators say for which', async () => {
  const story = new Story(['red', 'blue', 'green'])
  const release = story.hold('green', 2)
  await story.start()
  await story.until(() => story.roundOf('green') === 2)
  await story.network.advance(2 * lease)
  expect(story.teams.map((team) => story.roundOf(team))).toEqual([2, 2, 2])
  expect([story.waiting.get('red'), story.waiting.get('blue')]).toEqual([['green'], ['green']])
  expect(story.coordinators()[0]?.parent?.members.current).toHaveLength(3)
  release()
  expect(await story.end()).toEqual({ red: whole, blue: whole, green: whole })
})

// Red's coordinator founds and leads the parent room, so its crash ends the majority of that room for good.
describe.each(['red', 'blue'])('the coordinator of %s crashes', (team) => {
  const other = team === 'red' ? 'blue' : 'red'

  it.each(steps)('when it is about to %s', async (step) => {
    const story = new Story(['red', 'blue'])
    let dead: Member | undefined
    let hasLed = false
    story.at(team, 2, step, (member) => {
      dead = member
      hasLed = member.parent?.leader === member.parent?.peerId
      // In the steps between, it crashes below: when the other coordinator has heard of its arrival.
      return step === 'arrive' || step === 'go on' ? story.crash(member) : new Promise(() => {})
    })
    const release = step === 'wait' || step === 'arrive' ? story.hold(other, 2) : undefined
    await story.start()
    await story.until(() => dead)
    const crashed = dead as Member
    if (step === 'wait') {
      await story.until(() => story.coordinators().every(({ parent }) => reportsOf(parent).includes(`${team} 2`)))
      void story.crash(crashed)
    }
    if (release) {
      // The successor's arrival does not stand in for the other team.
      await story.until(() => story.of(team).some(({ parent }) => reportsOf(parent).includes(`${team} 2`)))
      await story.network.advance(lease)
      expect([story.roundOf(team), story.roundOf(other), story.waiting.get(team)]).toEqual([2, 2, [other]])
      release()
    }
    if (step === 'tell its team') {
      await story.until(() => story.roundOf(other) === 3)
      expect(story.roundOf(team)).toBe(2)
      void story.crash(crashed)
    }
    expect(await story.end()).toEqual({ [team]: ['111', '111', without(crashed)], [other]: whole })
    expect(hasLed).toBe(team === 'red')
    if (hasLed) expect(story.coordinators().some(({ parent }) => parent?.status === 'ready')).toBe(false)
  })
})

function reportsOf(parent: Member['parent']): string[] {
  return [...(parent?.presence.current.values() ?? [])].map(({ team, round }) => `${team} ${round}`)
}

it('a team hears of the last round although its coordinator crashed when the other team was done', async () => {
  const story = new Story(['red', 'blue'])
  story.at('red', rounds, 'tell its team', () => new Promise(() => {}))
  await story.start()
  await story.until(() => story.of('blue').every(({ isOver }) => isOver))
  expect(story.of('red').some(({ isOver }) => isOver)).toBe(false)
  void story.crash(story.coordinators()[0] as Member)
  expect(await story.end()).toEqual({ red: whole, blue: whole })
})

it('a successor reports the last round, which its team has passed, to the successor of another team', async () => {
  const story = new Story(['red', 'blue'])
  story.at('red', rounds, 'tell its team', () => new Promise(() => {}))
  await story.start()
  await story.until(() => story.of('blue').every(({ isOver }) => isOver))
  for (const member of story.coordinators()) void story.crash(member)
  expect(await story.end()).toEqual({ red: whole, blue: whole })
})

it('rounds go on when all coordinators crash at once, and the parent room has no majority', async () => {
  const story = new Story(['red', 'blue', 'green'])
  const release = story.hold('green', 2)
  await story.start()
  await story.until(() => story.waiting.get('red')?.join() === 'green' && story.roundOf('red') === 2)
  await story.network.settle()
  const dead = story.coordinators()
  for (const member of dead) void story.crash(member)
  release()
  const [red, blue, green] = dead.map(without)
  expect(await story.end()).toEqual({
    red: ['111', '111', red],
    blue: ['111', '111', blue],
    green: ['111', green, green],
  })
  expect(story.coordinators().map(({ parent }) => parent?.status === 'ready')).toEqual([false, false, false])
})

describe('a deposed coordinator wakes up late', () => {
  it.each(['arrive', 'tell its team'] as const)('and goes on to %s', async (step) => {
    const story = new Story(['red', 'blue'])
    let wake = () => {}
    let sleeper: Member | undefined
    story.at('red', 1, step, (member) => {
      sleeper = member
      member.page.freeze(5 * lease)
      return new Promise((resolve) => (wake = resolve))
    })
    const release = story.hold('blue', 3)
    await story.start()
    await story.until(() => story.roundOf('red') === 3 && story.waiting.get('red')?.join() === 'blue')
    const { room } = story.of('red').find((member) => member !== sleeper) as Member
    const before = await room.store.entries('passed/')
    await story.network.advance(5 * lease)
    // Its page has a new session by now, so only the fence can refuse the write.
    await sleeper?.room.store.set('awake', true)
    wake()
    await story.network.settle()
    expect(sleeper?.parent?.status).toBe('left')
    expect([...(await room.store.entries('passed/'))]).toEqual([...before])
    expect(story.waiting.get('red')).toEqual(['blue'])
    release()
    const rest = without(sleeper as Member)
    expect(await story.end()).toEqual({ red: ['111', rest, rest], blue: whole })
  })

  it('and its old report in the parent room neither passes a round nor holds one up', async () => {
    const story = new Story(['red', 'blue'])
    const [releaseRed, releaseBlue] = [story.hold('red', 3), story.hold('blue', 2)]
    await story.start()
    await story.until(() => story.roundOf('red') === 2 && story.waiting.get('red')?.join() === 'blue')
    const deposed = await story.network.page().join<Value, Report>('parent')
    deposed.presence.declare({ team: 'red', round: 2, result: 222, before: 111 })
    await story.network.settle()
    expect([story.roundOf('red'), story.roundOf('blue')]).toEqual([2, 2])
    releaseBlue()
    await story.until(() => story.roundOf('blue') === 3)
    await story.network.settle()
    expect(story.waiting.get('blue')).toEqual(['red'])
    releaseRed()
    expect(await story.end()).toEqual({ red: whole, blue: whole })
  })
})

it('a team whose only page reloads in each round has each part counted once', async () => {
  const story = new Story(['red', 'blue'])
  const releases = [1, 2, 3].map((round) => story.hold('blue', round + 1))
  await story.start(1)
  for (const [i, release] of releases.slice(0, 2).entries()) {
    await story.until(() => story.roundOf('red') === i + 2 && story.waiting.get('red')?.join() === 'blue')
    await story.network.settle()
    const [member] = story.of('red') as [Member]
    member.page.close()
    void story.crash(member)
    story.run(await story.open('red', 0))
    release()
  }
  expect(await story.end()).toEqual({ red: ['1', '1', '1'], blue: ['1', '1', '1'] })
})

it('a team that is not in the list is refused', async () => {
  const story = new Story(['red', 'blue'])
  story.run(await story.open('green', 0))
  await story.network.settle()
  expect(story.errors).toEqual([new RangeError('team: expected one of red, blue, got green')])
})
