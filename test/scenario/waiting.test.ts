/** A page that finds too few members: what it hears, what it can read, and when it goes on. */
import { describe, expect, it, vi } from 'vitest'
import type { Waiting } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { isThorough } from '../thorough.js'
import { abroad, accepted, allInOne, lease, lineageOf, night, ready, set, storeOf, visit } from './apart.js'
import { Story } from './story.js'

const continuing = { partition: 'continue' } as const

function listening() {
  const heard: Waiting[] = []
  return { heard, onWaiting: (why: Waiting) => void heard.push(why) }
}

/** Two browsers with a vote each. `a` leads. */
async function pair(seed: string, options: Parameters<typeof visit>[1] = {}) {
  const story = new Story(seed, abroad)
  const a = await ready(story, visit(story))
  const b = await ready(story, visit(story, options))
  await story.pass(3_000)
  expect(story.leaderOf([a, b])).toBe(a)
  await set(story, a, 'a', 'of a')
  await set(story, b, 'b', 'of b')
  await story.pass(50)
  return { story, a, b }
}

describe('[N6] a page says why it waits', () => {
  it.runIf(isThorough)('does not blame absent members for a worker that was slow to load', async () => {
    const { story } = await pair('slow worker')
    story.sim.registrar?.goDown()
    const { heard, onWaiting } = listening()
    const late = visit(story, { onWaiting })
    late.page.thread.block()
    await story.pass(5_000)
    late.page.thread.unblock()
    await story.pass(1_500)
    expect(heard.map(({ reason }) => reason)).toEqual(['loading'])
    await story.pass(1_500)
    expect(heard.map(({ reason }) => reason)).toEqual(['loading', 'no-member'])
  })

  it('names the missing voter within 3 s, once, and is ready when that one returns', async () => {
    const { story, a, b } = await pair('morning')
    await night(story, b, a)
    const { heard, onWaiting } = listening()
    const alone = visit(story, { onWaiting }, b)
    const joined = story.watch(alone.page.room.ready)
    await story.until(() => heard.length > 0, 3_000, 'the reason')
    await story.pass(20_000)
    expect(heard).toEqual([{ reason: 'no-quorum', missing: [a.page.peerId] }])
    expect([joined.at, alone.page.warnings]).toEqual([null, []])
    visit(story, {}, a)
    await ready(story, alone)
  })

  it('does not ask for onWaiting when a page that had passed it leaves', async () => {
    await using network = createRepeatingNetwork()
    using warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    const { heard, onWaiting } = listening()
    const room = await network.page().join('empty', { create: false, until: 'local', onWaiting })
    await network.advance(3_000)
    expect(heard.at(-1)?.reason).toBe('no-member')
    await room.leave()
    await network.advance(3_000)
    expect(warn.mock.calls).toEqual([])
  })

  it.runIf(isThorough)('warns once on the console without onWaiting, and only while a call waits', async () => {
    const { story, a, b } = await pair('console')
    a.crash()
    await story.pass(10_000)
    expect(b.page.warnings).toEqual([])
    void b.page.room.store.get('a')
    await story.pass(10_000)
    expect(b.page.warnings).toEqual([expect.stringMatching(/no-quorum.*until: 'local'.*'continue'/)])
  })

  it('tells again when the reason changes', async () => {
    const { story, a, b } = await pair('behind a NAT')
    await night(story, b, a)
    const { heard, onWaiting } = listening()
    visit(story, { onWaiting }, b)
    await story.pass(3_000)
    story.sim.ether.estrange(a.browser.id, b.browser.id)
    visit(story, {}, a)
    await story.until(() => heard.at(-1)?.missing[0] === a.page.peerId && heard.length > 1)
    expect(heard.at(-1)?.reason).toBe('unreachable')
  })

  it.each(['pause', 'continue'] as const)(
    'create: false founds no room with %s, nor by recover()',
    async (partition) => {
      const story = new Story('invited', abroad)
      const { heard, onWaiting } = listening()
      const guest = visit(story, { create: false, partition, onWaiting })
      void guest.page.room.ready
      await story.pass(20_000)
      await expect(story.settle(guest.page.room.recover(accepted))).rejects.toThrow('create: false')
      expect([lineageOf(guest), heard]).toEqual([null, [{ reason: 'no-member', missing: [] }]])
      await allInOne(story, [guest, visit(story)])
    },
  )
})

