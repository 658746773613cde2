import { describe, expect, it } from 'vitest'
import { askedMs, keepMs, type Surroundings, Topology } from './topology.js'

type Member = Surroundings['members'][number]
const voter = (peerId: string, link: Member['link'] = 'webrtc'): Member => ({
  peerId,
  browserId: peerId,
  role: 'voter',
  connected: link !== null,
  link,
})
const learner = (peerId: string): Member => ({ ...voter(peerId), role: 'learner' })

/** The wanted peers as letters: upper case if they are dialed, lower case if passive. */
function look(topology: Topology, members: readonly Member[], visible: readonly string[], now = 0, seesAll = false) {
  const { peers } = topology.wanted({ self: 'me', members, visible: new Set(visible), seesAll }, now)
  return peers
    .map(({ peerId, isPassive }) => (isPassive ? peerId : peerId.toUpperCase()))
    .sort()
    .join('')
}

describe('topology', () => {
  it('connects voters to all, and learners to voters', () => {
    expect(look(new Topology(), [voter('me'), voter('a'), learner('b')], [])).toBe('AB')
    expect(look(new Topology(), [learner('me'), voter('a'), voter('b'), learner('c')], ['a', 'c'])).toBe('AB')
  })

  it('connects a peer that is not a member yet to all, and all to it', () => {
    expect(look(new Topology(), [], ['a', 'b', 'me'])).toBe('AB')
    expect(look(new Topology(), [voter('a'), learner('b')], ['a', 'c'])).toBe('ABC')
    expect(look(new Topology(), [learner('me'), voter('a'), learner('b')], ['b', 'c'])).toBe('AC')
  })

  it('disconnects two learners some seconds after both are members, and connects them again after a promotion', () => {
    const topology = new Topology()
    expect(look(topology, [learner('me'), voter('a')], ['a', 'b'])).toBe('AB')
    const members = [learner('me'), voter('a'), learner('b')]
    const { peers, againIn } = topology.wanted({ self: 'me', members, visible: new Set(['b']), seesAll: false }, 1_000)
    expect(peers).toEqual([
      { peerId: 'a', isPassive: false },
      { peerId: 'b', isPassive: true },
    ])
    expect(againIn).toBe(keepMs - 1_000)
    expect(look(topology, members, ['b'], keepMs - 1)).toBe('Ab')
    expect(look(topology, members, ['b'], keepMs)).toBe('A')
    expect(look(topology, [voter('me'), voter('a'), voter('b')], [], keepMs + 1)).toBe('AB')
    expect(look(topology, [learner('me'), voter('a'), voter('b')], [], keepMs + 2)).toBe('AB')
  })

  it('[F4] connects a learner to all members if it cannot reach a voter', () => {
    const members = [learner('me'), learner('b')]
    expect(look(new Topology(), [...members, voter('a', null)], [])).toBe('AB')
    expect(look(new Topology(), [...members, voter('a', 'peer-relay')], [])).toBe('AB')
  })

  it('accepts a known peer that asks for a connection, for a while, and never dials it', () => {
    const topology = new Topology()
    const members = [learner('me'), voter('a'), learner('b')]
    topology.asked('b', 0)
    topology.asked('stranger', 0)
    expect(look(topology, members, [], 0)).toBe('Ab')
    expect(look(topology, members, [], askedMs - 1)).toBe('Ab')
    expect(look(topology, members, [], askedMs)).toBe('A')
  })

  it('does not dial an absent member that signaling would show, but accepts it', () => {
    const members = [voter('me'), voter('a', null), voter('b', null), voter('c'), voter('d', 'peer-relay')]
    expect(look(new Topology(), members, ['a'], 0, true)).toBe('ACDb')
    expect(look(new Topology(), members, ['a'], 0, false)).toBe('ABCD')
  })

  it('puts voters first and strangers last, since there may be too many peers', () => {
    const { peers } = new Topology().wanted(
      { self: 'me', members: [voter('me'), learner('b'), voter('a')], visible: new Set(['c']), seesAll: false },
      0,
    )
    expect(peers.map(({ peerId }) => peerId)).toEqual(['a', 'b', 'c'])
  })

  describe('in a crowd', () => {
    const crowd = [...'zyxwvutsrqponm']
    const learners = crowd.map(learner)

    it('connects a newcomer to the earliest peers, and only voters to the newcomer', () => {
      expect(look(new Topology(), [], crowd)).toBe('TUVWXYZ')
      expect(look(new Topology(), [learner('me'), voter('a'), ...learners], ['b'])).toBe('A')
      expect(look(new Topology(), [voter('me'), ...learners], ['b'])).toBe('BMNOPQRSTUVWXYZ')
    })

    it('[F4] connects a learner to other learners only if it reaches no voter', () => {
      const members = [learner('me'), voter('a', null), ...learners]
      expect(look(new Topology(), [...members, voter('b')], crowd)).toBe('AB')
      expect(look(new Topology(), [...members, voter('b', 'peer-relay')], crowd)).toBe('ABTUVWXYZ')
    })
  })
})
