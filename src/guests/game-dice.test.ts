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
