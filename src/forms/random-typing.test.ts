// @vitest-environment jsdom
/** Three people type into one form while their lines come and go. One seed decides a run. */
import { expect, it } from 'vitest'
import { inTurns, range } from '../../test/thorough.js'
import { Prng } from '../simulation/doubles/prng.js'
import { planForms } from './test-people.js'

const lines = range(8)
  .map((at) => `Line l${at}.`)
  .join('\n')
const wordsOf = (value: unknown): string[] =>
  JSON.stringify(value)
    .replaceAll('\\n', ' ')
    .match(/\b[lw]\d+\b/g) ?? []

it.each(inTurns([3], range(200, 4), 20))('[N13] loses and doubles no typed word, with seed %i', async (seed) => {
  const prng = new Prng(`${seed}`)
  const story = await planForms(
    { notes: lines, finding: { text: lines.replaceAll(/l(?=\d)/g, 'l1') } },
    { seed: `${seed}` },
  )
  const { network, doubles, sitDown, until } = story
  const people = { ann: story.ann, bob: await sitDown('bob'), cem: await sitDown('cem') }
  const typed = wordsOf(await story.ann.store())
  for (let step = 0; step < 40; step++) {
    const [name, person] = prng.pick(Object.entries(people))
    if (prng.chance(0.25)) doubles.setLine(name, prng.pick(['up', 'up', 'offline', 'silent']))
    else if (prng.chance(0.15)) person.choose('severity', prng.pick(['1', '2', '3']))
    else {
      const [at, gap] = [prng.pick(range(8)), prng.pick([' ', '\n'])]
      const add = (text: string) =>
        text
          .split('\n')
          .map((line, i) => (i === at ? `${line}${gap}This is a whole sentence with w${step}.` : line))
          .join('\n')
      if (person.type(prng.pick(['notes', 'text']), add)) typed.push(`w${step}`)
    }
    await network.advance(prng.pick([10, 100, 1_000, 6_000, 12_000]))
  }
  for (const name of Object.keys(people)) doubles.setLine(name, 'up')
  await network.advance(40_000)
  const listed = () => Object.values(people).flatMap(({ room }) => room.unmerged.current)
  await until(() => listed().every(({ reason }) => reason !== 'pending'))

  const stored = wordsOf(await story.ann.store())
  const kept = new Set([...stored, ...wordsOf(listed().map(({ value }) => value))])
  expect(typed.filter((word) => !kept.has(word))).toEqual([])
  expect([...stored].sort()).toEqual([...new Set(stored)].sort())
})
