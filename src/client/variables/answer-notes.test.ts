import { expect, it, onTestFinished } from 'vitest'
import { createRepeatingNetwork } from '../../testing/test-repeating.js'
import type { ConflictStrategy } from './conflict.js'

const conflict: ConflictStrategy<string> = {
  resolve: ({ versions }) =>
    versions
      .flatMap(({ value }) => [...value])
      .sort()
      .join(''),
}

it.each([1, 50].flatMap((latency) => ['abc', 'abcd'].map((texts) => ({ latency, texts }))))(
  'resolve joins the offline edits $texts once each, with a latency of $latency ms',
  async ({ latency, texts }) => {
    const network = createRepeatingNetwork({ latency })
    onTestFinished(() => network.close())
    const pages = [...texts].map((name) => network.page(name))
    const joins = Promise.all(pages.map((page) => page.join('notes', { onWaiting() {} })))
    await network.advance(10_000)
    const rooms = await joins
    const variables = rooms.map((room) => room.variable('text', { conflict }))
    network.partition(...pages.map((page) => [page.browser]))
    await network.advance(1_000)
    for (const [i, variable] of variables.entries()) void variable.set(texts.charAt(i))
    await network.advance(1_000)

    network.heal()
    const lists = rooms.map((room) => room.variables(''))
    await network.advance(10_000)

    for (const list of lists) expect([...list.current]).toEqual([['text', texts]])
  },
)
