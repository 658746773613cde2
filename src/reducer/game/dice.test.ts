import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { type ReplicateOptions, replicate } from '../index.js'
import { apart, Table } from '../test-pages.js'
import { diceFrom, numbersOf } from './dice.js'

const open: ReplicateOptions<number[], null> = { initial: [], reduce: (dice, _, { random }) => [...dice, random()] }
const secret = { ...open, dice: 'secret' } as const
/** The quick hash gives 32 bits. */
const isFine = (die: number) => !Number.isInteger(die * 2 ** 32)

it('[U12] secret numbers are SHA-256 of the seed, the user and two counts', () => {
  const hash = (text: string) => createHash('sha256').update(text).digest('hex')
  const seed = '0123456789abcdef'.repeat(2)
  const next = numbersOf(diceFrom(seed, 'ann', 7))
  const dice = hash(`${seed}/ann/7`).slice(0, 32)
  for (const i of [0, 1, 2]) expect(next() * 2 ** 52).toBe(Number(`0x${hash(`${dice}/${i}`).slice(0, 13)}`))
})

it('[U12] a stored game keeps its past dice, and each page then draws secret ones', async () => {
  const table = new Table()
  const ann = await table.open('ann', open)
  await table.play(ann, [null])
  const past = ann.game.confirmed[0]
  const ben = await table.open('ben', secret)
  await table.play(ben, [null])
  await table.play(ann, [null])
  expect(ben.game.confirmed[0]).toBe(past)
  expect(ben.game.confirmed.map(isFine)).toEqual([false, true, true])
  expect([ann.game.confirmed, ann.errors, ben.errors]).toEqual([ben.game.confirmed, [], []])
  const before = ben.game.confirmed
  await table.run(ben.game.delete())
  await table.play(ben, [null])
  expect(before).not.toContain(ben.game.confirmed[0])
})

it('[U12] secret dice are predicted, and stay through a merge', async () => {
  const table = new Table(apart)
  const [ann, ben] = await table.seat(['ann', 'ben'], secret)
  const first = ann.game.dispatch(null)
  const predicted = ann.game.current
  await table.run(first)
  expect(ann.game.confirmed).toEqual(predicted)
  await table.network.settle()
  table.network.partition(['ann'], ['ben'])
  await table.play(ann, Array(900).fill(null), 900)
  await table.play(ben, [null, null])
  const all = new Set([...ann.game.confirmed, ...ben.game.confirmed])
  await table.meet()
  expect([all.size, new Set(ben.game.confirmed), ann.errors, ben.errors]).toEqual([903, all, [], []])
  expect(() => replicate(ann.room, 'other', { ...open, dice: true as never })).toThrow('options.dice')
})
