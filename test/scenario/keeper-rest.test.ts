import { describe, expect, it, vi } from 'vitest'
import { serverPatienceMs } from '../../src/network/server-relay.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { inTurns, range } from '../thorough.js'
import { lease, night, Office } from './office.js'
import { RelayServer } from './relay-server.js'
import { metricsOf, Story } from './story.js'

/** Instants within a slow heartbeat, ms. */
const instants = inTurns([0, 900, 2_300], range(13, 0, 200), 4)
const connectedAt = (tab: SimTab): number => tab.page.members.filter(({ connected }) => connected).length

describe('[M6] a keeper that is the only voter', { timeout: 120_000 }, () => {
  it('rests within a second of a call, beats every 2.5 s, and keeps its members for minutes', async () => {
    const office = new Office('slow beat')
    const [ann, bob] = await office.gather(2)
    await office.pass(10_000)
    await office.write(ann, 'key')
    await office.pass(1_000)
    const { host } = office.hostOf(office.keeper)
    const [{ framesSent }, { commitIndex }] = [metricsOf(office.keeper), host.status]
    await office.pass(120_000)
    // Two heartbeats, and a comparison of variables every 10 s.
    expect((metricsOf(office.keeper).framesSent - framesSent) / 120).toBeLessThan(1)
    expect(host.status.commitIndex).toBe(commitIndex)
    expect([ann, bob, office.keeper].map(connectedAt)).toEqual([3, 3, 3])
  })

  it.each([500, 5_000, lease])('grants a lock with a lease of %i ms at each instant, which then lasts', async (ms) => {
    const office = new Office(`grant ${ms}`)
    const [ann] = await office.gather(2)
    for (const instant of instants) {
      await office.pass(10_000 + instant)
      const askedAt = office.now
      const lock = await office.acquire(ann, 'summary', { lease: ms })
      expect(office.now - askedAt, `at ${instant}`).toBeLessThan(200)
      await office.pass(1.5 * ms)
      expect(lock.signal.aborted).toBe(false)
      await office.settle(lock.release())
    }
  })

  it('shows a closed lid to the others within a lease', async () => {
    for (const instant of instants) {
      const office = new Office(`lid ${instant}`)
      const [ann, bob] = await office.gather(2)
      await office.pass(10_000 + instant)
      bob.freeze(night)
      await office.until(() => connectedAt(ann) === 2, lease)
      await office.until(() => ann.page.members.length === 2, lease)
    }
  })
})

describe.each(['all', 'keepers'] as const)('[M6] a keeper with voters: %s that is alone', (voters) => {
  it('takes a turn only once a minute, and then serves its app and a visitor at once', async () => {
    const office = new Office('alone', { voters })
    const [ann] = await office.gather(1)
    await office.settle(ann.page.room.leave())
    await office.pass(40_000)
    const { host } = office.hostOf(office.keeper)
    const [{ commitIndex }, notices] = [host.status, vi.spyOn(host, 'notice')]
    await office.pass(600_000)
    expect(notices.mock.calls.length).toBeLessThanOrEqual(11)
    expect(host.status.commitIndex).toBe(commitIndex)
    for (const sleep of [6_000, 9_000, 15_000, 50_000]) {
      await office.pass(sleep)
      const lock = await office.settle(office.keeper.page.room.locks.acquire('summary'), 200)
      await office.pass(2 * lease)
      expect(lock.signal.aborted).toBe(false)
      await office.settle(lock.release())
    }
    await office.pass(20_000)
    await office.settle(office.visit().page.room.locks.acquire('summary'), 2_000)
  })

  it("offers the server's relay to a visitor as soon as an awake keeper does", async () => {
    const server = Object.assign(new RelayServer(20), { relayFirst: false })
    const story = new Story('relay', { registrar: true, surgery: { fallback: server.fallback } })
    const keeper = story.sim.openTab(Object.assign(story.sim.createKeeper(), { voters, joinOptions: { create: true } }))
    await story.pass(40_000)
    const browser = story.sim.createBrowser()
    story.sim.ether.estrange(keeper.browser.id, browser.id)
    server.isDialed = (from) => from === keeper.page.peerId
    story.sim.openTab(browser)
    await story.until(() => server.bytes > 0, serverPatienceMs + 300)
  })
})
