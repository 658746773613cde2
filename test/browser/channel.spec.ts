import type { Value } from '../../src/index.js'
import { expect, meetings, openTab, type Tab, test, unless, until } from './kit.js'

declare global {
  interface Window {
    messages: Value[]
  }
}

function peersOf({ page }: Tab): Promise<number> {
  return page.evaluate(() => window.kit.room.channel('chat').peers.current.length)
}

for (const meeting of meetings) {
  const title = `${meeting}: messages of a channel arrive whole and in order, and a closed tab is gone`
  test(title, unless(meeting === 'one browser'), async ({ meet }) => {
    const meadow = await meet(meeting)
    const [ann, bob] = [await meadow.open(), await meadow.open()]
    await bob.page.evaluate(() => {
      window.messages = []
      window.kit.room.channel('chat').listen((value) => {
        const isLarge = value instanceof Uint8Array
        window.messages.push(isLarge ? value.length === 3_000_000 && value.every((byte, i) => byte === i % 251) : value)
      })
    })
    await until('Bob listens', async () => (await peersOf(ann)) === 1)
    const sent = await ann.page.evaluate(() => {
      const large = Uint8Array.from({ length: 3_000_000 }, (_, i) => i % 251)
      return Promise.all(['first', large, { last: 1 }].map((value) => window.kit.room.channel('chat').send(value)))
    })
    expect(sent).toEqual(Array(3).fill({ delivered: [bob.peerId], unknown: [] }))
    expect(await bob.page.evaluate(() => window.messages as unknown)).toEqual(['first', true, { last: 1 }])
    await bob.close()
    await until('Bob is gone', async () => (await peersOf(ann)) === 0)
  })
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
