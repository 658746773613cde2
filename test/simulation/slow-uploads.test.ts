import { expect, it } from 'vitest'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'

it.each([0, 1_000])(
  'a put of the simulated mailbox takes its time, and stands still for %i ms of silence',
  async (gap) => {
    const { doubles, enter, until, network } = await planWitnessedTrip()
    const ann = await enter('ann')
    await ann.saved()
    const puts: number[] = []
    const begins: number[] = []
    doubles.mailbox.onput = () => puts.push(doubles.world.now)
    doubles.mailbox.uploadRate = (_, bytes) => {
      begins.push(doubles.world.now)
      return bytes / 3_000
    }
    await ann.set('key', 1)
    await until(() => begins.length > 0)
    doubles.setLine('ann', 'silent')
    await network.advance(gap)
    doubles.setLine('ann', 'up')
    await until(() => puts.length > 0)
    expect(Math.abs(Math.min(...puts) - Math.min(...begins) - 3_000 - gap)).toBeLessThanOrEqual(100)
  },
)
