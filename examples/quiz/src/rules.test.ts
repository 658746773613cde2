import { expect, it } from 'vitest'
import { questions } from './questions'
import { type Action, awaited, type Quiz, rules, scores } from './rules'

type Move = readonly [user: string, action: Action]

function play(moves: readonly Move[], from: Quiz = rules.initial): Quiz {
  return moves.reduce((quiz, [user, action]) => rules.reduce(quiz, action, { user, time: 0, random: () => 0 }), from)
}

function answer(user: string, question: number, secondsLeft: number, isRight = true): Move {
  const choice = ((questions[question]?.right ?? 0) + (isRight ? 0 : 1)) % 4
  return [user, { type: 'answer', round: 0, question, choice, endsAt: secondsLeft * 1_000 }]
}

const pointsOf = (quiz: Quiz): string[] => scores(quiz).map(({ user, score }) => `${user} ${score}`)

const started = play([
  ['a', { type: 'online', users: ['a', 'b', 'screen'] }],
  ['a', { type: 'enter' }],
  ['b', { type: 'enter' }],
  ['screen', { type: 'next', round: 0, after: -1 }],
])

it('shows the solution and the points once all players have answered', () => {
  const half = play([answer('b', 0, 10)], started)
  expect([half.endsAt, awaited(half), pointsOf(half)]).toEqual([20_000, ['a'], ['a 0', 'b 0']])
  const all = play([answer('a', 0, 20, false)], half)
  expect([all.endsAt, pointsOf(all)]).toEqual([null, ['b 150', 'a 0']])
})

it('does not wait for a player who is gone', () => {
  expect(play([answer('a', 0, 10), ['a', { type: 'online', users: ['a'] }]], started).endsAt).toBeNull()
})

it('counts only the first answer, and bounds its bonus', () => {
  const quiz = play([answer('a', 0, 0, false), answer('a', 0, 20), answer('b', 0, 999)], started)
  expect(pointsOf(quiz)).toEqual(['b 200', 'a 0'])
})

it('gives the same quiz whichever of two groups comes first in a merge', () => {
  const next = (user: string, after: number): Move => [user, { type: 'next', round: 0, after }]
  const ahead = [answer('a', 0, 10), next('a', 0), answer('a', 1, 4), next('a', 1)]
  const behind: Move[] = [answer('b', 0, 2), ['b', { type: 'reveal', round: 0, question: 0 }], next('b', 0)]
  const merged = play([...ahead, ...behind], started)
  expect(merged).toEqual(play([...behind, ...ahead], started))
  expect([merged.question, merged.endsAt, pointsOf(merged)]).toEqual([2, 20_000, ['a 270', 'b 110']])
})

it('gives an answer the points of its own moment, also if it is applied much later', () => {
  const [user, action] = answer('a', 0, 20)
  const quiz = rules.reduce(started, action, { user, time: 60_000, madeAt: 4_000, random: () => 0 })
  expect(quiz.answers[0]?.get(user)?.worth).toBe(180)
})

it('ends after the last question', () => {
  const ended = play([['a', { type: 'next', round: 0, after: questions.length - 1 }]], started)
  expect([ended.question, ended.endsAt]).toEqual([questions.length, null])
  expect(play([['a', { type: 'next', round: 0, after: questions.length }]], ended)).toBe(ended)
})

const enter = (user: string): Move => [user, { type: 'enter' }]

it('lists a player once, also if two of her devices enter', () => {
  expect(play([enter('a'), enter('c'), enter('c')], started).players).toEqual(['a', 'b', 'c'])
})

it('keeps the points of a player who enters after answering, as after a merge', () => {
  const quiz = play([answer('c', 0, 10), answer('a', 0, 0), answer('b', 0, 0), enter('c')], started)
  expect(pointsOf(quiz)[0]).toBe('c 150')
})

const again: Move = ['a', { type: 'again', round: 0 }]
const finish: Move = ['a', { type: 'next', round: 0, after: questions.length - 1 }]

it('plays again with the same players and no points, but not before the end', () => {
  expect(play([again], started)).toBe(started)
  const second = play([answer('a', 0, 10), finish, again], started)
  expect([second.round, second.question, pointsOf(second)]).toEqual([1, -1, ['a 0', 'b 0']])
})

it('ignores late moves of the first round in the second', () => {
  const second = play([finish, again, ['a', { type: 'next', round: 1, after: -1 }]], started)
  expect(second.question).toBe(0)
  expect(play([answer('b', 0, 10), ['b', { type: 'reveal', round: 0, question: 0 }], finish, again], second)).toBe(
    second,
  )
})
