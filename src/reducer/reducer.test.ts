import { enableMapSet, produce } from 'immer'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { asStore, type JoinOptions, type Room } from '../index.js'
import type { TestNetwork } from '../testing/index.js'
import { fillStore } from '../testing/test-full-store.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { ActionRefusedError, type Replicated, type ReplicateOptions, replicate } from './index.js'

let network: TestNetwork
beforeEach(() => {
  network = createRepeatingNetwork({ latency: 20 })
})
afterEach(() => network.close())

/** Skips time until the promise has settled. */
async function run<T>(promise: Promise<T>): Promise<T> {
  let isOver = false
  const end = () => {
    isOver = true
  }
  promise.then(end, end)
  for (let i = 0; i < 3_000 && !isOver; i++) await network.advance(20)
  if (!isOver) throw new Error('the promise has not settled in a virtual minute')
  return promise
}

async function open<S, A>(user: string, rules: ReplicateOptions<S, A>, options: JoinOptions = {}, name = 'room') {
  const page = network.page(user)
  const room: Room = await run(page.join(name, { user, ...options }))
  const errors: unknown[] = []
  const game = replicate(room, 'game', { onError: (error) => errors.push(error), ...rules })
  await run(game.loaded)
  return { page, room, game, errors }
}

async function three<S, A>(rules: ReplicateOptions<S, A>, options: JoinOptions = {}) {
  const all = [
    await open('ada', rules, options),
    await open('ben', rules, options),
    await open('cy', rules, options),
  ] as const
  await network.settle()
  return all
}

const list = {
  initial: [] as string[],
  reduce(state: string[], word: string) {
    if (state.includes(word)) throw new RangeError(`${word} is taken`)
    return [...state, word]
  },
}
const sum = { initial: 0, reduce: (state: number, more: number) => state + more }

/** Each in a write of its own. */
async function oneByOne<A>(game: Replicated<unknown, A>, actions: A[]) {
  await run(
    (async () => {
      for (const action of actions) await game.dispatch(action)
    })(),
  )
}
const words = (count: number, stem = 'w') => Array.from({ length: count }, (_, i) => stem + i)

