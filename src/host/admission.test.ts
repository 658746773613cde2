import { expect, it } from 'vitest'
import { Admission, type AdmissionParts } from './admission.js'
import type { Peer } from './wire/peers.js'

it.each([
  ['a newcomer', []],
  ['a member that the room has removed', ['self']],
])('%s asks the leader again, although another peer keeps reconnecting', (_, learners) => {
  const [leader, restless] = ['leader', 'restless'].map((peerId) => ({ peerId, founded: true })) as [Peer, Peer]
  const now = { monotonic: 0, wall: 0 }
  const asked: string[] = []
  const admission = new Admission({
    options: { learnerOnly: false, self: { peerId: 'self' } },
    turns: { now },
    raft: { leader: null, configuration: { voters: ['old'], outgoing: [], learners, learnersNext: [] } },
    stateMachine: { machine: {} },
    peers: { all: () => [leader, restless], send: (peerId: string) => asked.push(peerId), joined: true },
    refusals: { joinFailure: null },
    history: { lineage: {} },
  } as unknown as AdmissionParts)
  for (; now.monotonic < 3_000; now.monotonic += 50) {
    admission.ask([restless])
    admission.tick()
  }
  expect(asked).toContain('leader')
})
