import { beforeEach, describe, expect, it } from 'vitest'
import type { VariablesEvent, VariablesNotice } from '../../contract/variables.js'
import { defaultTiming } from '../../machine/settings.js'
import type { Batch } from '../../replica/batch.js'
import { encodeValue } from '../../shared/value.js'
import { RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import { Scope } from '../scope.js'
import { quiet, TestClock } from '../test-port.js'
import { PageVariables } from './page-variables.js'
import { openVariable, type Variable, type VariableOptions } from './variable.js'

let page: PageVariables
let scope: Scope
let posted: VariablesNotice[]
let written: Batch[]
let now: number

beforeEach(() => {
  let lives = 0
  now = 100
  posted = []
  written = []
  page = new PageVariables(
    () => now,
    () => {
      lives += 1
      return String(lives)
    },
  )
  const defaults = { whenNoQuorum: 'wait', timing: () => defaultTiming } as const
  scope = new Scope(new RoomConnection(new TestClock()), defaults)
  begin()
})

function begin(): void {
  const leave = (_id: string, batches: readonly Batch[]) => written.push(...batches) > 0
  const leftovers = { leave, watch: () => () => {}, forget() {} }
  // The page of an earlier test posts when its variables are collected.
  const own = posted
  page.begin({ mark: 'me', post: (notice) => own.push(notice), leftovers })
}

/** This page has no room, so its variables load from the disk alone. */
function open<T>(name: string, options?: VariableOptions<T>): Variable<T> {
  return openVariable<T>(scope, page, name, { until: 'local', ...options })
}

/** Makes this the only version of `x` in the worker. */
function tell(dot: string, at: number, value: unknown, more: Partial<VariablesEvent> = {}): void {
  const [author = '', number] = dot.split(':')
  const size = { variables: 1, bytes: 10 }
  const version = { dot, name: 'x', at, value: encodeValue(value) }
  page.hear({ versions: [['x', [version]]], clock: [[author, Number(number)]], saved: 0, size, prefixes: [], ...more })
}

/** The worker has read the disk, which has no `x`. */
function tellEmpty(): void {
  page.hear({ versions: [['x', []]], clock: [], saved: 0, size: { variables: 0, bytes: 0 }, prefixes: [] })
}

describe('a variable', () => {
  it('shows its initial value until it is set, and a new value at once', async () => {
    const x = open('x', { initial: { a: 1 } })
    expect([x.current, x.versions]).toEqual([{ a: 1 }, []])
    void x.set({ a: 2 })
    expect([x.current, x.versions]).toEqual([{ a: 2 }, [{ value: { a: 2 }, at: 100, mine: true, version: 'me1:1' }]])
    void x.delete()
    expect([x.current, x.versions]).toEqual([{ a: 1 }, []])
  })

  it('sends the last value of a task, as one step with all other variables', async () => {
    const [x, y] = [open<number>('x'), open<number>('y')]
    const saving = [x.set(1), y.set(2), x.set(3)]
    await quiet()
    expect(posted).toEqual([
      { type: 'watch', name: 'x' },
      { type: 'watch', name: 'y' },
      { type: 'set', batch: expect.objectContaining({ author: 'me1', number: 1, after: [] }) },
    ])
    page.hear({ versions: [], prefixes: [], clock: [], saved: 2, size: { variables: 2, bytes: 10 } })
    expect(await Promise.all(saving)).toMatchObject([{ version: 'me1:1' }, { version: 'me1:2' }, { version: 'me1:1' }])
    expect(x.current).toBe(3)
  })

  it('reports each value once, also when the worker confirms it', async () => {
    const x = open<{ a: number }>('x')
    const told: unknown[] = []
    x.subscribe((value) => told.push(value))
    tellEmpty()
    await quiet()
    void x.set({ a: 1 })
    const { current } = x
    await quiet()
    tell('me1:1', 100, { a: 1 }, { saved: 1 })
    expect(told).toEqual([undefined, { a: 1 }])
    // The object is the same, since user interfaces compare it.
    expect([x.current === current, open('x').current === current]).toEqual([true, true])
    tell('bob:1', 200, { a: 2 })
    expect(told).toEqual([undefined, { a: 1 }, { a: 2 }])
    expect(x.versions).toEqual([{ value: { a: 2 }, at: 200, mine: false, version: 'bob:1' }])
    expect([...x.clock]).toEqual([
      ...new Map([
        ['me1', 1],
        ['bob', 1],
      ] as const),
    ])
  })

  it('is an async iterable that ends when the page leaves the room', async () => {
    const x = open<number>('x', { initial: 0 })
    const seen: unknown[] = []
    const reading = (async () => {
      for await (const value of x) seen.push(value)
    })()
    tellEmpty()
    await quiet()
    tell('bob:1', 200, 5)
    await quiet()
    scope.leave()
    await reading
    expect(seen).toEqual([0, 5])
    await expect(x.set(6)).rejects.toThrow(RoomLeftError)
    expect(x.current).toBe(5)
  })

  it('a newer value of a peer wins over an older one, and a set replaces both', async () => {
    const x = open<string>('x')
    const size = { variables: 1, bytes: 10 }
    const versions = ['ann', 'bob'].map((author, i) => ({
      ...{ dot: `${author}:1`, name: 'x', at: 200 - i },
      value: encodeValue(author),
    }))
    page.hear({ versions: [['x', versions]], prefixes: [], clock: [], saved: 0, size })
    expect([x.current, x.versions.map(({ value }) => value)]).toEqual(['ann', ['ann', 'bob']])
    void x.set('me')
    expect(x.versions).toMatchObject([{ value: 'me', at: 201 }])
  })

  it('`replaces` keeps versions that have arrived since as a conflict', async () => {
    const x = open<string>('x')
    tellEmpty()
    void x.set('typed')
    await quiet()
    let seen = x.versions
    tell('bob:1', 200, 'from afar')
    page.hear({ versions: [], prefixes: [], clock: [], saved: 1, size: { variables: 1, bytes: 10 } })
    for (const text of ['typed o', 'typed on']) {
      void x.set(text, { replaces: seen })
      seen = x.versions.slice(0, 1)
    }
    expect(x.versions.map(({ value }) => value)).toEqual(['typed on', 'from afar'])
    await quiet()
    expect(posted.at(-1)).toMatchObject({ batch: { updates: [{ over: ['me1:1'] }] } })
    void x.set('both')
    expect(x.versions.map(({ value }) => value)).toEqual(['both'])
  })

  it('`replaces` covers all updates that set the value which was shown', async () => {
    const x = open<string>('x')
    const versions = ['ann', 'bob', 'eve'].map((author, i) => ({
      ...{ dot: `${author}:1`, name: 'x', at: 200 - i },
      value: encodeValue(author === 'eve' ? 'other' : 'same'),
    }))
    const size = { variables: 1, bytes: 10 }
    page.hear({ versions: [['x', versions]], prefixes: [], clock: [], saved: 0, size })
    void x.set('new', { replaces: x.versions.slice(0, 1) })
    expect(x.versions.map(({ value }) => value)).toEqual(['new', 'other'])
  })

  it('is loaded when the worker has sent it, and rejects if the room ends first', async () => {
    const [x, y] = [open('x'), open('y')]
    const loaded: string[] = []
    void x.loaded.then(() => loaded.push('x'))
    const failing = expect(y.loaded).rejects.toThrow(RoomLeftError)
    await quiet()
    expect(loaded).toEqual([])
    tell('bob:1', 200, 5)
    await quiet()
    expect(loaded).toEqual(['x'])
    page.end(new RoomLeftError())
    await failing
  })

  it.each<[string, () => unknown]>([
    ['name: expected a string, got number', () => open(5 as never)],
    ['name: expected at most 1024 code units, got 1025', () => open('a'.repeat(1_025))],
    ['name: expected well-formed Unicode, got a lone surrogate', () => open('\ud800')],
    ['options.initial is a function, which cannot be stored or sent', () => open('x', { initial: () => {} })],
  ])('refuses wrong arguments: %s', (message, run) => {
    expect(run).toThrow(message)
  })

  it.each<[string, (x: Variable<unknown>) => Promise<unknown>]>([
    ['value.f is a function, which cannot be stored or sent', (x) => x.set({ f() {} })],
    ['value: expected at most 65536 bytes encoded, got 66565', (x) => x.set('a'.repeat(65 * 1_024))],
    ['options.replaces: expected an array, got string', (x) => x.set(1, { replaces: 'x' as never })],
    ["options.replaces[0]: expected one of the variable's `versions`", (x) => x.set(1, { replaces: [{}] as never })],
    ["options.acks: expected a number, 'majority' or 'all', got 'most'", (x) => x.set(1, { acks: 'most' as never })],
    ['options.acks: expected a whole number from 0 to 1000, got 0.5', (x) => x.set(1, { acks: 0.5 })],
    [
      'options.ack is not supported by variables',
      (x) => (x.set as (...all: unknown[]) => Promise<unknown>)(1, { ack: 1 }),
    ],
  ])('refuses wrong values and changes nothing: %s', async (message, run) => {
    const x = open<unknown>('x')
    await expect(run(x)).rejects.toThrow(message)
    expect(x.versions).toEqual([])
  })
})

describe('a room that is full', () => {
  const tellSize = (variables: number, bytes: number) =>
    page.hear({ versions: [], prefixes: [], clock: [], saved: 0, size: { variables, bytes } })

  it('accepts no further variable, even before the worker has counted the last ones', async () => {
    tellSize(4_094, 10)
    const all = ['a', 'b', 'c'].map((name) => open<number>(name))
    const [a, b, c] = all.map((variable) => variable.set(1))
    await expect(c).rejects.toMatchObject({ name: 'LimitExceededError', limit: 'variables', value: 4_096 })
    void Promise.all([a, b])
    // Existing variables can change, and a deleted one makes room.
    void all[0]?.set(2)
    void all[1]?.delete()
    void all[2]?.set(3)
    expect(all.map(({ current }) => current)).toEqual([2, undefined, 3])
  })

  it('counts the versions that `replaces` leaves in place', async () => {
    const x = open<string>('x')
    tell('bob:1', 200, 'b'.repeat(1_000), { size: { variables: 1, bytes: 8 * 1_024 * 1_024 - 500 } })
    await expect(x.set('a'.repeat(1_000), { replaces: [] })).rejects.toMatchObject({ limit: 'variablesBytes' })
    void x.set('a'.repeat(1_000), { replaces: x.versions })
    expect(x.current).toBe('a'.repeat(1_000))
  })

  it('accepts no more bytes, but fewer at any time', async () => {
    const x = open<string>('x')
    void x.set('a'.repeat(1_000))
    tellSize(1, 8 * 1_024 * 1_024 - 1_500)
    await expect(open<string>('y').set('a'.repeat(600))).rejects.toMatchObject({ limit: 'variablesBytes' })
    void x.set('a')
    expect(x.current).toBe('a')
  })
})

it.each([
  ['1960', -1e12, 0],
  ['2099', 4.1e12, 4.1e12],
  ['the end of time', 1e300, 8.64e15],
])('a page with a clock in %s sets a variable, and the next value replaces it', async (_year, clock, at) => {
  const x = open<string>('x')
  now = clock
  void x.set('odd')
  expect(x.versions).toMatchObject([{ at }])
  await quiet()
  now = 100
  void x.set('even')
  expect(x.versions).toMatchObject([{ value: 'even', at: 100 }])
})

describe('when the worker ends', () => {
  it('saves what the worker has not confirmed, including what this task has set', async () => {
    const x = open<number>('x')
    const saving = [x.set(1)]
    await quiet()
    saving.push(x.set(2))
    page.endLife()
    expect(written.map(({ author, number }) => `${author}:${number}`)).toEqual(['me1:1', 'me1:2'])
    expect(await Promise.all(saving)).toHaveLength(2)
    expect(x.current).toBe(2)
  })

  it('saves an equal value itself if the worker has not confirmed it', async () => {
    const x = open<number>('x')
    tell('bob:1', 50, 5)
    const saving = x.set(5)
    await quiet()
    page.endLife()
    await saving
    expect(written).toMatchObject([{ updates: [{ at: 50, value: encodeValue(5), over: ['bob:1'] }] }])
  })

  it('rejects a write that the browser fails to store', async () => {
    const leftovers = { leave: async () => false, watch: () => () => {}, forget() {} }
    page.begin({ mark: 'me', post() {}, leftovers })
    const saving = open<number>('x').set(1)
    page.endLife()
    await expect(saving).rejects.toMatchObject({ name: 'StorageError' })
  })

  it('without storage, gives the next worker one version that `replaces` still covers', async () => {
    page.begin({ mark: 'me', post() {}, leftovers: null })
    const x = open<string>('x')
    tell('bob:1', 50, '')
    const replaces = x.versions
    for (const text of ['a', 'ab']) {
      void x.set(text, { replaces })
      await quiet()
    }
    page.endLife()
    begin()
    await quiet()
    expect(posted.at(-1)).toMatchObject({
      batch: { updates: [{ value: encodeValue('ab'), over: ['bob:1', 'me1:1', 'me1:2'] }] },
    })
    void x.set('abc', { replaces })
    expect(x.versions).toMatchObject([{ value: 'abc' }])
  })

  it('the next life is another author, and replaces what the last one has shown', async () => {
    const x = open<number>('x')
    void x.set(1)
    page.endLife()
    begin()
    void x.set(2)
    await quiet()
    expect(posted.at(-1)).toMatchObject({ batch: { author: 'me2', number: 1, updates: [{ over: ['me1:1'] }] } })
  })
})

describe('acknowledgements', () => {
  const saved = { versions: [], prefixes: [], clock: [], saved: 1, size: { variables: 1, bytes: 10 } }

  it('of all members and of a majority are complete if this peer is the only member', async () => {
    page.savedByPeers.setMembers([])
    const setting = [open<number>('x').set(1, { acks: 'all' }), open<number>('x').set(2, { acks: 'majority' })]
    await quiet()
    page.hear(saved)
    expect(await Promise.all(setting)).toMatchObject([{ acked: [] }, { acked: [] }])
  })

  it('end when the page leaves the room, even while the value is being saved', async () => {
    const setting = open<number>('x').set(1, { acks: 1 })
    await quiet()
    scope.leave()
    page.hear(saved)
    await expect(setting).rejects.toThrow(RoomLeftError)
  })
})
