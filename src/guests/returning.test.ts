/** The only member reloads, and its guests share the seats and sockets of one server. All times are virtual. */
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { createHall } from './test-hall.js'
import { HallServer } from './test-hall-server.js'

const slow = { timeout: 300_000 }

function createClass(roundTrip: number) {
  const server = new HallServer(roundTrip)
  const hall = createHall(() => 'ws://127.0.0.1/', 'class', server)
  const guests: ReturnType<typeof hall.guest>[] = []
  const open = () => hall.member({ gathersFor: 0 })
  const grow = (count: number): void => {
    while (guests.length < count) guests.push(hall.guest({ gathersFor: 0 }))
  }
  const allReady = async (): Promise<void> => {
    while (guests.some(({ table }) => table?.status !== 'ready')) await hall.pass(10)
  }
  return { server, pass: hall.pass, guests, open, grow, allReady }
}

const sweep = [10, 50, 150].flatMap((roundTrip) => [1_000, 2_000, 5_000].map((away) => ({ roundTrip, away })))

it.for(isThorough ? sweep : [{ roundTrip: 50, away: 1_000 }])(
  '[U5] after a reload of $away ms at a round trip of $roundTrip ms, 30 guests are back in 1.5 times the time of 24, and 100 in 3 times',
  slow,
  async ({ roundTrip, away }) => {
    const { pass, open, grow, allReady } = createClass(roundTrip)
    let member = open()
    async function reloadWith(count: number): Promise<number> {
      grow(count)
      await allReady()
      await pass(3_000)
      const began = Date.now()
      member.close()
      await pass(away)
      member = open()
      await allReady()
      return Date.now() - began
    }

    const few = await reloadWith(24)

    expect((await reloadWith(30)) / few).toBeLessThanOrEqual(1.5)
    expect((await reloadWith(100)) / few).toBeLessThanOrEqual(3)
  },
)

it.runIf(isThorough).for([50, 150])(
  "[U5] 100 guests that wait at a round trip of %i ms take the member's sockets for a round trip at most, and come less and less often",
  slow,
  async (roundTrip) => {
    const { server, pass, grow } = createClass(roundTrip)
    grow(100)
    // All dial at once, and learn of each other only at the server.
    await pass(8 * roundTrip)

    let blockedFor = 0
    for (let waited = 0; waited < 40_000; waited += 10) {
      await pass(10)
      // A member needs two of its router's 64 sockets.
      if (server.service.connections > 62) blockedFor += 10
    }
    const dials = server.dials
    await pass(20_000)

    // A refused dial is repeated after more than a round trip.
    expect(blockedFor).toBeLessThanOrEqual(roundTrip)
    expect(server.dials - dials).toBeLessThan(300)
  },
)

it('[U5] guests that take turns at a server hear once that no member is online', slow, async () => {
  const { pass, guests, grow } = createClass(50)
  grow(28)

  await pass(15_000)

  expect(guests.map(({ waits }) => waits.map(({ reason }) => reason))).toEqual(Array(28).fill(['no-member']))
})
