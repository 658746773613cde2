import { describe, expect, it } from 'vitest'
import { errorOf } from '../../client/error-of.js'
import { hasVoted } from '../../host/mail/order.js'
import { openRound } from '../../shared/round.js'
import type { Failed } from '../define.js'
import { decodeMachine } from '../machine.js'
import { AnsweringRoom } from '../test-answers.js'
import { barrier } from './barrier.js'
import { keptRounds } from './capacity.js'
import { barrierBytesMax, deletedBarriersMax, lingeringMax, rememberedMax, storedBarriersMax } from './limits.js'
import { barrierNames } from './view.js'

const options = { parties: 1, share: null, timeout: null, stages: [], count: 'users', mixed: true } as const
const refused = (limit: string) => ({ failure: { code: 'limit-exceeded', details: { limit } } })

class Games extends AnsweringRoom<'ann' | 'ben'> {
  #calls = 0

  constructor() {
    super('ann', 'ben')
  }

  get all() {
    return barrier.in(this.script.state)
  }

  /** Ann's lasting vote. Returns its answer, or null while it waits. */
  move(name: string, bytes = 1, more: object = {}, call = `call ${++this.#calls}`) {
    const [value, cast] = [new Uint8Array(bytes).fill(7), { call, withdrawn: [] }]
    return this.told('ann', this.send('ann', { type: 'barrier.wait', ...options, name, value, cast, ...more }))
  }

  /** A merge brings Ben's vote in a game for two. */
  carry(name: string, bytes = 1) {
    const values = [{ name: 'ben', value: new Uint8Array(bytes) }]
    const round = { ...openRound(null), arrived: ['ben'], missing: [], values, calls: [['his']], withdrawn: [] }
    return this.told('ben', this.send('ben', { type: 'barrier.carry', ...options, name, parties: 2, round }))
  }

  delete(name: string): void {
    this.send('ann', { type: 'barrier.delete', name })
  }

  /** Copies that barrier until the room has so many, which is quicker than playing them. */
  fill(name: string, count: number): void {
    const one = this.all.get(name) ?? expect.fail()
    while (this.all.size < count) {
      const copy = { ...one, name: `copy ${this.all.size}` }
      this.all.set(copy.name, copy)
    }
  }
}

describe('[S19] a full room', () => {
  it('refuses a new barrier, and keeps the phase of each other one', () => {
    const games = new Games()
    games.move('first')
    games.fill('first', storedBarriersMax - 1)
    expect(games.move('last')).toMatchObject({ phase: 1 })
    expect(games.move('further')).toMatchObject(refused('storedBarriers'))
    games.script.state = decodeMachine(games.bytes())
    expect(games.move('first')).toMatchObject({ phase: 2 })
    expect(games.carry('merged')).toEqual({ type: 'barrier.done' })
    expect(games.all.size).toBe(storedBarriersMax + 1)
  })

  it('lists its names, and takes a new one for each that is deleted', () => {
    const games = new Games()
    games.move('first')
    games.fill('first', storedBarriersMax)
    const { failure } = games.move('further') as Failed
    expect(errorOf(failure).message).toMatch(/room\.barriers\(\).*barrier\.delete\(\)/)
    expect(barrierNames(games.script.state)).toHaveLength(storedBarriersMax)
    games.delete('first')
    games.script.state = decodeMachine(games.bytes())
    expect(barrierNames(games.script.state)).not.toContain('first')
    expect(games.move('further')).toMatchObject({ phase: 1 })
    expect(games.move('first')).toMatchObject(refused('storedBarriers'))
  })

  it('keeps the generations of its latest deletions, also after a use that it does not remember', () => {
    const games = new Games()
    for (const name of ['oldest', 'first']) {
      games.move(name)
      games.delete(name)
    }
    games.send('ann', { type: 'barrier.wait', name: 'first', parties: 1, share: null, timeout: null, stages: [] })
    games.carry('first')
    expect(barrierNames(games.script.state)).toEqual([])
    games.fill('first', deletedBarriersMax)
    games.move('last')
    games.delete('last')
    expect([games.all.size, games.all.has('oldest')]).toEqual([deletedBarriersMax, false])
  })

  it('refuses further bytes, and lets each game go on with moves as large as its last ones', () => {
    const [games, bytes] = [new Games(), 64 * 1024]
    const count = barrierBytesMax / bytes
    for (let i = 0; i < count; i++) expect(games.move(`game ${i}`, bytes)).toMatchObject({ phase: 1 })
    expect(games.move('further')).toMatchObject(refused('barrierBytes'))
    const request = games.send('ben', { type: 'barrier.join', ...options, name: 'joined', lease: 10_000 })
    const arrival = games.send('ben', { type: 'barrier.arrive', request, phase: 1, value: Uint8Array.of(1) })
    expect(games.told('ben', arrival)).toMatchObject(refused('barrierBytes'))
    expect(games.move('game 0', bytes)).toMatchObject({ phase: 2 })
    expect(games.move('game 1')).toMatchObject({ phase: 2 })
    expect(games.move('further')).toMatchObject({ phase: 1 })
    expect(games.carry('merged', bytes)).toEqual({ type: 'barrier.done' })
    expect(games.all.get('merged')?.seats).toHaveLength(1)
  })

  it('counts only barriers with a page as in use', () => {
    const games = new Games()
    for (let i = 0; i < 64; i++) expect(games.move(`game ${i}`, 1, { parties: 2 })).toBeNull()
    expect(games.move('further', 1, { parties: 2 })).toMatchObject(refused('barriers'))
    games.reload('ann')
    expect(games.move('further', 1, { parties: 2 })).toBeNull()
    expect([...games.all.values()].filter(({ seats }) => seats.some(({ calls }) => calls))).toHaveLength(65)
  })

  it('still expects the stragglers of a barrier that it does not remember', () => {
    const games = new Games()
    games.move('first')
    games.fill('first', lingeringMax + 1)
    const wait = { type: 'barrier.wait', name: 'b', parties: 2, share: 5_000, timeout: 1_000, stages: [] } as const
    games.send('ann', wait)
    expect(games.told('ben', games.send('ben', wait))).toMatchObject({ late: true })
  })
})

it('[X3] a deletion counts as a vote, and the phases of a deleted barrier do not', () => {
  const games = new Games()
  games.move('first')
  const before = decodeMachine(games.bytes())
  games.delete('first')
  expect([hasVoted(games.script.state, before), hasVoted(before, games.script.state)]).toEqual([true, false])
})

it('[S19] an old game keeps only its last round, whose values a snapshot has once, and a repeated call gets them', () => {
  const games = new Games()
  games.move('old')
  const verdict = games.move('old', 10_000, {}, 'hers')
  for (let i = 0; i < rememberedMax; i++) games.move(`game ${i}`)
  const [one] = games.all.values()
  expect(one?.rounds).toMatchObject([{ phase: 2, values: null }])
  games.script.state = decodeMachine(games.bytes())
  expect(games.move('old', 10_000, {}, 'hers')).toEqual(verdict)
  games.move('old', 3)
  const rounds = keptRounds(games.all.get('old') ?? expect.fail())
  expect(rounds.map(({ values }) => values?.[0]?.value.length)).toEqual([3, 10_000])
})
