import { expect, it } from 'vitest'
import { words } from '../test-pages.js'
import { Authors } from './authors.js'

/** The record after one action of each of these authors, and a checkpoint. */
function after(before: Authors, names: readonly string[]): Authors {
  const authors = before.clone()
  const position = authors.records.at(-1)?.[2] ?? 0
  for (const [i, name] of names.entries()) authors.add(name, 0, position + i + 1, false)
  return new Authors(authors.save())
}

const old = after(new Authors(), words(1_000))

it('two copies of an old game know their own actions, although each has dropped other authors', () => {
  const counts = after(old, words(3, 'a')).compare(after(old, words(300, 'b')))
  expect(counts?.map((own) => [...own.keys()])).toEqual([words(3, 'a'), words(300, 'b')])
})

it('they cannot be compared once one has dropped an author that came after the split', () => {
  expect(after(old, words(3, 'a')).compare(after(old, words(401, 'b')))).toBeNull()
})
