import { afterEach, expect, it, vi } from 'vitest'
import { checkJoin } from './options.js'

afterEach(() => vi.restoreAllMocks())

it('join() warns once of an unknown option, and continues', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  checkJoin('r', { signalling: 'wss://a.example', linger: 0 })
  expect(checkJoin('r', { signalling: 'wss://a.example' }).urls).toEqual([])
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/options\.signalling.*signaling, token/)]])
})

it('join() does not warn of known options', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  checkJoin('r', {
    ...{
      signaling: 'wss://a.example',
      token: () => 't',
      links: 'auto',
      iceServers: [],
      storage: 'memory',
      role: 'voter',
    },
    ...{ state: 1, until: 'local', whenNoQuorum: 'reject', linger: 0, worker: () => {}, channels: 'auto', timing: {} },
    ...{ signal: new AbortController().signal, durability: 'strict', partition: 'pause', limits: {} },
  })
  expect(warn).not.toHaveBeenCalled()
})

it.each([
  [' minutes ', /outer spaces/],
  ['cafe\u0301', /NFC/],
])('join() keeps the room name %j, and warns once', (name, cause) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  checkJoin(name.trim().normalize(), {})
  checkJoin(name, {})
  expect(checkJoin(name, {}).room).toBe(name)
  expect(warn.mock.calls).toEqual([[expect.stringMatching(cause)]])
})
