import { expect, it, vi } from 'vitest'
import { deltaFor } from '../../replica/delta.js'
import { encodeMessage } from '../../replica/message.js'
import { firstOutline } from '../../replica/ranges.js'
import { emptyReplica, printOf, type Replica } from '../../replica/replica.js'
import { Writer } from '../../replica/test-replicas.js'
import { StorageFault } from '../../shared/storage-fault.js'
import { MemoryVariables } from '../../storage/memory-variables.js'
import { Variables } from './variables.js'

/** Variables without timers and neighbours. They only change by what the test sends them. */
async function start(): Promise<{ readonly replica: Replica; readonly variables: Variables }> {
  const replica = emptyReplica()
  const clock = { now: () => ({ monotonic: 0, wall: 0 }), after: () => ({ cancel() {} }) }
  const onFailed = (error: unknown) => expect.unreachable(String(error))
  const variables = new Variables({ replica, clock, onFailed, storage: new MemoryVariables(), tell() {} })
  const page = emptyReplica()
  await new Promise((resolve) => setTimeout(resolve))
  variables.notice({ type: 'set', batch: new Writer('page').set(page, { x: '1', y: '2' }, 1) })
  return { replica, variables }
}

/** The answer to an empty replica. */
function wholeOf(replica: Replica): Uint8Array {
  return encodeMessage({ type: 'delta', delta: deltaFor(replica, firstOutline(emptyReplica())) })
}

it('refuses malformed messages, and ignores those of a later version', async () => {
  const { replica, variables } = await start()
  const before = printOf(replica)
  const there = emptyReplica()
  new Writer('ann').set(there, { x: '3' }, 2)
  const state = wholeOf(there)
  expect(variables.receive('bob', state.slice(0, -1))).toBe(false)
  expect(variables.receive('bob', Uint8Array.of(200, 1, 2))).toBe(true)
  expect(printOf(replica)).toBe(before)
  expect(variables.receive('bob', state)).toBe(true)
  expect(replica.clock.get('ann')?.number).toBe(1)
})

it('refuses more updates of this page than it has made, since its next ones would count as deleted', async () => {
  const { replica, variables } = await start()
  const before = printOf(replica)
  const copy = emptyReplica()
  const other = new Writer('page')
  const batches = [other.set(copy, { x: '1', y: '2' }, 1), other.set(copy, { x: '5' }, 2)] as const
  expect(variables.receive('bob', encodeMessage({ type: 'batch', batch: batches[0] }))).toBe(true)
  expect(variables.receive('bob', encodeMessage({ type: 'batch', batch: batches[1] }))).toBe(false)
  expect(variables.receive('bob', wholeOf(copy))).toBe(false)
  expect(printOf(replica)).toBe(before)
})

it('applies what a closed page has left before the next page gets an event, and skips what is malformed', async () => {
  const storage = new MemoryVariables()
  const clock = { now: () => ({ monotonic: 0, wall: 0 }), after: () => ({ cancel() {} }) }
  const tell = vi.fn()
  const variables = new Variables({ clock, storage, tell, onFailed: (error) => expect.unreachable(String(error)) })
  const before = emptyReplica()
  const batches = [new Writer('before').set(before, { x: '1' }, 1)]
  variables.notice({ type: 'left', key: 'a', batches })
  variables.notice({ type: 'left', key: 'b', batches: [{ author: 5 }, null] as never })
  variables.notice({ type: 'watch', name: 'x' })
  await vi.waitFor(() => expect(tell).toHaveBeenCalledTimes(2), 30_000)
  const versions = [['x', [expect.objectContaining({ dot: 'before:1' })]]]
  expect(tell.mock.calls).toEqual([[expect.objectContaining({ versions })], [{ taken: ['a', 'b'] }]])
})

it('sends each update at once, but combines those of a few ms into one write and one event', async () => {
  const timers: { readonly at: number; readonly run: () => void }[] = []
  const clock = {
    now: () => ({ monotonic: 0, wall: 0 }),
    after: (at: number, run: () => void) => {
      timers.push({ at, run })
      return { cancel() {} }
    },
  }
  const storage = new MemoryVariables()
  const exchange = vi.spyOn(storage, 'exchange')
  const tell = vi.fn()
  const variables = new Variables({ clock, storage, tell, onFailed: (error) => expect.unreachable(String(error)) })
  const send = vi.fn()
  variables.attach({
    self: 'ann',
    all: () => ['bob'],
    send,
    hears: () => true,
    isReceiving: () => false,
    buffered: () => 0,
    isLinked: () => false,
  })
  variables.notice({ type: 'watch', name: 'x' })
  await vi.waitFor(() => expect(tell).toHaveBeenCalledTimes(1), 30_000)
  // The fingerprint that follows the reading of the disk.
  send.mockClear()
  const [writer, page] = [new Writer('page'), emptyReplica()]
  for (const value of ['1', '2', '3']) variables.notice({ type: 'set', batch: writer.set(page, { x: value }, 1) })
  expect(send).toHaveBeenCalledTimes(3)
  expect([exchange.mock.calls.length, tell.mock.calls.length]).toEqual([1, 1])
  for (const { at, run } of timers) if (at < 100) run()
  await vi.waitFor(() => expect(tell).toHaveBeenCalledTimes(2), 30_000)
  expect(tell).toHaveBeenLastCalledWith(expect.objectContaining({ saved: 3 }))
  expect(exchange).toHaveBeenCalledTimes(2)
})

it('sets no timer if the disk was lost before the start', async () => {
  class LostVariables extends MemoryVariables {
    override whenLost(tell: (fault: StorageFault) => void = () => {}): void {
      tell(new StorageFault('closed', 'the database was closed'))
    }
  }
  const storage = new LostVariables()
  const planned = new Set<() => void>()
  const clock = {
    now: () => ({ monotonic: 0, wall: 0 }),
    after: (_ms: number, run: () => void) => {
      planned.add(run)
      return { cancel: () => void planned.delete(run) }
    },
  }
  const onFailed = vi.fn()
  new Variables({ clock, storage, tell: () => {}, onFailed })
  expect(onFailed).toHaveBeenCalledTimes(1)
  expect(planned.size).toBe(0)
})
