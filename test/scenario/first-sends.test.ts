/** Messages that a page sends while it still searches for listeners. */
import { expect, it, onTestFinished } from 'vitest'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'

async function twoPages() {
  const network = createRepeatingNetwork({ latency: 10 })
  onTestFinished(() => network.close())
  const page = network.page('ann')
  return { network, page, ann: await page.join('chat'), bob: await network.page('bob').join('chat') }
}

it('5,000 sends right after join all arrive, in order', async () => {
  const { network, ann, bob } = await twoPages()
  const heard: unknown[] = []
  ann.channel('news').listen((value) => heard.push(value))
  const values = Array.from({ length: 5_000 }, (_, i) => i)

  const sending = Promise.allSettled(values.map((value) => bob.channel('news').send(value)))
  await network.advance(5_000)

  expect((await sending).filter(({ status }) => status === 'rejected').length).toBe(0)
  expect(heard).toEqual(values)
})

it.each(['frozen', 'crashed'])('a send to the known peers does not wait for a %s page', async (how) => {
  const { network, page, bob } = await twoPages()
  if (how === 'frozen') page.freeze(20_000)
  else page.crash()
  const channel = bob.channel('news')
  let sent: unknown

  void channel.send(1, { to: channel.peers.current.map(({ peerId }) => peerId) }).then((result) => (sent = result))
  await network.advance(100)

  expect(sent).toEqual({ delivered: [], unknown: [] })
})
