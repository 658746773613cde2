// @vitest-environment jsdom
import { Activity, createElement as h, type ReactNode, useEffect, useState } from 'react'
import { hydrateRoot } from 'react-dom/client'
import { renderToString } from 'react-dom/server'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { installed } from '../client/join.js'
import { createSecret, type JoinOptions, type Lock, type Room } from '../index.js'
import { mailbox } from '../mailbox/index.js'
import { doublesOf } from '../testing/doubles.js'
import type { TestNetwork, TestPage } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import {
  RoomProvider,
  useChannel,
  useEdit,
  useHold,
  useLock,
  useObservable,
  usePresence,
  useRoom,
  useStatus,
  useStore,
  useVariable,
  useVariables,
  useWaiting,
} from './index.js'
import { eventually, render } from './test-render.js'

let network: TestNetwork
let page: TestPage
/** What React and the library have written to the console. */
let complaints: unknown[]

beforeEach(() => {
  network = createRepeatingNetwork()
  page = network.page('own')
  page.install()
  complaints = []
  for (const kind of ['warn', 'error'] as const)
    vi.spyOn(console, kind).mockImplementation((text) => complaints.push(text))
})

afterEach(async () => {
  await network.close()
  vi.restoreAllMocks()
  expect(complaints).toEqual([])
})

const spyOnJoin = () => vi.spyOn(installed[0] as (typeof installed)[number], 'join')

function Probe({ use }: { use: () => ReactNode }): ReactNode {
  return use()
}

const named = (name: string, use: () => ReactNode, options?: JoinOptions) =>
  h(RoomProvider, { name, options, fallback: 'fallback' }, h(Probe, { use }))
const given = (room: Room | null, use: () => ReactNode) =>
  h(RoomProvider, { room, fallback: 'fallback' }, h(Probe, { use }))
const status = () => useStatus().status

/** This page's room, and that of another browser. A third one keeps the quorum. */
async function rooms(): Promise<[own: Room, other: Room]> {
  const other = await network.page().join('r')
  const [own] = await Promise.all([page.join('r', { onWaiting: () => {} }), network.page().join('r')])
  await network.settle()
  return [own, other]
}

