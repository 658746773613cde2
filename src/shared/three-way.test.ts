import { expect, it } from 'vitest'
import type { Controls } from './controls.js'
import { mergeThree } from './three-way.js'

const controls: Controls = [
  { member: 'text', type: 'textarea', isOpen: true, initial: '' },
  { member: 'town', type: 'text', isOpen: true, initial: '' },
  { member: 'isFixed', type: 'checkbox', isOpen: true, initial: false },
  { member: 'code', type: 'text', isOpen: false },
]

it.each<[string, object, object, object, object]>([
  ['two members', { id: 1 }, { id: 1, town: 'Ulm' }, { id: 1, isFixed: true }, { id: 1, town: 'Ulm', isFixed: true }],
  [
    'a tick that was taken back',
    {},
    { isFixed: true },
    { isFixed: false, town: 'Ulm' },
    { isFixed: true, town: 'Ulm' },
  ],
  ['equal texts', {}, { town: 'Ulm' }, { town: 'Ulm' }, { town: 'Ulm' }],
])('merges %s', (_, base, current, unsaved, value) => {
  expect(mergeThree({ base, current, unsaved }, controls, 'current')).toEqual({ value, overlaps: 0, isSure: true })
})

it.each<[string, unknown, unknown, unknown, Controls]>([
  ['a removed member', { town: 'Ulm' }, {}, { town: 'Ulm', text: 'a' }, controls],
  ['a member that is read-only', {}, { code: 'a' }, { town: 'Ulm' }, controls],
  ['a value that no control makes', {}, { town: ['Ulm'] }, { text: 'a' }, controls],
  ['a value without a form', 'a\nb', 'A\nb', 'a\nB', []],
])('is not sure of %s', (_, base, current, unsaved, known) => {
  expect(mergeThree({ base, current, unsaved }, known, 'current').isSure).toBe(false)
})

it('merges nothing inside JSON', () => {
  const [base, current, unsaved] = ['[\n1,\n2\n]', '[\n1\n]', '[\n0,\n1,\n2\n]'].map((text) => ({ text }))
  expect(mergeThree({ base, current, unsaved }, controls, 'unsaved')).toMatchObject({ value: unsaved, overlaps: 1 })
})
