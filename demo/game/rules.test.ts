import { describe, expect, test } from 'vitest'
import {
  isOver,
  leadersOf,
  newMatch,
  type Order,
  play,
  rocksOf,
  scoresOf,
  seedCount,
  splashOf,
  turnCount,
  width,
} from './rules.js'

const order = (user: string, field: number): Order => ({ user, field })
const middle = 3 * width + 3
const right = middle + 1

describe('a turn', () => {
  test('paints the field and those beside it', () => {
    const match = play(newMatch(0), [order('ann', middle)])
    const painted = match.fields.flatMap((user, field) => (user === 'ann' ? [field] : []))
    expect(painted).toEqual([middle - width, middle - 1, middle, middle + 1, middle + width])
    expect(match.turn).toBe(1)
  })

  test('paints no rock, and does not reach round the edge of the board', () => {
    const [rock = 0] = rocksOf(0)
    expect(splashOf(0, rock + 1)).not.toContain(rock)
    expect(play(newMatch(0), [order('ann', rock)]).fields).toEqual(newMatch(0).fields)
    expect(splashOf(0, right + 2)).toEqual([right + 2, right + 1, right + 2 - width, right + 2 + width])
  })

  test('leaves a field as it was where the paint of two players meets', () => {
    const before = play(newMatch(0), [order('cem', middle)])
    const after = play(before, [order('ann', middle), order('ben', right)])
    expect(after.fields[middle]).toBe('cem')
    expect(after.fields[right]).toBe('cem')
    expect(after.fields[middle + width]).toBe('ann')
    expect(after.fields[right + 1]).toBe('ben')
  })

  test('is the same in whichever order the players have moved', () => {
    const orders = [order('ann', 0), order('ben', 1), order('cem', 48), order('dan', middle)]
    expect(play(newMatch(5), orders).fields).toEqual(play(newMatch(5), [...orders].reverse()).fields)
  })

  test('takes no order from outside the board', () => {
    const match = play(newMatch(0), [order('ann', 48), order('ben', 49), order('cem', -1), order('dan', 0.5)])
    expect(match.last).toEqual([order('ann', 48)])
  })
})

test('the most fields win, and nothing is painted after the last turn', () => {
  let match = newMatch(3)
  for (let turn = 0; turn < turnCount; turn += 1) {
    expect(isOver(match)).toBe(false)
    match = play(match, [order('ann', 0), order('ben', middle)])
  }
  expect(isOver(match)).toBe(true)
  expect([...scoresOf(match)].sort()).toEqual([
    ['ann', 3],
    ['ben', 5],
  ])
  expect(leadersOf(match)).toEqual(['ben'])
  expect(play(match, [order('ann', 48)])).toBe(match)
})

test('a draw has several leaders, an empty board none', () => {
  expect(leadersOf(play(newMatch(0), [order('ben', 0), order('ann', 48)]))).toEqual(['ben', 'ann'])
  expect(leadersOf(newMatch(0))).toEqual([])
})

test('a player alone can paint the whole of every board, with no turn to spare', () => {
  for (let seed = 0; seed < seedCount; seed += 1) {
    const rocks = rocksOf(seed)
    expect(rocks).toHaveLength(4)
    const splashes = newMatch(seed).fields.map((_, field) => splashOf(seed, field))
    expect(canCover(splashes, turnCount, new Set(rocks)), `board ${seed}`).toBe(true)
    expect(canCover(splashes, turnCount - 1, new Set(rocks)), `board ${seed} in fewer turns`).toBe(false)
  }
})

/** Whether `count` more splashes can cover the board. One of them has to reach the field that the fewest can reach, so that is tried first. */
function canCover(splashes: readonly (readonly number[])[], count: number, painted: ReadonlySet<number>): boolean {
  const left = splashes.filter(([field = 0]) => !painted.has(field)).sort((a, b) => a.length - b.length)
  if (left.length === 0) return true
  if (left.length > count * 5) return false
  const [hardest = []] = left
  return hardest.some((field) => canCover(splashes, count - 1, new Set([...painted, ...(splashes[field] ?? [])])))
}
