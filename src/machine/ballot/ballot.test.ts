import { describe, expect, it } from 'vitest'
import type { Command } from '../command.js'
import { nextDeadline } from '../deadlines.js'
import { decodeMachine, encodeMachine } from '../machine.js'
import { isUsed, viewOf } from '../registry.js'
import { defaultTiming } from '../settings.js'
import { lock, put, release, roomAt } from '../test-script.js'
import { ballot } from './ballot.js'
import { Chamber, type ProposeOptions } from './test-ballot.js'

const decided = (outcome: string, more: object = {}) =>
  expect.objectContaining({ type: 'ballot.decided', outcome, reason: null, ...more })
const refused = (code: string, limit?: string) => ({
  type: 'failed',
  failure: { code, ...(limit && { details: { limit } }) },
})
const five = ['ann', 'bob', 'cid', 'dan', 'eve'] as const

describe('a ballot', () => {
  it('sets the key in the entry of the vote that decides, and tells the proposer who voted how', () => {
    const m = new Chamber('ann', 'bob', 'cid')
    const proposal = m.propose('ann', { accept: 0.6 })
    m.vote('bob', 'accept', undefined, { confidence: 0.9, rationale: 'it fits' })
    expect([m.told('ann', proposal), m.valueAt('k')]).toEqual([null, undefined])
    m.vote('cid', 'accept')
    const bob = { peerId: 'bob', user: 'browser', vote: 'accept', confidence: 0.9, rationale: 'it fits' }
    const cid = { peerId: 'cid', user: 'browser', vote: 'accept', confidence: null, rationale: null }
    expect(m.told('ann', proposal)).toEqual(decided('accepted', { votes: [bob, cid], silent: ['ann'] }))
    expect(m.script.state.store.items.get('k')).toMatchObject({ revision: m.script.index, session: null })
    expect(m.valueAt('k')).toBe(7)
  })

  it('has only those voters that can answer, and is refused with too few of them', () => {
    const m = new Chamber(...five)
    for (const peer of ['cid', 'dan', 'eve'] as const) m.send(peer, { type: 'ballot.release', request: m.offers[peer] })
    expect(m.told('ann', m.propose('ann', { parties: 3 }))).toMatchObject(refused('conflict'))
    expect(m.told('ann', m.propose('ann', { key: 'other' }))).toMatchObject(refused('conflict'))
    const proposal = m.propose('eve', { parties: 2 })
    m.vote('ann', 'accept')
    m.vote('bob', 'accept')
    expect(m.told('eve', proposal)).toEqual(decided('accepted', { silent: [] }))
  })

  it('keeps voters that have died: two of five do not decide alone', () => {
    const m = new Chamber(...five)
    const proposal = m.propose('ann')
    for (const peer of ['cid', 'dan', 'eve'] as const) m.expire(peer, 10_000)
    m.vote('ann', 'accept')
    m.vote('bob', 'accept')
    expect(m.told('ann', proposal)).toBeNull()
    m.pass(30_000)
    expect(m.told('ann', proposal)).toEqual(decided('undecided', { silent: ['cid', 'dan', 'eve'] }))
    expect(m.valueAt('k')).toBeUndefined()
  })

  it('gives the same verdict in whatever order the votes come', () => {
    const votes = { ann: 'reject', bob: 'reject', cid: 'accept', dan: 'accept', eve: 'accept' } as const
    for (const order of [five, [...five].reverse()]) {
      const m = new Chamber(...five)
      const proposal = m.propose('ann')
      const { id = 0 } = m.open[0] ?? {}
      for (const peer of order) m.vote(peer, votes[peer], id)
      expect(m.told('ann', proposal)).toEqual(decided('accepted'))
    }
  })

  it('is unanimous only if all voters accept, not all that have voted', () => {
    const m = new Chamber(...five)
    const proposal = m.propose('ann', { accept: 1 })
    for (const peer of ['ann', 'bob', 'cid'] as const) m.vote(peer, 'accept')
    m.pass(30_000)
    expect(m.told('ann', proposal)).toEqual(decided('undecided', { silent: ['dan', 'eve'] }))
  })

  it('that has to be unanimous ends with the first other vote', () => {
    const m = new Chamber(...five)
    const proposal = m.propose('ann', { accept: 1 })
    m.vote('eve', 'abstain')
    expect(m.told('ann', proposal)).toEqual(decided('rejected'))
  })

  it('is void if the key has changed since it opened, by a write or by another ballot', () => {
    const m = new Chamber('ann', 'bob')
    const [first, second] = [m.propose('ann'), m.propose('bob', { value: Uint8Array.of(8) })]
    const [one, two] = m.open
    for (const { id } of [one, two].flatMap((ballot) => ballot ?? []))
      for (const peer of ['ann', 'bob'] as const) m.vote(peer, 'accept', id)
    expect(m.told('ann', first)).toEqual(decided('accepted'))
    expect(m.told('bob', second)).toEqual(decided('void', { reason: 'key-changed' }))
    const third = m.propose('ann', { value: Uint8Array.of(9) })
    m.script.send(m.room.sessions.bob, put('k'))
    m.vote('ann', 'accept')
    m.vote('bob', 'accept')
    expect(m.told('ann', third)).toEqual(decided('void', { reason: 'key-changed' }))
    expect(m.valueAt('k')).toBe(1)
  })

  it('is void if the fence has ended, and refused with a fence that is stale already', () => {
    const m = new Chamber('ann')
    const { ann } = m.room.sessions
    const held = m.script.send(ann, lock('l'))
    const token = held.outcome?.type === 'lock.granted' ? held.outcome.token : 0
    const fence = { name: 'l', token }
    const proposal = m.propose('ann', { fence })
    m.script.send(ann, release(held.number))
    m.vote('ann', 'accept')
    expect(m.told('ann', proposal)).toEqual(decided('void', { reason: 'fence-lost' }))
    expect(m.told('ann', m.propose('ann', { fence }))).toMatchObject(refused('stale-fence'))
  })

  it('is void if the store is full', () => {
    const m = new Chamber('ann')
    // Each key takes 64 KiB with its value.
    for (let i = 100; i < 356; i += 1)
      m.script.send(m.room.sessions.ann, put(`${i}`, { value: new Uint8Array(65_530) }))
    const proposal = m.propose('ann')
    m.vote('ann', 'accept')
    expect(m.told('ann', proposal)).toEqual(decided('void', { reason: 'store-full' }))
  })

  it('ends undecided for its voters when the proposer withdraws it, in its session or later', () => {
    const m = new Chamber('ann', 'bob', 'cid')
    const withdrawn = m.propose('ann')
    const [one] = m.open
    m.send('ann', { type: 'ballot.release', request: withdrawn })
    m.propose('ann')
    const [two] = m.open
    m.reload('ann')
    m.send('ann', { type: 'ballot.withdraw', ballot: two?.id ?? 1 })
    expect(m.open).toEqual([])
    for (const { id = 0 } of [one ?? {}, two ?? {}]) {
      expect(viewOf(m.script.state, 'ballot', `ballot ${id}`)).toMatchObject({
        proposal: null,
        verdict: { outcome: 'undecided', reason: 'withdrawn', silent: ['ann', 'bob', 'cid'] },
      })
      expect(m.vote('bob', 'accept', id)).toEqual({ type: 'ballot.voted' })
    }
    expect(m.valueAt('k')).toBeUndefined()
  })

  it('asks a voter that reloads again, and counts its first vote', () => {
    const m = new Chamber('ann', 'bob', 'cid')
    const proposal = m.propose('ann')
    m.vote('bob', 'reject')
    m.reload('bob')
    expect(viewOf(m.script.state, 'ballot', 'voter bob')).toEqual([{ ballot: m.open[0]?.id, key: 'k' }])
    m.vote('bob', 'accept')
    m.vote('ann', 'accept')
    expect(m.told('ann', proposal)).toBeNull()
    m.vote('cid', 'accept')
    expect(m.told('ann', proposal)).toEqual(
      decided('accepted', {
        votes: [
          expect.objectContaining({ peerId: 'ann', vote: 'accept' }),
          expect.objectContaining({ peerId: 'bob', vote: 'reject' }),
          expect.objectContaining({ peerId: 'cid', vote: 'accept' }),
        ],
      }),
    )
  })

  it('ends at its time-out, before a vote in the same entry', () => {
    const m = new Chamber('ann', 'bob', 'cid')
    const proposal = m.propose('ann', { timeout: 100 })
    m.vote('ann', 'accept')
    expect(nextDeadline(m.script.state)).toBe(100)
    m.script.time += 100
    m.vote('bob', 'accept')
    expect(m.told('ann', proposal)).toEqual(decided('undecided', { silent: ['bob', 'cid'] }))
    expect(nextDeadline(m.script.state)).toBeNull()
  })

  it('is reported as one change together with a command of the same entry on the same key', () => {
    const changesOf = (command: Command) => {
      const m = new Chamber(...five)
      const proposal = m.propose('ann', { timeout: 100 })
      for (const peer of ['ann', 'bob'] as const) m.vote(peer, 'accept')
      m.vote('cid', 'reject')
      m.script.time += 100
      const { events } = m.script.send(m.room.sessions.ann, command)
      expect(events).toContainEqual(expect.objectContaining({ request: proposal, outcome: decided('accepted') }))
      return events.filter(({ type }) => type === 'store.changed')
    }
    const item = expect.objectContaining({ value: Uint8Array.of(1) })
    expect(changesOf(put('k'))).toEqual([{ type: 'store.changed', key: 'k', item, previous: null }])
    expect(changesOf({ type: 'store.delete', key: 'k', fence: null })).toEqual([])
  })

  it('does not keep the room awake while no ballot is open', () => {
    const m = new Chamber('ann')
    expect(isUsed(m.script.state)).toBe(false)
    m.propose('ann')
    expect(isUsed(m.script.state)).toBe(true)
  })
})

