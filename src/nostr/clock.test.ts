import { expect, it } from 'vitest'
import { RelayClock } from './clock.js'
import { isClockFault, readRefusal } from './refusal.js'
import { strfry } from './test-policies.js'

/** Whether strfry takes an event of a device whose clock is so many seconds slow, before the search ends. */
function isFound(slowBy: number): boolean {
  const clock = new RelayClock()
  for (;;) {
    const text = strfry().event('hall', slowBy * 1_000, clock.shift)
    const { kind } = readRefusal(text)
    if (!isClockFault(kind) || !clock.correct(kind)) return text === null
  }
}

it('the search finds each clock that is up to 5 hours slow or fast', () => {
  const errors = Array.from({ length: 3_601 }, (_, i) => 10 * i - 5 * 3_600)
  expect(errors.filter((slowBy) => !isFound(slowBy))).toEqual([])
})

it.each([
  ['invalid: created_at too early', 'slow'],
  ['blocked: event too much in the future', 'fast'],
  ['invalid: event creation date is too far off from the current time', 'wrong'],
  ['invalid: bad signature', 'unknown'],
  ['blocked: your subscription has expired', 'final'],
  ['rate-limited: the event came too early', 'limit'],
  ['please read our terms, pow: none', 'unknown'],
])('blames the clock only for a text about the time: "%s" is %s', (text, kind) => {
  expect(readRefusal(text).kind).toBe(kind)
})
