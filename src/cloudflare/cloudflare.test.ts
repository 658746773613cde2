/** What needs no workerd. `test/cloudflare` has the rest. */
import { afterEach, expect, it, vi } from 'vitest'
import { roomKeysOf } from '../shared/secret.js'
import { defaultSignalingLimits } from '../signaling/server/limits.js'
import { Logins } from '../signaling/server/logins.js'
import { pingFrame } from '../signaling/stream-frame.js'
import { enterMessage } from '../signaling/test-kit.js'
import { createServerObject, deleteMailbox, worker } from './index.js'
import { readOptions, type ServerObjectOptions } from './options.js'
import { isUnkept, startSignaling } from './signaling.js'
import { WorkerSocket } from './socket.js'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it.each([
  ...['keep', 'redis', 'stun', 'userOf', 'stateFile', 'turnSecret', 'port'].map(
    (name) => [name, { [name]: 1 }] as const,
  ),
  ['options', () => ({})],
  ['origins', { origins: 'https://*.example.org' }],
  ['origins', { origins: ['example.org'] }],
  ['authorize', { authorize: 'key' }],
  ['identify', { identify: vi.fn(), authorize: vi.fn() }],
  ['origins', { identify: vi.fn(), origins: ['*'] }],
  ['revocable', { revocable: 1 }],
  ['revocable', { revocable: true, authorize: () => true }],
  ['iceServers', { iceServers: [{ urls: 'example.org' }] }],
  ['limits.rooms', { limits: { rooms: 0 } }],
  ['mailbox.directory', { mailbox: { directory: 'boxes' } }],
  ['mailbox.limits.copies', { mailbox: { limits: { copies: -1 } } }],
] as const)('refuses %s by name', (name, options) => {
  expect(() => createServerObject(options as never)).toThrow(new RegExp(`^${name}: `))
})

it('wakes the object only for sockets and mailboxes, and lets a page read its failure', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const fetch = vi.fn().mockRejectedValue(new Error('no quota'))
  const env = { COMITY: { getByName: () => ({ fetch }) } }
  const origin = 'https://ada.example'
  const at = (path: string): Request => new Request(`https://comity.invalid${path}`, { headers: { origin } })
  expect((await worker.fetch(at('/delete-mailbox'), env)).status).toBe(404)
  expect((await worker.fetch(at('/signal'), env)).status).toBe(426)
  await expect(worker.fetch(at('/signal'), {} as never)).rejects.toThrow('COMITY: expected a binding')
  await expect(deleteMailbox(env, '')).rejects.toThrow('address: ')
  expect(fetch).not.toHaveBeenCalled()
  const { status, headers } = await worker.fetch(at('/signal?comity-mailbox=1'), env)
  expect([status, headers.get('access-control-allow-origin')]).toEqual([503, origin])
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('no quota'))
})

function openSocket() {
  const listeners = new Map<string, (event: never) => void>()
  const raw = {
    binaryType: '',
    accept() {},
    send: vi.fn(),
    close: vi.fn(),
    addEventListener: listeners.set.bind(listeners),
  }
  const socket = new WorkerSocket(raw, { ...defaultSignalingLimits, bufferedBytes: 1_000 })
  const events: string[] = []
  for (const name of ['message', 'pong', 'close']) socket.on(name, (value) => events.push(String(value ?? name)))
  return { raw, socket, events, fire: (type: string, event: object) => listeners.get(type)?.(event as never) }
}

it('cuts a socket after 90 silent seconds, which is no goodbye', async () => {
  vi.useFakeTimers()
  const { socket, events, fire } = openSocket()
  await vi.advanceTimersByTimeAsync(80_000)
  fire('message', { data: pingFrame })
  await vi.advanceTimersByTimeAsync(89_000)
  socket.ping()
  await vi.advanceTimersByTimeAsync(1_000)
  socket.ping()
  fire('close', { code: 1000 })
  await Promise.resolve()
  expect(events).toEqual([pingFrame, 'pong', '4000'])
})

it('keeps the order of frames through a pause, and reads them before a close', async () => {
  const { socket, events, fire } = openSocket()
  socket.pause()
  fire('message', { data: 'a' })
  expect(events).toEqual([])
  socket.resume()
  fire('message', { data: 'b' })
  socket.pause()
  fire('message', { data: 'leave' })
  fire('close', { code: 1001 })
  await Promise.resolve()
  expect(events).toEqual(['a', 'b', 'leave', '1001'])
})

it('bounds the frames of a pause, also empty ones', () => {
  const { raw, socket, fire } = openSocket()
  socket.pause()
  for (let count = 0; count < 100; count++) fire('message', { data: '' })
  expect(raw.close.mock.calls).toEqual([[1008, 'rate']])
})

it('takes no ping for a sign that the client reads', () => {
  const { raw, socket, fire } = openSocket()
  for (const data of ['answer', 'answer', 'answer', pingFrame]) {
    fire('message', { data })
    socket.send(new Uint8Array(600))
  }
  expect(raw.send).toHaveBeenCalledTimes(3)
  expect(raw.close.mock.calls).toEqual([[1013, 'slow']])
})

