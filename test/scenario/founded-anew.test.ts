import { describe, expect, it } from 'vitest'
import { baseAt, tokensPerSecond } from '../../src/machine/token-base.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, accepted, allInOne, get, lease, lineageOf, lineagesOf, resetsOf, set } from './apart.js'
import { Story, withLease } from './story.js'

/** A peer that reaches no member of its room offers to found it again after 10 s. */
const unheard = 12_000

/**
 * Two rooms of one name meet. The peers of the younger room come over, and the older room ends at
 * that moment.
 */
async function orphans(name: string, count: number) {
  const story = new Story(name, withLease(lease))
  const { sim } = story
  sim.ether.signaling = () => true
  const browser = sim.createBrowser()
  const elder = sim.openTab(browser)
  await story.until(() => elder.page.room.status === 'ready', 10_000, 'the elder')
  await set(story, elder, 'of', 'elder')
  await story.pass(2_000)
  const younger: SimTab[] = []
  for (let i = 0; i < count; i++) {
    const another = sim.createBrowser()
    sim.ether.estrange(browser.id, another.id)
    const tab = sim.openTab(another)
    younger.push(tab)
    await story.until(() => tab.page.room.status === 'ready', 10_000, 'a younger room')
  }
  const [first] = younger as [SimTab]
  const votersOf = () => first.page.worker?.record?.host.status.configuration.voters.length
  await story.until(() => votersOf() === count, 30_000, 'they vote')
  await set(story, first, 'of', 'younger')
  const lock = await story.acquire(first, 'doc')
  const resets = younger.map(resetsOf)
  for (const { browser: another } of younger) sim.ether.reconcile(browser.id, another.id)
  await story.until(() => resets.every((heard) => heard.length > 0), 30_000, 'the reset')
  elder.crash()
  return { story, elder, younger: younger as [SimTab, ...SimTab[]], lock, resets }
}

describe('[N1] [N2] the room that goes on ends for good', () => {
  it('[T1] a peer that came over to it reports that it finds no member and may found the room again; the founder that returns is the older room', async () => {
    const { story, elder, younger, lock, resets } = await orphans('gone for good', 1)
    const endedAt = elder.browser.clock.now.wall
    const [tab] = younger
    const { room } = tab.page
    expect(resets[0]).toMatchObject([{ lost: { store: [{ key: 'of', value: 'younger' }] } }])
    await story.until(() => tab.page.worker?.record !== null, 5_000, 'its next life')
    expect(room.status).toBe('joining')
    await expect(story.settle(room.recover(accepted))).rejects.toMatchObject({ code: 'conflict' })
    await story.until(() => room.status === 'no-quorum', unheard, 'no-quorum')
    await story.settle(room.recover(accepted))
    await story.until(() => room.status === 'ready', 2_000, 'ready')
    expect(await get(story, tab, 'of')).toBe('younger')
    await set(story, tab, 'anew', 'written')
    const next = await story.acquire(tab, 'doc')
    // The older room may have granted tokens until its end. This browser knows none of them.
    expect(next.token).toBeGreaterThan(Math.max(lock.token, baseAt(endedAt) + 2 ** 16))
    elder.reload()
    await allInOne(story, [elder, tab])
    expect([await get(story, tab, 'of'), await get(story, tab, 'anew')]).toEqual(['elder', 'written'])
    expect(room.unmerged.current).toMatchObject([{ key: 'of', value: 'younger', reason: 'changed' }])
    expect(resets[0]?.[1]).toMatchObject({
      cause: 'merged',
      lost: { store: [{ key: 'of' }, { key: 'anew', value: 'written' }] },
    })
    expect((await story.acquire(elder, 'doc')).token).toBeGreaterThan(next.token)
  })

  it('[T1] a peer whose clock was set back founds it again above the tokens that it knows', async () => {
    const { story, younger, lock } = await orphans('set back', 1)
    const [tab] = younger
    tab.browser.clock.stepWall(-3_600_000)
    await story.until(() => tab.page.room.status === 'no-quorum', 2 * unheard, 'no-quorum')
    await story.settle(tab.page.room.recover(accepted))
    expect((await story.acquire(tab, 'doc')).token).toBeGreaterThan(lock.token)
    expect(story.hostOf(tab).host.machine.foundedAt).toBeGreaterThan(lock.token / tokensPerSecond)
  })

  it('a reload stays in the room that was founded again, and a new tab of the browser finds it', async () => {
    const { story, younger } = await orphans('reloaded', 1)
    const [tab] = younger
    await story.until(() => tab.page.room.status === 'no-quorum', 2 * unheard, 'no-quorum')
    await story.settle(tab.page.room.recover(accepted))
    await set(story, tab, 'anew', 'written')
    tab.crash()
    tab.reload()
    const other = story.sim.openTab(tab.browser)
    await allInOne(story, [tab, other])
    expect(await get(story, other, 'anew')).toBe('written')
  })

  it('two peers that found it at the same time end up in one room', async () => {
    const { story, younger } = await orphans('both ask', 2)
    const [one, other] = younger as [SimTab, SimTab]
    for (const { page } of [one, other]) await story.until(() => page.room.status === 'no-quorum', 2 * unheard, 'alone')
    await Promise.all([one, other].map(({ page }) => story.settle(page.room.recover(accepted))))
    await allInOne(story, [one, other])
    await set(story, one, 'anew', 'of both')
    expect(await get(story, other, 'anew')).toBe('of both')
  })

  it('a peer that meets a member while its founding is on the way to the disk keeps its log, and merges', async () => {
    const { story, elder, younger } = await orphans('met meanwhile', 1)
    const [tab] = younger
    const { ether } = story.sim
    ether.estrange(elder.browser.id, tab.browser.id)
    elder.reload()
    await story.until(() => tab.page.room.status === 'no-quorum', 2 * unheard, 'no-quorum')
    const { host, network } = story.hostOf(tab)
    const disk = tab.browser.disks.get(story.peerOf(tab))
    ether.reconcile(elder.browser.id, tab.browser.id)
    await story.until(() => network.links.size > 0, 10_000, 'the link')
    // The member's greeting arrives during this write.
    Object.assign(disk?.condition ?? {}, { stallMs: 20 })
    host.call({ type: 'recover', founds: 'at-once' }, () => {})
    await story.until(() => host.lineage !== null, 100, 'the founding')
    const founded = host.lineage
    expect(founded).not.toEqual(lineageOf(elder))
    await allInOne(story, [elder, tab])
    expect(disk?.read().lineage).toEqual(founded)
  })

  it('one peer founds it, and the others that are looking for the room join it', async () => {
    const { story, younger } = await orphans('one asks', 2)
    const [one, other] = younger as [SimTab, SimTab]
    await story.until(() => one.page.room.status === 'no-quorum', 2 * unheard, 'no-quorum')
    await story.settle(one.page.room.recover(accepted))
    await set(story, one, 'anew', 'of one')
    await allInOne(story, [one, other])
    expect(await get(story, other, 'anew')).toBe('of one')
  })
})

