import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { stepTowards } from '../../raft/configuration.js'
import type { Configuration, Incarnation, PeerId } from '../../raft/entry.js'
import { type Candidate, nextConfiguration, type Situation, votersWanted } from './voters.js'

const life = (counter: number): Incarnation => ({ counter, nonce: `n${counter}` })

/**
 * A peer in short notation: its letter, then flags: `-` away, `g` gone, `s` silent, `l` never
 * votes, `b` behind, `1` to `9` its browser (by default one of its own), `h` hidden, `p` a phone,
 * `f` frozen, `u` not settled, `r` unfit before and not settled again, `y` younger than the others,
 * `w` far away, `k` a keeper, `x` a leader that leaves.
 */
function candidate(text: string): Candidate {
  const [peerId = '', ...flags] = text
  const browser = flags.find((flag) => /\d/.test(flag))
  return {
    peerId,
    incarnation: flags.includes('-') ? null : life(1),
    browserId: browser ?? `browser of ${peerId}`,
    live: !flags.includes('-'),
    absent: flags.includes('-'),
    gone: flags.includes('g'),
    leaving: flags.includes('x'),
    silent: flags.includes('s'),
    learnerOnly: flags.includes('l') || flags.includes('x'),
    caughtUp: !flags.includes('b') && !flags.includes('-'),
    unfit: flags.includes('f') || flags.includes('x') || (flags.includes('h') && flags.includes('p')),
    frozen: flags.includes('f'),
    settled: !flags.includes('u') && !flags.includes('r'),
    returned: flags.includes('r'),
    visible: !flags.includes('h'),
    phone: flags.includes('p'),
    keeper: flags.includes('k'),
    rtt: flags.includes('w') ? 400 : 4,
    stayed: flags.includes('y') ? 6_000 : 60_000,
  }
}

/**
 * `voters | learners | others`: the first voter leads. `!`: a silent voter was removed just now.
 */
function situation(shorthand: string, votersMax = 7): Situation {
  const text = shorthand.replace('!', '')
  const [voters = [], learners = [], others = []] = text
    .split('|')
    .map((part) => part.trim().split(' ').filter(Boolean).map(candidate))
  const members = [...voters, ...learners].map(({ peerId }) => peerId).sort()
  const configuration: Configuration = {
    voters: voters.map(({ peerId }) => peerId).sort(),
    outgoing: [],
    learners: learners.map(({ peerId }) => peerId).sort(),
    learnersNext: [],
    incarnations: Object.fromEntries(members.map((peerId) => [peerId, life(1)])),
  }
  const candidates = new Map([...voters, ...learners, ...others].map((one) => [one.peerId, one]))
  return { leader: voters[0]?.peerId ?? '', configuration, candidates, votersMax, mayRemoveSilent: text === shorthand }
}

function next(text: string, votersMax = 7): string | null {
  const result = nextConfiguration(situation(text, votersMax))
  return result && `${result.voters.join('')}|${result.learners.join('')}`
}

it.each([
  ['takes the seat of a browser, without settling', 'A B C | Kku', 'ABK|C'],
  ['waits for its log', 'A B C | Kkb', null],
  ['keeps its seat when voters are too many', 'A B C Kky', 'ABK|C'],
  ['removes a silent voter of three', 'Kk A B-s', 'AK|'],
  ['removes a silent voter of five, right after another', 'Kk A B C D-s !', 'ABK|C'],
  ['removes none without a quorum', 'Kk A-s B-s', null],
  ['does not hasten a removal as a follower', 'A Kk B-s !', null],
])('[M7] a keeper %s', (_title, text, expected) => {
  expect(next(text)).toBe(expected)
})

