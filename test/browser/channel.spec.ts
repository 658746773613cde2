import type { Value } from '../../src/index.js'
import { expect, meetings, type Tab, test, unless, until } from './kit.js'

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
