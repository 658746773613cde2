/** How guests meet members over transports, and over Nostr relays that limit an address. */
import { describe, expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { nostr } from '../nostr/index.js'
import { khatru, noteguard, open, type Policy } from '../nostr/test-policies.js'
import { FakeRelay, FakeSocket } from '../nostr/test-sockets.js'
import { Bus } from '../signaling/transport/test-bus.js'
import { createHall } from './test-hall.js'

const minute = 60_000
const policies = { noteguard, khatru }

function atRelay(policy: Policy = open, seed?: string) {
  const relay = new FakeRelay(policy)
  const connect = () => nostr({ relays: [relay.url], WebSocket: FakeSocket, onRefusal() {} })
  const hall = createHall(connect, seed)

  /** A member that has founded its room 5 s ago, and publishes what a room with one page does. */
  async function table() {
    const signaling = connect()
    signaling.subscribe('room', () => {}, new AbortController())?.catch(() => {})
    for (const at of [0, 2, 17, 77, 317, 917, 1_517])
      setTimeout(() => signaling.publish('room', 'hello')?.catch(() => {}), at * 1_000)
    await hall.pass(3_000)
    const member = hall.member({ signaling })
    await hall.pass(2_000)
    return member
  }
  return { ...hall, relay, table }
}

describe('[U5] at a Nostr relay', { timeout: 120_000 }, () => {
  it.each([1, 3])('a guest of %i members costs two events', async (count) => {
    const { member, crowd, relay, pass } = atRelay()
    for (let i = 0; i < count; i++, await pass(1_000)) member()
    const guests = await crowd(4, 10_000)

    expect(guests.map(({ table }) => table?.status)).toEqual(Array(4).fill('ready'))
    expect(relay.counts.events).toBe(count + 2 * 4)
  })

  const gaps = [0, 300, 1_000, 2_000, 3_000, 5_000, 8_000, 12_000, 20_000]
  it.runIf(isThorough).each(gaps.flatMap((gap) => [['noteguard', gap, 4] as const, ['khatru', gap, 20] as const]))(
    'with %s four guests that come %i ms apart are in within %i minutes',
    async (name, gap, minutes) => {
      const { table, crowd, pass } = atRelay(policies[name]())
      const { links } = await table()
      await crowd(4, gap)
      for (let i = 0; i < minutes && links.size < 4; i++) await pass(minute)

      expect(links.size).toBe(4)
    },
  )

  it.runIf(isThorough)('with noteguard 30 guests that come within a minute cause no ban, and all get in', async () => {
    const { table, crowd, relay, pass } = atRelay(noteguard())
    await table()
    const guests = await crowd(30, 2_000)
    for (let i = 0; i < 120; i++, await pass(15_000)) for (const { table } of guests) table?.leave()

    expect(relay.policy.bans).toBe(0)
    expect(guests.filter(({ table }) => table)).toHaveLength(30)
  })

  it.runIf(isThorough)('with noteguard eight guests that come at once cause no ban, and all get in', async () => {
    const { table, crowd, pass } = atRelay(noteguard())
    const { links } = await table()
    await crowd(8, 0)
    await pass(3 * minute)

    expect(links.size).toBe(8)
  })

  it('a guest hears of the limit that has refused the answer of its member, and gets that answer later', async () => {
    let left = 2
    const { member, guest, pass } = atRelay({ ...open, event: () => (left-- > 0 ? null : 'rate-limited: slow') })
    member()
    await pass(5_000)
    const eve = guest()
    await pass(30_000)
    expect(eve.waits.at(-1)).toEqual({ reason: 'signaling', message: expect.stringContaining('rate-limited: slow') })

    left = 1
    await pass(35_000)
    expect(eve.table?.status).toBe('ready')
  })

  it.runIf(isThorough).each(['full', 'no-quorum'] as const)(
    'a guest that is told %s asks seldom, and gets in later',
    async (reason) => {
      const { member, guest, relay, pass } = atRelay()
      const ann = member()
      ann.refusal = reason
      await pass(1_000)
      const eve = guest()
      await pass(5 * minute)
      expect(relay.counts.events).toBeLessThan(20)
      expect(eve.waits.map((why) => why.reason)).toEqual([reason])

      ann.refusal = null
      await pass(2 * minute)
      expect(eve.table?.status).toBe('ready')
    },
  )

  it.runIf(isThorough)('a guest whose data channel never opens tries seldom, and is told of TURN', async () => {
    const { member, guest, relay, pass } = atRelay()
    member()
    await pass(1_000)
    const eve = guest({ gathersFor: 60 * minute })
    await pass(5 * minute)

    expect(relay.counts.events).toBeLessThan(20)
    expect(eve.waits.at(-1)?.message).toContain('TURN')
  })

  it('a guest without a member asks seldom although its page wakes often, and is in when one comes', async () => {
    const { member, guest, wake, relay, pass } = atRelay()
    const eve = guest()
    for (let i = 0; i < 20; i++, await pass(1_000)) wake()
    expect(relay.counts.events).toBeLessThan(4)
    expect(eve.waits.map((why) => why.reason)).toEqual(['no-member'])

    member()
    await pass(2_000)
    expect(eve.table?.status).toBe('ready')
  })

  it.runIf(isThorough)('with noteguard three guests are back soon after their table has reloaded', async () => {
    const { table, crowd, pass } = atRelay(noteguard())
    const before = await table()
    await crowd(3, minute)
    before.close()
    const after = await table()
    await pass(3_000)

    expect(after.links.size).toBe(3)
  })

  it.each(['revoked', 'unknown'] as const)('a guest hears that its ticket is %s', async (reason) => {
    const { member, guest, pass } = atRelay()
    member().refusal = reason
    await pass(1_000)
    const eve = guest()
    await pass(5_000)

    expect(eve.error).toMatchObject({ name: 'TicketError', reason })
  })

  it.each(['hidden', 'full', 'gone'])('guests get past a member that is %s', async (state) => {
    const { member, crowd, pass } = atRelay()
    const ann = member()
    await pass(1_000)
    const bob = member({ isHidden: state === 'hidden' })
    await pass(1_000)
    if (state === 'full') bob.refusal = 'full'
    if (state === 'gone') bob.close()
    await crowd(4, 6_000)

    expect(ann.links.size).toBe(4)
  })
})

describe('[U5] over a transport', { timeout: 120_000 }, () => {
  const times = isThorough ? [100, 990, 1_010, 1_500, 2_100, 4_000, 8_000] : [100, 1_100, 8_000]
  it.each(times.flatMap((guest) => times.map((member) => [guest, member])))(
    'a guest gets in whose only candidate takes %i ms, and that of its member %i ms',
    async (ofGuest, ofMember) => {
      const bus = new Bus({ delay: 350, random: () => hall.random() })
      const hall: ReturnType<typeof createHall> = createHall(() => bus)
      hall.member({ gathersFor: ofMember })
      await hall.pass(1_000)
      const eve = hall.guest({ gathersFor: ofGuest })
      await hall.pass(12_000)

      expect(eve.table?.status).toBe('ready')
    },
  )

  it.runIf(isThorough)('that loses a fifth, 20 guests that come at once get in', async () => {
    const bus = new Bus({ loss: 0.2, random: () => hall.random() })
    const hall: ReturnType<typeof createHall> = createHall(() => bus)
    const { links } = hall.member()
    await hall.crowd(20, 0)
    await hall.pass(minute)

    expect(links.size).toBe(20)
  })
})