describe('RoomProvider', () => {
  it('joins once under StrictMode, and leaves after the clean-ups of its children', async () => {
    const join = spyOnJoin()
    const atCleanUp: string[] = []
    const view = render(
      named('r', () => {
        const room = useRoom()
        useEffect(() => () => void atCleanUp.push(room.status), [room])
        return status()
      }),
    )
    expect(view.element.textContent).toBe('fallback')
    await view.until('ready')
    expect(join).toHaveBeenCalledTimes(1)
    expect(Object.keys(join.mock.calls[0]?.[1] ?? {}).sort()).toEqual(['signal', 'until'])
    const room = await join.mock.results[0]?.value
    view.show(null)
    await eventually(() => expect(room.status).toBe('left'))
    expect(atCleanUp.at(-1)).toBe('ready')
  })

  it('renders its fallback on a server, and hydrates', async () => {
    const join = spyOnJoin()
    const element = document.createElement('div')
    element.innerHTML = renderToString(named('r', status))
    await network.advance(100)
    expect([element.textContent, join.mock.calls.length]).toEqual(['fallback', 0])
    const root = hydrateRoot(element, named('r', status))
    await eventually(() => expect(element.textContent).toBe('ready'))
    root.unmount()
  })

  it('never shows the data of an earlier name or secret', async () => {
    const [one, two] = [await createSecret('a'), await createSecret('a')]
    const places: [string, JoinOptions][] = [
      ['a', { secret: one }],
      ['a', { secret: two }],
      ['a', {}],
      ['b', {}],
    ]
    for (const [i, place] of places.entries()) await (await network.page().join(...place)).variable('v').set(i)
    const seen = new Set<string>()
    const view = render(null)
    for (const [i, [name, options]] of [...places.entries(), ...places.entries()]) {
      const use = () => {
        const shown = `${i} has ${useVariable('v', { initial: -1 })[0]}`
        seen.add(shown)
        return shown
      }
      view.show(named(name, use, options))
      await view.until(`${i} has ${i}`)
    }
    expect([...seen].filter((shown) => !/^(\d) has (\1|-1)$/.test(shown))).toEqual([])
  })

  it('gives up a join that is under way when its secret or options change', async () => {
    const secret = await createSecret('r')
    const use = () => `${useRoom().settings.hasSecret} ${useRoom().settings.storage}`
    const view = render(null)
    const changes: JoinOptions[] = [{ secret }, { storage: 'indexeddb' }, { secret }, { storage: 'memory' }]
    for (const options of changes) {
      view.show(named('r', use, options))
      for (let i = 0; i < 20; i++) await Promise.resolve()
    }
    await view.until('false memory')
  })

  it('compares options by content, and calls their latest functions', async () => {
    const join = spyOnJoin()
    const waits: string[] = []
    const use = () => String(useObservable(useRoom().members).length)
    const optionsOf = (tag: string, day = 0): JoinOptions => ({
      create: false,
      signaling: [new URL('wss://signal.invalid')],
      state: { since: new Date(day) },
      onWaiting: () => waits.push(tag),
    })
    const view = render(named('r', use, optionsOf('first')))
    await view.until('0')
    view.show(named('r', use, optionsOf('second')))
    await network.advance(5_000)
    expect([join.mock.calls.length, waits.at(-1)]).toEqual([1, 'second'])
    view.show(named('r', use, optionsOf('third', 1)))
    await eventually(() => expect(join).toHaveBeenCalledTimes(2))
  })

  it('gives `join` one function `worker` for all rooms, so that they share the worker', async () => {
    const join = spyOnJoin()
    const workers = () => new Set(join.mock.calls.splice(0).map(([, options]) => options?.worker))
    const both = (optionsOf: () => JoinOptions) =>
      h('div', null, named('a', status, optionsOf()), named('b', status, optionsOf()))
    const worker = () => new Worker('/worker.js')
    const view = render(both(() => ({ worker })))
    await view.until('readyready')
    expect(workers()).toEqual(new Set([worker]))

    const inline = (url: string) => both(() => ({ worker: () => new Worker(url) }))
    const seen: unknown[] = []
    for (const url of ['/first.js', '/second.js']) {
      view.show(null)
      view.show(inline(url))
      await view.until('readyready')
      seen.push(...workers())
    }
    // One for each pair of rooms: a function is not kept after its last provider.
    expect([seen.length, new Set(seen).size]).toEqual([2, 2])
  })

  it('throws a failed join to the error boundary', async () => {
    await render(named('r', status, { secret: 'wrong' })).until(/^RoomAuthError/)
    await render(named('r', status, { signal: AbortSignal.abort(new Error('its own')) })).until('Error: its own')
  })

  it('passes on a secret that the app left undefined, so that join refuses it', async () => {
    await render(named('r', status, { secret: undefined } as never)).until(/^TypeError: options.secret/)
  })

  it.each(everyNth(['name', 'room'], 2))(
    'by %s, keeps its children when the same user joins the same room again',
    async (how) => {
      let mounts = 0
      const use = () => {
        const [mount] = useState(() => ++mounts)
        useChannel('c', () => {})
        usePresence()
        useWaiting()
        useStore('k', { initial: 0 })
        useEdit('e', { initial: '' })
        const [value] = useVariable('v', { initial: 0 })
        const { state } = useObservable(useRoom().members).find(({ self }) => self) ?? {}
        return `${state} ${value} ${useLock('x', { want: true }).state} ${mount}`
      }
      const view = render(null)
      let room: Room | undefined
      async function show(state: string, user: string): Promise<string | undefined> {
        if (how === 'room') {
          await room?.leave()
          room = await page.join('r', { state, user })
        }
        view.show(room ? given(room, use) : named('r', use, { state, user }))
        await view.until(new RegExp(`^${state} 7 held`))
        return view.element.textContent.split(' ').at(-1)
      }
      await (await network.page().join('r')).variable('v').set(7)
      const first = await show('first', 'ann')
      expect(await show('second', 'ann')).toBe(first)
      expect(await show('third', 'ben')).not.toBe(first)
    },
  )

  it('does not leave a room that it was given', async () => {
    const room = await page.join('r')
    const view = render(given(null, status))
    expect(view.element.textContent).toBe('fallback')
    view.show(given(room, status))
    view.show(null)
    await network.settle()
    view.show(given(room, status))
    expect(view.element.textContent).toBe('ready')
    await room.leave()
    await view.until('left')
  })

  it('joins again when a hidden Activity is shown', async () => {
    const use = () => {
      useChannel('c', () => {})
      return useLock('x', { want: true }).state
    }
    const activity = (mode: 'visible' | 'hidden') => h(Activity, { mode, children: named('r', use) })
    const view = render(activity('visible'))
    await view.until('held')
    view.show(activity('hidden'))
    await network.settle()
    view.show(activity('visible'))
    await view.until('held')
  })

  it('names wrong props', async () => {
    await render(h(RoomProvider, {} as never)).until(/^TypeError: .*a string as name, or a room/)
    await render(given(Promise.resolve() as never, status)).until(/^TypeError: .*Await the result/)
  })
})

