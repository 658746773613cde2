import { describe, expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { drawStage, plain } from './screen.js'
import { Stage } from './stage.js'
import { tellStory } from './story.js'

async function play(seed: string, stepMs: number, see: (stage: Stage) => void = () => {}) {
  const stage = new Stage(seed)
  let isOver = false
  const story = tellStory(stage).finally(() => {
    isOver = true
  })
  while (!isOver) {
    await stage.run(stepMs, () => isOver)
    see(stage)
  }
  await story
  return stage.events
}

describe('the demo', () => {
  it.each(isThorough ? ['a', 'b', 'c', 'd'] : ['a'])(
    'shows an election, a lock, a barrier and a recovery with seed %s',
    async (seed) => {
      const events = (await play(seed, 50)).map(({ text }) => text)
      const holders = events.filter((text) => text.includes('has the lock')).map((text) => text.split(' ')[0])
      expect(new Set(holders.slice(0, 3))).toEqual(new Set(['Ann', 'Bob', 'Cleo']))
      const crash = events.findIndex((text) => text.endsWith('crashes'))
      expect(events.slice(crash).map((text) => text.replace(/^\w+/, '').replace(/[\d.]+/, 'N'))).toEqual([
        "'s browser crashes",
        ' is elected, N ms after the crash',
        ' has the lock, N s after the crash',
        ' is back, as the same peer',
      ])
      expect(events).toContain('round 2 is over for all 3')
    },
  )

  it.runIf(isThorough)('repeats a run by its seed, at any speed', async () => {
    expect(await play('again', 1)).toEqual(await play('again', 240))
  })

  it.runIf(isThorough)('draws pictures of one height that fit into the terminal', async () => {
    const heights = new Set()
    let seen = ''
    await play('a', 50, (stage) => {
      const lines = drawStage(stage, 79, plain)
      heights.add(lines.length - stage.people.length)
      for (const line of lines) expect(line.length).toBeLessThanOrEqual(79)
      seen += lines.join('\n')
    })
    expect(heights.size).toBe(1)
    for (const words of ['crashed', 'leader', 'has the lock', 'is done, and waits']) expect(seen).toContain(words)
  })
})