it.each([
  ['of two becomes a learner', 'A Bl', 'A|B'],
  ['are a majority, and stop in one step', 'A Bl Cl Dl E', 'AE|BCD'],
  ['is replaced by a learner in the same step', 'A B Cl | D', 'ABD|C'],
  ['of two is not replaced in the same step', 'A Bl | C', 'A|BC'],
  ['takes an absent voter along, without which nothing would commit', 'A Bl C-', 'A|BC'],
  ['leaves an absent voter that the others can do without', 'A B C Dl E-', 'ABCE|D'],
  ['stops under a leader that leaves too', 'Ax Bl', 'A|B'],
  ['leads, and promotes even a hidden phone', 'Ax | Bhp', 'AB|'],
  ['leads, and stays the last one beside a spectator and a frozen page', 'Ax | Bl Cf', null],
])('[M8] a voter that asks not to vote %s', (_title, text, expected) => {
  expect(next(text)).toBe(expected)
})

describe('how many vote', () => {
  it.each([
    [0, 0, 7, 1],
    [1, 1, 7, 1],
    [2, 1, 7, 1],
    [3, 1, 7, 3],
    [9, 1, 7, 3],
    [2, 2, 7, 2],
    [9, 2, 7, 2],
    [9, 2, 1, 1],
    [3, 3, 7, 3],
    [4, 4, 7, 3],
    [9, 4, 7, 3],
    [5, 5, 7, 5],
    [9, 9, 7, 7],
    [9, 9, 6, 5],
    [9, 9, 2, 1],
    [9, 9, 1, 1],
  ])('[M4] of %i peers of %i browsers, at most %i: %i', (peers, browsers, max, wanted) => {
    expect(votersWanted(peers, browsers, max, false)).toBe(wanted)
  })

  it.each([
    [1, 1, 7, 1],
    [2, 1, 7, 2],
    [2, 1, 1, 1],
    [3, 1, 7, 3],
    [4, 1, 7, 3],
    [4, 4, 7, 3],
  ])('[M4] while the leader is hidden, of %i peers of %i browsers, at most %i: %i', (peers, browsers, max, wanted) => {
    expect(votersWanted(peers, browsers, max, true)).toBe(wanted)
  })
})