it.each([
  ['useRoom', () => useRoom()],
  ['useStatus', () => useStatus()],
  ['useWaiting', () => useWaiting()],
  ['useVariables', () => useVariables('v/')],
  ['useVariable', () => useVariable('v', { initial: 0 })],
  ['useLock', () => useLock('x')],
  ['useChannel', () => useChannel('c')],
])('%s outside a provider is an error that names it', async (name, use) => {
  await render(h(Probe, { use: use as never })).until(new RegExp(`^MissingProviderError: ${name}\\(\\) needs`))
})

describe('reading', () => {
  it('useWaiting has the reason while the room is not ready, also in a component that mounts later', async () => {
    const [own] = await rooms()
    const reason = () => useWaiting()?.reason ?? 'none'
    const first = render(given(own, reason))
    expect(first.element.textContent).toBe('none')
    network.partition(['own'])
    await network.settle()
    const second = render(given(own, reason))
    for (const view of [first, second]) await view.until(/no-quorum|unreachable/)
    network.heal()
    await network.settle()
    await first.until('none')
    network.partition(['own'])
    await network.settle()
    await first.until(/no-quorum|unreachable/)
    await own.leave()
    await first.until('none')
  })

  it('[X10] useWaiting has the reason of a call that waits in a draft, until the page is back', async () => {
    const options = { defaults: '2027-02', signaling: '/signal', mailbox: mailbox('/signal') } as const
    const own = await page.join('r', { ...options, secret: await createSecret('r') })
    const view = render(given(own, () => `${status()} ${useWaiting()?.reason ?? 'none'}`))
    await view.until('ready none')
    network.goOffline('own')
    await own.store.set('milk', 1)
    const ticket = own.counter('tickets').add(1)
    await view.until('ready no-quorum')
    network.goOnline('own')
    expect(await ticket).toBe(1)
    await view.until('ready none')
    expect(complaints.splice(0)).toEqual([expect.stringContaining('has trouble with its mailbox')])
  })

  it.runIf(isThorough)(
    '[X10] useWaiting has the reason of a call that waits for a slow list, until its answer',
    async () => {
      const options = { defaults: '2027-02', signaling: '/signal', mailbox: mailbox('/signal') } as const
      const own = await page.join('r', { ...options, secret: await createSecret('r') })
      const view = render(given(own, () => `${status()} ${useWaiting()?.reason ?? 'none'}`))
      await network.advance(10_000)
      const delays = [2_800]
      doublesOf(network).mailbox.delay = () => delays.pop() ?? 0
      const ticket = own.counter('tickets').add(1)
      await view.until('ready loading')
      await ticket
      await view.until('ready none')
    },
  )

  it('useStatus follows a partition', async () => {
    const [own] = await rooms()
    const view = render(given(own, () => `${status()} ${useStatus().missing.length}`))
    network.partition(['own'])
    await network.settle()
    await view.until('no-quorum 2')
  })

  it('useObservable renders for a load and for the selected part only', async () => {
    const [own, other] = await rooms()
    let renders = 0
    const view = render(
      given(own, () => {
        renders += 1
        const source = useRoom().store.observeAll('k/')
        const keys = useObservable(
          source,
          (all) => [...all.keys()],
          (a, b) => a.join() === b.join(),
        )
        return `${source.isLoaded} ${keys}`
      }),
    )
    await view.until('true ')
    await other.store.set('k/a', 1)
    await view.until('true k/a')
    const before = renders
    await other.store.set('k/a', 2)
    await network.settle()
    expect(renders).toBe(before)
  })

  it('useVariable keeps its value and setter over renders with inline options', async () => {
    const [own, other] = await rooms()
    const seen = new Set<unknown>()
    const use = (name: string) => () => {
      const conflict = { merge: (a: number[], b: number[]) => [...a, ...b].sort() }
      const [value, set, isLoaded] = useVariable<number[]>(name, { initial: [], conflict })
      useEffect(() => void seen.add(value).add(set))
      return `${isLoaded} ${value}`
    }
    const view = render(given(own, use('v')))
    await Promise.all([own.variable('v').set([1]), other.variable('v').set([2])])
    await view.until('true 1,2')
    const before = seen.size
    view.show(given(own, use('v')))
    expect(seen.size).toBe(before)
    view.show(given(own, use('w')))
    expect(view.element.textContent).toBe('false ')
  })

  it('useVariable applies a function to the saved value, and keeps the order of calls', async () => {
    const [own, other] = await rooms()
    await other.variable('v').set('saved')
    await network.settle()
    let set: (next: string | ((now: string) => string)) => unknown = () => {}
    const view = render(
      given(own, () => {
        const [value, setValue] = useVariable('v', { initial: '' })
        set = setValue
        return value
      }),
    )
    const met: string[] = []
    set((now) => String(met.push(now)))
    set('plain')
    set((now) => `${now}!`)
    await view.until('plain!')
    expect(met).toEqual(['saved'])
  })

  it('useChannel calls the latest listener on one stream, and ends it with the component', async () => {
    const [own, other] = await rooms()
    const heard: string[] = []
    const use = (tag: string) => () => typeof useChannel('c', (value) => heard.push(`${tag} ${value}`))
    const view = render(given(own, use('first')))
    const channel = other.channel('c')
    await network.settle()
    const [stream] = channel.peers.current
    view.show(given(own, use('second')))
    await channel.send('hello')
    expect([heard, stream?.signal.aborted]).toEqual([['second hello'], false])
    view.show(null)
    await network.settle()
    expect(channel.peers.current).toEqual([])
  })
})

