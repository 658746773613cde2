import { expect, it } from 'vitest'
import type { ProgressStatus } from '../../raft/ready.js'
import { CatchUp } from './catch-up.js'

function progressOf(change: Partial<ProgressStatus>): ProgressStatus {
  const { peerId, matchIndex } = { peerId: 'l', matchIndex: 100 }
  const progress = { peerId, matchIndex, nextIndex: 101, active: true, round: 1, snapshot: null }
  return { ...progress, state: 'replicate', ...change }
}

/** The answers for a series of states of one learner: a dot means "not yet". */
function answers(states: readonly (Partial<ProgressStatus> | undefined)[], catchUp = new CatchUp()): string {
  return states.map((state) => (catchUp.keepsUp('l', state && progressOf(state), 100, 'none') ? 'x' : '.')).join('')
}

it('[M4] a learner is promoted after it has kept up for three rounds that it has answered', () => {
  expect(answers([{ round: 7 }, { round: 8 }, { round: 9 }, { round: 10 }, { round: 11 }])).toBe('...xx')
})

it('[M4] the rounds before the first answer of a newcomer do not count', () => {
  expect(answers([{ round: 0 }, { round: 61 }, { round: 63 }, { round: 64 }])).toBe('...x')
})

it('[M4] rounds that a learner does not answer do not count, so a stalled one stays a learner', () => {
  expect(answers(Array.from({ length: 20 }, () => ({ round: 7 })))).toBe('.'.repeat(20))
})

it('[M4] a learner up to 64 entries behind keeps up, one 65 behind does not', () => {
  expect(answers([{ matchIndex: 36 }, { matchIndex: 100, round: 4 }])).toBe('.x')
  expect(answers([{ matchIndex: 35 }, { matchIndex: 100, round: 4 }])).toBe('..')
})

it('[M4] a learner needs what was committed when it began to keep up, and no later entry', () => {
  const catchUp = new CatchUp()
  expect(answers([{ matchIndex: 90 }, { matchIndex: 99, round: 9 }], catchUp)).toBe('..')
  expect(catchUp.keepsUp('l', progressOf({ round: 10 }), 164, 'none')).toBe(true)
})

it('[M2] an only voter that writes without a pause promotes a learner that is a round trip behind', () => {
  const catchUp = new CatchUp()
  expect(catchUp.keepsUp('l', progressOf({ matchIndex: 100 }), 300, 'no rounds')).toBe(false)
  expect(catchUp.keepsUp('l', progressOf({ matchIndex: 300 }), 500, 'no rounds')).toBe(true)
})

it.each<[string, Partial<ProgressStatus> | undefined]>([
  ['falls back', { matchIndex: 10, round: 5 }],
  ['has to be probed', { state: 'probe', round: 5 }],
  ['needs a snapshot', { state: 'snapshot', round: 5 }],
  ['is no member for a while', undefined],
])('[M4] a learner that %s starts again', (_title, break_) => {
  const rows = [{ round: 1 }, { round: 4 }, break_, { round: 6 }, { round: 8 }, { round: 9 }]
  expect(answers(rows)).toBe('.x...x')
})

it('[M4] a new leader counts from the start, and counts each learner separately', () => {
  const catchUp = new CatchUp()
  expect(answers([{ round: 1 }, { round: 4 }], catchUp)).toBe('.x')
  expect(catchUp.keepsUp('other', progressOf({ peerId: 'other', round: 4 }), 100, 'none')).toBe(false)
  catchUp.restart()
  expect(answers([{ round: 4 }, { round: 7 }], catchUp)).toBe('.x')
})

it.each<[string, boolean, Partial<ProgressStatus>]>([
  ['a learner within the limit', true, { matchIndex: 36 }],
  ['a learner that is further behind', false, { matchIndex: 35 }],
  ['a learner that has to be probed', false, { state: 'probe' }],
])('[S4] in the last review before the leader stops, having the log is enough: %s', (_title, wanted, state) => {
  expect(new CatchUp().keepsUp('l', progressOf(state), 100, 'last look')).toBe(wanted)
})