describe('dispatch', () => {
  it('shows at once, and reaches all pages with its user', async () => {
    const [ada, ben] = await three(list)
    const heard = vi.fn()
    ben.game.onAction(heard)
    const done = ada.game.dispatch('a')
    expect(ada.game).toMatchObject({ current: ['a'], confirmed: [], pending: 1 })
    await run(done)
    expect(ada.game).toMatchObject({ current: ['a'], confirmed: ['a'], pending: 0 })
    await network.settle()
    expect(heard.mock.calls).toEqual([[{ action: 'a', user: 'ada', time: expect.any(Number), state: ['a'] }]])
  })

  it('predicts again when another page came first, and rejects with what reduce threw', async () => {
    const [ada, ben] = await three(list)
    const shown: string[] = []
    ben.game.subscribe((state) => shown.push(state.join('')))
    const calls = [ada.game.dispatch('x'), ben.game.dispatch('b'), ben.game.dispatch('x'), ben.game.dispatch('c')]
    const results = await run(Promise.allSettled(calls))
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected', 'fulfilled'])
    const { reason } = results[2] as PromiseRejectedResult
    expect(reason).toBeInstanceOf(ActionRefusedError)
    expect(reason).toMatchObject({ code: 'action-refused', message: 'x is taken', cause: expect.any(RangeError) })
    expect([...new Set(shown)]).toEqual(['b', 'bx', 'bxc', 'xbc'])
  })

  it('sends nothing that this page refuses', async () => {
    const { game, room } = await open('ada', list)
    await run(game.dispatch('a'))
    const before = await run(room.store.entries('reducer/'))
    await expect(game.dispatch('a')).rejects.toThrow('a is taken')
    expect([...(await run(room.store.entries('reducer/')))]).toEqual([...before])
  })

  it('judges the actions of a page that has not loaded by the state of the room', async () => {
    await run((await open('ada', list)).game.dispatch('a'))
    const game = replicate(await run(network.page().join('room')), 'game', list)
    const results = await run(Promise.allSettled([game.dispatch('a'), game.dispatch('b')]))
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
    expect(game.current).toEqual(['a', 'b'])
  })

  it.runIf(isThorough)(
    'keeps actions pending without a quorum, beyond the end of the session, and applies each once',
    async () => {
      const [ada, ben, cy] = await three(sum)
      const counts: number[] = []
      cy.game.subscribe(() => counts.push(cy.game.pending))
      network.partition(['cy'])
      const calls: Promise<void>[] = []
      for (let i = 0; i < 30; i++) {
        calls.push(cy.game.dispatch(1))
        await network.advance(1_000)
      }
      await run(ada.game.dispatch(100))
      expect(cy.game).toMatchObject({ current: 30, confirmed: 0, pending: 30 })
      network.heal()
      await run(Promise.all(calls))
      await network.settle()
      expect([ada, ben, cy].map(({ game }) => game.current)).toEqual([130, 130, 130])
      expect(counts.at(-1)).toBe(0)
    },
  )

  it.each(everyNth([0, 15, 25, 35, 45], 5, 3))(
    '[G1] applies an action once if its page is cut off after %i ms for long',
    async (ms) => {
      const [ada, ben, cy] = await three(sum)
      const done = cy.game.dispatch(1)
      await network.advance(ms)
      network.partition(['cy'])
      await network.advance(20_000)
      await oneByOne(ada.game, Array(140).fill(10))
      network.heal()
      await run(done)
      await network.settle()
      expect([ada, ben, cy].map(({ game }) => game.current)).toEqual([1401, 1401, 1401])
    },
  )

  it.runIf(isThorough)('takes a thousand actions of one task, and large ones, in their order', async () => {
    const [, ben, cy] = await three({
      initial: [] as string[],
      reduce: (all: string[], word: string) => [...all, word.trim()],
    })
    const all = words(1_000)
    await run(Promise.all(all.map((word, i) => ben.game.dispatch(word.padEnd(i % 100 === 0 ? 50_000 : 0)))))
    await network.settle()
    expect(cy.game.current).toEqual(all)
  })

  it.runIf(isThorough)('rejects when the store is full, and goes on when there is space', async () => {
    const { game, room } = await open('ada', list)
    await run(fillStore(room))
    await expect(run(game.dispatch('a'))).rejects.toMatchObject({
      limit: 'storeKeys',
      message: expect.stringContaining('delete finished games'),
    })
    expect(game).toMatchObject({ current: [], pending: 0 })
    for (const key of words(3)) await run(room.store.delete(key))
    await run(game.dispatch('b'))
    expect(game.current).toEqual(['b'])
  })

  it.each(['close', 'leave'])('ends with %s, and says whether the action may have gone in', async (how) => {
    const [, , { game, room }] = await three(list)
    network.partition(['cy'])
    const sent = game.dispatch('a').catch((error) => error)
    await network.advance(10)
    if (how === 'close') game.close()
    else void room.leave()
    expect(await run(sent)).toMatchObject({ code: 'outcome-unknown' })
    await expect(game.dispatch('b')).rejects.toMatchObject({ code: 'room-left' })
  })
})

