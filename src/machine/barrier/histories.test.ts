import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { applyEntry, decodeMachine, encodeMachine, type MachineState } from '../machine.js'
import { barrier } from './barrier.js'
import { arrivalsNeeded } from './phase.js'
import { seatsIn } from './seats.js'
import type { Verdict } from './state.js'
import { Meeting } from './test-barrier.js'

// Random histories of one barrier, with the rules that must hold in each.

const peers = ['ann', 'bob', 'cid', 'dan'] as const
const peer = fc.constantFrom(...peers)
const operation = fc.oneof(
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constantFrom('join', 'wait', 'take back', 'leave', 'reload'),
      peer,
      pick: fc.nat(99),
    }),
  },
  { weight: 6, arbitrary: fc.record({ do: fc.constant('arrive'), peer, pick: fc.nat(99) }) },
)
const histories = fc.record({
  parties: fc.integer({ min: 1, max: 4 }),
  share: fc.constantFrom(null, null, 2_500, 5_000, 7_500, 10_000),
  // Without `size` a history would have ten steps at most, and hardly any phase would break.
  steps: fc.array(fc.tuple(operation, fc.nat(40)), { maxLength: 60, size: 'max' }),
})

/**
 * What a page knows of its party. The phase that it works on changes only by the party's own
 * answers.
 */
interface Party {
  readonly peer: (typeof peers)[number]
  readonly request: number
  phase: number
  /** The phases that the party has said it is done with. */
  readonly done: Set<number>
  arrival: number | null
}

class Play {
  readonly #meeting: Meeting<(typeof peers)[number]>
  #parties: Party[] = []
  readonly #verdicts = new Map<number, string>()
  #follower: MachineState
  #lives = 1
  #read = 0
  readonly told = new Set<string>()

  constructor(options: { parties: number; share: number | null }) {
    this.#meeting = new Meeting({ ...options, timeout: 100 }, ...peers)
    this.#follower = decodeMachine(this.#meeting.bytes())
  }

  do(what: string, peer: (typeof peers)[number], pick: number, ms: number): void {
    const from = this.#meeting.script.entries.length
    this.#meeting.pass(ms)
    this.#hearVerdicts()
    const mine = this.#parties.filter((party) => party.peer === peer)
    const party = mine[pick % Math.max(1, mine.length)]
    if (what === 'join') {
      const request = this.#meeting.join(peer)
      this.#parties.push({ peer, request, phase: 0, done: new Set(), arrival: null })
    } else if (what === 'wait') this.#meeting.wait(peer)
    else if (what === 'reload') {
      this.#lives += 1
      this.#meeting.room.sessions[peer] = this.#meeting.script.open(peer, this.#lives)
      this.#parties = this.#parties.filter((one) => one.peer !== peer)
    } else if (party && what === 'leave') {
      this.#meeting.send(peer, { type: 'barrier.release', request: party.request })
      this.#parties.splice(this.#parties.indexOf(party), 1)
    } else if (party?.arrival && what === 'take back') {
      this.#meeting.send(peer, { type: 'barrier.release', request: party.arrival })
      party.arrival = null
    } else if (party && party.phase > 0 && what === 'arrive' && !party.arrival) {
      party.done.add(party.phase)
      party.arrival = this.#meeting.arrive(peer, party.request, party.phase)
    }
    this.#hear()
    this.#check(from)
  }

  #hear(): void {
    for (const party of this.#parties) {
      const joined = this.#meeting.told(party.peer, party.request)
      if (party.phase === 0 && joined?.type === 'barrier.joined') party.phase = joined.phase
      const said = party.arrival === null ? null : this.#meeting.told(party.peer, party.arrival)
      if (!said) continue
      party.arrival = null
      this.told.add(said.type === 'failed' ? said.failure.code : said.type)
      if (said.type !== 'barrier.passed') continue
      this.#compare(said)
      // A verdict counts only the parties that have done that very phase.
      if (!said.late && said.phase === party.phase) expect(said.arrived).toContain(party.peer)
      if (!said.late) expect(party.done.has(party.phase)).toBe(true)
      party.phase = said.next.phase
    }
    this.#hearVerdicts()
  }

  #hearVerdicts(): void {
    for (const event of this.#meeting.events.slice(this.#read)) {
      if (event.type !== 'answered' || event.outcome.type !== 'barrier.passed') continue
      this.#compare(event.outcome)
    }
    this.#read = this.#meeting.events.length
    // A barrier without parties begins again with phase 1.
    if (!barrier.in(this.#meeting.script.state).get('b')?.seats.length) this.#verdicts.clear()
  }

  #compare({ phase, arrived, missing }: Pick<Verdict, 'phase' | 'arrived' | 'missing'>): void {
    const verdict = JSON.stringify([arrived, missing])
    expect(this.#verdicts.get(phase) ?? verdict).toBe(verdict)
    this.#verdicts.set(phase, verdict)
  }

  /** No party that could go on is left waiting, and a restored state equals a replayed one. */
  #check(from: number): void {
    const { state, entries } = this.#meeting.script
    for (const entry of entries.slice(from)) applyEntry(this.#follower, entry)
    expect(Buffer.compare(encodeMachine(this.#follower), this.#meeting.bytes())).toBe(0)
    this.#follower = decodeMachine(this.#meeting.bytes())
    const one = barrier.in(state).get('b')
    if (!one) return
    const [arrived, due] = [seatsIn(one, 'arrived').length, seatsIn(one, 'due').length]
    expect(arrived < arrivalsNeeded(one) || (due > 0 && one.share === null)).toBe(true)
    expect(seatsIn(one, 'next').length === 0 || arrived > 0).toBe(true)
  }

  /** In the end the time-outs have answered every arrival. */
  end(): void {
    for (let i = 0; i < 20; i += 1) this.#meeting.pass(100)
    const one = barrier.in(this.#meeting.script.state).get('b')
    expect(one ? seatsIn(one, 'arrived', 'next') : []).toEqual([])
  }
}

it('gives one verdict for each phase, counts only finished parties, and leaves no party waiting for ever', async () => {
  const told = new Set<string>()
  await fc.assert(
    fc.property(histories, ({ steps, ...options }) => {
      const play = new Play(options)
      for (const [one, ms] of steps) play.do(one.do, one.peer, one.pick, ms)
      play.end()
      for (const one of play.told) told.add(one)
    }),
    { numRuns: isThorough ? 400 : 60 },
  )
  expect([...told].sort()).toEqual(['barrier-broken', 'barrier.passed'])
})
