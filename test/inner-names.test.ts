import { join } from 'node:path'
import { expect, it } from 'vitest'
import { dataNames, innerNames, outerNames } from '../scripts/inner-names.js'
import { parse } from '../scripts/syntax.js'
import { root } from '../scripts/tree.js'
import { workerEntries } from '../scripts/worker-split.js'

/** A class with the method `hold`, and more code. */
function isInner(script: string, types = '', file = 'src/host/types.ts'): boolean {
  const outer = new Set(dataNames(join(root, file), parse(file, types)))
  return innerNames(['class Seat { hold() {} }', script], outer).includes('hold')
}

it.each([
  ['a call', 'seat.hold()'],
  ['an object with a function', 'start({ hold: 1, onEnd() {} })'],
  ['an object with a declared function', 'function onEnd() {} start({ hold: 1, onEnd })'],
  ['an interface with a function', '', 'interface Seat { hold: number; end(): void }'],
])('the worker may shorten a name that is also in %s', (_where, script, types?: string) => {
  expect(isInner(script, types)).toBe(true)
})

it.each<[string, string, string?, string?]>([
  ['plain data', 'store({ hold: 1 })'],
  ['plain data inside an object with a function', 'start({ data: { hold }, onEnd() {} })'],
  ['an object with a getter', 'store({ get hold() { return 1 } })'],
  ['a text', "seat['hold']()"],
  ['a template', 'seat[`hold`]()'],
  ['a table', 'const calls = { hold() {} }; calls[message.type]()'],
  ['a table without a name', '({ hold() {} })[message.type]()'],
  ['an object whose keys are listed', 'const parts = { hold() {} }; store(Object.keys(parts))'],
  ['a schema', 'function object(fields) { for (const key in fields); } object({ hold: (value) => value })'],
  ['a type of data that is only read', '', 'interface Older { hold?: number }'],
  ['a type whose function may be absent', '', 'type Saved = { hold: number; end?(): void }'],
  ['the type of a text', '', "type Call = 'hold' | 'free'"],
  ['the contract', '', 'interface WorkerApi { hold(): void }', 'src/contract/protocol.ts'],
])('the worker keeps a name that is also in %s', (_where, script, types, file) => {
  expect(isInner(script, types, file)).toBe(false)
})

it("the worker shortens the names of the core's own state, but none that the core hands out", () => {
  const state = 'const state = { heartbeatElapsed: 0, sentCommit: 0, votedFor: null, messagesAfterWrite: [] }'
  expect(innerNames([state], outerNames(workerEntries))).toEqual(['heartbeatElapsed', 'sentCommit'])
})

it("the worker keeps a name of the core's state that a command has too", () => {
  expect(innerNames(['const inflight = { capacity: 1 }'], outerNames(workerEntries))).toEqual([])
})

it("the worker keeps the names of the platform, of comlink's calls and of stored records", () => {
  const outer = outerNames(workerEntries)
  const names = ['then', 'toJSON', 'construct', 'onmessage', 'ifAvailable', 'steal', 'claim', 'lookUp', 'votedFor']
  expect(names.filter((name) => !outer.has(name))).toEqual([])
})
