import { describe, expect, it } from 'vitest'
import { FakeDataChannel } from '../../test/contract/fake-data-channel.js'
import { type Channel, RtcChannel } from './channel.js'
import { PortChannel, relay } from './relay.js'

function throughPage(rtc: RTCDataChannel): Channel {
  const { port1, port2 } = new MessageChannel()
  relay(rtc, port1)
  return new PortChannel(port2)
}

describe.each([
  ['in the worker', (rtc: RTCDataChannel): Channel => new RtcChannel(rtc)],
  ['that the page carries', throughPage],
])('[M1] a channel %s', (_where, channelOf) => {
  it.each([
    ['User-Initiated Abort, reason=Close called', 12, 'remote'],
    ['User-Initiated Abort, reason=Too many retransmissions', 12, 'lost'],
    ['Too many retransmissions', null, 'lost'],
  ])('that closes after "%s" (%s) is %s', async (message, sctpCauseCode, expected) => {
    const [{ rtc }] = FakeDataChannel.pair()
    const reason = new Promise((closed) => channelOf(rtc).attach({ opened() {}, message() {}, drained() {}, closed }))
    rtc.onerror?.({ error: { message, sctpCauseCode } } as RTCErrorEvent)
    rtc.onclose?.(new Event('close'))
    expect(await reason).toBe(expected)
  })
})
