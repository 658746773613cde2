import { afterEach, expect, it, vi } from 'vitest'
import { checkJoin } from './options.js'

afterEach(() => vi.restoreAllMocks())

it.each([
  ['signalling', /^options\.signalling: unknown option.*signaling, token/],
  ['largeStore', /^options\.largeStore: unknown option/],
  ['password', /^options\.password: unknown option.*options\.secret from createSecret/],
])('join() refuses the option %s', (name, message) => {
  const refusal = expect.objectContaining({ name: 'TypeError', message: expect.stringMatching(message) })
  expect(() => checkJoin('r', { [name]: 'x', linger: 0 })).toThrow(refusal)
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
