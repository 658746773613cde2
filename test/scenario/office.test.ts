import { describe, expect, it } from 'vitest'
import { keepMs } from '../../src/client/page/network/topology.js'
import { everyNth, isThorough } from '../thorough.js'
import { lease, night, Office } from './office.js'

describe("[M9] with voters: 'keepers'", () => {
  it.runIf(isThorough)(
    'a stored room changes over when its keeper next leads, and a page cannot ask for a vote',
    async () => {
      const office = new Office('changes over', { voters: 'all' })
      const [ann] = await office.gather(4)
      await office.until(() => office.voters.length === 5)
      await office.stopServer('deploy')
      office.keeper.browser.voters = 'keepers'
      office.startServer()
      await office.pass(5_000)
      expect(await office.settle(ann.page.room.setRole('voter'), 2 * lease)).toBe('learner')
      expect(office.voters).toEqual([office.peerOf(office.keeper)])
    },
  )

  it.each(
    everyNth(
      [
        ['deploy', 11_000],
        ['crash', 13_000],
        ['crash', 22_000],
      ] as const,
      3,
      2,
    ),
  )('the write of a holder that dials late counts after a %s and %i ms', async (how, late) => {
    const office = new Office(`holder ${how}`)
    const [ann, bob] = await office.gather(2)
    const lock = await office.acquire(ann, 'summary')
    const waiter = office.ask(bob, 'summary')
    await office.stopServer(how)
    const saved = office.watch(ann.page.room.store.set('summary', 'text', { fence: lock }))
    await office.pass(2 * lease)
    expect([lock.state, saved.at, office.sim.leader]).toEqual(['lost', null, null])
    office.cutOff(ann, [office.keeper, bob])
    office.startServer()
    await office.pass(late)
    expect(bob.page.room.members.current).toHaveLength(3)
    expect(waiter.at).toBeNull()
    office.heal()
    await office.until(() => saved.at !== null && waiter.at !== null)
    expect(saved.error).toBeUndefined()
  })

  it.runIf(isThorough)("a room that a running keeper opens again frees a sleeper's lock after one lease", async () => {
    const office = new Office('opens again')
    office.keeper.browser.startedAt = office.keeper.page.thread.clock.now()
    const [ann] = await office.gather(1)
    await office.acquire(ann, 'summary')
    await office.pass(2 * lease)
    ann.freeze(night)
    await office.stopServer('deploy')
    office.startServer()
    const lock = office.ask(office.visit(), 'summary')
    await office.pass(lease + 2_000)
    expect(lock.value?.state).toBe('held')
  })

  it.each(['full', 'lost'])("pages go on after one recover() if the keeper's disk is %s", async (how) => {
    const office = new Office(`disk ${how}`)
    const [ann, bob] = await office.gather(2)
    await office.write(ann, 'before')
    const { browser, page } = office.keeper
    const { condition } = browser.disks.get(page.peerId) ?? expect.fail()
    condition.isFull = true
    const lock = office.ask(bob, 'summary')
    await office.until(() => page.room.status === 'failed')
    if (how === 'lost') {
      browser.lose(page.peerId)
      browser.joinOptions = { create: false }
      office.keeper.reload()
    }
    await office.recover(ann)
    await office.until(() => lock.value?.state === 'held')
    await office.write(bob, 'apart')
    condition.isFull = false
    if (how === 'full') office.keeper.reload()
    for (const key of ['before', 'apart']) await office.untilKept(key)
    await office.until(() => office.voters.join() === office.peerOf(office.keeper))
  })

  it.each(everyNth(['crashes', 'leaves'], 2))(
    'three keepers go on when their leader %s, and no page gets its seat',
    async (how) => {
      const office = new Office(`three ${how}`)
      const [ann] = await office.gather(2)
      const others = [office.addKeeper(), office.addKeeper()]
      await office.until(() => office.voters.length === 3)
      await office.write(ann, 'before')
      if (how === 'leaves') await office.settle(office.keeper.page.room.leave())
      office.keeper.crash()
      await office.acquire(ann, 'summary')
      await office.pass(3 * lease)
      expect(office.sim.leader?.host.status.configuration.voters).toEqual(others.map(({ page }) => page.peerId).sort())
    },
  )
})

describe('[M10] pages whose only voter is a keeper', () => {
  it.each(everyNth(['deploy', 'crash'] as const, 2, 1))(
    'share variables after a %s, and all go on after one recover()',
    async (how) => {
      const office = new Office(`linked ${how}`)
      const [ann, bob] = await office.gather(3)
      await office.pass(60_000 + 2 * keepMs)
      await office.stopServer(how)
      await office.pass(lease)
      const title = bob.page.room.variable('title')
      await office.settle(ann.page.room.variable('title').set('Monday'))
      await office.until(() => title.current === 'Monday', 1_000)
      await office.recover(ann)
      await office.acquire(bob, 'summary')
      expect(
        await office.settle(ann.page.room.locks.request('summary', { ifAvailable: true }, (lock) => lock)),
      ).toBeNull()
    },
  )
})

describe("[N9] the keeper's history continues, and gets the writes of a fork", () => {
  it.each(['deploy', 'crash', 'cut', 'crash with a slow disk'] as const)('after a %s', async (how) => {
    const office = new Office(`fork ${how}`)
    const { keeper } = office
    const [ann] = await office.gather(1)
    await office.write(ann, 'before')
    const peerId = office.peerOf(keeper)
    if (how === 'cut') office.cutOff(keeper, [ann])
    else await office.stopServer(how === 'deploy' ? how : 'crash')
    await office.recover(ann)
    const lock = await office.acquire(ann, 'summary')
    await office.settle(ann.page.room.store.set('summary', 'text', { fence: lock }))
    if (how === 'cut') office.heal()
    else office.startServer()
    if (how === 'crash with a slow disk') {
      const { condition } = keeper.browser.disks.get(peerId) ?? expect.fail()
      condition.stallMs = 2_500
      await office.pass(2 * lease)
      condition.stallMs = 0
    }
    await office.untilKept('summary')
    expect([office.voters, lock.state]).toEqual([[peerId], 'lost'])
    expect((await office.settle(ann.page.room.store.entries(''))).map(({ key }) => key)).toEqual(['before', 'summary'])
  })

  it('if only a page of its history meets the fork', async () => {
    const office = new Office('met by a page')
    const { keeper } = office
    const [ann, bob] = await office.gather(2)
    const peerId = office.peerOf(keeper)
    office.sim.ether.estrange(ann.browser.id, keeper.browser.id)
    office.cutOff(ann, [bob])
    await office.recover(ann)
    await office.write(ann, 'apart')
    office.heal()
    await office.untilKept('apart')
    expect(office.voters).toEqual([peerId])
  })
})
