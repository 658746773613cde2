import { expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { endings, Work } from './endings.js'
import { blankPage, blockOf, failing, failure, itRunsEveryBlock, threeTabs, uncaughtErrors } from './harness.js'

const manual = 'docs/guide/presence.md'
const block = (quote: string) => blockOf(manual, quote)

it.each(['reload', 'leave'] as const)('a cursor moves after a failed drawing, and goes with a %s', async (ending) => {
  const { story, a, b } = await threeTabs('cursors')
  const errors = uncaughtErrors()
  const open = async (tab: SimTab) => {
    const document = blankPage()
    const layer = document.createElement('div')
    vi.spyOn(layer, 'replaceChildren').mockImplementationOnce(failing())
    vi.spyOn(document, 'createElement').mockReturnValueOnce(layer)
    await story.run(tab, block('onpointermove'), { document })
    const drawn = () =>
      [...document.querySelectorAll('span')].map(({ textContent, style }) => [textContent, style.left, style.top])
    return { drawn, move: () => document.onpointermove?.({ pageX: 3, pageY: 4 } as PointerEvent) }
  }
  const [ann, bob] = [await open(a), await open(b)]
  ann.move()
  await story.pass(500)
  expect(bob.drawn()).toEqual([['Ann', '3px', '4px']])
  await story[ending](a)
  if (ending === 'leave') ann.move()
  await story.pass(500)
  expect([bob.drawn(), errors]).toEqual([[], [failure, failure]])
})

it.each(endings)('the other page is warned of an intent until %s', async (ending) => {
  const { story, a, b } = await threeTabs(ending)
  const [work, warn] = [new Work(), vi.fn()]
  const started = story.start(a, block('announce'), { rewrite: work.run, warn: () => {} })
  story.start(b, block('announce'), { rewrite: new Work().run, warn })
  await story.pass(1_500)
  expect(warn).toHaveBeenLastCalledWith(['Ann rewrites it'])
  await work.end(story, a, started, ending)
  expect(warn).toHaveBeenLastCalledWith([])
})

itRunsEveryBlock(manual)
