/** The paragraphs of the demo's document, in a simulated tab. */
import { JSDOM } from 'jsdom'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parts } from '../../demo/document/content.js'
import { Paragraph, type ParagraphContext } from '../../demo/document/paragraph.js'
import { abroad, night, ready, set, visit } from './apart.js'
import { Story } from './story.js'

it('shows a lone visitor all paragraphs before the search for the others ends, also unedited ones', async () => {
  const story = new Story('lone visitor', abroad)
  const ann = { until: 'ready', state: 'Ann' } as const
  const a = await ready(story, visit(story, ann))
  const b = await ready(story, visit(story))
  await set(story, a, 'colors', 'of Ann')
  await story.pass(3_000)
  await night(story, b, a)
  vi.stubGlobal('removeEventListener', () => {})
  vi.stubGlobal('document', new JSDOM().window.document)
  onTestFinished(() => void vi.unstubAllGlobals())
  const { room } = visit(story, { until: 'local' }, b).page
  const context = { room, isPresent: () => false, lockChanged: () => {} } as unknown as ParagraphContext
  const paragraphs = parts.map((part) => new Paragraph(part, context))
  const areLoaded = () => {
    for (const paragraph of paragraphs) paragraph.render()
    return paragraphs.every(({ element }) => element.ariaBusy === 'false')
  }
  await story.until(areLoaded, 500, 'all paragraphs')
  expect(room.status).toBe('joining')
})
