/** Barriers in a whole room: all parties get one verdict, also when some of them leave or fail. */
import { describe, expect, it } from 'vitest'
import type { Barrier, BarrierOptions, Party, Passed } from '../../src/client/barrier.js'
import { BarrierBrokenError, OutcomeUnknownError, PartyLostError, StaleFenceError } from '../../src/client/errors.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { accepted } from './apart.js'
import { Story, type Watched, withLease } from './story.js'

const lease = 4_000

function barrierOf(tab: SimTab, options: Partial<BarrierOptions> = {}): Barrier {
  return tab.page.room.barrier('turn', { parties: 3, ...options })
}

async function join(story: Story, tab: SimTab, options: Partial<BarrierOptions> = {}): Promise<Party> {
  return story.settle(barrierOf(tab, options).join())
}

interface Table {
  readonly story: Story
  readonly tabs: readonly SimTab[]
  readonly parties: readonly Party[]
}

/** Opens the given number of tabs, each with a party. The first tab leads. */
async function table(name: string, count = 3, options: Partial<BarrierOptions> = {}): Promise<Table> {
  const story = new Story(name, { ...withLease(lease), registrar: true })
  const opened = await story.open(count)
  const leader = story.leaderOf(opened)
  const tabs = [leader, ...opened.filter((tab) => tab !== leader)]
  const parties: Party[] = []
  for (const tab of tabs) parties.push(await join(story, tab, options))
  return { story, tabs, parties }
}

function arrive(story: Story, party: Party | undefined): Watched<Passed> {
  if (!party) throw new Error('no such party')
  return story.watch(party.arrive())
}

describe('a phase', () => {
  it('passes with its last arrival, and gives all parties the same verdict', async () => {
    const { story, tabs, parties } = await table('all arrive')
    const arrivals = parties.slice(1).map((party) => arrive(story, party))
    await story.pass(2_000)
    expect(arrivals.map(({ at }) => at)).toEqual([null, null])
    const last = arrive(story, parties[0])
    const all = [...arrivals, last]
    await story.until(() => all.every(({ at }) => at !== null))
    const verdict = {
      phase: 1,
      stage: undefined,
      arrived: tabs.map((tab) => story.peerOf(tab)),
      missing: [],
      late: false,
      values: new Map(),
      seed: all[0]?.value?.seed,
    }
    expect(all.map(({ value }) => value)).toEqual(all.map(() => verdict))
    expect(parties.map(({ phase }) => phase)).toEqual([2, 2, 2])
    expect(new Set(parties.map(({ token }) => token)).size).toBe(1)
  })

  it('goes on without a party that closes its page, and after a lease without one that crashed', async () => {
    const { story, tabs, parties } = await table('gone', 4, { parties: 2 })
    const arrivals = parties.slice(0, 2).map((party) => arrive(story, party))
    const at = story.now
    tabs[2]?.close()
    tabs[3]?.crash()
    await story.until(() => arrivals.every(({ at }) => at !== null), 3 * lease)
    expect(arrivals[0]?.value?.arrived).toHaveLength(2)
    expect((arrivals[0]?.at ?? 0) - at).toBeLessThan(lease + 2_000)
  })

  it('breaks for all that have arrived when too few arrive in time, and can be tried again', async () => {
    const { story, parties } = await table('broken', 3, { timeout: 5_000 })
    const arrivals = parties.slice(0, 2).map((party) => arrive(story, party))
    await story.until(() => arrivals.every(({ at }) => at !== null))
    const [one, other] = arrivals.map(({ error }) => error as BarrierBrokenError)
    expect(one).toBeInstanceOf(BarrierBrokenError)
    expect([one?.phase, one?.arrived.length, one?.missing.length]).toEqual([1, 2, 1])
    expect(other?.arrived).toEqual(one?.arrived)
    const again = parties.map((party) => arrive(story, party))
    await story.until(() => again.every(({ value }) => value?.phase === 1))
  })

  it('drops the party of a frozen page, which learns of that when it wakes and joins the next phase', async () => {
    const { story, tabs, parties } = await table('frozen', 3, { parties: 2 })
    const frozen = tabs[2]
    frozen?.freeze(3 * lease)
    const arrivals = parties.slice(0, 2).map((party) => arrive(story, party))
    await story.until(() => arrivals.every(({ value }) => value?.phase === 1), 3 * lease)
    await story.until(() => parties[2]?.state === 'lost', 4 * lease)
    expect(parties[2]?.signal.reason).toBeInstanceOf(PartyLostError)
    await expect(parties[2]?.arrive()).rejects.toBeInstanceOf(PartyLostError)
    if (frozen) expect((await join(story, frozen, { parties: 2 })).phase).toBe(2)
  })

  it('refuses writes fenced by a phase that has passed', async () => {
    const { story, tabs, parties } = await table('fence', 3, { parties: 2, threshold: 0.5 })
    const [, , late] = parties
    const store = tabs[2]?.page.room.store
    if (!late || !store) throw new Error('three tabs')
    await story.settle(store.set('turn/1/early', 1, { fence: late }))
    await Promise.all(parties.slice(0, 2).map((party) => story.settle(party.arrive())))
    await expect(story.settle(store.set('turn/1/late', 1, { fence: late }))).rejects.toBeInstanceOf(StaleFenceError)
    expect(await story.settle(late.arrive())).toMatchObject({ phase: 1, late: true })
    await story.settle(store.set('turn/2/early', 1, { fence: late }))
  })
})

