import { describe, expect, it, vi } from 'vitest'
import { SimConnection } from '../../simulation/doubles/connection.js'
import { observeSaving } from '../index.js'
import { planWitnessedTrip } from '../test-trip.js'

/** Ann is alone, and saved. */
async function alone() {
  const trip = await planWitnessedTrip()
  const ann = await trip.enter('ann')
  await ann.set('note', 'hers')
  await ann.saved()
  async function pingsIn(ms: number): Promise<number> {
    const send = vi.spyOn(SimConnection.prototype, 'send')
    await trip.network.advance(ms)
    const { length } = send.mock.calls
    send.mockRestore()
    return length
  }
  return { ...trip, ann, pingsIn }
}

describe('[X10] a lone page pings signaling', () => {
  it('three times a minute while nothing is at stake', async () => {
    const { pingsIn } = await alone()
    expect(await pingsIn(61_000)).toBeLessThanOrEqual(4)
  })

  it('every 2 s while it holds a lock', async () => {
    const { ann, done, pingsIn } = await alone()
    await done(ann.room.locks.acquire('plan'))
    expect(await pingsIn(10_000)).toBeGreaterThanOrEqual(4)
  })

  it('and knows within 6 s of a write that its line is dead', async () => {
    const { ann, network, doubles, until } = await alone()
    doubles.setLine('ann', 'silent')
    await network.advance(3_000)
    await ann.set('note', 'in the tunnel')
    expect(await until(() => observeSaving(ann.room).current.error)).toBeLessThan(6_000)
  })
})