describe('[S25] the end of a session', () => {
  const { lease } = defaultTiming
  const verdictOf = (m: Chamber<string>) => [...ballot.in(m.script.state).verdicts.values()].at(-1)

  it("leaves a ballot open, also in a snapshot, and only the proposer's user can follow it", () => {
    const m = new Chamber('ann', 'bob', 'cid')
    m.propose('ann', { timeout: null })
    const follow = { type: 'ballot.follow', ballot: m.open[0]?.id ?? 1 } as const
    m.reload('ann')
    m.script.state = decodeMachine(m.bytes())
    expect(viewOf(m.script.state, 'ballot', `ballot ${follow.ballot}`)).toMatchObject({ proposal: { proposer: 'ann' } })
    const hers = m.send('ann', follow)
    const life = { peerId: 'eve', incarnation: { counter: 1, nonce: 'n' }, attempt: 1, tokenFloor: 0 }
    const { opened } = m.script.apply({ type: 'open', ...life, browserId: 'another', state: null })
    expect(m.script.send(opened?.session ?? 0, follow).outcome).toMatchObject(refused('conflict'))
    for (const peer of ['bob', 'cid'] as const) m.vote(peer, 'accept')
    for (const request of [hers, m.send('ann', follow)]) expect(m.told('ann', request)).toEqual(decided('accepted'))
    expect(m.told('ann', m.send('ann', { ...follow, ballot: 1 }))).toMatchObject(refused('outcome-unknown'))
  })

  it('withdraws a ballot with a fence, which could only become void', () => {
    const m = new Chamber('ann', 'bob')
    const { token = 0 } = m.told('ann', m.send('ann', lock('floor'))) as { token?: number }
    m.propose('ann', { fence: { name: 'floor', token } })
    m.close('ann')
    expect(verdictOf(m)).toMatchObject({ outcome: 'undecided', reason: 'withdrawn' })
  })

  it('makes a voter silent after a lease, and leaves it in the count', () => {
    const m = new Chamber(...five)
    m.propose('ann', { timeout: null })
    for (const peer of ['ann', 'bob'] as const) m.vote(peer, 'accept')
    for (const peer of ['cid', 'dan', 'eve'] as const) m.close(peer)
    m.pass(lease - 1)
    m.script.state = decodeMachine(m.bytes())
    expect(m.open).toHaveLength(1)
    m.pass(1)
    expect(verdictOf(m)).toMatchObject({ outcome: 'undecided', silent: ['cid', 'dan', 'eve'] })
  })

  it.each([
    ['waits for a page that responds after a reload', true],
    ['gives up a page that does not respond after a reload', false],
  ])('%s', (_, responds) => {
    const m = new Chamber('ann', 'bob')
    m.propose('ann', { timeout: null })
    m.vote('ann', 'accept')
    m.reload('bob')
    if (responds) m.respond('bob')
    m.pass(lease)
    expect(m.open).toHaveLength(responds ? 1 : 0)
  })

  it('leaves a silent voter its vote while the ballot waits for another one', () => {
    const m = new Chamber('ann', 'bob', 'cid')
    const proposal = m.propose('ann', { timeout: null, accept: 1 })
    m.send('bob', { type: 'ballot.leave', ballot: m.open[0]?.id ?? 1 })
    m.script.state = decodeMachine(m.bytes())
    for (const peer of ['bob', 'ann', 'cid'] as const) m.vote(peer, 'accept')
    expect(m.told('ann', proposal)).toEqual(decided('accepted'))
  })
})

