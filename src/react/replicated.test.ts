// @vitest-environment jsdom
import { Activity, createElement as h, type ReactNode, useEffect, useMemo } from 'react'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { writesOf } from '../client/entry-peer.js'
import type { Room } from '../index.js'
import { replicate } from '../reducer/index.js'
import type { TestNetwork } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { type ReplicatedView, RoomProvider, type UseReplicatedOptions, useObservable, useReplicated } from './index.js'
import { eventually, render } from './test-render.js'

type Options = Partial<UseReplicatedOptions<number, number>>

let network: TestNetwork
let own: Room
let other: Room
/** What React and the library have written to the console. */
let complaints: unknown[]
/** The result of the hook in the latest render. */
let view: ReplicatedView<number, number>

beforeEach(async () => {
  network = createRepeatingNetwork()
  other = await network.page('other').join('r')
  await network.page('third').join('r')
  own = await network.page('own').join('r', { onWaiting: () => {} })
  await network.settle()
  complaints = []
  for (const kind of ['warn', 'error'] as const)
    vi.spyOn(console, kind).mockImplementation((text) => complaints.push(text))
})

afterEach(async () => {
  await network.close()
  vi.restoreAllMocks()
  expect(complaints).toEqual([])
})

const sum = { initial: 0, reduce: (total: number, more: number): number => total + more }

/** Its rules are inline, so each render has new ones. */
function Sum({ name = 'sum', children, ...options }: Options & { name?: string; children?: ReactNode }): ReactNode {
  view = useReplicated<number, number>(name, { initial: 0, reduce: (total, more) => total + more, ...options })
  const { isLoaded, current, confirmed, pending, outdated } = view
  return [
    isLoaded ? `[${current} ${confirmed} ${pending}${outdated ? ' outdated' : ''}]` : `loading ${current}`,
    children,
  ]
}

const inRoom = (...children: ReactNode[]): ReactNode => h(RoomProvider, { room: own }, ...children)

it('shows `initial`, then the state of the room, with inline rules under StrictMode', async () => {
  const theirs = replicate(other, 'sum', sum)
  await theirs.dispatch(5)
  const watch = vi.spyOn(writesOf(own).store, 'watch')
  const { element, until } = render(inRoom(h(Sum)))
  expect(element.textContent).toBe('loading 0')
  const first = view
  await until('[5 5 0]')
  await view.dispatch(2)
  await until('[7 7 0]')
  await eventually(() => expect(theirs.confirmed).toBe(7))
  expect(Math.abs(view.now() - theirs.now())).toBeLessThan(theirs.now() / 2)
  expect(view.dispatch).toBe(first.dispatch)
  expect(watch).toHaveBeenCalledOnce()
})

it.runIf(isThorough)('shows a pending action in `current` and `pending`, and not in `confirmed`', async () => {
  const { until } = render(inRoom(h(Sum)))
  await until('[0 0 0]')
  network.partition(['own'])
  const sent = view.dispatch(3)
  await until('[3 0 1]')
  network.heal()
  await Promise.all([sent, network.settle()])
  await until('[3 3 0]')
})

it('lets two components share one state machine, which outlives the first of them', async () => {
  const [first, second] = [vi.fn(), vi.fn()]
  const later = h(Sum, { key: 2, onAction: second })
  const { until, show } = render(inRoom(h(Sum, { key: 1, onAction: first }), later))
  await until('[0 0 0][0 0 0]')
  network.partition(['own'])
  const sent = view.dispatch(1)
  await until('[1 0 1][1 0 1]')
  network.heal()
  await Promise.all([sent, network.settle()])
  show(inRoom(later))
  await view.dispatch(2)
  await until('[3 3 0]')
  const states = [first, second].map(({ mock }) => mock.calls.map(([{ state }]) => state))
  expect(states).toEqual([[1], [1, 3]])
})

it('keeps the order of dispatches from before the load, also from the effect of a child', async () => {
  function Child(): ReactNode {
    useEffect(() => void view.dispatch(1), [])
    return null
  }
  const { until } = render(inRoom(h(Sum, { reduce: (total, digit) => total * 10 + digit }, h(Child, { key: 1 }))))
  await Promise.all([view.dispatch(2), view.dispatch(3)])
  // StrictMode runs the effect twice.
  await until('[1123 1123 0]')
})

it('delivers the actions of a component that is gone, and then stops following the room', async () => {
  const watch = vi.spyOn(writesOf(own).store, 'watch')
  const { until, show } = render(inRoom(h(Sum)))
  await until('[0 0 0]')
  network.partition(['own'])
  const sent = view.dispatch(4)
  show(inRoom())
  await network.settle()
  network.heal()
  await Promise.all([sent, network.settle()])
  await view.dispatch(1)
  await eventually(() => expect(replicate(other, 'sum', sum).confirmed).toBe(5))
  await eventually(() => expect(watch.mock.calls.map(([, options]) => options?.signal?.aborted)).toEqual([true, true]))
})

it('follows a change of the name, and comes back from a hidden Activity', async () => {
  await replicate(other, 'b', sum).dispatch(8)
  const tree = (name: string, mode: 'visible' | 'hidden'): ReactNode =>
    inRoom(h(Activity, { mode, children: h(Sum, { name }) }))
  const { element, until, show } = render(tree('a', 'visible'))
  await view.dispatch(1)
  show(tree('b', 'visible'))
  expect(element.textContent).toBe('loading 0')
  await until('[8 8 0]')
  show(tree('b', 'hidden'))
  await replicate(other, 'b', sum).dispatch(1)
  show(tree('b', 'visible'))
  await until('[9 9 0]')
})

