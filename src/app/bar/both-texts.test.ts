import { expect, it } from 'vitest'
import { bothTexts } from './both-texts.js'

it.each([
  ['Mill Road 12', 'Mill Road 47', 'Mill Road 12 Mill Road 47'],
  ['Roof fine. Door broken.', 'Roof fine. Glass cracked.', 'Roof fine. Door broken. Glass cracked.'],
  ['tea\nmilk', 'tea\njam', 'tea\nmilk\njam'],
  ['Hi,\nat 5\nAnn', 'Hi,\nat 6\nAnn', 'Hi,\nat 5\nat 6\nAnn'],
  ['One.', 'One. Two.', 'One. Two.'],
  ['a\na\nb', 'a\nb', 'a\na\nb'],
  ['屋根。扉。', '屋根。窓。', '屋根。扉。 窓。'],
])('keeps both %j and %j', (first, second, both) => {
  expect(bothTexts(first, second)).toBe(both)
})
