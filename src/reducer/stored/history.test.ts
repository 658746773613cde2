import { expect, it } from 'vitest'
import { type Action, encodeContent } from '../game/action.js'
import { Game } from '../game/game.js'
import { Engine } from '../game/rules.js'
import type { StoredBatch } from './format.js'
import { History } from './history.js'

const engineOf = (spell: (word: string) => string) =>
  new Engine<string[], string>('game', { initial: [], reduce: (state, word) => [...state, spell(word)] })
const plain = engineOf((word) => word)

function newHistory(): History<string[], string> {
  const game = Object.assign(new Game(plain), { ids: ['id'] })
  return new History(game, { engine: plain, writer: 'reader', headRevision: 0, points: new Map(), diverged() {} })
}

function move(author: string, count: number, value: string): Action {
  return { author, count, user: author, time: 0, version: 0, kind: 'app', bytes: encodeContent({ value }) }
}

/** What a page with these rules writes when it has seen this history. */
function batchAfter({ game }: History<string[], string>, action: Action, engine = plain): StoredBatch {
  const result = engine.step(game.point, action)
  return {
    ...{ game: 'id', version: 0, writer: action.author, shift: 0, key: '', revision: 1, bytes: 0 },
    saw: [game.chain, game.point.hash],
    after: game.authors.last,
    actions: [result],
    result: [result.point.hash, null],
  }
}

function stateAfter(...batches: StoredBatch[]): string[] {
  const history = newHistory()
  for (const batch of batches) history.append(batch)
  return history.game.point.state
}

const question = batchAfter(newHistory(), move('ann', 0, 'question'))

it('[G1] an action that is written twice counts once', () => {
  expect(stateAfter(question, question)).toEqual(['question'])
})

it('[G1] an action does not overtake an earlier one of its author', () => {
  const second = batchAfter(newHistory(), move('ann', 1, 'second'))
  expect(stateAfter(second, question, second)).toEqual(['question', 'second'])
})

it('[G1] a batch has no effect before the last action that its writer saw', () => {
  const group = newHistory()
  group.append(question)
  const answer = batchAfter(group, move('ben', 0, 'answer'))
  expect(stateAfter(answer, question, answer)).toEqual(['question', 'answer'])
})

it('[G3] a page applies a raced batch of its own rules, and stops at one of other rules', () => {
  const raced = move('ben', 0, 'raced')
  const loud = engineOf((word) => word.toUpperCase())
  expect(stateAfter(question, batchAfter(newHistory(), raced))).toEqual(['question', 'raced'])
  expect(stateAfter(question, batchAfter(newHistory(), raced, loud))).toEqual(['question'])
})

it('[G11] of two reports of one change of the users, only the first counts', () => {
  const bytes = encodeContent({ value: 'cy left', online: [['ann', 'ben'], 0] })
  const report = (author: string) => batchAfter(newHistory(), { ...move(author, 0, ''), kind: 'online', bytes })
  expect(stateAfter(report('_ann'), report('_ben'))).toEqual(['cy left'])
})