describe('bad input', () => {
  it('is refused with the name of the limit, and changes nothing', () => {
    const m = new Chamber('ann')
    const limitsOf = (options: ProposeOptions) => m.told('ann', m.propose('ann', options))
    const wrong: [ProposeOptions, string][] = [
      [{ accept: 0 }, 'accept'],
      [{ accept: 0.5 }, 'accept'],
      [{ accept: 1.01 }, 'accept'],
      [{ parties: 0 }, 'parties'],
      [{ parties: 257 }, 'parties'],
      [{ timeout: 0 }, 'timeout'],
      [{ key: 'k'.repeat(1025) }, 'storeKey'],
      [{ value: new Uint8Array(64 * 1024 + 1) }, 'value'],
    ]
    for (const [options, limit] of wrong) expect(limitsOf(options)).toMatchObject(refused('limit-exceeded', limit))
    m.propose('ann')
    expect(m.vote('ann', 'accept', undefined, { confidence: 1.5 })).toMatchObject(
      refused('limit-exceeded', 'confidence'),
    )
    expect(m.vote('ann', 'accept', undefined, { rationale: 'x'.repeat(1025) })).toMatchObject(
      refused('limit-exceeded', 'rationale'),
    )
    expect(m.open).toMatchObject([{ voters: [{ vote: null }] }])
  })

  it('a 129th ballot and a 257th prefix are refused', () => {
    const m = new Chamber('ann')
    const proposals = Array.from({ length: 129 }, () => m.propose('ann'))
    expect(m.told('ann', proposals[127] ?? 0)).toBeNull()
    expect(m.told('ann', proposals[128] ?? 0)).toMatchObject(refused('limit-exceeded', 'ballots'))
    const offers = Array.from({ length: 256 }, (_, i) => m.respond('ann', `${i}`))
    expect(m.told('ann', offers[254] ?? 0)).toBeNull()
    expect(m.told('ann', offers[255] ?? 0)).toMatchObject(refused('limit-exceeded', 'responders'))
  })

  it('a vote of a peer that is no voter has no effect', () => {
    const m = new Chamber('ann', 'bob')
    m.send('bob', { type: 'ballot.release', request: m.offers.bob })
    const proposal = m.propose('bob')
    expect(m.vote('bob', 'reject')).toEqual({ type: 'ballot.voted' })
    expect(m.told('bob', proposal)).toBeNull()
  })

  it('a room with an older machine refuses a ballot', () => {
    const { script, sessions } = roomAt(2, 'ann')
    expect(script.send(sessions.ann, { type: 'ballot.respond', prefix: '' }).outcome).toMatchObject(
      refused('incompatible-peer'),
    )
  })
})

