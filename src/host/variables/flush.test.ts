/** Which writes of variables are flushed, so that they outlive a power cut. */
import { setImmediate as settled } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { decodeMessage, encodeMessage } from '../../replica/message.js'
import { emptyReplica } from '../../replica/replica.js'
import { Writer } from '../../replica/test-replicas.js'
import { MemoryVariables } from '../../storage/memory-variables.js'
import type { Exchanged, Visitor } from '../../storage/variables.js'
import { Variables } from './variables.js'

/** Loaded variables. `run` lets the planned writes happen, and returns them among what was confirmed. */
async function start(): Promise<{ readonly variables: Variables; run(): Promise<string[]> }> {
  const events: string[] = []
  const timers: (() => void)[] = []
  class Disk extends MemoryVariables {
    override async exchange(visitor: Visitor): Promise<Exchanged | null> {
      // A transaction begins some time after its durability was chosen.
      await Promise.resolve()
      events.push(visitor.flushes ? 'flush' : 'write')
      return super.exchange(visitor)
    }
  }
  const variables = new Variables({
    storage: new Disk(),
    clock: {
      now: () => ({ monotonic: 0, wall: 0 }),
      after(ms, run) {
        if (ms < 100) timers.push(run)
        return { cancel() {} }
      },
    },
    tell: (news) => ('saved' in news || 'flushed' in news) && events.push('resolved'),
    onFailed: (error) => expect.unreachable(String(error)),
  })
  variables.attach({
    ...{ self: 'ann', all: () => ['bob'], hears: () => true, buffered: () => 0 },
    ...{ isReceiving: () => false, isLinked: () => false },
    send: (_to, _lane, body) => events.push(`sent ${decodeMessage(body)?.type}`),
  })
  async function run(): Promise<string[]> {
    await settled()
    for (const timer of timers.splice(0)) timer()
    await settled()
    return events.splice(0)
  }
  await run()
  return { variables, run }
}

const own = new Writer('page').set(emptyReplica(), { x: '1' }, 1)
const ofBob = encodeMessage({ type: 'batch', batch: new Writer('bob').set(emptyReplica(), { y: '1' }, 1) })
const question = encodeMessage({ type: 'has-saved', from: 'bob', to: 'ann', dot: 'bob:1' })

it.each([
  ['strict', 'flush'],
  ['relaxed', 'write'],
] as const)('in a %s room a set is sent first, and resolves after a %s', async (durability, write) => {
  const { variables, run } = await start()
  variables.setDurability(durability)
  variables.notice({ type: 'set', batch: own })
  expect(await run()).toEqual(['sent batch', write, 'resolved'])
})

it('flushes the value of another page only for its acks, or for an equal set of this page', async () => {
  const { variables, run } = await start()
  variables.receive('bob', ofBob)
  expect(await run()).toEqual(['write'])
  variables.receive('bob', question)
  expect(await run()).toEqual(['flush', 'sent saved'])
  variables.notice({ type: 'flush', number: 1 })
  expect(await run()).toEqual(['flush', 'resolved'])
})

it('confirms nothing by a write that had begun without a flush', async () => {
  const { variables, run } = await start()
  variables.compareWithDisk()
  variables.notice({ type: 'set', batch: own })
  variables.receive('bob', ofBob)
  variables.receive('bob', question)
  expect((await run()).slice(0, 5)).toEqual(['sent batch', 'write', 'flush', 'sent saved', 'resolved'])
})
