import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { applyEntry, decodeMachine, encodeMachine } from '../machine.js'
import { AnsweringRoom } from '../test-answers.js'
import { roomAt } from '../test-script.js'
import { barrier } from './barrier.js'
import { isAway } from './kept.js'
import { keptFor } from './limits.js'

const options = { name: 'b', parties: 2, share: null, timeout: null, stages: [], count: 'users' } as const

it.each([
  [5, 0],
  [6, 1],
])('a room of version %i has %i seats after the page of a waiting user has closed', (version, seats) => {
  const { script, sessions } = roomAt(version, 'ann')
  script.send(sessions.ann, { type: 'barrier.wait', ...options })
  script.close('ann')
  expect(barrier.in(script.state).get('b')?.seats ?? []).toHaveLength(seats)
})

const step = fc.record({
  what: fc.constantFrom('join', 'join', 'wait', 'wait', 'reload', 'close', 'expire'),
  // The first letter is the user.
  peer: fc.constantFrom('a1', 'a2', 'b1', 'c1'),
  ms: fc.constantFrom(0, 0, 0, 3_000, keptFor),
})
const histories = fc.record({
  share: fc.constantFrom(null, null, 6_000),
  timeout: fc.constantFrom(null, 5_000),
  steps: fc.array(step, { maxLength: 40, size: 'max' }),
})

it('kept seats survive a snapshot, wait for no user who is a party, and end after the last page', async () => {
  await fc.assert(
    fc.property(histories, ({ steps, ...more }) => {
      const meeting = new AnsweringRoom<string>()
      const { script } = meeting
      const { sessions } = meeting.room
      const seats = () => barrier.in(script.state).get('b')?.seats ?? []
      for (const [i, { what, peer, ms }] of steps.entries()) {
        const [restored, from] = [decodeMachine(meeting.bytes()), script.entries.length]
        meeting.pass(ms)
        if (what === 'reload' || !script.state.sessions.has(sessions[peer] ?? 0)) {
          const life = { peerId: peer, incarnation: { counter: i + 1, nonce: 'n' }, attempt: 1, tokenFloor: 0 }
          const { opened } = script.apply({ type: 'open', ...life, browserId: peer.charAt(0), state: null })
          sessions[peer] = opened?.session ?? 0
        }
        if (what === 'join') meeting.send(peer, { type: 'barrier.join', ...options, ...more, lease: 1_000 })
        if (what === 'wait') meeting.send(peer, { type: 'barrier.wait', ...options, ...more, value: Uint8Array.of(i) })
        if (what === 'close') script.close(peer, steps.length + 1)
        if (what === 'expire') meeting.expire(peer, 60_000)
        for (const entry of script.entries.slice(from)) applyEntry(restored, entry)
        expect(Buffer.compare(encodeMachine(restored), meeting.bytes())).toBe(0)
        const parties = seats().flatMap(({ kept, user, once, at }) => (!kept && !once && at === 'due' ? [user] : []))
        expect(seats().filter((seat) => isAway(seat) && parties.includes(seat.user))).toEqual([])
      }
      for (const peer of Object.keys(sessions)) script.close(peer, steps.length + 1)
      meeting.pass(keptFor)
      expect(seats()).toEqual([])
    }),
    { numRuns: 50 },
  )
})