describe('a snapshot', () => {
  it('has the open ballots, their votes and time-outs, and the latest verdicts', () => {
    const m = new Chamber('ann', 'bob', 'cid')
    m.propose('ann', { accept: 1 })
    m.vote('bob', 'reject')
    const proposal = m.propose('ann')
    m.vote('bob', 'accept', undefined, { confidence: 0.25 })
    m.script.state = decodeMachine(encodeMachine(m.script.state))
    expect(nextDeadline(m.script.state)).toBe(30_000)
    expect([...ballot.in(m.script.state).verdicts.values()]).toMatchObject([{ outcome: 'rejected' }])
    m.vote('cid', 'accept')
    expect(m.told('ann', proposal)).toEqual(decided('accepted'))
  })

  it('keeps the newest 64 verdicts, and fewer if their rationales are long', () => {
    const voters = [...five, 'fay', 'gus', 'hal'] as const
    const keptWith = (rationale: string) => {
      const m = new Chamber(...voters)
      for (let i = 0; i < 70; i += 1) {
        m.propose('ann')
        for (const peer of five) m.vote(peer, 'reject', undefined, { rationale })
      }
      return ballot.in(m.script.state).verdicts.size
    }
    expect(keptWith('')).toBe(64)
    expect(keptWith('x'.repeat(1024))).toBe(51)
  })

  it('of a room in which no page has voted yet has nothing of ballots', () => {
    const m = new Chamber('ann')
    m.send('ann', { type: 'ballot.release', request: m.offers.ann })
    expect(Buffer.from(m.bytes()).includes('responders')).toBe(false)
  })
})
