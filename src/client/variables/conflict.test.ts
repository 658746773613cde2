import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { VariablesNotice } from '../../contract/variables.js'
import { defaultTiming } from '../../machine/settings.js'
import { encodeValue } from '../../shared/value.js'
import { RoomConnection } from '../page/connection/connection.js'
import { Scope } from '../scope.js'
import { quiet, TestClock } from '../test-port.js'
import type { ConflictStrategy, VariableConflict } from './conflict.js'
import { PageVariables } from './page-variables.js'
import { RoomVariable, type Variable } from './variable.js'

let page: PageVariables
let scope: Scope
let posted: VariablesNotice[]
let reported: unknown[]

beforeEach(() => {
  posted = []
  reported = []
  vi.stubGlobal('reportError', (error: unknown) => reported.push(error))
  page = new PageVariables(
    () => 100,
    () => '',
  )
  const defaults = { whenNoQuorum: 'wait', timing: () => defaultTiming } as const
  scope = new Scope(new RoomConnection(new TestClock()), defaults)
  page.begin({ mark: 'me', post: (notice) => posted.push(notice), leftovers: null })
  page.hear({ isSynced: true })
})

afterEach(() => vi.unstubAllGlobals())

function open<T>(conflict: ConflictStrategy<T>): Variable<T> {
  return new RoomVariable<T>(scope, page, 'x', { conflict })
}

/**
 * Makes these the present versions of `x`, by their authors, the newest first. `me` is a page of
 * this browser.
 */
function stand(values: Readonly<Record<string, unknown>>): void {
  const versions = Object.entries(values).map(([author, value], i) => {
    return { dot: `${author}:1`, name: 'x', at: 99 - i, value: encodeValue(value) }
  })
  page.hear({ versions: [['x', versions]], prefixes: [], clock: [], saved: 0, size: { variables: 1, bytes: 10 } })
}

/** The values that the page has set. */
function sets() {
  return posted.flatMap((notice) => (notice.type === 'set' ? notice.batch.updates : []))
}

describe('versions that pages have set without knowing of each other', () => {
  it('resolve to the newest one by default, and a conflict event lists all', async () => {
    const x = open<string>('last-writer-wins')
    const told: unknown[] = []
    x.addEventListener('conflict', ({ detail }) => told.push(detail.versions.map(({ value }) => value)))
    stand({ ann: 'b' })
    stand({ ann: 'b', bob: 'a' })
    stand({ ann: 'b', bob: 'a' })
    expect([x.current, told]).toEqual(['b', [['b', 'a']]])
    void x.set('both')
    expect(x.versions.map(({ value }) => value)).toEqual(['both'])
    await quiet()
    expect(sets()).toMatchObject([{ over: ['ann:1', 'bob:1'] }])
    expect(told).toHaveLength(1)
  })

  it('count as one if their values are equal', () => {
    const x = open<object>('last-writer-wins')
    const told = vi.fn()
    x.addEventListener('conflict', told)
    stand({ ann: { a: 1, b: 2 }, me: { b: 2, a: 1 } })
    expect(x.versions).toEqual([{ value: { a: 1, b: 2 }, at: 99, mine: true, version: 'ann:1' }])
    expect(told).not.toHaveBeenCalled()
  })

  it("'reject': a page of a browser that set another version gets one event", () => {
    const x = open<string>('reject')
    const told: unknown[] = []
    x.addEventListener('rejected', ({ detail }) => told.push([detail.value, detail.winner.value]))
    stand({ ann: 'newest', me: 'mine', bob: 'other' })
    stand({ ann: 'newest', me: 'mine' })
    expect([x.current, told]).toEqual(['newest', [['mine', 'newest']]])
  })

  it('merge: combines two values at a time, beginning with the oldest, and sends nothing', async () => {
    const x = open<string>({ merge: (a, b) => `(${a}${b})` })
    stand({ ann: 'c', bob: 'b', carl: 'a' })
    expect(x.current).toBe('((ab)c)')
    stand({ ann: 'c' })
    expect(x.current).toBe('c')
    await quiet()
    expect(sets()).toEqual([])
  })

  it('merge that throws or returns undefined: is reported once, and the newest version counts', () => {
    const error = new Error('bad merge')
    const throwing = open<string>({
      merge: () => {
        throw error
      },
    })
    const silent = open<string>({ merge: (() => {}) as unknown as () => string })
    stand({ ann: 'b', bob: 'a' })
    expect([throwing.current, throwing.current, silent.current]).toEqual(['b', 'b', 'b'])
    expect(reported).toEqual([
      error,
      expect.objectContaining({ message: expect.stringContaining('merge: expected a') }),
    ])
  })
})

