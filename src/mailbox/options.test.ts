import { expect, it } from 'vitest'
import { mailbox } from './index.js'
import { settingsOf } from './options.js'

it('refuses options of the wrong type by their name', () => {
  expect(() => mailbox('/signal', true as never)).toThrow(new TypeError('options: expected an object, got boolean'))
  for (const name of ['changes', 'witness'])
    expect(() => mailbox('/signal', { [name]: 'yes' })).toThrow(
      new TypeError(`options.${name}: expected true or false, got string`),
    )
})

it('can be the callback of map, which passes an index', () => {
  expect(['/one', '/two'].map(mailbox).map(({ url }) => url)).toEqual(['/one', '/two'])
})

it('takes each option from the dated defaults, unless it is given', () => {
  const defaults = { mailbox: { changes: true, witness: true } }
  expect(settingsOf({}, undefined)).toEqual({ changes: false, witness: false })
  expect(settingsOf({ changes: false }, defaults)).toEqual({ changes: false, witness: true })
  expect(settingsOf({ changes: true }, {})).toEqual({ changes: true, witness: false })
})
