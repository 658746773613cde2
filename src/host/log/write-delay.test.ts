import { expect, it } from 'vitest'
import { type GroupRole, WriteDelay } from './write-delay.js'

const follower: GroupRole = { isVoter: true, isFollower: true, leader: 'ann' }

function unneeded(delay: WriteDelay, times: number, standing = follower): void {
  for (let i = 0; i < times; i += 1) delay.written(standing, true)
}

it('a voter delays its writes after three commits in a row did not need it', () => {
  const delay = new WriteDelay()
  unneeded(delay, 2)
  expect(delay.lingerFor(follower)).toBe(0)
  unneeded(delay, 1)
  expect(delay.lingerFor(follower)).toBe(20)
})

it('a voter that was needed once writes at once again', () => {
  const delay = new WriteDelay()
  unneeded(delay, 100)
  delay.written(follower, false)
  unneeded(delay, 2)
  expect(delay.lingerFor(follower)).toBe(0)
})

it('a voter does not delay entries that its page waits for; a learner does', () => {
  const delay = new WriteDelay()
  unneeded(delay, 5)
  expect(delay.lingerFor(follower, true)).toBe(0)
  expect(delay.lingerFor({ ...follower, isVoter: false }, true)).toBe(50)
})

it('the count starts again with another leader', () => {
  const delay = new WriteDelay()
  unneeded(delay, 5)
  expect(delay.lingerFor({ ...follower, leader: 'bob' })).toBe(0)
  expect(delay.lingerFor({ ...follower, leader: null })).toBe(0)
  unneeded(delay, 2, { ...follower, leader: 'bob' })
  expect(delay.lingerFor({ ...follower, leader: 'bob' })).toBe(0)
})

it('what a learner did does not count once it votes', () => {
  const delay = new WriteDelay()
  unneeded(delay, 9, { ...follower, isVoter: false })
  expect(delay.lingerFor(follower)).toBe(0)
})

it('a leader or a candidate never delays; a learner always does', () => {
  const delay = new WriteDelay()
  unneeded(delay, 5)
  expect(delay.lingerFor({ ...follower, isFollower: false })).toBe(0)
  expect(new WriteDelay().lingerFor({ isVoter: false, isFollower: true, leader: null })).toBe(50)
})