describe('resolve', () => {
  /** The conflicts that the function was asked about, with a way to answer each. */
  let asked: { conflict: VariableConflict<string>; answer(value: string): void; refuse(error: unknown): void }[]
  const resolve = (conflict: VariableConflict<string>) =>
    new Promise<string>((answer, refuse) => void asked.push({ conflict, answer, refuse }))

  beforeEach(() => {
    asked = []
  })

  it('asks once for each conflict, and replaces all versions with the answer', async () => {
    const x = open<string>({ resolve })
    open<string>({ resolve })
    stand({ ann: 'b', me0: 'a' })
    await quiet()
    expect(asked.map(({ conflict }) => conflict.versions.map(({ value }) => value))).toEqual([['b', 'a']])
    expect(x.current).toBe('b')
    asked[0]?.answer('ab')
    await quiet()
    expect([x.current, x.versions.length]).toEqual(['ab', 1])
    expect(sets()).toMatchObject([{ over: ['ann:1', 'me0:1'] }, { name: 'comity:guests/answers/x' }])
  })

  it('asks no page of a browser that set none of the versions', async () => {
    open<string>({ resolve })
    stand({ ann: 'b', bob: 'a' })
    await quiet()
    expect(asked).toEqual([])
  })

  it('keeps the older versions at a `set` of a page that was not asked, and asks it then', async () => {
    const x = open<string>({ resolve })
    stand({ ann: 'b', bob: 'a' })
    void x.set(`${x.current}c`)
    await quiet()
    expect(asked.map(({ conflict }) => conflict.versions.map(({ value }) => value))).toEqual([['bc', 'a']])
    void x.set('abc')
    expect(x.versions.map(({ value }) => value)).toEqual(['abc'])
  })

  it('ignores an answer if the versions have changed or the page has left the room', async () => {
    open<string>({ resolve })
    stand({ ann: 'b', me: 'a' })
    await quiet()
    stand({ ann: 'b', me: 'a', bob: 'c' })
    await quiet()
    expect(asked.map(({ conflict }) => conflict.signal.aborted)).toEqual([true, false])
    asked[0]?.answer('late')
    scope.leave()
    expect(asked[1]?.conflict.signal.aborted).toBe(true)
    asked[1]?.refuse(new Error('aborted'))
    await quiet()
    expect([sets(), reported]).toEqual([[], []])
  })

  it('lets the newer of two answers count, without asking again', async () => {
    const x = open<string>({ resolve })
    stand({ ann: 'b', me: 'a' })
    await quiet()
    asked[0]?.answer('mine')
    await quiet()
    const [answer] = sets()
    const size = { variables: 1, bytes: 10 }
    const [mine, theirs] = ['me:1', 'ann:2'].map((dot, i) => ({ dot, name: 'x', at: 90 - i, value: answer?.value }))
    const other = {
      ...theirs,
      value: Uint8Array.of(...(answer?.value?.subarray(0, 3) ?? []), ...encodeValue('theirs')),
    }
    const clock = Object.entries({ me: 2, ann: 1 })
    page.hear({
      versions: [
        ['x', [mine, other] as never],
        ['comity:guests/answers/x', []],
      ],
      prefixes: [],
      clock,
      saved: 2,
      size,
    })
    await quiet()
    expect([x.current, x.versions.length, asked.length]).toEqual(['mine', 2, 1])
  })

  it('reports a rejection, and the newest version counts', async () => {
    const x = open<string>({ resolve })
    stand({ ann: 'b', me: 'a' })
    await quiet()
    const error = new Error('no answer')
    asked[0]?.refuse(error)
    await quiet()
    expect([x.current, reported, sets()]).toEqual(['b', [error], []])
  })
})

it.each([
  ['first-writer-wins', "'first-writer-wins'"],
  [{}, 'merge: undefined, resolve: undefined'],
  [{ merge: 'union' }, 'merge: string'],
  [{ merge: () => 1, resolve: () => 1 }, 'merge: function, resolve: function'],
  [5, 'options.conflict: expected an object, got number'],
])('refuses %j as a strategy', (conflict, message) => {
  const opening = () => new RoomVariable(scope, page, 'x', { conflict })
  expect(opening).toThrow(TypeError)
  expect(opening).toThrow(message)
})