describe('a party', () => {
  it.runIf(isThorough)('survives a new leader, a snapshot and recover()', async () => {
    const story = new Story('survives', { ...withLease(lease, 20), registrar: true })
    const tabs = await story.open(1, 1, 1)
    const leader = story.leaderOf(tabs)
    const rest = tabs.filter((tab) => tab !== leader)
    const parties: Party[] = []
    for (const tab of rest) parties.push(await join(story, tab, { parties: 2 }))
    const first = arrive(story, parties[0])
    await story.pass(500)
    // A tab that was cut off receives the entries that it missed as a snapshot.
    const [one] = rest
    if (!one) throw new Error('three tabs')
    story.cutOff(
      one,
      tabs.filter((tab) => tab !== one),
    )
    for (let i = 0; i < 60; i += 1) await story.settle(leader.page.room.store.set(`k${i}`, i))
    story.heal()
    await story.pass(1_000)
    expect([first.at, parties[0]?.state]).toEqual([null, 'held'])
    leader.crash()
    await story.until(() => rest.every((tab) => tab.page.room.status === 'ready'), 20_000, 'a new leader')
    const second = arrive(story, parties[1])
    await story.until(() => first.value?.phase === 1 && second.value?.phase === 1)
  })

  it('survives recover() after the rest of the room is lost', async () => {
    const story = new Story('recover', { ...withLease(lease), registrar: true })
    const tabs = await story.open(1, 1, 1)
    const [one, ...others] = tabs
    if (!one) throw new Error('three tabs')
    const party = await join(story, one, { parties: 1 })
    for (const tab of others) tab.crash()
    await story.until(() => one.page.room.status === 'no-quorum', 20_000, 'no quorum')
    const arrival = arrive(story, party)
    await story.settle(one.page.room.recover(accepted), 20_000)
    await story.until(() => arrival.at !== null, 20_000)
    expect(arrival.value ?? arrival.error).toMatchObject({ phase: 1, late: false })
  })

  it('takes back an arrival when its signal aborts; if it has counted already, the next arrival reports it', async () => {
    const { story, parties } = await table('taken back', 2, { parties: 2 })
    const [one, other] = parties
    if (!one || !other) throw new Error('two tabs')
    const controller = new AbortController()
    const first = story.watch(one.arrive({ signal: controller.signal }))
    await story.pass(500)
    controller.abort(new Error('changed my mind'))
    await story.until(() => first.at !== null)
    expect(first.error).toMatchObject({ message: 'changed my mind' })
    const waits = arrive(story, other)
    await story.pass(1_000)
    expect(waits.at).toBeNull()
    expect(await story.settle(one.arrive())).toMatchObject({ phase: 1, late: false })
    await story.until(() => waits.value?.phase === 1)
  })

  it('ends the party of a page that reloads, and the page joins the same phase again', async () => {
    const { story, tabs, parties } = await table('reload', 3)
    const [, one] = tabs
    if (!one) throw new Error('three tabs')
    const arrivals = [parties[0], parties[2]].map((party) => arrive(story, party))
    one.reload()
    await story.until(() => one.page.room.status === 'ready')
    const again = await join(story, one)
    expect(again.phase).toBe(1)
    await story.settle(again.arrive())
    await story.until(() => arrivals.every(({ value }) => value?.phase === 1))
  })
})