describe('[R2] the last known state', () => {
  it('is read and observed at once, and watched, without quorum and signaling', async () => {
    const { story, a, b } = await pair('last known')
    await night(story, b, a)
    story.sim.registrar?.goDown()
    const alone = visit(story, { until: 'local' }, b)
    const { store } = alone.page.room
    const observed = store.observe('b')
    await story.settle(observed.loaded, 500)
    expect(observed.current?.value).toBe('of b')
    expect(await storeOf(story, alone, 'local')).toEqual({ a: 'of a', b: 'of b' })
    const firstSet = async () => {
      for await (const change of store.watch('b', { from: 0 })) if (change.type === 'set') return change.value
      return null
    }
    expect(await story.settle(firstSet(), 2_000)).toBe('of b')
  })

  it('is that of the tab that closed last', async () => {
    const { story, a, b } = await pair('two tabs')
    const second = await ready(story, visit(story, {}, b))
    second.close()
    await story.pass(1_000)
    await set(story, a, 'a', 'later')
    await story.pass(300)
    await night(story, b, a)
    expect(await storeOf(story, visit(story, { until: 'local' }, b), 'local')).toMatchObject({ a: 'later' })
  })

  it('is empty for a newcomer without signaling, whose write waits for the server', async () => {
    const story = new Story('nothing known', abroad)
    story.sim.registrar?.goDown()
    const tab = visit(story, { until: 'local' })
    expect(await storeOf(story, tab, 'local')).toEqual({})
    await story.pass(1_000)
    expect(tab.page.warnings).toEqual([expect.stringContaining('no-member')])
    const written = tab.page.room.counter('visits').add(1)
    await story.pass(5_000)
    story.sim.registrar?.comeUp(false)
    expect(await story.settle(written)).toBe(1)
  })
})

describe("[N6] partition: 'continue'", () => {
  it('goes on 3 s after a start alone', async () => {
    const { story, a, b } = await pair('works on')
    await night(story, b, a)
    const alone = await ready(story, visit(story, continuing, b), 3_600)
    expect([alone.page.room.settings.partition, alone.page.warnings]).toEqual(['continue', []])
  })

  it('answers the write that waits when the leader falls silent, after the lease', async () => {
    const { story, a, b } = await pair('lid', continuing)
    a.crash()
    const since = story.now
    expect(await story.settle(b.page.room.counter('n').add(1), 3 * lease)).toBe(1)
    expect(story.now - since).toBeGreaterThan(lease + 5_000)
  })

  it('leaves an idle page in its history, and counts a refused call as waiting', async () => {
    const { story, a, b } = await pair('idle', { ...continuing, whenNoQuorum: 'reject' })
    a.crash()
    await story.pass(4 * lease)
    expect(lineageOf(b)?.epoch).toBe(0)
    await expect(story.settle(b.page.room.store.set('b', 1))).rejects.toMatchObject({ code: 'no-quorum' })
    await story.until(() => b.page.room.status === 'ready', 3_000)
  })

  it('founds a room without signaling, which merges later', async () => {
    const { story, a, b } = await pair('first visit offline')
    story.sim.registrar?.goDown()
    const c = await ready(story, visit(story, continuing), 4_000)
    await set(story, c, 'c', 'of c')
    story.sim.registrar?.comeUp(false)
    await allInOne(story, [a, b, c])
    expect(await storeOf(story, a)).toEqual({ a: 'of a', b: 'of b', c: 'of c' })
  })

  it.runIf(isThorough)('gives signaling time to answer after a worker that was slow to load', async () => {
    const { story, a } = await pair('slow line')
    story.sim.registrar?.goDown()
    const late = visit(story, continuing)
    void late.page.room.ready
    late.page.thread.block()
    await story.pass(5_000)
    late.page.thread.unblock()
    await story.pass(1_500)
    expect(lineageOf(late)).toBeNull()
    story.sim.registrar?.comeUp(false)
    await ready(story, late)
    expect(lineageOf(late)).toEqual(lineageOf(a))
  })

  it('[N4] keeps the write that a leader had in its log when it was cut off', async () => {
    const story = new Story('cut-off leader', abroad)
    const tabs: SimTab[] = []
    for (let i = 0; i < 3; i++) tabs.push(await ready(story, visit(story, continuing)))
    await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 3, 30_000)
    await story.pass(500)
    const leader = story.leaderOf(tabs)
    const others = tabs.filter((tab) => tab !== leader) as [SimTab, SimTab]
    story.cutOff(leader, others)
    await set(story, leader, 'text', 'of the leader')
    await set(story, others[0], 'text', 'of the majority')
    story.heal()
    await allInOne(story, tabs)
    expect(await storeOf(story, leader)).toEqual({ text: 'of the majority' })
    expect(leader.page.room.unmerged.current).toMatchObject([{ value: 'of the leader', reason: 'changed' }])
  })
})