it.each([true, false])(
  '[X6] trusts its stored rooms only if it can write (%s), and leaves no timer',
  async (canWrite) => {
    vi.useFakeTimers()
    vi.spyOn(console, 'warn').mockImplementation(() => {})
    const writeNote = (): void => {
      if (!canWrite) throw new Error('no quota')
    }
    const onEnd = vi.fn()
    const { raw, socket, fire } = openSocket()
    const service = startSignaling({ readNote: () => '', writeNote }, readOptions({}), onEnd)
    service.accept(socket, { url: '/signal', headers: {}, address: '127.0.0.1' })
    for (const message of [enterMessage('room', 'ada'), { type: 'register', roomId: 'id', existing: true }])
      fire('message', { data: JSON.stringify(message) })
    expect('unsureMs' in JSON.parse(raw.send.mock.calls[0]?.[0])).toBe(!canWrite)
    await vi.advanceTimersByTimeAsync(80_000)
    expect(onEnd).not.toHaveBeenCalled()
    fire('close', { code: 1006 })
    await vi.advanceTimersByTimeAsync(65_000)
    expect([onEnd.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0])
  },
)

it.each([
  ['at once', 0, true],
  ['much later', 240_000, false],
])('[X2] after a deploy under an idle browser, a visitor who comes %s', async (_, laterMs, waits) => {
  vi.useFakeTimers()
  let note = ''
  const writeNote = vi.fn((_: string, text: string) => {
    note = text
  })
  const visit = (peerId: string) => {
    const { raw, socket, fire } = openSocket()
    const service = startSignaling({ readNote: () => note, writeNote }, readOptions({}), () => {})
    service.accept(socket, { url: '/signal', headers: {}, address: '127.0.0.1' })
    fire('message', { data: JSON.stringify(enterMessage('room', peerId)) })
    return { fire, answer: JSON.parse(raw.send.mock.calls[0]?.[0]) }
  }
  const { fire } = visit('ada')
  writeNote.mockClear()
  for (let count = 0; count < 65; count++) {
    await vi.advanceTimersByTimeAsync(20_000)
    fire('message', { data: pingFrame })
  }
  expect(writeNote.mock.calls.length).toBeLessThanOrEqual(11)
  const deployedAt = Date.now()
  vi.clearAllTimers()
  vi.setSystemTime(deployedAt + laterMs)
  expect('unsureMs' in visit('ben').answer).toBe(waits)
})

it('[W10] sends a page back after 10 minutes of faults, and leaves no timer', async () => {
  const identify = vi.fn(() => ({ user: 7, name: 'Ann', space: null }))
  const logins = new Logins({ identify, key: () => 'key', onFault: () => {} })
  const { secret, stamp } =
    (await logins.accountOf({ url: '/', headers: {}, token: undefined }, 'crm')) ?? expect.fail()
  const { address } = (await roomKeysOf('crm', secret)) ?? expect.fail()
  vi.useFakeTimers()
  const { raw, socket, fire } = openSocket()
  const notes = { readNote: () => '', writeNote: () => {} }
  const service = startSignaling(notes, readOptions({ identify }), () => {}, undefined, logins)
  service.accept(socket, { url: '/signal', headers: {}, address: '127.0.0.1' })
  fire('message', { data: JSON.stringify(enterMessage(address, 'ann', { token: stamp, admission: true })) })
  await vi.advanceTimersByTimeAsync(0)
  identify.mockImplementation(() => expect.fail('the token has expired'))
  for (let minute = 0; minute < 11; minute++) {
    expect(raw.close).not.toHaveBeenCalled()
    fire('message', { data: JSON.stringify({ type: 'ping' }) })
    await vi.advanceTimersByTimeAsync(60_000)
  }
  expect(raw.close.mock.calls).toEqual([[4_000, 'the server checks this page again']])
  await vi.advanceTimersByTimeAsync(120_000)
  expect(vi.getTimerCount()).toBe(0)
})

it('with `identify`, one address may have the mailbox requests of an office', () => {
  const requestsOf = (options: ServerObjectOptions) => readOptions(options).mailboxLimits.addressRequests
  expect([requestsOf({}), requestsOf({ identify: vi.fn() })]).toEqual([128, 512])
})

it('[X16] knows the rooms of keepers without a run, and vouches for none if its storage fails', () => {
  vi.useFakeTimers()
  let note = ''
  const notes = { readNote: () => note, writeNote: vi.fn((_: string, text: string) => (note = text)) }
  expect(isUnkept(notes, 'room')).toBe(true)
  const { socket, fire } = openSocket()
  startSignaling(notes, readOptions({}), () => {}).accept(socket, { url: '/signal', headers: {}, address: '127.0.0.1' })
  const keeper = enterMessage('room', 'keeper', { browserId: 'keeper-disk' })
  for (const message of [keeper, { type: 'register', roomId: 'id', existing: true }])
    fire('message', { data: JSON.stringify(message) })
  expect([isUnkept(notes, 'room'), isUnkept(notes, 'other')]).toEqual([false, true])
  vi.spyOn(notes, 'readNote').mockImplementation(() => {
    throw new Error('no quota')
  })
  expect(isUnkept(notes, 'other')).toBe(false)
})
