import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { applyEntry, decodeMachine, encodeMachine } from '../machine.js'
import { Poll } from './test-election.js'

// Random histories of one election, whose pages release a leadership some time after they are asked.

const peers = ['ann', 'bob', 'cid'] as const
const step = fc.record({
  do: fc.constantFrom('stand', 'stand', 'rescore', 'rescore', 'anoint', 'release', 'reload', 'react', 'react'),
  peer: fc.constantFrom(...peers),
  other: fc.constantFrom(...peers),
  score: fc.constantFrom(0, 0.5, 1, 2, -1),
})
const histories = fc.record({
  stability: fc.constantFrom(0, 1),
  steps: fc.array(step, { maxLength: 50, size: 'max' }),
})

type Leader = NonNullable<Poll<string>['view']>['leader']

it('has one leader, which goes only when its page has stopped, and then the best candidate leads', async () => {
  const seen = new Set<string>()
  await fc.assert(
    fc.property(histories, ({ stability, steps }) => {
      const poll = new Poll(...peers)
      let follower = decodeMachine(poll.bytes())
      let lives = 1
      let standing: { peer: (typeof peers)[number]; request: number }[] = []
      let before: Leader | undefined
      for (const { do: what, peer, other, score } of steps) {
        const { length } = poll.script.entries
        const next = poll.view?.candidates[0]
        const mine = standing.find((one) => one.peer === peer)
        let stopped: string | null = null
        if (what === 'stand') standing.push({ peer, request: poll.stand(peer, { stability, score }) })
        else if (what === 'rescore') poll.rescore(peer, score)
        else if (what === 'anoint') poll.anoint(peer, other)
        else if (what === 'reload') {
          lives += 1
          stopped = peer
          poll.room.sessions[peer] = poll.script.open(peer, lives)
          standing = standing.filter((one) => one.peer !== peer)
        } else if (mine && (what === 'release' || (before?.peerId === peer && before.isAskedBack))) {
          stopped = peer
          for (const one of standing.filter((one) => one.peer === peer)) poll.release(peer, one.request)
          standing = standing.filter((one) => one.peer !== peer)
        }
        const leader = poll.view?.leader
        if (leader?.token !== before?.token) {
          if (before) expect(before.peerId).toBe(stopped)
          if (before && leader) expect(leader.token).toBeGreaterThan(before.token)
          if (next && next.peerId !== stopped) expect(leader?.peerId).toBe(next.peerId)
          if (before && leader) seen.add(before.isAskedBack ? 'asked' : 'gone')
        } else if (before?.isAskedBack) expect(leader?.isAskedBack).toBe(true)
        expect(standing.length > 0).toBe(leader !== undefined)
        before = leader
        for (const entry of poll.script.entries.slice(length)) applyEntry(follower, entry)
        expect(Buffer.compare(encodeMachine(follower), poll.bytes())).toBe(0)
        follower = decodeMachine(poll.bytes())
      }
    }),
    { numRuns: isThorough ? 400 : 40 },
  )
  expect([...seen].sort()).toEqual(['asked', 'gone'])
})
