import { describe, expect, it } from 'vitest'
import { BeatPacer } from './beat-pacer.js'

/** A leader sends a heartbeat each 50 ms. Returns those that pass. `tripAt` gives the round trip of each. */
function lead(ms: number, tripAt: (now: number) => number) {
  const pacer = new BeatPacer()
  const sent: { at: number; answerAt: number; round: number; electionTicks: number }[] = []
  for (let now = 0, round = 1; now < ms; now += 50, round++) {
    for (const one of sent.filter(({ answerAt }) => answerAt === now))
      pacer.replied({ type: 'heartbeatReply', from: 'ben', to: 'ann', term: 1, round: one.round }, now)
    const heartbeat = { type: 'heartbeat', from: 'ann', to: 'ben', term: 1, commitIndex: 0, round } as const
    const beat = pacer.pace({ ...heartbeat, electionTicks: 150 }, now)
    if (beat) sent.push({ at: now, answerAt: now + tripAt(now), round, electionTicks: beat.electionTicks })
  }
  return sent
}

describe('[M5] heartbeats to a follower', () => {
  it.each([50, 1_000])('pass unchanged at a round trip of %i ms', (trip) => {
    expect(lead(5_000, () => trip).map(({ electionTicks }) => electionTicks)).toEqual(Array(100).fill(150))
  })

  it.each([
    ['a slow one, and name a time-out that covers them', 3_000, [4_000]],
    ['a frozen one, which gets the usual time-out again', Number.POSITIVE_INFINITY, [4_000, 150]],
  ])('are rare to %s', (_, trip, timeOuts) => {
    const late = lead(12_000, () => trip).filter(({ at }) => at >= 2_000)
    expect(late.length).toBeGreaterThanOrEqual(20)
    expect(late.length).toBeLessThan(25)
    expect([...new Set(late.map(({ electionTicks }) => electionTicks))]).toEqual(timeOuts)
  })

  it('are as before one round trip after a gap', () => {
    const after = lead(4_000, (now) => Math.max(50, 3_000 - now)).filter(({ at }) => at >= 3_050)
    expect(after.map(({ electionTicks }) => electionTicks)).toEqual(Array(19).fill(150))
  })
})
