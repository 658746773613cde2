/** `node --import ./scripts/resolve.ts bench/merge.ts` prints the CPU time of a merge of two texts of 64 KiB, which is the largest value. */
import process from 'node:process'
import { mergeValue } from '../src/shared/three-way.js'

const bytes = 65_000
const runs = 5

/** Repeats `part` up to the size, with a gap between two. */
function textOf(part: (at: number) => string, gap: string): string {
  let text = part(0)
  for (let at = 1; text.length < bytes; at++) text += gap + part(at)
  return text.slice(0, bytes)
}

/** Three texts, of which each side has changed every `n`th part, at different places. */
function threeOf(part: (at: number) => string, gap: string, n: number): readonly [string, string, string] {
  const count = textOf(part, gap).split(gap).length
  const side = (turn: number): string =>
    Array.from({ length: count }, (_, at) => (at % n === turn ? part(at).replace(/^./, `${turn}`) : part(at))).join(gap)
  return [side(-1), side(0), side(n >> 1)]
}

const sentence = (at: number): string => `Finding number ${at} is on the north side of the roof.`
const texts = {
  'prose, 3 changes each': threeOf(sentence, '\n', 500),
  'prose, each fourth line': threeOf(sentence, '\n', 4),
  'short lines, just below the limit': threeOf((at) => `x${at}`, '\n', 24),
  'short lines, past the limit': threeOf((at) => `x${at}`, '\n', 2),
  'equal lines': threeOf((at) => (at % 3 ? 'x' : 'y'), '\n', 80),
  'one sentence': threeOf((at) => `word${at}`, ' ', 100),
}

console.table(
  Object.entries(texts).map(([name, [base, current, unsaved]]) => {
    let overlaps = 0
    const times = Array.from({ length: runs }, () => {
      const before = process.threadCpuUsage()
      overlaps = mergeValue({ base, current, unsaved }, 'textarea', 'current').overlaps
      const { user, system } = process.threadCpuUsage(before)
      return (user + system) / 1_000
    })
    return { text: name, overlaps, 'slowest, ms': Math.round(Math.max(...times)) }
  }),
)
