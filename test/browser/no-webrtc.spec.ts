import { expect, openTab, test } from './kit.js'

test('a page whose browser refuses WebRTC hears why by an error event', async ({ meet }) => {
  const meadow = await meet('one browser', { links: 'webrtc' })
  const { page: first } = await meadow.open()
  const { page } = await openTab(first.context())
  const error = await page.evaluate(async (name) => {
    window.RTCPeerConnection = new Proxy(RTCPeerConnection, {
      construct() {
        throw new DOMException('WebRTC is turned off', 'NotSupportedError')
      },
    })
    const room = await window.kit.comity.join(name, { links: 'webrtc', until: 'local' })
    return new Promise((resolve) => {
      room.addEventListener('error', ({ detail }) => resolve({ ...detail, message: detail.message }), { once: true })
    })
  }, meadow.room)
  expect(error).toMatchObject({
    code: 'unsupported',
    missing: 'webrtc',
    message: expect.stringContaining('WebRTC is turned off'),
  })
})

test('ICE servers that the browser does not take are refused by join itself', async ({ sharedPage }) => {
  const outcomes = await sharedPage.evaluate(async () => {
    const { comity, outcome } = window.kit
    const wrong: RTCIceServer[][] = [[{ urls: 'turn:' }], [{ urls: 'turn:a.example' }], [{ urls: 'https://a.example' }]]
    return Promise.all(wrong.map((iceServers) => outcome(() => comity.join('ice', { iceServers }))))
  })
  for (const told of outcomes)
    expect(told).toMatchObject({
      ok: false,
      name: 'TypeError',
      message: expect.stringMatching(/^options\.iceServers: /),
    })
})
