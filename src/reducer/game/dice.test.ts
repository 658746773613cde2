import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { type ReplicateOptions, replicate } from '../index.js'
import { apart, type Player, Table } from '../test-pages.js'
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
  expect(() => replicate(ann.room, 'other', { ...open, dice: 'secret-no-rerol' })).toThrow('options.dice')
})

it.each([5, 'd6', true, null, { sides: 6 }])('rules may have a field dice of their own: %j', async (dice) => {
  const table = new Table()
  const ann = await table.open('ann', { ...open, dice })
  await table.play(ann, [null])
  expect(ann.game.confirmed.map(isFine)).toEqual([false])
})

describe('a refusal after a draw', () => {
  /** Refuses `false`, with the die as its message. */
  const peeking: ReplicateOptions<number[], boolean> = {
    initial: [],
    reduce(dice, isKept, { random }) {
      if (!isKept) throw new Error(`${random()}`)
      return [...dice, random()]
    },
  }
  const noReroll = { ...peeking, dice: 'secret-no-reroll' }
  const peek = (table: Table, { game }: Player<number[], boolean>) =>
    table.run(game.dispatch(false).catch(({ message }) => Number(message)))

  it('leaves pending actions their predicted dice, and the game can still get secret ones', async () => {
    const table = new Table()
    const [ann] = await table.seat(['ann', 'ben'], peeking)
    const calls = Promise.allSettled([true, false, true].map(ann.game.dispatch))
    const predicted = ann.game.current
    await table.run(calls)
    expect(ann.game.confirmed).toEqual(predicted)
    const cy = await table.open('cy', { ...peeking, dice: 'secret' })
    await table.play(cy, [true])
    expect(ann.game.confirmed.map(isFine)).toEqual([false, false, true])
    expect([...ann.errors, ...cy.errors]).toEqual([])
  })

  it("[U12] gives no other dice with 'secret-no-reroll', also after a reload or in a page without it", async () => {
    const table = new Table()
    const [first, ben] = await table.seat(['ann', 'ben', 'cy'], noReroll)
    const die = await peek(table, first)
    expect(await peek(table, first)).toBe(die)
    first.page.close()
    await table.play(await table.open('ann', noReroll), [true])
    const plain = await table.open('ann', peeking)
    const next = await peek(table, plain)
    await table.play(plain, [true])
    expect(next).not.toBe(die)
    expect(ben.game.confirmed).toEqual([die, next])
    expect(ben.game.confirmed.map(isFine)).toEqual([true, true])
    expect([...ben.errors, ...plain.errors]).toEqual([])
  })

  it("[U12] a stored game with 'secret' rolls the same dice after a change to 'secret-no-reroll'", async () => {
    const table = new Table()
    const [before, ben] = await table.seat(['ann', 'ben', 'cy'], { ...peeking, dice: 'secret' })
    await table.play(before, [true])
    await peek(table, before)
    await table.network.settle()
    table.network.partition(['ann'], ['ben', 'cy'])
    before.game.dispatch(true).catch(() => {})
    const shown = before.game.current
    before.page.crash()
    table.network.heal()
    const ann = await table.open('ann', noReroll)
    await table.meet()
    expect([ann.game.confirmed, ben.game.confirmed, shown.length]).toEqual([shown, shown, 2])
    expect(await peek(table, ann)).toBe(await peek(table, ann))
    expect([...ann.errors, ...ben.errors]).toEqual([])
  })

  it('gives other dice again after a version without that option', async () => {
    const table = new Table()
    await table.play(await table.open('ann', noReroll), [true])
    const ben = await table.open('ben', { ...peeking, dice: 'secret', version: 1 })
    expect(await peek(table, ben)).not.toBe(await peek(table, ben))
  })
})
