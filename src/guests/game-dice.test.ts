import { expect, it } from 'vitest'
import type { Rules } from '../reducer/index.js'
import { createTable } from './test-table.js'

/** Refuses `false`, with the die as its message. */
const peeking: Rules<number[], boolean> = {
  initial: [],
  dice: 'secret-no-reroll',
  reduce(dice, isKept, { random }) {
    if (!isKept) throw new Error(`${random()}`)
    return [...dice, random()]
  },
}

it("[U12] with 'secret-no-reroll' a guest gets no other dice by trying again", async () => {
  const { dealer, player } = await createTable(peeking)
  const [laptop, tablet] = [await dealer('laptop'), await dealer('tablet')]
  const ann = await player(await laptop.invite('ann'))
  const peek = () => ann.act(false).catch(({ message }) => Number(message))
  const die = await peek()
  expect(await peek()).toBe(die)
  await ann.act(true)
  expect(ann.game.current).toEqual([die])
  expect(await peek()).not.toBe(die)
  expect([...laptop.errors, ...tablet.errors]).toEqual([])
})

it('[U12] a stored game that follows the error of shareGame keeps its past dice, and allows no reroll', async () => {
  const { dealer, player, soon, network } = await createTable({ ...peeking, dice: undefined })
  const before = await dealer('laptop')
  const ticket = await before.invite('ann')
  await soon(before.game.dispatch(true))
  await network.settle()
  const past = before.game.confirmed
  const dice = /dice: '([^']+)'/.exec(String(before.errors[0]))?.[1]
  await soon(before.room.leave())

  const laptop = await dealer('laptop', { dice })
  const ann = await player(ticket)
  const peek = () => ann.act(false).catch(({ message }) => Number(message))
  const die = await peek()
  expect(await peek()).toBe(die)
  await ann.act(true)
  expect([ann.game.current, laptop.errors]).toEqual([[...past, die], []])
})
