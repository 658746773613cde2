import { describe, expect, it } from 'vitest'
import { everyNth, inTurns, range } from '../../../test/thorough.js'
import type { Lock, Room } from '../../index.js'
import { planTrip } from '../test-trip.js'

/** So many people vote, and the first one leads. `holder` has the lock, and `waiter` asks for it. */
async function withWaiter(count: number, holder: string, waiter: string, hasMailbox = true) {
  const trip = await planTrip('/signal', { latency: 25 })
  const { network, doubles, joining, until, done } = trip
  const rooms = new Map<string, Room>()
  for (const name of ['ann', 'ben', 'cat'].slice(0, count)) {
    const { mailbox, ...options } = joining(name)
    const room = await done(
      network.page(name).join('trip', { ...options, ...(hasMailbox && { mailbox }), onWaiting() {} }),
    )
    await until(() => room.status === 'ready')
    rooms.set(name, room)
  }
  const roomOf = (name: string): Room => rooms.get(name) ?? expect.unreachable()
  await until(() => roomOf('ann').members.current.every(({ role }) => role === 'voter'))
  await network.settle()
  const hers = await done(roomOf(holder).locks.acquire('plan'))
  const seen: { his?: Lock; isTwice: boolean } = { isTwice: false }
  roomOf(waiter)
    .locks.acquire('plan')
    .then((his) => Object.assign(seen, { his, isTwice: !hers.signal.aborted }), String)
  await network.advance(1_000)

  /** Only the links of that browser break. The server still shows its page to the others. */
  function breakLinks(name: string): void {
    const [{ ether } = expect.unreachable()] = doubles.rooms.values()
    for (const { peerId, user } of rooms.values()) {
      if (user === name) continue
      ether.block(peerId, roomOf(name).peerId, true)
      ether.block(roomOf(name).peerId, peerId, true)
    }
  }

  function writeEachSecond(name: string, count = 0): void {
    roomOf(name).store.set(name, count).catch(String)
    doubles.world.after(1_000, 'the next write', () => writeEachSecond(name, count + 1))
  }

  return { ...trip, hers, seen, breakLinks, writeEachSecond }
}

describe('[S20] a holder is told first although both sides reach the server', () => {
  type Story = readonly [
    count: number,
    holder: string,
    apart: string,
    fault: 'partition' | 'links',
    silentAfter: number,
  ]
  const sides = [
    [2, 'ann', 'ann'],
    [2, 'ben', 'ben'],
    [3, 'ann', 'ann'],
    [3, 'ben', 'ben'],
    [3, 'ann', 'ben'],
    [3, 'ben', 'ann'],
  ] as const
  const instants = [...range(12, 0, 500), ...range(25, 6_000, 1_000)]
  const sweep = sides.flatMap((side) =>
    (['partition', 'links'] as const).flatMap((fault) => instants.map((ms): Story => [...side, fault, ms])),
  )
  const due = (n: number): Story[] => inTurns([], range(sweep.length), n).flatMap((i) => sweep.slice(i, i + 1))

  async function play([count, holder, apart, fault, silentAfter]: Story, { hasMailbox = true, writes = false } = {}) {
    const trip = await withWaiter(count, holder, holder === 'ann' ? 'ben' : 'ann', hasMailbox)
    const { network, doubles, until, seen } = trip
    if (fault === 'links') trip.breakLinks(apart)
    else network.partition([apart])
    if (writes) trip.writeEachSecond(holder)
    await network.advance(silentAfter)
    doubles.setLine(holder, 'silent')
    // A minority does not go on without a mailbox, or while a member answers its probes.
    if (hasMailbox && (fault === 'partition' || apart === holder)) await until(() => seen.his, 45_000)
    else await network.advance(30_000)
    expect(seen.isTwice).toBe(false)
  }

  const title = 'of %i, %s holds, %s is apart by %s, and her line falls silent %i ms later'
  const failed: Story[] = [
    [2, 'ann', 'ann', 'partition', 13_000],
    [2, 'ben', 'ben', 'partition', 17_000],
    [3, 'ben', 'ben', 'partition', 5_500],
    [3, 'ben', 'ben', 'partition', 22_000],
    [3, 'ann', 'ben', 'partition', 17_000],
  ]
  it.each([...failed, ...due(23)])(title, (...story) => play(story))

  it.each([[3, 'ann', 'ben', 'partition', 16_000] satisfies Story, ...due(47)])(
    `${title}, while she writes`,
    (...story) => play(story, { writes: true }),
  )

  for (const story of due(47)) it(`${story.join()}, without a mailbox`, () => play(story, { hasMailbox: false }))

  it('a short gap in her line lets the other side go on while their links are broken', async () => {
    const { network, doubles, until, seen, breakLinks } = await withWaiter(2, 'ann', 'ben')
    breakLinks('ann')
    await network.advance(15_000)
    doubles.setLine('ann', 'silent')
    await network.advance(4_000)
    doubles.setLine('ann', 'up')
    await until(() => seen.his)
    expect(seen.isTwice).toBe(false)
  })
})

describe('[S20] a holder keeps her lock if no other side goes on', () => {
  const stories = (['works', 'fails', 'stalls'] as const).flatMap((box) =>
    [2, 3].flatMap((count) => (['crashes', 'sleeps'] as const).map((how) => [count, how, box] as const)),
  )
  it.each(everyNth(stories, 4))('of %i, the waiter %s, and the box %s', async (count, how, box) => {
    const { network, doubles, hers } = await withWaiter(count, 'ann', 'ben')
    if (how === 'sleeps') doubles.setAsleep('ben', true)
    else doubles.pages[1]?.crash()
    await network.advance(7_000)
    let lists = 0
    doubles.mailbox.passes = ({ call }) => {
      if (call === 'list') lists += 1
      return box !== 'fails'
    }
    if (box === 'stalls') doubles.mailbox.delay = () => 60_000
    await network.advance(40_000)
    const before = lists
    await network.advance(10_000)
    expect(hers.state).toBe('held')
    if (box === 'works') expect(lists).toBe(before)
  })
})
