import { describe, expect, it } from 'vitest'
import { bestHeir, betterLeader, Handover, type Move, type PossibleLeader, type Urgency } from './handover.js'

/**
 * A peer in short notation: its letter, then flags: `h` hidden, `p` a phone, `f` frozen, `r` unfit
 * until just now, `b` behind, `y` young, and digits for its round trip in tens of ms (10 ms by
 * default).
 */
function possibleLeader(text: string): PossibleLeader {
  const [peerId = '', ...flags] = text
  const has = (flag: string) => flags.includes(flag)
  const rtt = flags.filter((flag) => /\d/.test(flag)).join('')
  return {
    peerId,
    visible: !has('h'),
    phone: has('p'),
    frozen: has('f'),
    unfit: has('f') || (has('h') && has('p')),
    rtt: rtt === '' ? 10 : Number(rtt) * 10,
    stayed: has('y') ? 6_000 : 60_000,
    ready: !has('b'),
    steady: !has('r'),
  }
}

/** The first peer of the text is the leader. */
function better(text: string): string | null {
  const voters = text.split(' ').map(possibleLeader)
  const [leader = possibleLeader('A')] = voters
  const move = betterLeader(leader, voters)
  return move && `${move.to} ${move.urgency}`
}

describe('[M4] a better leader', () => {
  it.each<[string, string, string | null]>([
    ['a leader that is alone', 'Ahp', null],
    ['all peers are equal', 'A B C', null],
    ['hidden on a phone: any fit peer is better', 'Ahp B C', 'B soon'],
    ['a desktop before a phone', 'Ahp Bp C', 'C soon'],
    ['a visible page before a hidden one', 'Ahp Bh Cp', 'C soon'],
    ['the nearer peer', 'Ahp B30 C', 'C soon'],
    ['the peer that has been here longest', 'Ahp By C', 'C soon'],
    ['a peer that is behind is not chosen', 'Ahp Bb C', 'C soon'],
    ['a phone that was put away too is not chosen', 'Ahp Bhp', null],
    ['a phone that was put away until just now is not chosen', 'Ahp Bpr', null],
    ['[S4] frozen: any running peer is better', 'Af Bhp', 'B now'],
    ['[S4] frozen: a fit peer is preferred', 'Af Bhp Cr', 'C now'],
    ['[S4] frozen: a peer that is frozen too or behind is not chosen', 'Af Bf Cb', null],
    ['hidden on a desktop: a visible peer is better', 'Ah Bh C', 'C in time'],
    ['hidden on a desktop: a phone is not better', 'Ah Bp', null],
    ['visible on a phone: a desktop is not better', 'Ap B', null],
    ['far from the voters: a near peer is better', 'A10 B4 C9', 'B in time'],
    ['a peer that is a little nearer is not better', 'A10 B6', null],
    ['a difference that users do not notice does not count', 'A4 B1', null],
    ['a hidden peer is not better, however near', 'A90 Bh1', null],
    ['if both are hidden, the near one is better', 'Ah90 Bh1', 'B in time'],
  ])('%s (%s)', (_title, text, wanted) => {
    expect(better(text)).toBe(wanted)
  })

  it('changes nothing while the distance is unknown', () => {
    expect(betterLeader({ ...possibleLeader('A'), rtt: null }, [possibleLeader('B1')])).toBeNull()
    expect(betterLeader(possibleLeader('A90'), [{ ...possibleLeader('B1'), rtt: null }])).toBeNull()
  })
})

/**
 * Reviews every 50 ms for this many seconds. After each handover another peer leads and counts from
 * there. Returns the times of the handovers in ms.
 */
function movesOf(seconds: number, moveAt: (ms: number) => Urgency | null): number[] {
  const handover = new Handover()
  const instant = (ms: number) => ({ monotonic: ms, wall: 1e9 + ms })
  const moves: number[] = []
  handover.restart(instant(0))
  for (let ms = 0; ms < seconds * 1_000; ms += 50) {
    const urgency = moveAt(ms)
    const move: Move | null = urgency && { to: 'b', urgency }
    if (handover.next(move, instant(ms)) === null) continue
    moves.push(ms)
    handover.restart(instant(ms))
  }
  return moves
}

describe('[M1] the peer that takes over after a goodbye', () => {
  it.each<[string, string, string | null]>([
    ['no peer is there', '', null],
    ['the fittest', 'Bh C Dp', 'C'],
    ['a frozen peer or one that is behind is not chosen', 'Bf Cb Dhp', 'D'],
    ['a visible page before a hidden one', 'Bh C', 'C'],
    ['an unfit peer is better than none', 'Br', 'B'],
  ])('%s: of %j it is %s', (_, others, heir) => {
    expect(bestHeir(others.split(' ').filter(Boolean).map(possibleLeader))).toBe(heir)
  })
})

describe('[M4] leadership rarely moves', () => {
  it('moves to a better peer after that was better for 10 s, and after a minute of leading', () => {
    expect(movesOf(300, () => 'in time')).toEqual([60_000, 120_000, 180_000, 240_000])
    expect(movesOf(100, (ms) => (ms < 70_000 ? null : 'in time'))).toEqual([80_000])
    expect(movesOf(3_600, (ms) => (ms % 10_000 < 9_950 ? 'in time' : null))).toEqual([])
  })

  it('moves once a minute at most, however often conditions change', () => {
    const moves = movesOf(3_600, (ms) => (Math.floor(ms / 11_000) % 2 === 0 ? 'in time' : null))
    expect(moves.length).toBeGreaterThan(20)
    expect(moves.length).toBeLessThanOrEqual(60)
    moves.forEach((at, i) => {
      expect(at - (moves[i - 1] ?? 0)).toBeGreaterThanOrEqual(60_000)
    })
  })

  it('[S4] moves at once from a page that stops or may stop', () => {
    expect(movesOf(1, () => 'now')[0]).toBe(0)
    expect(movesOf(1, () => 'soon')[0]).toBe(0)
  })

  it('[M4] does not retry a failed transfer at once', () => {
    const handover = new Handover()
    const tries = { now: 0, soon: 0, 'in time': 0 }
    for (const urgency of ['now', 'soon', 'in time'] as const) {
      handover.restart({ monotonic: 0, wall: 0 })
      for (let ms = 0; ms <= 120_000; ms += 50)
        if (handover.next({ to: 'b', urgency }, { monotonic: ms, wall: ms }) !== null) tries[urgency] += 1
    }
    expect(tries).toEqual({ now: 121, soon: 25, 'in time': 2 })
  })

  it('moves from a stopping page at once, even after a less urgent attempt', () => {
    const handover = new Handover()
    const now = { monotonic: 0, wall: 0 }
    handover.restart(now)
    expect(handover.next({ to: 'b', urgency: 'soon' }, now)).toBe('b')
    expect(handover.next({ to: 'b', urgency: 'now' }, now)).toBe('b')
    expect(handover.next({ to: 'b', urgency: 'now' }, now)).toBeNull()
  })

  it('[C3] after a gap in its own time a leader counts as new', () => {
    const handover = new Handover()
    const at = (ms: number) => ({ monotonic: ms, wall: ms })
    handover.restart(at(0))
    for (let ms = 0; ms < 55_000; ms += 50) expect(handover.next({ to: 'b', urgency: 'in time' }, at(ms))).toBeNull()
    handover.restart(at(59_000))
    expect(handover.next({ to: 'b', urgency: 'in time' }, at(75_000))).toBeNull()
  })
})