describe('a table of situations', () => {
  it.each<[string, string, string | null]>([
    ['alone, all is right', 'A', null],
    ['a peer that asks is admitted as a learner', 'A||B', 'A|B'],
    ['one peer is admitted at a time', 'A||B C', 'A|B'],
    ['a peer that asked and is away is not admitted', 'A||B-', null],
    ['a silent peer with a link is not admitted, since the next step would remove it', 'Ak||Bs', null],
    ['a peer that asked and is gone is not admitted', 'A||Bg', null],
    ['a resident is not admitted', 'A||Bgl', null],
    ['[M2] with two browsers, one peer of each votes', 'A|B', 'AB|'],
    ['[L4] of two tabs of one browser one votes', 'A1|B1', null],
    ['[S4] both tabs vote while the leader is hidden and may be frozen', 'A1h|B1', 'AB|'],
    ['[S4] both tabs vote while both are hidden', 'A1h|B1h', 'AB|'],
    ['[S4] a frozen tab does not begin to vote for a hidden leader', 'A1h|B1f', null],
    ['[S4] one of two tabs stops voting when the leader is visible again', 'A1 B1', 'A|B'],
    [
      '[S4] a leader that is being frozen accepts any running peer, even one that may be frozen next',
      'A1f|B1hp',
      'AB|',
    ],
    ['[S4] a leader that is being frozen accepts a peer that was unfit before', 'A1f|B1r', 'AB|'],
    ['[S4] a leader that is being frozen does not accept a peer that is behind', 'A1f|B1b', null],
    ['[M4] three tabs vote: both others begin in one step', 'A1|B1 C1', 'ABC|'],
    ['the third tab votes where two vote already', 'A1 B1|C1', 'ABC|'],
    ['a fourth tab does not vote', 'A1 B1 C1|D1 E1', null],
    ['[M4] with two browsers, one peer of each votes, whatever the number of tabs', 'A1|B1 C2 D2', 'AC|BD'],
    ['voters of one browser are replaced by one of each, at most a minority at once', 'A1 B1 C1|D2', 'ABD|C'],
    ['one of two browsers has two voters: one of them stops', 'A1 B1 D2', 'AD|B'],
    ['of four voters in two browsers one stops', 'A1 B1 C1 D2', 'ABD|C'],
    ['a voter is replaced by a peer of another browser', 'A1 B1|C2', 'AC|B'],
    ['[M4] three browsers vote: both others begin in one step', 'A|B C', 'ABC|'],
    ['with three browsers, one peer of each votes', 'A1|B1 C2 D3', 'ACD|B'],
    ['a voter that is gone is replaced by another peer of its browser', 'A1 B2 C3g-|D3', 'ABD|'],
    ['a voter that is gone does not wait for a replacement that is behind', 'A1 B2 C3g-|Db3', 'AB|D'],
    ['another tab of a missing browser makes the third voter', 'A1 B2|D3', 'ABD|'],
    ['[M4] five browsers vote, starting from one voter', 'A|B C D E', 'ABCDE|'],
    ['as many vote as have caught up and make an odd number', 'A|B C D Eb', 'ABC|DE'],
    ['a fourth voter alone is not added', 'A B C|D Eb', null],
    ['a second tab does not vote before the third has caught up', 'A1|B1 Cb1', null],
    ['a second tab does not vote while the third is away', 'A1|B1 C-1', null],
    ['a second tab does not vote if the third never votes', 'A1|B1 Cl1', null],
    ['[M4] a learner that is behind does not delay another one', 'A|B Cb', 'AB|C'],
    ['two tabs go on voting while the third is behind', 'A1 B1|Cb1', null],
    ['a fourth browser does not vote', 'A B C|D', null],
    ['with a fifth browser, the fourth votes too', 'A B C|D E', 'ABCDE|'],
    ['seven browsers vote', 'A B C D E|F G H', 'ABCDEFG|H'],
    ['the room\u2019s limit is kept', 'A B C D E F G|H I', null],
    ['other browsers vote before other tabs', 'A1|B1 C2 D1', 'AC|BD'],
    ['[M4] a learner that is behind does not vote yet', 'A B|Cb', null],
    [
      'a voter that is away keeps its seat: with four voters, losing a second one would stop the room',
      'A B C-|D',
      null,
    ],
    ['with five voters, losing a second one does not stop the room', 'A B C-|D E', 'ABCDE|'],
    ['with three voters one may be away, with two none', 'A B-|C', 'ABC|'],
    ['[M3] a voter that was silent for a lease is replaced', 'A B C-s|D', 'ABD|'],
    ['[M3] a silent voter is not replaced by a peer that never votes', 'A B C-s|Dl', 'AB|D'],
    ['[M3] a silent voter is not replaced by another tab of a voting browser', 'A1 B2 C3-s|D1', 'AB|D'],
    ['[M3] of five voters a silent one is removed together with a surplus one', 'A B C D E-s', 'ABC|D'],
    ['[M3] of five voters a silent one is removed together with its replacement', 'A B C D E-s|F', 'ABCDF|'],
    ['[M3] a silent voter stays while another voter is away', 'A B C D- E-s', null],
    ['of the members that are gone, learners are removed first', 'A B Cg-|Dg-', 'ABC|'],
    ['a voter that is gone is removed', 'A B Cg-', 'AB|'],
    ['of five voters two that are gone are removed', 'A B C Dg- Eg-', 'ABC|'],
    ['of five voters one that is gone is removed together with a surplus one', 'A B C D Eg-', 'ABC|D'],
    ['a voter that is gone is removed even if an even number remains', 'A B C D- Eg-', 'ABCD|'],
    ['of two voters one is gone: the other remains alone', 'A Bg', 'A|'],
    [
      'of two voters one is gone: a learner does not replace it, since both would have to commit that',
      'A Bg-|C',
      'A|C',
    ],
    ['[M2] of two voters one is gone and away: the core decides whether that can be committed', 'A Bg-', 'A|'],
    ['dead voters are removed before residents that still help', 'A Bg Cg-', 'AB|'],
    ['[M3] a silent voter is removed while more than three vote', 'A B C D-s', 'ABC|'],
    [
      '[M3] of five voters one of two silent ones is removed, though four remain, since the other one follows',
      'A B C D-s E-s',
      'ABCE|',
    ],
    ['[M3] the other silent voter is removed a lease later', 'A B C E-s', 'ABC|'],
    ['[M3] the other silent voter is not removed earlier', 'A B C E-s!', null],
    ['[M3] a silent voter with a replacement waits for the lease too', 'A B C-s|D!', null],
    ['[M3] a voter that is gone does not wait for that lease', 'A B C D-s Eg-!', 'ABCD|'],
    ['[M3] of seven voters one of three silent ones is removed at a time', 'A B C D E-s F-s G-s', 'ABCDFG|'],
    ['[M3] of two silent voters one is replaced, and the other waits', 'A B C D-s E-s|F', 'ABCEF|'],
    ['[M3] a silent learner is removed at once', 'A B C|D-s!', 'ABC|'],
    ['[M2][M3] of two voters the silent one waits for the lease as well', 'A B-s!', null],
    ['[M3] two voters that hear each other drop the silent third', 'A B C-s', 'AB|'],
    ['[M3] the silent third waits for the lease too', 'A B C-s!', null],
    ['[M3] the silent third stays while the second is away', 'A B- C-s', null],
    ['[M3] the silent third does not wait for a replacement that is behind', 'A B C-s|Db', 'AB|D'],
    ['a silent learner is removed', 'A B C|D-s', 'ABC|'],
    ['if too many vote, one stops', 'A1 B1', 'A|B'],
    ['the leader is not the one that stops', 'B1 A1', 'B|A'],
    ['[M2] of two voters one was silent for a lease: the leader goes on alone', 'A B-s', 'A|'],
    ['[M2] of two voters one is away for less than a lease: it stays', 'A B-', null],
    ['no surplus voter stops while a voter is away', 'A B C D-', null],
    ['of the surplus voters the last one stops', 'A B C D', 'ABC|D'],
    ['more voters than the limit', 'A B C D E', 'ABC|DE'],
    ['a voter that asks never to vote again stops voting', 'A B Cl', 'AB|C'],
    ['[M4] a learner that has not settled votes at once where every voter is needed', 'A|Bu', 'AB|'],
    ['[M4] a third browser that has not settled votes at once', 'A B|Cu', 'ABC|'],
    ['[M4] two tabs that have not settled vote together', 'A1|Bu1 Cu1', 'ABC|'],
    ['[M4] a learner that has not settled replaces a voter that is gone', 'A B Cg-|Du', 'ABD|'],
    ['[M4] a learner has to settle where the room could lose a voter', 'A B C|Du Eu', null],
    ['[M4] all learners that make the number odd have to settle', 'A B C|D Eu', null],
    ['[M4] a learner that was unfit before has to settle', 'A|Br', null],
    ['[M4] the visible tab of a browser votes', 'A1|Bh2 C2', 'AC|B'],
    ['[M4] a desktop votes before a phone', 'A B C D E|Fp G Hp', 'ABCDEFG|H'],
    ['[M4] a distant desktop votes before a phone', 'A B|Cp Dw', 'ABD|C'],
    ['[M4] the nearer peer votes', 'A B|Cw D', 'ABD|C'],
    ['[M4] the peer that has stayed longest votes', 'A B|Cy D', 'ABD|C'],
    ['[M4] a voter is not replaced by a peer that is only better', 'A Bhy Cpw|D', null],
    ['[M4] a voter that is hidden on a phone is replaced in one step', 'A B Chp|D', 'ABD|C'],
    [
      '[M4] an unfit voter is replaced by a learner that has not settled, since all fit ones are needed',
      'A B Chp|Du',
      'ABD|C',
    ],
    ['[M4] an unfit voter stops without a replacement, since two are enough', 'A B Chp', 'AB|C'],
    ['[M4] an unfit voter stops before its replacement has caught up', 'A B Chp|Db', 'AB|CD'],
    ['[M4] of two voters the unfit one stops', 'A Bhp', 'A|B'],
    ['[M4] two unfit voters stop one after the other', 'A Bhp Chp', 'AB|C'],
    ['[M4] of five voters two unfit ones stop at once', 'A B C Dhp Ehp', 'ABC|DE'],
    ['[M4] an unfit voter goes on while another voter is away', 'A B- Chp', null],
    ['[M4] a frozen voter stops like a hidden phone', 'A B Cf', 'AB|C'],
    ['[M4] of two voters one was frozen and is away since: the other goes on alone', 'A Bf-', 'A|B'],
    ['[M4] an unfit voter that is away stops if the others can commit that', 'A B Chp-', 'AB|C'],
    ['[M4] unfit voters that are away stay if they are needed for that', 'A Bhp- Chp-', null],
    ['[M4] a visible phone and a hidden desktop go on voting', 'A Bp Ch', null],
    ['[M4] an unfit learner does not begin to vote', 'A|Bhp', null],
    ['[M4] an unfit learner does not replace a voter', 'A Bhp|Chp', 'A|BC'],
    ['[M4] an unfit leader hands over before any voter stops', 'Ahp B Chp', null],
    ['[M4] an unfit leader changes nothing while no peer is fit', 'Ahp Bhp Chp', null],
    ['[M4] an unfit leader of two tabs lets the other one vote and hands over', 'Ahp1|Bp1', 'AB|'],
    ['[M4] an unfit leader chooses the best learner', 'Ahp|Bp C', 'AC|B'],
    ['[M4] an unfit leader of two voters adds a third', 'Ahp Bhp|C', 'ABC|'],
    ['[M4] an unfit leader of three unfit voters replaces one', 'Ahp Bhp Chp|D', 'ABD|C'],
    ['[M4] an unfit leader does not choose a learner that was unfit until just now', 'Ahp|Bpr', null],
    ['[M4] the next leader removes the vote of the unfit one', 'B1p A1hp', 'B|A'],
    ['[L4] a leader that is a resident leaves when another voter can go on', 'Agl B', 'B|'],
    ['[L4] a resident is replaced in the same step', 'Agl B C|D', 'BCD|'],
    ['[L4] a resident stays while the other voter is away', 'Agl B-', null],
    ['[L4] a resident stays while it is alone', 'Agl', null],
  ])('%s (%s)', (title, text, wanted) => {
    expect(next(text, title === 'more voters than the limit' ? 3 : 7)).toBe(wanted)
  })

  it('decides nothing else during a joint change', () => {
    const given = situation('A B C|D||E')
    const configuration = { ...given.configuration, voters: ['A', 'B', 'D'], outgoing: ['A', 'B', 'C'], learners: [] }
    expect(nextConfiguration({ ...given, configuration })).toBeNull()
  })

  it('a joint step needs a reachable majority of both halves', () => {
    expect(next('A B- C-s|D')).toBeNull()
    expect(next('A B C- D-s E-|F G')).toBeNull()
    expect(next('A B C D-s E-|F G')).toBe('ABCEF|G')
  })

  it('skips a step after which the reachable voters could not commit, and takes a less urgent one that can', () => {
    expect(next('A B- C- Dg')).toBeNull()
    expect(next('A B- Cg-||D')).toBe('ABC|D')
  })
})

