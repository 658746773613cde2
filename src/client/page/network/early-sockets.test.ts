import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { dialEarly, takeSocket } from './early-sockets.js'

const url = 'ws://127.0.0.1'
const sockets: FakeSocket[] = []

class FakeSocket extends EventTarget {
  static readonly OPEN = 1
  readyState = FakeSocket.OPEN
  readonly number = sockets.push(this)

  close(): void {
    this.readyState = 3
  }
}

beforeEach(() => {
  vi.useFakeTimers()
  vi.stubGlobal('WebSocket', FakeSocket)
  sockets.length = 0
  dialEarly(url)
})
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

it('hands an open socket over once, with its `open` event, and leaves it open', async () => {
  const socket = takeSocket(url)
  await new Promise<void>((resolve) => socket.addEventListener('open', resolve))
  vi.runAllTimers()
  expect([socket, takeSocket(url)]).toMatchObject([{ number: 1, readyState: 1 }, { number: 2 }])
})

it.each([
  ['is not taken', () => vi.runAllTimers()],
  ['the server has refused', () => sockets[0]?.dispatchEvent(new Event('message'))],
])('closes a socket that %s', (_title, happen) => {
  happen()
  expect([sockets[0], takeSocket(url)]).toMatchObject([{ readyState: 3 }, { number: 2 }])
})
