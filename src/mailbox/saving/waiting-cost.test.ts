import { expect, it, vi } from 'vitest'
import { hashOf } from '../../shared/value-hash.js'
import { planTable } from '../test-table.js'

vi.mock('../../shared/value-hash.js', { spy: true })

it('[X10] a value is hashed once, however long its write waits', async () => {
  const { gather, doubles, network, done } = await planTable({})
  const [, ann] = await gather('ben', 'ann')
  await done(ann.room.locks.acquire('desk'))
  doubles.setLine('ann', 'silent')
  for (let i = 0; i < 10; i++) ann.room.store.set(`photo/${i}`, new Uint8Array(1_000).fill(i)).catch(() => {})
  await network.advance(4_000)
  expect(vi.mocked(hashOf).mock.calls.filter(([value]) => value)).toHaveLength(10)
})
