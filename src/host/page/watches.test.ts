import { beforeEach, expect, it } from 'vitest'
import { lock, release } from '../../machine/test-script.js'
import { TestContext } from '../test-context.js'
import { lockRecord, Watches } from './watches.js'

let context: TestContext
let watches: Watches
/** Calls that wait until the machine is current. */
let reads: (() => void)[]
let ann: number

beforeEach(() => {
  context = new TestContext()
  ann = context.script.open('ann')
  reads = []
  watches = new Watches(
    context,
    (view) => lockRecord(view, null),
    (run) => reads.push(run),
  )
})

const send = (command: ReturnType<typeof lock> | ReturnType<typeof release>) =>
  watches.happened(context.script.send(ann, command))

const sent = () =>
  context.emitted.splice(0).flatMap((event) => {
    if (event.type === 'views') return event.views
    if (event.type !== 'watched') throw new Error(`an unexpected ${event.type}`)
    return event
  })

/** The events of each watch since the last call. */
const told = () => {
  watches.flush()
  return sent().map(({ id, value }) => {
    if (value.type === 'lock') return `${id}: ${value.holders.map(({ peerId }) => peerId).join() || 'nobody'}`
    if (value.type === 'locks') return `${id}: ${value.events.map(({ what, name }) => `${what} ${name}`).join()}`
    if (value.type === 'part') return `${id}: ${JSON.stringify(value.view)}`
    throw new Error(`an unexpected ${value.type}`)
  })
}

it('shows a lock at once, or with `current` once this machine is up to date', () => {
  watches.watch(1, { type: 'lock', name: 'a' })
  watches.watch(2, { type: 'lock', name: 'a', current: true })
  expect(told()).toEqual(['1: nobody'])
  send(lock('a'))
  expect(told()).toEqual(['1: ann'])
  for (const run of reads.splice(0)) run()
  expect(told()).toEqual(['2: ann'])
  send(release(1))
  expect(told()).toEqual(['1: nobody', '2: nobody'])
})

it('[S10] events of locks begin once this machine is up to date, since an earlier host may have told the earlier ones', () => {
  watches.watch(1, { type: 'locks', prefix: '' })
  send(lock('a'))
  send(release(1))
  send(lock('b'))
  watches.reconcile()
  expect(told()).toEqual([])
  for (const run of reads.splice(0)) run()
  send(release(3))
  expect(told()).toEqual(['1: taken b', '1: freed b'])
})

it('shows the state of a primitive under a name, and again after each change', () => {
  context.script.raise()
  const options = { parties: 3, share: null, timeout: 1_000, stages: [] }
  watches.watch(1, { type: 'part', primitive: 'barrier', name: 'a' })
  expect(told()).toEqual(['1: null'])
  for (const name of ['b', 'a'])
    watches.happened(context.script.send(ann, { type: 'barrier.join', name, ...options, lease: 1_000 }))
  expect(told()).toEqual([
    '1: {"phase":1,"parties":[{"peerId":"ann","user":"browser","state":"due"}],"last":null,"endsAt":null,"clusterTime":0}',
  ])
  watches.happened(context.script.send(ann, { type: 'barrier.release', request: 1 }))
  expect(told()).toEqual([])
})

it('does not begin a watch that has ended while it waited', () => {
  watches.watch(1, { type: 'locks', prefix: '' })
  watches.watch(2, { type: 'lock', name: 'a', current: true })
  watches.unwatch(1)
  watches.unwatch(2)
  for (const run of reads.splice(0)) run()
  send(lock('a'))
  expect(told()).toEqual([])
})

it('marks a view as live again only after a read that began since the quorum is back', () => {
  const liveness = (isReady: boolean): unknown[] => {
    watches.follow(isReady)
    watches.flush()
    return sent().map(({ value }) => 'isLive' in value && value.isLive)
  }
  watches.watch(1, { type: 'lock', name: 'a', live: true })
  expect([liveness(true), liveness(false), liveness(true), liveness(false)]).toEqual([[true], [false], [], [false]])
  expect([liveness(true), liveness(true), reads.length]).toEqual([[], [], 2])
  reads[0]?.()
  expect(liveness(true)).toEqual([])
  reads[1]?.()
  expect(liveness(true)).toEqual([true])
})
