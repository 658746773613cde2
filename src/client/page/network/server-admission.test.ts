import { expect, it } from 'vitest'
import { SignalingClient, type SignalingEvent } from '../../../signaling/client/client.js'
import { FakePlatform } from '../../../signaling/test-kit.js'
import { RemovedError } from '../../errors.js'
import { RoomLocks } from '../../locks/locks.js'
import { TestPort, testScope } from '../../test-port.js'
import { RoomConnection } from '../connection/connection.js'
import { ServerAdmission } from './server-admission.js'

const granted = { type: 'lock.granted', token: 7, since: 1 } as const
const peer = (peerId: string, user?: string) => ({ peerId, browserId: 'browser', relays: true, user })

/** A page that has entered beside Bob's peer `b`. Its mesh has a link to each peer. */
function enter() {
  const platform = new FakePlatform()
  const cut: string[] = []
  const events: SignalingEvent[] = []
  const connection = new RoomConnection({
    now: () => ({ monotonic: platform.now(), wall: platform.now() }),
    after: (ms, run) => ({ cancel: platform.setTimer(run, ms) }),
  })
  const port = new TestPort()
  connection.attach(port)
  port.hear(connection.clock.now())
  const locks = new RoomLocks(testScope(connection))
  const mesh = { removePeer: (peerId: string) => cut.push(peerId), findingsOf: () => ({}) as never }
  const admission = new ServerAdmission(mesh, connection)
  const client = new SignalingClient({
    ...platform,
    urls: ['ws://localhost'],
    room: 'room',
    peerId: 'a',
    browserId: 'a',
    relay: { routesChanged() {}, packet() {} },
    createSocket: (url) => admission.guard(platform.createSocket(url)),
    onEvent: (event) => events.push(event),
  })
  const hear = (frame: unknown) => platform.last.receiveText(JSON.stringify(frame))
  client.connect()
  platform.last.open()
  hear({ type: 'entered', serverId: 's', roomId: null, peers: [peer('b', 'bob')], removals: [] })
  function isHeard(from: string): boolean {
    events.length = 0
    hear({ type: 'signal', from, data: '' })
    return events.length > 0 || client.routes.has(from)
  }
  return { platform, client, connection, port, locks, cut, hear, isHeard }
}

it('[W5] takes nothing from a client without a user, also under the id of a known peer', () => {
  const { hear, isHeard, cut } = enter()
  expect(isHeard('b')).toBe(true)
  for (const peerId of ['b', 'c']) {
    hear({ type: 'peer-entered', ...peer(peerId) })
    expect(isHeard(peerId)).toBe(false)
  }
  hear({ type: 'removal', user: 'bob', ms: 4_000 })
  hear({ type: 'removal', user: 'bob', ms: 0 })
  expect(cut).toEqual(['b'])
})

it('[W5] a link does not pass to the next user with its peer id', () => {
  const { hear, cut, isHeard } = enter()
  hear({ type: 'peer-entered', ...peer('b', 'bob') })
  expect(cut).toEqual([])
  hear({ type: 'peer-entered', ...peer('b', 'cy') })
  expect(cut).toEqual(['b'])
  expect(isHeard('b')).toBe(true)
})

it('[W6] cuts in time although the server has gone since its notice', () => {
  const { platform, hear, cut } = enter()
  hear({ type: 'removal', user: 'bob', ms: 4_000 })
  platform.last.fail()
  platform.advance(3_999)
  expect(cut).toEqual([])
  platform.advance(1)
  expect(cut).toEqual(['b'])
})

it('[W6] cuts each page of several removed users, each at its own time', () => {
  const { platform, hear, cut, isHeard } = enter()
  for (const one of [peer('c', 'cy'), peer('b2', 'bob'), peer('d', 'dee')]) hear({ type: 'peer-entered', ...one })
  hear({ type: 'removal', user: 'bob', ms: 4_000 })
  platform.advance(1_000)
  hear({ type: 'removal', user: 'cy', ms: 4_000 })
  platform.advance(3_000)
  hear({ type: 'removal', user: 'bob', ms: 0 })
  expect(cut).toEqual(['b', 'b2'])
  platform.advance(1_000)
  expect(['b', 'b2', 'c', 'd'].filter(isHeard)).toEqual(['d'])
})

it('[W6] cuts the pages of several users that were removed while it had no server', () => {
  const { platform, hear, cut } = enter()
  for (const one of [peer('c', 'cy'), peer('b2', 'bob'), peer('d', 'dee')]) hear({ type: 'peer-entered', ...one })
  const lost = platform.last
  lost.fail()
  while (platform.last === lost) platform.advance(100)
  platform.last.open()
  const removals = ['bob', 'cy'].map((user) => ({ user, ms: 0 }))
  hear({ type: 'entered', serverId: 's', roomId: null, peers: [], removals })
  expect(cut).toEqual(['b', 'b2', 'c'])
})

it('[W6] hears nothing of a cut peer that the server still seats, until the server introduces it again', () => {
  const { platform, hear, isHeard } = enter()
  hear({ type: 'removal', user: 'bob', ms: 4_000 })
  platform.advance(4_000)
  expect(isHeard('b')).toBe(false)
  hear({ type: 'peer-entered', ...peer('b', 'bob') })
  hear({ type: 'removal', user: 'bob', ms: 0 })
  expect(isHeard('b')).toBe(true)
})

it('[W6] a removed page loses its holds at once, and stops before the cut if its room does not answer', async () => {
  const { platform, hear, connection, port, locks } = enter()
  const [lock] = await Promise.all([locks.acquire('title'), port.settle('lock.request', granted, true)])
  hear({ type: 'removed', ms: 4_000 })
  expect(lock.state).toBe('lost')
  expect(connection.ended).toBeNull()
  platform.advance(3_999)
  expect(connection.ended).toBeInstanceOf(RemovedError)
})

it('[W6] a removed page does not get a lock whose grant was on its way from the worker', async () => {
  const { platform, hear, connection, port, locks } = enter()
  const call = locks.acquire('title').then(({ state }) => state)
  hear({ type: 'removed', ms: 4_000 })
  await port.settle('lock.request', granted, true)
  platform.advance(1)
  port.hear(connection.clock.now())
  platform.advance(3_998)
  await expect(call).rejects.toBeInstanceOf(RemovedError)
})

it('cuts no link for a malformed frame', () => {
  const odd = [null, 7, { toString: 1 }, [null]]
  for (const type of ['entered', 'peer-entered', 'peer-left', 'signal', 'removal', null]) {
    for (const value of odd) {
      const { hear, cut } = enter()
      hear(type && { type, peers: value, removals: value, peerId: value, from: value, user: value, ms: value })
      expect(cut).toEqual([])
    }
  }
})
