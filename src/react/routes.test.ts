// @vitest-environment jsdom
/** What the hooks do while a route mounts, hides and ends. */
import { Activity, createElement as h, type ReactNode, useEffect, useMemo, useState } from 'react'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { Lock, Room } from '../index.js'
import { type ActionContext, replicate } from '../reducer/index.js'
import type { TestNetwork } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { RoomProvider, useLock, useObservable, useReplicated, useVariable } from './index.js'
import { render } from './test-render.js'

let network: TestNetwork
let own: Room
let other: Room

async function run<T>(promise: Promise<T>): Promise<T> {
  const [result] = await Promise.all([promise, network.advance(2_000)])
  return result
}

beforeEach(async () => {
  network = createRepeatingNetwork()
  other = await run(network.page('other').join('r'))
  await run(network.page('third').join('r'))
  own = await run(network.page('own').join('r', { linger: 0, onWaiting() {} }))
})
afterEach(() => network.close())

function Probe({ use }: { use: () => ReactNode }): ReactNode {
  return use()
}

const route = (use: () => ReactNode, key?: string): ReactNode => h(RoomProvider, { room: own }, h(Probe, { use, key }))

/** Mounts a route, calls `write` with the result of its hook, and ends the route and its handle in the same task. */
function writeAndGo<H, R>(use: () => H, write: (hook: H) => R): R {
  let hook!: H
  const view = render(
    route(() => {
      hook = use()
      return null
    }),
  )
  const written = write(hook)
  view.show(null)
  void own.leave()
  return written
}

describe('useVariable', () => {
  it('keeps its setter and a saved value while each render has another `initial`', async () => {
    const [setters, values] = [new Set<unknown>(), new Set<unknown>()]
    const use = (): ReactNode => {
      const [form, set] = useVariable('form', { initial: { id: crypto.randomUUID(), isOpen: false } })
      useEffect(() => {
        if (setters.add(set).size < 5) void set({ id: crypto.randomUUID(), isOpen: true })
      }, [set])
      if (form.isOpen) values.add(form)
      return String(form.isOpen)
    }
    const view = render(route(use))
    await network.settle()
    await view.until('true')
    view.show(route(use))
    expect([setters.size, values.size]).toEqual([1, 1])
  })

  it('follows a default from a prop, also in the setter of an earlier render and after a deletion', async () => {
    let first: ((next: (now: string) => string) => Promise<unknown>) | undefined
    const use = (initial: string) => (): ReactNode => {
      const [value, set] = useVariable('title', { initial })
      useEffect(() => {
        first ??= set
      })
      return value
    }
    const view = render(route(use('b!')))
    view.show(route(use('b')))
    expect(view.element.textContent).toBe('b')
    await first?.((now) => `${now}!`)
    expect(own.variable('title').current).toBe('b!')
    await view.until('b!')
    await own.variable('title').delete()
    await view.until('b')
  })
})

describe('[S15] a write from before the load outlasts its route', () => {
  it.each(everyNth(['local', 'synced'] as const, 2, 1))('of useVariable, until %s', async (until) => {
    await run(other.variable('names').set('Ann'))
    if (until === 'synced') own = await network.page('new').join('r', { until: 'local', linger: 0 })
    const [set, saved] = writeAndGo(
      () => useVariable('names', { initial: '', until }),
      ([, set]) => [set, Promise.all([set((now) => `${now} Ben`), set((now) => `${now} Cy`)])] as const,
    )
    expect(own.unsaved.current).toBe(2)
    await expect(set((now) => `${now} late`)).rejects.toMatchObject({ code: 'room-left' })
    await run(saved)
    expect([other.variable('names').current, own.unsaved.current]).toEqual(['Ann Ben Cy', 0])
  })

  const rules = {
    initial: [] as { move: string; time: number }[],
    reduce: (all: { move: string; time: number }[], move: string, { time }: ActionContext) => [...all, { move, time }],
  }

  it.runIf(isThorough)('of useReplicated, with the time of the room', async () => {
    const theirs = replicate(other, 'game', rules)
    await run(theirs.loaded)
    const before = theirs.now()
    const [dispatch, sent] = writeAndGo(
      () => useReplicated('game', rules),
      ({ dispatch }) => [dispatch, Promise.all([dispatch('a'), dispatch('b')])] as const,
    )
    const unsaved = own.unsaved.current
    await run(Promise.all([sent, expect(dispatch('late')).rejects.toMatchObject({ code: 'room-left' })]))
    await network.settle()
    expect([unsaved, theirs.confirmed.map(({ move }) => move), own.unsaved.current]).toEqual([2, ['a', 'b'], 0])
    expect(theirs.confirmed[0]?.time).toBeGreaterThan(before - 1_000)
  })

  it('of useReplicated without a majority, until the next visit', async () => {
    network.partition(['own'])
    await network.settle()
    const sent = writeAndGo(
      () => useReplicated('game', rules),
      ({ dispatch }) => dispatch('a'),
    )
    await run(expect(sent).rejects.toMatchObject({ code: 'outcome-unknown' }))
    network.heal()
    const next = replicate(await run(network.page('own').join('r', { until: 'local' })), 'game', rules)
    await network.advance(10_000)
    expect(next.confirmed).toMatchObject([{ move: 'a' }])
  })
})

