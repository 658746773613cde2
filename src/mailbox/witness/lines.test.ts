import { describe, expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import { planTrip } from '../test-trip.js'

/** Ann and Ben are online, vote, and are saved. */
async function pair(seed: string) {
  const trip = await planTrip('/signal', { latency: 25, seed })
  const { network, doubles, until, enter } = trip
  const [ann, ben] = [await enter('ann', { onWaiting() {} }), await enter('ben', { onWaiting() {} })]
  await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  await ann.set('first', 0)
  await network.settle()

  /** Adds so many ms to each round trip of that browser. The mailbox has one delay for all, that of the faster line. */
  function slowDown(name: string, tripMs: number): void {
    for (const { ether } of doubles.rooms.values()) ether.slowDown(ann.room.peerId, ben.room.peerId, tripMs / 2)
    doubles.internet.device(doubles.idOf(name)).lag = tripMs / 2
    const lags = ['ann', 'ben'].map((one) => doubles.internet.device(doubles.idOf(one)).lag)
    doubles.mailbox.delay = () => 25 + Math.min(...lags)
  }

  /** Both write each second. Resolves with the errors, and with the longest wait for an answer in virtual ms. */
  async function writeFor(ms: number) {
    const { world } = doubles
    const [rejected, waits] = [[] as string[], [] as number[]]
    const write = async ({ room }: typeof ann, second: number): Promise<void> => {
      await new Promise<void>((resolve) => world.after(second * 1_000, 'the next write', resolve))
      const from = world.now
      await room.store.set(room.user, second).catch((error) => rejected.push(String(error)))
      waits.push(world.now - from)
    }
    await Promise.all(
      Array.from({ length: ms / 1_000 }, (_, second) => [write(ann, second), write(ben, second)]).flat(),
    )
    return { rejected, longest: Math.max(...waits) }
  }

  return { ...trip, ann, ben, slowDown, writeFor }
}

describe('[X10] a line gets slow', () => {
  const jumps = [600, 0, 300].flatMap((after) =>
    [['ann'], ['ben'], ['ann', 'ben']].flatMap((slow) =>
      (['ann', 'ben'] as const).map((name) => [name, slow, 3_000, after] as const),
    ),
  )
  const hardest = [
    // The follower sends nothing while it misses its leader, so its next confirmation comes late.
    ['ben', ['ann'], 3_000, 600],
    // Signaling's pong comes after the follower has missed its leader for 1.5 s.
    ['ann', ['ben'], 3_200, 0],
  ] as const
  it.each([...everyNth(jumps, 11), ...hardest])(
    '%s keeps her lock if the round trip of %j jumps to %i ms, %i ms after a write',
    async (name, slow, tripMs, after) => {
      const trip = await pair(`jump ${after}`)
      const { ann, ben, network, doubles, done, slowDown, writeFor } = trip
      const lock = await done(trip[name].room.locks.acquire('plan'))
      const resets: string[] = []
      for (const { room } of [ann, ben]) room.addEventListener('reset', ({ detail }) => resets.push(detail.cause))
      const writes = writeFor(30_000)
      await network.advance(2_000 + after)
      for (const one of slow) slowDown(one, tripMs)
      // The worst case of a link that takes the delay for a loss: each side sends once in a round trip.
      const [{ ether } = expect.unreachable()] = doubles.rooms.values()
      const sendInBursts = (from: string, to: string): void => {
        ether.unblock(from, to)
        ether.block(from, to, false)
        doubles.world.after(3_000, 'the next burst', () => sendInBursts(from, to))
      }
      await network.advance(300)
      sendInBursts(ann.room.peerId, ben.room.peerId)
      await network.advance(700)
      sendInBursts(ben.room.peerId, ann.room.peerId)
      await network.advance(30_000)
      const { rejected, longest } = await done(writes)
      expect(lock.signal.aborted).toBe(false)
      expect([...rejected, ...resets]).toEqual([])
      expect(longest).toBeLessThan(12_000)
    },
  )
})

describe('[X10] a page dials again', () => {
  it.each(['ann', 'ben'] as const)('and keeps the lock of %s, who moves to a round trip of 700 ms', async (name) => {
    const trip = await pair(`move ${name}`)
    const { network, doubles, done, until, slowDown, writeFor } = trip
    const { room } = trip[name]
    const lock = await done(room.locks.acquire('plan'))
    const writes = writeFor(15_000)
    await network.advance(1_500)
    doubles.setLine(name, 'offline')
    slowDown(name, 700)
    doubles.mailbox.delay = () => 375
    await network.advance(100)
    doubles.setLine(name, 'up')
    expect((await done(writes)).rejected).toEqual([])
    expect(lock.signal.aborted).toBe(false)
    await until(() => lock.state === 'held', 2_000)
  })

  const outages = Array.from({ length: 12 }, (_, i) => 66_300 + i * 5_300)
  it.each(everyNth(outages, 10))('and has the saved move within 8 s after %i ms without packets', async (ms) => {
    const { ann, ben, network, doubles, until } = await pair('outage')
    const move = ann.room.store.observe('move')
    doubles.setLine('ann', 'silent')
    await network.advance(ms - 10_000)
    await ben.set('move', 'e4')
    await network.advance(10_000)
    doubles.setLine('ann', 'up')
    expect(await until(() => move.current?.value === 'e4', 90_000)).toBeLessThan(8_000)
  })

  it('and gets through, if the line returns so slow that a dial takes 20 s', async () => {
    const { ann, ben, network, doubles, until, slowDown } = await pair('crawl')
    await ben.crash()
    doubles.setLine('ann', 'silent')
    await network.advance(30_000)
    for (const name of ['ann', 'ben']) slowDown(name, 4_000)
    doubles.setLine('ann', 'up')
    const written = ann.room.counter('n').add(1)
    await until(() => [...doubles.internet.sockets].some(({ works }) => works), 120_000)
    await network.advance(30_000)
    expect(await written).toBe(1)
  })
})

it('[X10] a page that returns to its leader writes on, although each copy is replaced before it can load it', async () => {
  const { ann, ben, network, doubles, done, until, writeFor } = await pair('chase')
  const [{ ether } = expect.unreachable()] = doubles.rooms.values()
  const line = doubles.internet.device(doubles.idOf('ben'))
  await done(ben.room.locks.acquire('plan'))
  doubles.mailbox.delay = () => 1_500
  const writes = writeFor(30_000)
  await network.advance(4_000)
  // Ben is cut off, and signaling returns before the link does. So a visit begins.
  ether.block(ann.room.peerId, ben.room.peerId, false)
  line.lag = 1_400
  await until(() => doubles.seats().at(-1)?.peer.connection.status?.isLooking)
  line.lag = 0
  ether.heal()
  await network.advance(25_000)
  const { rejected, longest } = await done(writes)
  expect(rejected).toEqual([])
  expect(longest).toBeLessThan(8_000)
})
