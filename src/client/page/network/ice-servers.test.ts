import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Failure } from '../../../shared/failure.js'
import { checkJoin } from '../../options.js'
import { askWithinMs, IceServers, keepMs } from './ice-servers.js'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

const turn = (username: string): RTCIceServer[] => [{ urls: 'turn:turn.example', username, credential: 'secret' }]

function start(given: () => unknown) {
  const failures: Failure[] = []
  const ask = vi.fn(given)
  const { iceServers } = checkJoin('room', { iceServers: ask })
  const servers = new IceServers(
    () => iceServers,
    (failure) => failures.push(failure),
  )
  return { servers, ask, failures }
}

it('uses an array as it is', () => {
  const list = turn('ann')
  expect(
    new IceServers(
      () => list,
      () => {},
    ).get(),
  ).toBe(list)
})

it('calls a function once for connections that begin together, and again for later ones', async () => {
  let count = 0
  const { servers, ask } = start(async () => turn(`user ${++count}`))
  expect(await Promise.all([servers.get(), servers.get()])).toEqual([turn('user 1'), turn('user 1')])
  vi.advanceTimersByTime(keepMs - 1)
  expect(await servers.get()).toEqual(turn('user 1'))
  vi.advanceTimersByTime(1)
  expect(await servers.get()).toEqual(turn('user 2'))
  expect(ask).toHaveBeenCalledTimes(2)
})

it.each<[string, () => unknown, string]>([
  [
    'throws',
    () => {
      throw new Error('no such user')
    },
    'no such user',
  ],
  ['rejects', () => Promise.reject(new Error('503')), '503'],
  ['gives no list', () => ({ urls: 'turn:turn.example' }), 'expected an array, got object'],
  ['does not answer', () => new Promise(() => {}), `no answer within ${askWithinMs} ms`],
])(
  'a function that %s is reported once, and connections use its last result or no servers',
  async (_name, fail, message) => {
    let isBroken = true
    const { servers, ask, failures } = start(() => (isBroken ? fail() : turn('ann')))
    const get = async () => {
      const got = Promise.resolve(servers.get())
      await vi.advanceTimersByTimeAsync(askWithinMs)
      return got
    }
    expect([await get(), await get()]).toEqual([[], []])
    expect(ask).toHaveBeenCalledTimes(2)
    expect(failures).toEqual([{ code: 'ice-servers', message: expect.stringContaining(message) }])
    isBroken = false
    expect(await get()).toEqual(turn('ann'))
    isBroken = true
    vi.advanceTimersByTime(keepMs)
    expect(await get()).toEqual(turn('ann'))
    expect(failures).toHaveLength(2)
  },
)