describe('holding', () => {
  it('useLock observes, waits, holds, and releases for another name', async () => {
    const [own, other] = await rooms()
    const theirs = await other.locks.acquire('x')
    const acquire = vi.spyOn(own.locks, 'acquire')
    const use = (name: string, want: boolean) => () => {
      const { state, view, hold } = useLock(name, { want, attributes: { by: 'me' } })
      return `${state} ${hold?.name} ${view && view.holder === other.peerId}`
    }
    const view = render(given(own, use('x', false)))
    expect(view.element.textContent).toBe('idle undefined null')
    await view.until('idle undefined true')
    view.show(given(own, use('x', true)))
    expect(view.element.textContent).toBe('waiting undefined true')
    await theirs.release()
    await view.until('held x false')
    view.show(given(own, use('x', true)))
    view.show(given(own, use('y', true)))
    expect(view.element.textContent).toBe('waiting undefined null')
    await view.until('held y false')
    await other.locks.acquire('x')
    expect(acquire.mock.calls.map(([name]) => name)).toEqual(['x', 'y'])
  })

  it('after a loss or a refusal only retry asks again', async () => {
    const [own, other] = await rooms()
    const acquire = vi.spyOn(own.locks, 'acquire')
    let retry = () => {}
    const view = render(
      given(own, () => {
        const held = useLock('x', { want: true, ifAvailable: true })
        retry = held.retry
        return `${held.state} ${(held.error as Error | null)?.name} ${held.hold !== null}`
      }),
    )
    await view.until('held undefined true')
    retry()
    const stolen = await other.locks.acquire('x', { steal: true })
    await view.until('lost LockLostError false')
    await network.settle()
    expect(acquire).toHaveBeenCalledTimes(1)
    retry()
    await view.until('idle undefined false')
    await stolen.release()
    retry()
    await view.until('held undefined true')
  })

  it('useHold releases a grant that comes too late', async () => {
    const [own, other] = await rooms()
    const theirs = await other.locks.acquire('x')
    let asked: Promise<Lock> | undefined
    const view = render(h(Probe, { use: () => useHold(() => (asked = own.locks.acquire('x')), []).state }))
    await eventually(() => expect(asked).toBeDefined())
    view.show(null)
    await theirs.release()
    const late = await asked
    await eventually(() => expect(late?.state).toBe('released'))
  })

  it('useHold shows a failure, and holds that are unsure or lost', async () => {
    const [own] = await rooms()
    const fail = () => {
      throw new Error('no')
    }
    await render(h(Probe, { use: () => String(useHold(fail, []).error) })).until('Error: no')
    const seats = own.semaphore('seats', { permits: 1 })
    const view = render(h(Probe, { use: () => useHold((signal) => seats.acquire(1, { signal }), []).state }))
    const round = own.barrier('round', { parties: 2 })
    const party = render(h(Probe, { use: () => useHold((signal) => round.join({ signal }), []).state }))
    await view.until('held')
    await party.until('held')
    network.partition(['own'])
    await network.advance(own.settings.timing.lease)
    await view.until('lost')
    await party.until('unsure')
  })
})
