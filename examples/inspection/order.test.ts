import { expect, it } from 'vitest'
import { byPlace, type Placed, placeAt } from './order.js'

function insert(list: readonly Placed[], id: string, index: number): Placed[] {
  return [...list, { id, place: placeAt(list, index) }].sort(byPlace)
}
const idsOf = (list: readonly Placed[]): string => list.map(({ id }) => id).join('')
const abc = [...'abc'].reduce<Placed[]>((list, id, index) => insert(list, id, index), [])

it.each([0, 1, 2, 3])('an item fits between two that were put at index %i at once', (index) => {
  const both = [...abc, ...[...'xy'].map((id) => ({ id, place: placeAt(abc, index) }))].sort(byPlace)
  expect(idsOf(insert(both, '-', index + 1))).toMatch(
    new RegExp(`^${'abc'.slice(0, index)}(x-y|y-x)${'abc'.slice(index)}$`),
  )
})

it('one gap takes a thousand items', () => {
  let list = abc
  for (let count = 0; count < 1_000; count++) {
    list = insert(list, `${count}`, 1)
    expect(list[1]?.id).toBe(`${count}`)
  }
})

it('items with one place have the order of their ids, and a new one goes behind both', () => {
  const twins = ['y', 'x'].map((id) => ({ id, place: 'a0' })).sort(byPlace)
  expect(idsOf(insert(twins, '-', 1))).toBe('xy-')
})
