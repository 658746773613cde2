import { expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { blankPage, blockOf, itRunsEveryBlock, threeTabs } from './harness.js'

const manual = 'docs/guide/channels.md'
const block = (quote: string) => blockOf(manual, quote)

it('each reaction is shown by the other page, until that one leaves', async () => {
  const { story, a, b } = await threeTabs('reactions')
  const open = async (tab: SimTab) => {
    const document = blankPage()
    return { document, button: await story.run<{ onclick(): void }>(tab, block('reactions'), { document }, 'button') }
  }
  const [ann, bob] = [await open(a), await open(b)]
  await story.pass(500)
  for (let i = 0; i < 20; i++) ann.button.onclick()
  await story.pass(500)
  await story.leave(b)
  ann.button.onclick()
  bob.button.onclick()
  await story.pass(500)
  expect([ann, bob].map(({ document }) => document.body.textContent)).toEqual(['Clap', `Clap${'👏'.repeat(20)}`])
  expect(story.logged).toMatchObject([[{ name: 'RoomLeftError' }]])
})

it('a file arrives, or its sender hears that it did not', async () => {
  const { story, a, b } = await threeTabs('file')
  const received: unknown[] = []
  b.page.room.channel('file').listen((chunk) => received.push(chunk))
  await story.pass(500)
  const sendFile = await story.run<(...parts: unknown[]) => Promise<void>>(a, block('sendFile'), {}, 'sendFile')
  const chunks = [Uint8Array.of(1), Uint8Array.of(2)]
  const send = () => story.settle(sendFile(chunks, b.page.peerId, new AbortController().signal))
  await send()
  expect(received).toEqual(chunks)
  await story.reload(b)
  await expect(send()).rejects.toThrow('has gone')
})

it('a page gets all moves again after its reload', async () => {
  const { story, a, b } = await threeTabs('moves')
  await story.run(a, block('greeted'), { allMoves: ['e4', 'e5'] })
  const heard = vi.fn()
  for (let life = 0; life < 2; life++) {
    b.page.room.channel('moves').listen(heard)
    await story.pass(1_000)
    await story.reload(b)
  }
  expect(heard.mock.calls).toEqual(Array(2).fill([['e4', 'e5'], a.page.peerId]))
  expect(story.logged).toEqual([['stopped'], ['stopped']])
})

itRunsEveryBlock(manual)
