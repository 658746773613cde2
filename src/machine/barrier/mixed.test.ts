import { describe, expect, it } from 'vitest'
import { decodeMachine, encodeMachine } from '../machine.js'
import { AnsweringRoom } from '../test-answers.js'
import { roomAt } from '../test-script.js'
import { barrier } from './barrier.js'

const peers = { name: 'b', parties: 2, share: null, timeout: null, stages: [] } as const
const users = { ...peers, count: 'users' } as const
const mixed = { ...users, mixed: true } as const
const value = Uint8Array.of(1)

class Table extends AnsweringRoom<'ann' | 'ben' | 'cat'> {
  constructor() {
    super()
    for (const peerId of ['ann', 'ben', 'cat'] as const) {
      const life = { peerId, incarnation: { counter: 1, nonce: 'nonce 1' }, attempt: 1, tokenFloor: 0 }
      const { opened } = this.script.apply({ type: 'open', ...life, browserId: peerId, state: null })
      this.room.sessions[peerId] = opened?.session ?? 0
    }
  }

  /** As a snapshot has it. */
  get barrier() {
    return barrier.in(decodeMachine(encodeMachine(this.script.state))).get('b')
  }

  get arrived() {
    return [...new Set(this.barrier?.seats.flatMap(({ user, arrival }) => (arrival ? user : [])))]
  }

  /** Carries a first round with Zoe's vote and Max's other arrival. It has passed if it has a seed. */
  carry(passed: { seed?: number }, options: typeof mixed | (typeof users & { lasting: true }) = mixed) {
    const votes = { arrived: ['zoe', 'max'], calls: [['z'], []], values: [{ name: 'zoe', value }] }
    const round = { phase: 1, after: 0, missing: [], withdrawn: [], ...votes, ...passed }
    return this.told('ann', this.send('ann', { type: 'barrier.carry', ...options, parties: 3, round }))
  }
}

describe('[S19] a barrier with lasting votes beside other arrivals', () => {
  it('is refused below version 9', () => {
    const { script, sessions } = roomAt(8, 'ann')
    const { outcome } = script.send(sessions.ann, { type: 'barrier.wait', ...mixed })
    expect(outcome).toMatchObject({ failure: { code: 'incompatible-peer' } })
  })

  it('keeps its phase when its parties count peers, and then users again', () => {
    const table = new Table()
    for (const options of [peers, mixed, peers, users])
      for (const peer of ['ann', 'ben'] as const) table.send(peer, { type: 'barrier.wait', ...options, value })
    expect(table.barrier?.phase).toBe(5)
  })

  it('keeps the votes of `lasting: true`, and then lets a party arrive', () => {
    const table = new Table()
    table.send('ann', { type: 'barrier.wait', ...users, lasting: true, value, cast: { call: 'a', withdrawn: [] } })
    table.close('ann')
    const request = table.send('ben', { type: 'barrier.join', ...mixed, lease: 1_000 })
    const arrival = table.send('ben', { type: 'barrier.arrive', request, phase: 1 })
    expect(table.told('ben', arrival)).toMatchObject({ phase: 1, values: [{ value }] })
  })

  it('takes only the votes from a round that is open in the other history', () => {
    const table = new Table()
    table.carry({})
    expect([table.barrier?.phase, table.arrived]).toEqual([1, ['zoe']])
  })

  it('takes a verdict with all its arrivals, unless the room has a further one', () => {
    const [table, other] = [new Table(), new Table()]
    other.send('cat', { type: 'barrier.wait', ...mixed, parties: 3 })
    for (const one of [table, other]) one.carry({ seed: 7 })
    expect(table.barrier?.last).toMatchObject({ arrived: ['zoe', 'max'], seed: 7 })
    expect([other.barrier?.phase, other.arrived]).toEqual([1, ['cat', 'zoe']])
  })

  it('takes a vote that was stored under `lasting: true`', () => {
    const table = new Table()
    table.send('cat', { type: 'barrier.join', ...mixed, lease: 1_000 })
    expect([table.carry({}, { ...users, lasting: true }), table.arrived]).toEqual([{ type: 'barrier.done' }, ['zoe']])
  })
})
