import { afterEach, describe, expect, it, vi } from 'vitest'
import { LoadableValue, ObservableValue } from './observable.js'
import { asStore } from './svelte-store.js'
import { quiet } from './test-port.js'

afterEach(() => vi.unstubAllGlobals())

describe('subscribe', () => {
  it('calls the listener with the present value in a microtask, then with each new one', async () => {
    const value = new ObservableValue(1)
    const seen: number[] = []
    value.subscribe((one) => seen.push(one))
    expect(seen).toEqual([])
    await quiet()
    value.set(2)
    value.set(3)
    expect([seen, value.current]).toEqual([[1, 2, 3], 3])
  })

  it('calls the listener once with a value that is set before the first call', async () => {
    const value = new ObservableValue(1)
    const seen: number[] = []
    value.subscribe((one) => seen.push(one))
    value.set(2)
    await quiet()
    expect(seen).toEqual([2])
  })

  it('does not call the listener after its disposal, even in the microtask of the first call', async () => {
    const value = new ObservableValue(1)
    const seen: number[] = []
    const listener = (one: number) => seen.push(one)
    value.subscribe(listener).dispose()
    await quiet()
    expect(seen).toEqual([])
    const subscription = value.subscribe(listener)
    await quiet()
    subscription.dispose()
    subscription.dispose()
    value.set(2)
    expect(seen).toEqual([1])
  })

  it('ends with its signal, and does not begin if that has aborted already', async () => {
    const value = new ObservableValue(1)
    const seen: number[] = []
    const controller = new AbortController()
    value.subscribe((one) => seen.push(one), { signal: controller.signal })
    await quiet()
    controller.abort()
    value.set(2)
    value.subscribe((one) => seen.push(one), { signal: controller.signal })
    await quiet()
    expect(seen).toEqual([1])
  })

  it('accepts one function twice, and each subscription ends alone', async () => {
    const value = new ObservableValue(1)
    let calls = 0
    const listener = () => {
      calls += 1
    }
    const first = value.subscribe(listener)
    value.subscribe(listener)
    await quiet()
    first.dispose()
    value.set(2)
    expect(calls).toBe(3)
  })

  it('ends at the end of a `using` block, where the browser supports it', async () => {
    const value = new ObservableValue(1)
    const seen: number[] = []
    const subscription = value.subscribe((one) => seen.push(one))
    if (typeof Symbol.dispose === 'symbol') subscription[Symbol.dispose]()
    else subscription.dispose()
    await quiet()
    expect(seen).toEqual([])
  })

  it('reports an error in a listener, and calls the other listeners', async () => {
    const reported: unknown[] = []
    vi.stubGlobal('reportError', (error: unknown) => reported.push(error))
    const value = new ObservableValue(1)
    const seen: number[] = []
    value.subscribe(() => {
      throw new RangeError('mine')
    })
    value.subscribe((one) => seen.push(one))
    await quiet()
    value.set(2)
    expect(seen).toEqual([1, 2])
    expect(reported).toHaveLength(2)
    expect(reported[0]).toBeInstanceOf(RangeError)
  })

  it('allows a listener to subscribe, dispose and set', async () => {
    const value = new ObservableValue(1)
    const seen: string[] = []
    const second = value.subscribe((one) => seen.push(`second ${one}`))
    value.subscribe((one) => {
      seen.push(`first ${one}`)
      second.dispose()
      if (one < 3) value.set(one + 1)
    })
    await quiet()
    expect(seen.filter((line) => line.startsWith('first'))).toEqual(['first 1', 'first 2', 'first 3'])
    value.set(9)
    expect(seen.at(-1)).toBe('first 9')
  })

  it.each([0, 1, 2])('ends all listeners on `current` when listener %i corrects the value', async (corrector) => {
    const value = new ObservableValue(0)
    const last: number[] = []
    for (const i of [0, 1, 2])
      value.subscribe((one) => {
        if (i === corrector && one > 100) value.set(100)
        last[i] = one
      })
    await quiet()
    value.set(150)
    expect(last).toEqual([100, 100, 100])
  })

  it('reports a listener that changes the value for ever', async () => {
    const reportError = vi.fn()
    vi.stubGlobal('reportError', reportError)
    const value = new ObservableValue(0)
    value.subscribe((one) => value.set(one + 1))
    await quiet()
    expect(reportError.mock.calls).toEqual([[expect.any(RangeError)]])
  })

  it('does not call a listener that an earlier one has ended', () => {
    const value = new ObservableValue(0)
    const listener = vi.fn()
    value.subscribe(() => {
      second()
      third.unsubscribe()
    })
    const [second, third] = [value.subscribe(listener), value.subscribe(listener)]
    value.set(1)
    expect(listener).not.toHaveBeenCalled()
  })

  it.each([undefined, null, 'text', {}])('refuses a wrong listener: %s', (listener) => {
    expect(() => new ObservableValue(1).subscribe(listener as never)).toThrow(/^listener: expected a function/)
  })
})

describe('iteration', () => {
  it('begins with the present value, and gives only the last value of a burst', async () => {
    const value = new ObservableValue(1)
    const iterator = value[Symbol.asyncIterator]()
    expect(await iterator.next()).toEqual({ done: false, value: 1 })
    for (const one of [2, 3, 4]) value.set(one)
    expect(await iterator.next()).toEqual({ done: false, value: 4 })
    const next = iterator.next()
    value.set(5)
    expect(await next).toEqual({ done: false, value: 5 })
    expect(await iterator.return()).toEqual({ done: true, value: undefined })
    expect(await iterator.next()).toEqual({ done: true, value: undefined })
  })

  it('gives each iterator its values at its own pace', async () => {
    const value = new ObservableValue(1)
    const [fast, slow] = [value[Symbol.asyncIterator](), value[Symbol.asyncIterator]()]
    await fast.next()
    await slow.next()
    value.set(2)
    await fast.next()
    value.set(3)
    expect([(await fast.next()).value, (await slow.next()).value]).toEqual([3, 3])
  })

  it('ends after the last value', async () => {
    const value = new ObservableValue(1)
    const seen: number[] = []
    const all = (async () => {
      for await (const one of value) seen.push(one)
    })()
    await quiet()
    value.set(2)
    value.end()
    await all
    value.set(3)
    expect([seen, value.current]).toEqual([[1, 2], 2])
  })

  it('gives the last value to an iterator that begins after the end', async () => {
    const value = new ObservableValue(1)
    value.end()
    const seen: number[] = []
    for await (const one of value) seen.push(one)
    expect(seen).toEqual([1])
  })

  it('can be ended by the consumer while it waits', async () => {
    const value = new ObservableValue(1)
    const iterator = value[Symbol.asyncIterator]()
    await iterator.next()
    const waiting = iterator.next()
    const returned = iterator.return()
    value.set(2)
    expect([await waiting, await returned]).toEqual([
      { done: false, value: 2 },
      { done: true, value: undefined },
    ])
  })
})

it('asStore calls at once, and then once for each change', async () => {
  const value = new LoadableValue(0)
  const [early, late] = [vi.fn(), vi.fn()]
  asStore(value).subscribe(early)
  expect(early.mock.calls).toEqual([[0]])
  value.set(1)
  const stop = asStore(value).subscribe(late)
  await quiet()
  value.set(2)
  stop()
  value.set(3)
  expect([early.mock.calls.flat(), late.mock.calls.flat()]).toEqual([
    [0, 1, 2, 3],
    [1, 2],
  ])
  expect(() => asStore(null as never)).toThrow(/^source: /)
})