describe('wait()', () => {
  it('resolves in all tabs when the last party arrives', async () => {
    const story = new Story('wait', { ...withLease(lease), registrar: true })
    const tabs = await story.open(2, 1)
    const waits = tabs.slice(0, 2).map((tab) => story.watch(barrierOf(tab).wait()))
    await story.pass(1_000)
    expect(waits.map(({ at }) => at)).toEqual([null, null])
    for (const tab of tabs.slice(2)) waits.push(story.watch(barrierOf(tab).wait()))
    await story.until(() => waits.every(({ value }) => value?.arrived.length === 3))
  })

  it.runIf(isThorough)(
    'is not repeated in a new session if the answer was lost: the phase may have passed with it',
    async () => {
      const snapshotSizes = { tailEntries: 4, chunkBytes: 65_536 }
      const story = new Story('unknown', { ...withLease(lease, 20), registrar: true, snapshotSizes })
      const tabs = await story.open(1, 1, 1)
      const leader = story.leaderOf(tabs)
      const [one, other] = tabs.filter((tab) => tab !== leader)
      if (!one || !other) throw new Error('three tabs')
      const wait = story.watch(barrierOf(one, { parties: 2 }).wait())
      await story.pass(500)
      story.sim.ether.breakLinks(story.peerOf(one), story.peerOf(leader))
      story.cutOff(one, [leader, other])
      await story.settle(barrierOf(other, { parties: 2 }).wait())
      await story.pass(2 * lease)
      for (let i = 0; i < 100; i += 1) await story.settle(leader.page.room.store.set(`k${i}`, i))
      story.heal()
      await story.until(() => wait.at !== null, 20_000)
      expect(wait.error).toBeInstanceOf(OutcomeUnknownError)
    },
  )
})

it('shows its parties and the end of its phase to a page that takes no part', async () => {
  const { story, tabs, parties } = await table('observed', 2, { parties: 2, timeout: 30_000 })
  const spectator = story.sim.openTab(story.sim.createBrowser())
  await story.until(() => spectator.page.room.status === 'ready')
  const seen = barrierOf(spectator, { parties: 2 }).observe()
  arrive(story, parties[0])
  await story.until(() => seen.current.parties.some(({ state }) => state === 'arrived'))
  expect(seen.current).toMatchObject({
    phase: 1,
    parties: [
      { peerId: story.peerOf(tabs[0] as SimTab), state: 'arrived' },
      { peerId: story.peerOf(tabs[1] as SimTab), state: 'due' },
    ],
  })
  const left = (seen.current.endsAt ?? 0) - spectator.page.connection.clock.now().monotonic
  expect(left).toBeGreaterThan(28_000)
  expect(left).toBeLessThan(31_000)
  arrive(story, parties[1])
  await story.until(() => seen.current.phase === 2)
  expect(seen.current.endsAt).toBeNull()
})
