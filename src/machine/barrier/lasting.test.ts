import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { openRound, type Round } from '../../shared/round.js'
import { applyEntry, decodeMachine, encodeMachine } from '../machine.js'
import { AnsweringRoom } from '../test-answers.js'
import { roomAt } from '../test-script.js'
import { barrier } from './barrier.js'
import { votesIn } from './lasting.js'
import { recentRounds } from './limits.js'

const plain = { name: 'b', parties: 2, share: null, timeout: null, stages: [], count: 'users' } as const
const options = { ...plain, lasting: true } as const

class Table extends AnsweringRoom<string> {
  constructor(...users: string[]) {
    super()
    for (const user of users) this.open(user, user)
  }

  open(peerId: string, browserId: string, counter = 1) {
    const life = { peerId, incarnation: { counter, nonce: `nonce ${counter}` }, attempt: 1, tokenFloor: 0 }
    this.room.sessions[peerId] =
      this.script.apply({ type: 'open', ...life, browserId, state: null }).opened?.session ?? 0
  }

  get barrier() {
    return barrier.in(this.script.state).get('b')
  }

  /** Returns the answer, or null while the vote waits. */
  vote(peer: string, call: string, round?: Round, more: object = {}) {
    const cast = { call, withdrawn: [], ...(round && { round }) }
    const value = new TextEncoder().encode(call)
    return this.told(peer, this.send(peer, { type: 'barrier.wait', ...options, value, cast, ...more }))
  }
}

describe('[S19] a lasting barrier', () => {
  it('is refused below version 8', () => {
    const { script, sessions } = roomAt(7, 'ann')
    const { outcome } = script.send(sessions.ann, { type: 'barrier.join', ...options, lease: 1_000 })
    expect(outcome).toMatchObject({ failure: { code: 'incompatible-peer' } })
  })

  it('refuses a page without the option and `arrive`, and keeps its votes for a page with other options', () => {
    const table = new Table('ann', 'ben')
    table.vote('ann', 'a')
    table.close('ann')
    const other = table.send('ben', { type: 'barrier.wait', ...plain })
    expect(table.told('ben', other)).toMatchObject({ failure: { message: expect.stringContaining('with lasting') } })
    const request = table.send('ben', { type: 'barrier.join', ...options, parties: 3, lease: 1_000 })
    const arrival = table.send('ben', { type: 'barrier.arrive', request, phase: 1 })
    expect(table.told('ben', arrival)).toMatchObject({ failure: { code: 'conflict' } })
    expect(table.vote('ben', 'b')).toMatchObject({ phase: 1, arrived: ['ann', 'ben'] })
  })

  it("gives a call its own verdict after many rounds, until its user's later votes have replaced it", () => {
    const table = new Table('ann', 'ben')
    const vote = (peer: string, call: string) => table.vote(peer, call, undefined, { parties: 1 })
    for (const peer of ['ann', 'ben']) vote(peer, peer)
    for (let i = 0; i < recentRounds; i++) vote('ben', `ben ${i}`)
    expect(vote('ann', 'ann')).toMatchObject({ phase: 1, values: [{ value: new TextEncoder().encode('ann') }] })
    expect(table.vote('ben', 'ben', { phase: 2, after: table.barrier?.rounds?.at(-1)?.seed ?? 0 })).toMatchObject({
      failure: { code: 'outcome-unknown', message: expect.stringContaining('with or without') },
    })
  })

  it('passes at a threshold, and takes the vote of a straggler only if it names the open round', () => {
    const table = new Table('ann', 'ben', 'cat', 'dan')
    const more = { parties: 4, share: 5_000 }
    for (const peer of ['ann', 'ben']) table.vote(peer, peer, undefined, more)
    expect(table.vote('cat', 'cat', undefined, more)).toMatchObject({ phase: 1, late: true })
    expect(table.vote('dan', 'dan', openRound(table.barrier), more)).toBeNull()
    expect(table.vote('ann', 'other', { phase: 2, after: 1 }, more)).toMatchObject({ type: 'failed' })
    expect(table.vote('ann', 'next', undefined, more)).toMatchObject({ phase: 2, late: false })
  })

  it('draws one seed for the same votes, whenever they come, and another one for other votes', () => {
    const seedAfter = (ms: number, ...votes: [string, string][]) => {
      const table = new Table('ann', 'ben')
      table.pass(ms)
      for (const [peer, call] of votes) table.vote(peer, call)
      return openRound(table.barrier).after
    }
    const seed = seedAfter(0, ['ann', 'a'], ['ben', 'b'])
    expect(seedAfter(500, ['ben', 'b'], ['ann', 'a'])).toBe(seed)
    expect(seedAfter(0, ['ann', 'c'], ['ben', 'b'])).not.toBe(seed)
  })

  const step = fc.record({
    what: fc.constantFrom('vote', 'vote', 'vote', 'again', 'withdraw', 'join', 'close', 'expire'),
    // The first letter is the user.
    peer: fc.constantFrom('a1', 'a2', 'b1', 'c1'),
    pick: fc.nat(),
    ms: fc.constantFrom(0, 0, 20_000),
  })

  it('keeps each vote until its round passes or it is taken back, counts no call twice, and survives a snapshot', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
        const table = new Table()
        const { script, sessions } = table.room
        const calls: { call: string; user: string; round: Round; isVoid?: boolean }[] = []
        for (const [i, { what, peer, pick, ms }] of steps.entries()) {
          const [restored, from, user] = [decodeMachine(table.bytes()), script.entries.length, peer.charAt(0)]
          table.pass(ms)
          if (!script.state.sessions.has(sessions[peer] ?? 0)) table.open(peer, user, i + 1)
          const round = openRound(table.barrier)
          const own = calls.filter((one) => one.user === user)
          const old = own[pick % own.length]
          if (what === 'vote') calls.push({ call: `${i}`, user, round })
          if (what === 'vote') table.vote(peer, `${i}`, round)
          if (what === 'again' && old) table.vote(peer, old.call, old.round)
          if (what === 'withdraw' && old) {
            table.send(peer, { type: 'barrier.withdraw', name: 'b', call: old.call })
            if (old.round.phase === round.phase && !old.isVoid)
              for (const one of own) one.isVoid ||= one.round.phase === round.phase
          }
          if (what === 'join') table.send(peer, { type: 'barrier.join', ...options, lease: 1_000 })
          if (what === 'close') script.close(peer, steps.length + 1)
          if (what === 'expire') table.expire(peer, 60_000)
          for (const entry of script.entries.slice(from)) applyEntry(restored, entry)
          expect(Buffer.compare(encodeMachine(restored), table.bytes())).toBe(0)
          const one = table.barrier
          if (!one) continue
          const counted = [{ phase: one.phase, calls: votesIn(one).map(({ calls }) => calls) }, ...(one.rounds ?? [])]
          expect(counted.flatMap(({ phase, calls }) => calls.flat().map((call) => `${phase} ${call}`)).sort()).toEqual(
            calls.flatMap(({ call, round, isVoid }) => (isVoid ? [] : `${round.phase} ${call}`)).sort(),
          )
        }
      }),
      { numRuns: 50 },
    )
  })
})
