import type { Value } from '../../src/index.js'
import { expect, openTab, test } from './kit.js'

declare global {
  interface Window {
    messages: Value[]
  }
}

test('a message that is sent right after join reaches the page that listens', async ({ browser, meet }) => {
  const meadow = await meet('three browsers')
  const ann = await meadow.open()
  await ann.page.evaluate(() => {
    window.messages = []
    window.kit.room.channel('chat').listen((value) => window.messages.push(value))
  })
  const names = ['Bob', 'Cy']
  for (const name of names) {
    const { page } = await openTab(await browser.newContext())
    // The worker's code for channels comes only after the call, as on a slow line.
    const isCalled = page.waitForEvent('console', (message) => message.text() === 'called')
    await page.route(/\/late-worker-source-\w+\.js/, (route) => isCalled.then(() => route.continue()))
    const sent = await page.evaluate(
      async ({ room, options, name }) => {
        await window.kit.join(room, options)
        const sending = window.kit.room.channel('chat').send(name)
        console.log('called')
        const sent = await sending
        await window.kit.room.leave()
        return sent
      },
      { room: meadow.room, options: meadow.options, name },
    )
    expect(sent, name).toEqual({ delivered: [ann.peerId], unknown: [] })
    await page.context().close()
  }
  expect(await ann.page.evaluate(() => window.messages as unknown)).toEqual(names)
})
