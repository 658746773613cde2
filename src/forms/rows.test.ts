import { expect, it } from 'vitest'
import { areRowsMoved } from './rows.js'

/** `change` has a word for each control: `1>0` is renamed, `1>` removed, `>0` added, and `1>1` stays. */
function isMove(change: string, nameOf = (row: string) => `contacts.${row}.phone2`): boolean {
  const pairs = change.split(' ').map((one) => one.split('>').map((row) => row && nameOf(row)) as [string, string])
  const namesAt = (side: 0 | 1) => new Set(pairs.flatMap((pair) => pair[side] || []))
  const renames = pairs.filter(([from, to]) => from && to && from !== to)
  return areRowsMoved(renames, namesAt(0), namesAt(1))
}

it.each(['0> 1>0 2>1', '1> 2>1', '>0 0>1', '0>0 1>2 2>1'])('rows move in %s', (change) => {
  expect([isMove(change), isMove(change, (row) => `order[7][lines][${row}]`)]).toEqual([true, true])
})

it.each(['0>1', '1>2', '1>2 2>3 3>', '1>1 2>3 3>', '2>1 3>2 >3', '17>18 18>', 'a>b b>', '0>0 1>'])(
  'controls are only reused in %s',
  (change) => expect(isMove(change)).toBe(false),
)
