import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { whenAborted } from './aborted.js'
import { ObservableValue } from './observable.js'

const stopping = () => {
  const controller = new AbortController()
  controller.signal.addEventListener('abort', (event) => event.stopImmediatePropagation())
  return controller
}

it('calls back even if a listener of the page stops the propagation of the abort event', () => {
  const controller = stopping()
  let calls = 0
  whenAborted(controller.signal, () => {
    calls += 1
  })
  controller.abort()
  expect(calls).toBeGreaterThan(0)
})

it('does not call back after it was ended', () => {
  const controller = stopping()
  let calls = 0
  whenAborted(controller.signal, () => {
    calls += 1
  })()
  controller.abort()
  expect(calls).toBe(0)
})

it('such an abort ends a subscription', async () => {
  const controller = stopping()
  const value = new ObservableValue(1)
  const told: number[] = []
  value.subscribe((now) => told.push(now), { signal: controller.signal })
  await Promise.resolve()
  controller.abort()
  value.set(2)
  await Promise.resolve()
  expect(told).toEqual([1])
})

it('the waits on one signal share one listener, since Node warns of more than ten', () => {
  const controller = new AbortController()
  const listeners = () => getEventListeners(controller.signal, 'abort').length
  const called = new Set<number>()
  const wait = () => Array.from({ length: 20 }, (_, i) => whenAborted(controller.signal, () => called.add(i)))
  const ended = wait()
  for (const stop of ended) stop()
  expect(listeners()).toBe(0)
  const stops = wait()
  for (const stop of [...ended, ...stops.slice(2)]) stop()
  expect(listeners()).toBe(1)
  controller.abort()
  expect([...called]).toEqual([0, 1])
})
