import { expect, it, onTestFinished, vi } from 'vitest'
import { FakeDataChannel } from '../../test/contract/fake-data-channel.js'
import { relay } from './relay.js'

it('keeps the answers to a message that came before `open`, and sends them in order at `open`', () => {
  const channel = new FakeDataChannel()
  const { port1: port } = new MessageChannel()
  onTestFinished(() => port.close())
  const [tell, send] = [vi.spyOn(port, 'postMessage'), vi.spyOn(channel, 'send')]
  relay(channel.rtc, port)

  channel.onmessage?.({ data: new ArrayBuffer(1) })
  for (const size of [2, 3]) port.onmessage?.(new MessageEvent('message', { data: new ArrayBuffer(size) }))
  channel.readyState = 'open'
  channel.onopen?.()

  expect(tell.mock.calls.map(([message]) => message)).not.toContain('lost')
  expect(send.mock.calls.map(([bytes]) => bytes.byteLength)).toEqual([2, 3])
})
