import { expect, it, onTestFinished, vi } from 'vitest'
import type { JoinOptions } from '../../src/index.js'
import { type AnyRoom, RoomReader } from '../../src/inspector/reader.js'
import { findingsOf } from '../../src/inspector/summary.js'
import { shown } from '../../src/inspector/text.js'
import { abroad, visit } from '../scenario/apart.js'
import { blockOf, evaluate, itRunsEveryBlock, RecipeStory } from './harness.js'

const manual = 'docs/guide/inspector.md'

it('explains a join that does not finish', async () => {
  const story = new RecipeStory('inspect', abroad)
  const readers: RoomReader[] = []
  const inspect = (room: AnyRoom) => readers.push(new RoomReader(room, () => {}))
  const join = (_name: string, options: JoinOptions) => visit(story, { ...options, create: false }).page.room
  await evaluate(blockOf(manual, 'inspect(room)'), { inspect, join })
  await story.pass(15_000)
  expect(readers.flatMap(findingsOf).map(({ cause }) => shown(cause))).toEqual([expect.stringContaining('no copy')])
})

it('logs to the console, each line as the only argument', async () => {
  const info = vi.spyOn(console, 'info').mockImplementation(() => {})
  onTestFinished(() => info.mockRestore())
  const story = new RecipeStory('debug', { ...abroad, linkKey: null })
  const join = async (_name: string, options: JoinOptions) => visit(story, options).page.room
  await evaluate(blockOf(manual, 'debug: true'), { join })
  await story.pass(3_000)
  expect(info.mock.calls).toContainEqual([`comity "${story.sim.room}" status: ready`])
})

itRunsEveryBlock(manual)
