import { expect, it } from 'vitest'
import { mailbox } from './index.js'
import { checkOptions } from './options.js'

it('refuses wrong options by their name', () => {
  expect(() => mailbox('/signal', true as never)).toThrow(new TypeError('options: expected an object, got boolean'))
  expect(() => mailbox('/signal', { changes: 'yes' as never })).toThrow(
    new TypeError('options.changes: expected true or false, got string'),
  )
  expect(() => mailbox('/signal', { witness: false } as never)).toThrow(
    new TypeError('options.witness: unknown option. mailbox() takes changes'),
  )
})

it('sends changes unless they are turned off', () => {
  expect([checkOptions(undefined), checkOptions({ changes: false })]).toEqual([true, false])
})