describe('no render has half a transaction after 6 s', () => {
  const write = (value: number): Promise<unknown> =>
    run(other.store.transact({ then: ['a', 'b'].map((set) => ({ set, value })) }))

  it.each(everyNth(['kept by the route', 'shown by a header too', 'kept by the app'], 3, 2))(
    'with a view that is %s',
    async (how) => {
      await write(1)
      const seen = new Set<string>()
      const ofApp = own.store.observe('a')
      if (how === 'shown by a header too') ofApp.subscribe(() => {})
      const use = (): ReactNode => {
        const a = useMemo(() => (how === 'kept by the app' ? ofApp : own.store.observe('a')), [])
        const shown = `${useObservable(a)?.value} ${useObservable(own.store.observe('b'))?.value}`
        seen.add(shown)
        return shown
      }
      const children = route(use)
      const view = render(h(Activity, { mode: 'visible', children }))
      await view.until('1 1')
      view.show(how === 'kept by the app' ? null : h(Activity, { mode: 'hidden', children }))
      await network.advance(6_000)
      await write(2)
      view.show(h(Activity, { mode: 'visible', children: route(use) }))
      await view.until('2 2')
      expect([...seen]).toEqual(['undefined undefined', '1 1', '2 2'])
    },
  )
})

it('a view whose load the app has awaited does not look empty when its route returns after 6 s', async () => {
  await run(own.store.set('card/1', 'My text'))
  const cards = own.store.observeAll<string>('card/')
  await run(cards.loaded)
  const board = (): ReactNode => {
    const shown = useObservable(cards)
    useEffect(() => void cards.loaded.then(async () => shown.size === 0 && own.store.set('card/1', 'Welcome')), [shown])
    return shown.get('card/1')?.value
  }
  const view = render(route(board))
  await view.until('My text')
  view.show('another route')
  await view.until('another route')
  await network.advance(6_000)
  view.show(route(board))
  await view.until(/My text|Welcome/)
  expect(await run(own.store.get('card/1'))).toMatchObject({ value: 'My text' })
})

it.each([false, true])('the next view finds the lock of useLock available (a cleanup saves: %s)', async (saves) => {
  const editor = (): ReactNode => {
    const { hold, state } = useLock('card', { want: true })
    useEffect(() => () => void (saves && hold && own.store.update('card', () => 'draft', { fence: hold })), [hold])
    return state
  }
  let asked: Promise<Lock | null> | undefined
  const next = (): ReactNode => {
    const [state, setState] = useState('asking')
    useEffect(() => {
      asked ??= own.locks.acquire('card', { ifAvailable: true })
      void asked.then((lock) => setState(lock ? 'got it' : 'got nothing'))
    }, [])
    return state
  }
  const view = render(route(editor, 'editor'))
  await view.until('held')
  view.show(route(next, 'next'))
  await view.until(/^got/)
  expect([view.element.textContent, (await own.store.get('card'))?.value]).toEqual([
    'got it',
    saves ? 'draft' : undefined,
  ])
})