it('gives new rules to later actions only, and migrates for a new version', async () => {
  const { until, show } = render(inRoom(h(Sum)))
  await view.dispatch(1)
  const reduce = (total: number, more: number): number => total + 10 * more
  show(inRoom(h(Sum, { reduce })))
  await view.dispatch(1)
  await until('[11 11 0]')
  show(inRoom(h(Sum, { reduce, version: 1, migrate: (total) => Number(total) * 100 })))
  await until('[1100 1100 0]')
})

it('says that the page is outdated', async () => {
  const { until } = render(inRoom(h(Sum, { onError: () => {} })))
  await view.dispatch(1)
  await replicate(other, 'sum', { ...sum, version: 1 }).dispatch(2)
  await until('[1 1 0 outdated]')
  await expect(view.dispatch(1)).rejects.toMatchObject({ reason: 'outdated' })
})

it('passes `online` on, and deletes the game', async () => {
  const { until } = render(inRoom(h(Sum, { reduce: (_, count) => count, online: (users) => users.length })))
  await network.settle()
  await until('[3 3 0]')
  const plain = render(inRoom(h(Sum, { name: 'plain' })))
  await view.dispatch(2)
  await view.delete()
  await plain.until('[0 0 0]')
})

it.each(everyNth(['dropped', 'onDropped', 'onError'], 3, 1))(
  'tells of an action that a merge drops, by %s',
  async (way) => {
    const reads = way === 'dropped'
    const join = (name: string): Promise<Room> =>
      network.page(name).join('apart', { partition: 'continue', onWaiting: () => {} })
    const [many, few] = [await join('many'), await join('few')]
    const rules = {
      initial: 0,
      reduce(total: number, more: number): number {
        if (total + more > 10) throw new Error('Too much')
        return total + more
      },
    }
    const [onError, onDropped] = [vi.fn(), vi.fn()]
    function Dropped(): ReactNode {
      view = useReplicated('sum', {
        ...rules,
        onError,
        ...(way === 'onDropped' && { onDropped: (one) => onDropped(one) }),
      })
      return `${view.confirmed}:${reads ? view.dropped.map(({ action, message }) => `${action} ${message}`) : ''}`
    }
    const theirs = replicate(many, 'sum', rules)
    const { until } = render(h(RoomProvider, { room: few }, h(Dropped)))
    await view.dispatch(1)
    await network.settle()
    network.partition(['many'], ['few'])
    await Promise.all([view.dispatch(7), theirs.dispatch(2), network.advance(25_000)])
    for (const more of [2, 2]) await theirs.dispatch(more)
    network.heal()
    await network.advance(25_000)
    await until(reads ? /^7:7 .*Too much/ : '7:')
    await eventually(() => expect(onError).toHaveBeenCalledTimes(way === 'onError' ? 1 : 0))
    expect(onDropped.mock.calls).toMatchObject(way === 'onDropped' ? [[{ action: 7, reason: 'refused' }]] : [])
    expect(view.dropped).toHaveLength(way === 'onDropped' ? 0 : 1)
    await view.dismiss(view.dropped.map(({ id }) => id))
    await until('7:')
  },
)

it.each<[ReactNode, RegExp]>([
  [h(Sum, { reduce: 1 as never }), /^TypeError: useReplicated: expected a function as options.reduce/],
  [h(Sum, { onAction: 1 as never }), /^TypeError: useReplicated: expected a function as options.onAction/],
  [h(Sum, { onDropped: 1 as never }), /^TypeError: useReplicated: expected a function as options.onDropped/],
  [h(Sum, { initial: undefined as never }), /^TypeError: .* options.initial/],
  [h(Sum, { name: 1 as never }), /^TypeError: useReplicated: expected a string as name/],
  [h(Sum, { initial: new Date() as never }), /^TypeError: a part of options.initial/],
  [h(Sum, { version: 0.5 }), /Error: options.version/],
  [[h(Sum, { key: 1 }), h(Sum, { key: 2, version: 2 })], /"sum" version 0 with reduce, and another version 2 with/],
])('gives a wrong argument to the error boundary: %#', async (node, error) => {
  const { until, show } = render(inRoom(node))
  await until(error)
  show(null)
  await render(inRoom(h(Sum))).until('[0 0 0]')
})

it('names itself outside a provider', () => render(h(Sum)).until(/^MissingProviderError: useReplicated\(\)/))

it.runIf(isThorough)(
  'replicate() with an inline reduce in a component tells onError the remedy, although React stops rendering',
  async () => {
    await replicate(other, 'sum', sum).dispatch(5)
    const onError = vi.fn()
    const Inline = (): ReactNode =>
      useObservable(replicate(own, 'sum', { initial: 0, reduce: (total, more: number) => total + more, onError }))
    render(h(Inline))
    await network.settle()
    await network.advance(3_000)
    expect(onError.mock.calls).toMatchObject([
      [{ name: 'GameError', reason: 'inline', message: expect.stringContaining('useReplicated') }],
    ])
  },
)

it.runIf(isThorough)('replicate() with an inline reduce in useMemo is no fault, also in two components', async () => {
  await replicate(other, 'sum', sum).dispatch(5)
  const Kept = (): ReactNode =>
    useObservable(
      useMemo(() => replicate(own, 'sum', { initial: 0, reduce: (total, more: number) => total + more }), []),
    )
  await render(h(Kept)).until('5')
  await render(h(Kept)).until('5')
  await network.advance(3_000)
  expect(complaints).toEqual([])
})