describe('the context', () => {
  const dice = {
    initial: [] as number[][],
    reduce: (all: number[][], _: null, { random, time }: { random(): number; time: number }) => [
      ...all,
      [time, random(), random()],
    ],
  }

  it('has the same numbers in the prediction and on every page, spread evenly', async () => {
    const [ada, ben] = await three(dice)
    const draws = isThorough ? 3_000 : 1_100
    const calls = Array.from({ length: draws }, () => ben.game.dispatch(null))
    const predicted = ben.game.current
    await run(Promise.all(calls))
    await network.settle()
    expect(ada.game.current).toEqual(predicted)
    const faces = Array(36).fill(0)
    for (const [, a = 0, b = 0] of predicted) faces[Math.floor(a * 6) * 6 + Math.floor(b * 6)] += 1
    // Chi-squared with 35 degrees of freedom exceeds 100 less than once in ten million runs.
    expect(faces.reduce((all, count) => all + (count - draws / 36) ** 2 / (draws / 36), 0)).toBeLessThan(100)
  })

  it('has a time that a reload of the only page sets back by three seconds at most', async () => {
    const ada = await open('ada', dice)
    for (let second = 0; second < 30; second++) {
      ada.game.now()
      await network.advance(1_000)
    }
    const before = ada.game.now()
    ada.page.close()
    const again = await open('ada', dice)
    expect(before - again.game.now()).toBeLessThanOrEqual(3_100)
    expect(await run(again.room.store.entries('reducer/'))).toEqual([])
  })

  it('has a time that a reload does not set back', async () => {
    const [ada, ben] = await three(dice)
    await run(ada.game.dispatch(null))
    await network.advance(60_000)
    ben.page.close()
    const again = await open('ben', dice)
    expect(Math.abs(again.game.now() - ada.game.now())).toBeLessThan(200)
    await run(again.game.dispatch(null))
    const [[first = 0] = [], [second = 0] = []] = again.game.current
    expect(second - first).toBeGreaterThan(60_000)
  })
})

describe('checkpoints', () => {
  it('keep the keys few, and a newcomer gets the state with its keys in their order', async () => {
    const rules = {
      initial: { z: new Map<string, Set<bigint>>(), a: {} as Record<string, null> },
      reduce: ({ z, a }: typeof rules.initial, key: string) => ({
        z: new Map(z).set(key, new Set([BigInt(z.size)])),
        a: { [key]: null, ...a },
      }),
    } as ReplicateOptions<{ z: Map<string, Set<bigint>>; a: object }, string>
    const [ada, ben] = await three(rules)
    const heard: string[] = []
    ben.game.onAction(({ action }) => heard.push(action))
    const keys = words(isThorough ? 300 : 150)
    await oneByOne(ada.game, keys)
    const late = await open('dee', rules)
    expect(late.game.current).toEqual(ada.game.current)
    expect(Object.keys(late.game.current.a)).toEqual([...keys].reverse())
    expect((await run(ada.room.store.entries('reducer/'))).length).toBeLessThan(70)
    expect(heard).toEqual(keys)
    expect([ada, ben, late].flatMap(({ errors }) => errors)).toEqual([])
  })

  it.runIf(isThorough)(
    'hold a state at its limit, and the action that would pass it is refused on every page',
    async () => {
      const rules = { initial: '', reduce: (text: string, more: number) => text + 'é'.repeat(more) }
      const [ada, ben] = await three(rules)
      const both = Promise.allSettled([ada.game.dispatch(102_390), ben.game.dispatch(100)])
      expect((await run(both))[1]).toMatchObject({ reason: { code: 'limit-exceeded', limit: 'reducerState' } })
      await oneByOne(ben.game, Array(70).fill(0))
      expect(await run(ben.room.store.entries('reducer/game/state/'))).toHaveLength(5)
      expect((await open('dee', rules)).game.current).toHaveLength(102_390)
    },
  )

  it.runIf(isThorough)(
    'keep up with ten pages that dispatch at each frame over slow lines',
    async () => {
      await network.close()
      network = createRepeatingNetwork({ latency: 125 })
      const pages = []
      for (const user of words(10)) pages.push(await open(user, sum))
      await network.settle()
      const calls: Promise<void>[] = []
      let most = 0
      pages[0]?.room.store.observeAll('reducer/').subscribe(({ size }) => {
        most = Math.max(most, size)
      })
      const frames = isThorough ? 200 : 130
      for (let frame = 0; frame < frames; frame++) {
        for (const { game } of pages) calls.push(game.dispatch(1))
        await network.advance(16)
      }
      await run(Promise.all(calls))
      await network.settle()
      expect(pages.map(({ game }) => game.current)).toEqual(Array(10).fill(10 * frames))
      expect(most).toBeLessThan(1_000)
    },
    120_000,
  )

  it('that is damaged stops the reducer by name, and is not overwritten until the game is deleted', async () => {
    const [ada, ben] = await three(sum)
    await oneByOne(ada.game, Array(65).fill(1))
    await run(ada.room.store.set('reducer/game/state/0', new Uint8Array([1])))
    await network.advance(5_000)
    const late = await open('dee', sum)
    for (const { errors, game } of [ben, late]) {
      expect(errors).toMatchObject([{ reason: 'unreadable' }])
      await expect(game.dispatch(1)).rejects.toMatchObject({ reason: 'unreadable' })
    }
    expect(ben.game.current).toBe(65)
    expect((await run(ada.room.store.get('reducer/game/state/0')))?.value).toEqual(new Uint8Array([1]))
    await run(late.game.delete())
    await run(late.game.dispatch(7))
    await network.settle()
    expect(ben.game.current).toBe(7)
  })

  it.runIf(isThorough)('go with the other keys, and the reducer begins again', async () => {
    const [ada, ben] = await three(sum)
    await oneByOne(ada.game, Array(70).fill(1))
    const keys = await run(ada.room.store.entries('reducer/game/'))
    await run(ada.room.store.transact({ then: keys.map(({ key }) => ({ delete: key })) }))
    // An action belongs to the game that its page shows, which can be a moment behind the store's answer.
    await network.settle()
    expect(ada.game.current).toBe(0)
    await run(ada.game.dispatch(5))
    await network.settle()
    expect([ada.game.current, ben.game.current]).toEqual([5, 5])
  })
})

