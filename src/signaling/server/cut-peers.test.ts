import { expect, it } from 'vitest'
import { cutPeersMax } from '../protocol.js'
import { CutPeers } from './cut-peers.js'

it('[X9] tells how long ago a socket was cut, for ten minutes', () => {
  const cuts = new CutPeers()
  cuts.add({ room: 'a', peerId: 'ann' }, 1_000)
  expect([cuts.of('a', 4_000.5), cuts.of('b', 4_000)]).toEqual([[{ peerId: 'ann', agoMs: 3_000 }], []])
  cuts.expire(601_000)
  expect(cuts.has({ room: 'a', peerId: 'ann' })).toBe(false)
})

it('keeps the latest cuts of a room, and the latest rooms', () => {
  const cuts = new CutPeers()
  for (let i = 0; i <= cutPeersMax; i++) cuts.add({ room: 'a', peerId: `${i}` }, 0)
  expect([cuts.of('a', 0).length, cuts.has({ room: 'a', peerId: '0' })]).toEqual([cutPeersMax, false])
  for (let i = 0; i < 10_000; i++) cuts.add({ room: `${i}`, peerId: 'ann' }, 0)
  expect([cuts.of('a', 0), cuts.of('0', 0).length]).toEqual([[], 1])
})
