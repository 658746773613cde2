import { expect, test } from 'vitest'
import { applyDraft } from './draft.js'

test.each([
  ['the paragraph is unchanged', 'Milk.', 'Tea.', 'Milk.', 'Tea.'],
  ['both have made the same change', 'Milk.', 'Milk. Tea.', 'Milk. Tea.', 'Milk. Tea.'],
  ['both have added to the end', 'Milk.', 'Milk. Jam.', 'Milk. Tea.', 'Milk. Tea. Jam.'],
  ['the draft changes an earlier place', 'Milk, tea', 'Oat milk, tea', 'Milk, rice', 'Oat milk, rice'],
  ['the draft adds to a text that was replaced', 'Milk', 'Milk, jam', 'Tea', 'Tea, jam'],
  ['the draft deletes', 'Milk, tea', 'tea', 'Milk, tea, jam', 'tea, jam'],
  ['the paragraph was empty', '', 'Jam', 'Tea', 'TeaJam'],
  ['both have replaced one word', 'On Monday', 'On Friday', 'On Tuesday', null],
  ['the draft adds within a deleted part', 'a bc d', 'a bXc d', 'a d', null],
  ['each has changed another half of one emoji', '\u{1f600}', '\u{1f601}', '\u{1fa00}', null],
])('a draft meets the stored text: %s', (_story, base, text, stored, expected) => {
  expect(applyDraft({ base, text }, stored)).toBe(expected)
})