describe('[F2] the configuration keeps the highest incarnation of each member', () => {
  const seen = (incarnation: Incarnation | null) => {
    const given = situation('A B C')
    const candidates = new Map(given.candidates)
    candidates.set('B', { ...candidate('B'), incarnation })
    return nextConfiguration({ ...given, candidates })?.incarnations['B'] ?? null
  }

  it('notes a higher one', () => expect(seen(life(4))).toEqual(life(4)))
  it('ignores an equal one, a lower one and none', () => {
    expect([seen(life(1)), seen(life(0)), seen(null)]).toEqual([null, null, null])
  })
  it('ignores another nonce with the same counter', () => {
    expect(seen({ counter: 1, nonce: 'copy' })).toBeNull()
  })
  it('notes that of a new member, and forgets that of a removed one', () => {
    expect(nextConfiguration(situation('A||B'))?.incarnations).toEqual({ A: life(1), B: life(1) })
    expect(nextConfiguration(situation('A B Cg-'))?.incarnations).toEqual({ A: life(1), B: life(1) })
  })
})

const flags = fc.record({
  live: fc.boolean(),
  gone: fc.boolean(),
  silent: fc.boolean(),
  learnerOnly: fc.boolean(),
  caughtUp: fc.boolean(),
  visible: fc.boolean(),
  phone: fc.boolean(),
  unfit: fc.boolean(),
  frozen: fc.boolean(),
  settled: fc.boolean(),
  returned: fc.boolean(),
  rtt: fc.constantFrom(null, 4, 400),
  stayed: fc.constantFrom(0, 6_000),
  browserId: fc.constantFrom('1', '2', '3'),
  place: fc.constantFrom('voter', 'learner', 'other'),
})

