import { expect, it } from 'vitest'
import { TestClock } from '../../client/test-port.js'
import { Sync } from './sync.js'

it('waits for each linked peer, asks again after 10 s, and gives up on a peer that is gone or silent for a minute', () => {
  const clock = new TestClock()
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 250) clock.pass(250)
  }
  let peers = ['ann', 'bob']
  const told: unknown[] = []
  const sync: Sync = new Sync({
    clock,
    peers: () => peers,
    hears: () => false,
    ask: (peerId) => sync.asking(peerId) && told.push(peerId),
    tell: (isSynced) => told.push(isSynced),
  })
  for (const peerId of peers) sync.met(peerId)
  sync.watch()
  sync.caughtUp('ann')
  pass(11_000)
  expect(told.splice(0)).toEqual([false, 'bob', 'bob'])
  peers = ['ann']
  pass(250)
  sync.met('ann')
  sync.caughtUp('ann')
  expect(told).toEqual([true, false, true])
  sync.met('ann')
  pass(59_000)
  expect(told.at(-1)).toBe('ann')
  pass(2_000)
  expect(told.at(-1)).toBe(true)
})

it('waits 2 s for the last link, if that breaks before the values have come', () => {
  const clock = new TestClock()
  let peers = ['ann']
  const told: boolean[] = []
  const sync = new Sync({ clock, peers: () => peers, hears: () => true, ask() {}, tell: (is) => told.push(is) })
  sync.met('ann')
  sync.watch()
  peers = []
  for (let i = 0; i < 7; i++) clock.pass(250)
  expect(told).toEqual([false])
  clock.pass(250)
  expect(told).toEqual([false, true])
})
