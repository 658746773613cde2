import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { startProxy } from '../../../test/cloudflare/proxy.js'
import { dialAgainMs } from '../rooms/attendance.js'
import { Bench, enterMessage } from '../test-kit.js'
import type { SignalingServerOptions } from './server.js'

const bench = new Bench()
const minute = 60_000
beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(async () => {
  vi.useRealTimers()
  await bench.dispose()
})

/** A server behind a proxy. Its clock moves only by `pass`. */
async function serve(options: SignalingServerOptions = {}) {
  const server = await bench.server(options)
  const proxy = await startProxy(server.url)
  const seat = async (room: string, peerId: string, headers: Record<string, string> = {}) => {
    const client = await bench.raw(proxy.url, headers)
    client.send(enterMessage(room, peerId))
    return Object.assign(client, { answer: await client.take('entered') })
  }
  return {
    proxy,
    seat,
    unsureMs: async (room: string, peerId = 'newcomer') => (await seat(room, peerId)).answer.unsureMs ?? 0,
    untilPeers: (count: number) => expect.poll(() => server.metrics().peers, { timeout: 10_000 }).toBe(count),
  }
}
const pass = (ms: number): void => void vi.advanceTimersByTime(ms)

describe('[X2] a server whose proxy was down', () => {
  it('is unsure of each room that was in use, for 15 s from the first page that reaches it again', async () => {
    const { proxy, seat, unsureMs, untilPeers } = await serve()
    for (const room of ['one', 'two', 'three']) await seat(room, 'holder')
    proxy.cut()
    await untilPeers(0)
    pass(30 * minute)
    expect([await unsureMs('one'), await unsureMs('new')]).toEqual([dialAgainMs, 0])
    pass(10_000)
    expect(await unsureMs('two')).toBe(dialAgainMs - 10_000)
    expect([await unsureMs('one', 'holder'), await unsureMs('one', 'later')]).toEqual([0, 0])
    pass(dialAgainMs - 10_000)
    expect(await unsureMs('three')).toBe(0)
  })

  it('is sure again after an hour in which no page has come', async () => {
    const { proxy, seat, unsureMs, untilPeers } = await serve()
    for (const peerId of ['ann', 'ben']) await seat('room', peerId)
    proxy.cut()
    await untilPeers(0)
    pass(61 * minute)
    expect(await unsureMs('room')).toBe(0)
  })

  it.each([
    [1, dialAgainMs],
    [3, 0],
  ])('and silent tells a newcomer after %i min to wait for %i ms', async (minutes, ms) => {
    const { proxy, seat, unsureMs, untilPeers } = await serve({ limits: { pingMs: 400 } })
    for (const peerId of ['ann', 'ben']) await seat('room', peerId)
    proxy.freeze()
    await untilPeers(0)
    pass(minutes * minute)
    expect(await unsureMs('room')).toBe(ms)
  })

  it.each([
    ['two browsers', 'Firefox', dialAgainMs],
    ['the tabs of one browser, which has quit', 'Chromium', 0],
  ])('takes the code 1001 for %s as it should', async (_, agent, ms) => {
    const { seat, unsureMs, untilPeers } = await serve()
    const clients = [
      await seat('one', 'ann', { 'user-agent': 'Chromium' }),
      await seat('two', 'ben', { 'user-agent': agent }),
    ]
    for (const { socket } of clients) socket.close(1001)
    await untilPeers(0)
    expect(await unsureMs('one')).toBe(ms)
  })
})

describe('[X2] no visitor waits', () => {
  it('after one phone has vanished with several rooms on its socket', async () => {
    const { proxy, unsureMs, untilPeers } = await serve()
    const { socket } = await bench.raw(proxy.url)
    socket.removeAllListeners('message')
    socket.send(JSON.stringify(enterMessage('one', 'ann', { shares: true })))
    socket.send(`1${JSON.stringify(enterMessage('two', 'ann'))}`)
    await untilPeers(2)
    proxy.cut()
    await untilPeers(0)
    expect(await unsureMs('one')).toBe(0)
  })

  it('after two phones have vanished one after the other', async () => {
    const { seat, unsureMs, untilPeers } = await serve()
    const clients = [await seat('room', 'ann'), await seat('room', 'ben')]
    for (const left of [1, 0]) {
      clients[left]?.socket.terminate()
      await untilPeers(left)
      pass(5_000)
    }
    expect(await unsureMs('room')).toBe(0)
  })

  it('after two of many phones have vanished together', async () => {
    const { seat, unsureMs, untilPeers } = await serve()
    const clients = await Promise.all(Array.from({ length: 12 }, (_, number) => seat(`room ${number}`, 'ann')))
    for (const { socket } of clients.slice(0, 2)) socket.terminate()
    await untilPeers(10)
    expect(await unsureMs('room 0')).toBe(0)
  })

  it('after pages have left together, or were refused', async () => {
    const { seat, unsureMs, untilPeers } = await serve()
    const clients = await Promise.all(['a', 'b', 'c', 'd', 'e', 'f'].map((peerId) => seat('room', peerId)))
    for (const client of clients.splice(0, 2)) client.send({ type: 'leave' })
    for (const { socket } of clients.splice(0, 2)) socket.close(1000)
    for (const { socket } of clients) socket.send('{')
    await untilPeers(0)
    expect(await unsureMs('room')).toBe(0)
  })
})