const situations = fc
  .tuple(fc.array(flags, { minLength: 1, maxLength: 9 }), fc.integer({ min: 1, max: 7 }), fc.boolean())
  .map(([all, votersMax, mayRemoveSilent]): Situation => {
    const peers = all.map((one, i) => ({ ...one, peerId: String.fromCharCode(65 + i) }))
    const of = (place: string) =>
      peers.filter((one, i) => (i === 0 ? 'voter' : one.place) === place).map((one) => one.peerId)
    const [voters, learners] = [of('voter').slice(0, 7), of('learner')]
    const incarnations = Object.fromEntries([...voters, ...learners].sort().map((peerId) => [peerId, life(1)]))
    const candidates = new Map<PeerId, Candidate>(
      peers.map(({ place: _place, ...one }, i) => [
        one.peerId,
        {
          ...one,
          incarnation: life(1),
          live: i === 0 || one.live,
          gone: one.gone,
          silent: i > 0 && !one.live && one.silent,
        },
      ]),
    )
    return {
      leader: 'A',
      configuration: { voters, outgoing: [], learners, learnersNext: [], incarnations },
      candidates,
      votersMax,
      mayRemoveSilent,
    }
  })

describe('in random situations', () => {
  it('[M3, M4] a step removes at most a minority, keeps reachable quorums, and is well-formed', async () => {
    await fc.assert(
      fc.property(situations, (given) => {
        const step = nextConfiguration(given)
        if (!step) return
        const { configuration: before, candidates, leader, votersMax } = given
        // S4: a leader that is about to stop accepts any running peer.
        const isStopping = candidates.get(leader)?.unfit === true && candidates.get(leader)?.frozen === true
        const [was, is] = [new Set(before.voters), new Set(step.voters)]
        const joined = step.voters.filter((peerId) => !was.has(peerId))
        const left = before.voters.filter((peerId) => !is.has(peerId))
        const members = [...step.voters, ...step.learners].sort()
        // M8: voters that ask not to vote stop together, and stay members.
        const isAsked = (peerId: PeerId) => candidates.get(peerId)?.learnerOnly && members.includes(peerId)
        const isResignation = left.length > 0 && left.every(isAsked)
        expect(left.length * 2 < was.size || left.length <= 1 || isResignation).toBe(true)
        expect(step.voters.length).toBeGreaterThan(0)
        if (joined.length > 0) expect(step.voters.length).toBeLessThanOrEqual(Math.max(was.size, votersMax, 2))
        expect(step.learners.some((peerId) => is.has(peerId))).toBe(false)
        expect(step.voters).toEqual([...step.voters].sort())
        expect(step.learners).toEqual([...step.learners].sort())
        expect(Object.keys(step.incarnations).sort()).toEqual(members)
        for (const peerId of joined) {
          const { live, gone, learnerOnly, caughtUp, unfit } = candidates.get(peerId) ?? candidate(peerId)
          expect({ live, gone, learnerOnly, caughtUp, unfit }).toEqual({
            ...{ live: true, gone: false, learnerOnly: false, caughtUp: true, unfit: isStopping && unfit },
          })
        }
        if (joined.length + left.length > 0) {
          const { voters, outgoing } = stepTowards(before, step)
          for (const half of [voters, outgoing]) {
            const reachable = half.filter((peerId) => peerId === leader || candidates.get(peerId)?.live)
            if (half.length > 0) expect(reachable.length * 2).toBeGreaterThan(half.length)
          }
        }
        if (left.includes(leader)) expect(candidates.get(leader)?.gone).toBe(true)
        const isOfSilence = (peerId: PeerId) => candidates.get(peerId)?.silent && !candidates.get(peerId)?.gone
        const ofSilence = left.filter((peerId) => isOfSilence(peerId) && !members.includes(peerId))
        expect(ofSilence.length).toBeLessThanOrEqual(given.mayRemoveSilent ? 1 : 0)
        if (ofSilence.length > 0 && was.size !== 2) expect(step.voters.length).toBeGreaterThanOrEqual(2)
        // M4: an even number remains only after a member that is gone, or a silent one that another
        // silent one follows. Relieving an unfit leader keeps the number.
        const isGone =
          left.length > 0 &&
          left.every((peerId) => candidates.get(peerId)?.gone || (isOfSilence(peerId) && step.voters.some(isOfSilence)))
        const isRelief = candidates.get(leader)?.unfit === true && step.voters.length === was.size
        if (joined.length + left.length > 0 && !isGone && !isRelief && !isResignation)
          expect([1, 2, 3, 5, 7]).toContain(step.voters.length)
      }),
      { numRuns: 3000 },
    )
  })

  it('the steps end with as many voters as wanted when no peer is away', async () => {
    const calm = situations.map((given): Situation => {
      const candidates = [...given.candidates.values()].map((one) => ({
        ...one,
        ...{ live: true, silent: false, caughtUp: true, gone: false, settled: true },
        unfit: one.peerId !== given.leader && one.unfit,
        frozen: one.peerId !== given.leader && one.frozen && one.unfit,
        learnerOnly: one.peerId !== given.leader && one.learnerOnly,
      }))
      return { ...given, candidates: new Map(candidates.map((one) => [one.peerId, one])) }
    })
    await fc.assert(
      fc.property(calm, (given) => {
        let configuration = given.configuration
        for (let steps = 0; ; steps += 1) {
          expect(steps).toBeLessThan(40)
          const step = nextConfiguration({ ...given, configuration })
          if (!step) break
          configuration = step
        }
        const fit = [...given.candidates.values()].filter((one) => !one.learnerOnly && !one.unfit)
        const browsers = new Set(fit.map((one) => one.browserId)).size
        const isHidden = given.candidates.get(given.leader)?.visible === false
        expect(configuration.voters.length).toBe(votersWanted(fit.length, browsers, given.votersMax, isHidden))
        const represented = new Set(configuration.voters.map((peerId) => given.candidates.get(peerId)?.browserId))
        if (browsers > 1) expect(represented.size).toBe(configuration.voters.length)
        expect([...configuration.voters, ...configuration.learners].sort()).toEqual([...given.candidates.keys()].sort())
      }),
      { numRuns: 1000 },
    )
  })
})
