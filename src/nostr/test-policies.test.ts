import { expect, it } from 'vitest'
import { khatru, noteguard, type Policy, strfry } from './test-policies.js'

/** How many of so many events at one time are taken. */
const taken = (policy: Policy, count: number, now: number, address = 'hall'): number =>
  Array.from({ length: count }, () => policy.event(address, now)).filter((refusal) => refusal === null).length

it('noteguard takes 8 events, then one after 8 s, or 15 s after a refusal, and 7 after a rest', () => {
  const policy = noteguard()
  const counts = [taken(policy, 8, 0), ...[8_000, 9_000, 22_000, 23_000].map((now) => taken(policy, 1, now))]
  counts.push(taken(policy, 9, 83_000))
  expect([counts, policy.bans]).toEqual([[8, 1, 0, 0, 1, 7], 0])
})

it('noteguard bans one address for an hour after 10 refusals in a row', () => {
  const policy = strfry(noteguard())
  expect([taken(policy, 17, 0), policy.bans, taken(policy, 1, 0), policy.bans]).toEqual([8, 0, 0, 1])
  expect(policy.event('hall', 3_599_000)).toMatch(/^banned: /)
  expect([taken(policy, 1, 0, 'home'), taken(policy, 1, 3_600_000)]).toEqual([1, 1])
})

it('khatru takes 10 events, then 2 every 3 minutes', () => {
  const policy = khatru()
  expect([0, 179_000, 180_000, 540_000, 9e6].map((now) => taken(policy, 20, now))).toEqual([10, 0, 2, 4, 10])
})

it('strfry takes events from 60 s before its time to 900 s after it', () => {
  const isTaken = (createdAt: number): boolean => strfry().event('hall', 1_000_000, createdAt) === null
  expect([939, 940, 1_900, 1_901].map(isTaken)).toEqual([false, true, true, false])
})