it('export and import keep the order of actions that raced, and the time goes on', async () => {
  const pages = await three(list)
  await network.advance(600_000)
  for (const round of words(30)) await run(Promise.all(pages.map(({ game }, i) => game.dispatch(round + i))))
  await network.settle()
  const [{ room, game }] = pages
  const backup = await run(room.export())
  const other = await open('dee', list, {}, 'other')
  await run(other.room.import(backup))
  await network.settle()
  expect(other.game.current).toEqual(game.current)
  expect((await open('eve', list, {}, 'other')).game.current).toEqual(game.current)
  other.game.now()
  await network.advance(100)
  const before = other.game.now()
  await network.advance(5_000)
  expect(before).toBeGreaterThan(600_000)
  expect(other.game.now() - before).toBeGreaterThanOrEqual(4_990)
  expect(other.errors).toEqual([])
}, 120_000)

describe('bad input', () => {
  type State = { list: number[]; map: Map<string, number> }
  const initial: State = { list: [], map: new Map() }
  it.each<[string, string, (state: State, action: { n: number }) => unknown]>([
    ['async', 'must not be async', async (state) => state],
    ['async', 'must not be async', () => Promise.reject(new Error('late'))],
    ['mutation', 'changed copy', (state) => state.list.push(1) && state],
    ['mutation', 'changed copy', (state) => Object.assign(state, { list: [] })],
    ['mutation', 'changed copy', (state) => state.map.set('a', 1) && state],
    ['mutation', 'changed copy', (state, action) => ++action.n && state],
    ['no-state', 'returned undefined', () => undefined],
    ['random', 'Math.random()', (state) => ({ ...state, list: [Math.floor(Math.random() * 2)] })],
    ['bad-state', 'state.list[0].at is an instance of Date', () => ({ list: [{ at: new Date(0) }] })],
    ['bad-state', 'state.run is a function', () => ({ run() {} })],
    ['bad-state', 'a cycle', () => ((loop: unknown[]) => loop.push(loop) && loop)([])],
  ])('a reduce with the fault %s is refused by name, here and on other pages', async (reason, text, faulty) => {
    const { random } = Math
    // The fault shows only after the first action, so the prediction of the second one misses it.
    const reduce = (state: State, action: { n: number }) =>
      (state.list.length > 0 ? faulty(state, action) : { ...state, list: [action.n] }) as State
    const [ada, ben, cy] = await three({ initial, reduce })
    const [, second] = await run(Promise.allSettled([ada.game.dispatch({ n: 1 }), ben.game.dispatch({ n: 2 })]))
    const error = { name: 'ReducerError', code: 'reducer', reason, message: expect.stringContaining(text) }
    expect(second).toMatchObject({ reason: error })
    await expect(ada.game.dispatch({ n: 3 })).rejects.toMatchObject(error)
    await network.settle()
    for (const { game } of [ada, ben, cy]) expect(game.current).toEqual({ list: [1], map: new Map() })
    expect(Math.random).toBe(random)
  })

  it('an action that cannot be stored, or is too large, is refused before it is sent', async () => {
    const { game } = await open('ada', { initial: 0, reduce: (count: number, _: unknown) => count + 1 })
    const nested = (depth: number): unknown => (depth > 0 ? [nested(depth - 1)] : 0)
    await expect(game.dispatch({ run() {} })).rejects.toThrow(/^action.run is a function/)
    await expect(game.dispatch({ at: new Date() })).rejects.toThrow(/^action.at is an instance of Date/)
    await expect(game.dispatch(nested(197))).rejects.toThrow(/^action is nested deeper than 196/)
    await expect(game.dispatch('x'.repeat(60_000))).rejects.toMatchObject({ limit: 'actionBytes' })
    await run(game.dispatch(nested(196)))
    expect(game.confirmed).toBe(1)
  })

  it('a foreign key is reported once, ignored, and left in the store', async () => {
    const [ada, ben] = await three(sum)
    const keys = ['reducer/game/score', 'reducer/game/log/00000000-aaaaaaaaaaaa-0000000']
    for (const key of [...keys, ...keys]) await run(ada.room.store.set(key, { actions: 1 }))
    await oneByOne(ada.game, Array(70).fill(1))
    await network.settle()
    expect(ben.errors).toMatchObject(
      keys.map((key) => ({ reason: 'foreign-key', message: expect.stringContaining(key) })),
    )
    expect(ben.game.current).toBe(70)
    for (const key of keys) expect(await run(ada.room.store.get(key))).toBeDefined()
  })

  it('wrong arguments throw', async () => {
    const { room } = await open('ada', sum)
    expect(() => replicate({} as Room, 'a', sum)).toThrow(/^room: /)
    expect(() => replicate(room, 'a'.repeat(101), sum)).toThrow(/^name: /)
    expect(() => replicate(room, 'a', { initial: 0 } as typeof sum)).toThrow(/^options.reduce: /)
    expect(() => replicate(room, 'a', { reduce: sum.reduce } as typeof sum)).toThrow(/^options.initial: /)
    expect(() => replicate(room, 'a', { initial: [new Date()], reduce: (all) => all })).toThrow(/options.initial/)
  })
})

it('takes Immer as reduce, is a store for Svelte, and is the same object for the same rules', async () => {
  enableMapSet()
  const initial = { words: new Map<string, string[]>() }
  const reduce = produce((draft: typeof initial, word: string, { user }: { user: string }) => {
    if (!draft.words.get(user)?.push(word)) draft.words.set(user, [word])
  })
  const { game, room } = await open('ada', { initial, reduce })
  const shown = vi.fn()
  asStore(game).subscribe(shown)
  await oneByOne(game, ['a', 'b'])
  expect(shown).toHaveBeenLastCalledWith({ words: new Map([['ada', ['a', 'b']]]) })
  expect(Object.isFrozen(initial)).toBe(false)
  expect(replicate(room, 'game', { initial, reduce })).toBe(game)
  const inner = replicate(room, 'game/log', { initial, reduce })
  await run(inner.loaded)
  expect(inner.current.words.size).toBe(0)
  game.close()
  expect(replicate(room, 'game', { initial, reduce })).not.toBe(game)
})
