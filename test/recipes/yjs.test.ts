import { expect, it, onTestFinished, vi } from 'vitest'
import { Doc, type Text } from 'yjs'
import type { SimTab } from '../../src/simulation/tab.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { blockOf, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'
import { takeTurnsThroughOutage, waiterOutages } from './outages.js'

const manual = ['docs/guide/yjs.md', 'docs/reference/yjs.md']
const block = (quote: string) => blockOf(manual, quote)

/** CodeMirror needs a browser: `test/browser/yjs.spec.ts` has the real one. */
async function openEditor(story: RecipeStory, tab: SimTab): Promise<{ text: Text; provider: ComityProvider }> {
  const given = {
    ComityProvider,
    Doc,
    EditorView: class {
      focus() {}
    },
    yCollab: () => [],
  }
  const editor = await story.run<{ text: Text; provider: ComityProvider }>(
    tab,
    block('yCollab'),
    given,
    '{ text, provider }',
  )
  onTestFinished(() => editor.provider.doc.destroy())
  return editor
}

it('two pages begin one document, which a reloaded page gets back', async () => {
  const { story, a, b } = await threeTabs('minutes')
  const [ann, bob] = [await openEditor(story, a), await openEditor(story, b)]
  story.start(a, block('minutes/begun'), { text: ann.text })
  story.start(b, block('minutes/begun'), { text: bob.text })
  await story.pass(1_000)
  expect([ann.text.toString(), bob.text.toString()]).toEqual(['# Minutes\n', '# Minutes\n'])
  await story.reload(b)
  const again = await openEditor(story, b)
  await story.run(b, block('minutes/begun'), { text: again.text })
  await story.pass(1_000)
  expect([again.text.toString(), again.provider.awareness.getStates().size]).toEqual(['# Minutes\n', 2])
  await story.leave(a)
  await story.pass(500)
  expect(again.provider.awareness.getStates().size).toBe(1)
})

it("a lock's next holder writes behind the last holder's edit", async () => {
  const { story, a, b } = await threeTabs('summary')
  const editors = [await openEditor(story, a), await openEditor(story, b)]
  const seen = editors.map(({ text }) => vi.spyOn(text, 'insert'))
  const turns = [a, b].map((tab, i) => story.start(tab, block('minutes/summary'), { ...editors[i] }))
  for (const turn of turns) await story.end(turn)
  expect(seen.map(({ mock }) => mock.calls[0]?.[0]).sort()).toEqual([0, 8])
})

it.each(waiterOutages)('a waiter that was offline for $ms ms writes behind the last edit, seed $seed', async (plan) => {
  const story = new RecipeStory(`yjs ${plan.seed}`, { registrar: true })
  const agree = async (tab: SimTab) => {
    const editor = await openEditor(story, tab)
    const { calls } = vi.spyOn(editor.text, 'insert').mock
    return () => story.start(tab, block('minutes/summary'), { ...editor, calls }, 'calls[0][0]')
  }
  expect(await takeTurnsThroughOutage(story, 'minutes/summary', plan, agree)).toBe('Agreed. '.length)
})

itRunsEveryBlock(manual, { CollaborationPlugin: 'test/browser/lexical.spec.ts runs it' })