describe('[N3] a peer that came to a room without a quorum', () => {
  /**
   * One of two voters crashes. A newcomer meets the other one and knows only the name of the room.
   */
  async function newcomer(name: string) {
    const story = new Story(name, abroad)
    const tabs = (await story.open(1, 1)) as [SimTab, SimTab]
    await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 2, 30_000, 'two voters')
    const leader = story.leaderOf(tabs)
    const left = tabs.find((tab) => tab !== leader) as SimTab
    await set(story, left, 'text', 'kept')
    await story.pass(2_000)
    leader.crash()
    await story.until(() => left.page.room.status === 'no-quorum', 3 * lease, 'no-quorum')
    const late = story.sim.openTab(story.sim.createBrowser())
    await story.until(() => lineageOf(late) !== null, 10_000, 'it has heard of the room')
    return { story, left, late }
  }

  it('may ask for a new history, which the peer with the log leads', async () => {
    const { story, left, late } = await newcomer('has the log')
    await story.until(() => late.page.room.status === 'no-quorum', unheard, 'no-quorum')
    await story.settle(late.page.room.recover(accepted), 20_000)
    await allInOne(story, [left, late])
    expect(await get(story, late, 'text')).toBe('kept')
    expect(lineagesOf([left, late]).size).toBe(1)
  })

  it('founds the room again when all peers with the log are gone', async () => {
    const { story, left, late } = await newcomer('all gone')
    const before = lineageOf(late)?.roomId
    left.crash()
    await story.until(() => late.page.room.status === 'no-quorum', unheard, 'no-quorum')
    await story.pass(5_000)
    await story.settle(late.page.room.recover(accepted))
    await story.until(() => late.page.room.status === 'ready', 5_000, 'ready')
    await set(story, late, 'anew', 'written')
    expect(lineageOf(late)?.roomId).not.toBe(before)
    left.reload()
    await story.pass(3_000)
    await story.until(() => left.page.room.status === 'no-quorum', 3 * lease, 'no-quorum')
    expect(await get(story, late, 'anew')).toBe('written')
  })
})
