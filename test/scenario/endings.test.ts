/** A meeting ends: people go one by one with a calm time between, and the last page asks for a lock. */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { isFull, isThorough } from '../thorough.js'
import { allInOne, ready, resetsOf, set, storeOf, visit } from './apart.js'
import { Story, withLease } from './story.js'

const minute = 60_000
/** The full run has the default timing. The sample has half the lease and becomes idle sooner, which saves time. */
const timing = isThorough ? {} : { ...withLease(5_000), idleAfter: 1_000 }
/** Long enough for a room to become idle, ms. */
const rest = isThorough ? 7_000 : 2_000
/** The time after a departure, ms. A silent voter has to be dropped within it. */
const calm = isThorough ? minute : 15_000
const ways = ['crashes', 'closes its lid', 'closes its tab', 'leaves'] as const
const roles = ['leader', 'follower'] as const
const settings = ['idle', 'holding locks', 'hidden', 'of phones in pockets', 'with a keeper'] as const

type Way = (typeof ways)[number]
type Role = (typeof roles)[number]
type Setting = (typeof settings)[number]
type Step = readonly [Role, Way]

const steps = roles.flatMap((role) => ways.map((way): Step => [role, way]))
const isSilent = (way: Way) => way === 'crashes' || way === 'closes its lid'

class Meeting extends Story {
  /** The browsers' tabs that have not gone. */
  here: SimTab[] = []

  static async of(size: number, seed: string, setting: Setting = 'idle'): Promise<Meeting> {
    const meeting = new Meeting(seed, { registrar: true, ...timing })
    if (setting === 'with a keeper') meeting.sim.openTab(meeting.sim.createKeeper())
    meeting.here = await meeting.open(...Array.from({ length: size }, () => 1))
    for (const tab of meeting.here) {
      if (setting === 'holding locks') await meeting.acquire(tab, tab.name)
      if (setting === 'of phones in pockets') tab.browser.isPhone = true
      if (setting !== 'hidden' && setting !== 'of phones in pockets') continue
      tab.look(false)
      tab.throttle(1_000)
      tab.page.thread.timerGrain = minute
    }
    await meeting.pass(rest)
    return meeting
  }

  /** A page in that role. A follower is a voter if one is there. Where a keeper leads, all pages follow. */
  pick(role: Role): SimTab {
    const { leader, configuration } = this.hostOf(this.here[0] as SimTab).host.status
    const rank = ({ page }: SimTab) =>
      page.peerId === leader ? (role === 'leader' ? 0 : 3) : configuration.voters.includes(page.peerId) ? 1 : 2
    return [...this.here].sort((a, b) => rank(a) - rank(b))[0] as SimTab
  }

  /** The page goes, and a calm time follows. */
  async go(tab: SimTab, way: Way): Promise<SimTab> {
    this.here = this.here.filter((other) => other !== tab)
    if (way === 'crashes') tab.crash()
    else if (way === 'closes its tab') tab.close()
    else if (way === 'leaves') await this.settle(tab.page.room.leave(), 3 * minute)
    else {
      tab.browser.clock.fallAsleep()
      tab.freeze(24 * 60 * minute)
    }
    await this.pass(calm)
    return tab
  }

  comeBack(tab: SimTab): SimTab {
    tab.browser.clock.wakeUp()
    if (tab.isWell) tab.wake()
    else tab.reload()
    this.here.push(tab)
    return tab
  }

  /** Whether the page is granted a free lock within the calm time. It keeps the lock. */
  async isGranted(tab: SimTab, name = 'doc'): Promise<boolean> {
    const asked = this.ask(tab, name)
    await this.sim.world.run(calm, () => asked.at !== null)
    return asked.value !== undefined
  }
}

function endingsOf(size: number): Step[][] {
  return size === 1 ? [[]] : endingsOf(size - 1).flatMap((ending) => steps.map((step) => [...ending, step]))
}

/**
 * Rooms of 3, 4 and 5 browsers have 64, 512 and 4,096 endings, of which every `stride`th one runs. The strides are odd,
 * so the last step varies too. Each setting begins at another ending.
 */
function sampleOf(setting: Setting): (readonly [string, Step[]])[] {
  const strides = isFull ? [1, 37, 411] : isThorough ? [5, 185, 1_233] : [13, 301, 4_099]
  const first = 2 + 9 * settings.indexOf(setting)
  // M4: a phone in a pocket does not begin to vote, so a fourth one cannot inherit the room.
  return strides
    .slice(0, setting === 'of phones in pockets' ? 1 : 3)
    .flatMap((stride, i) => endingsOf(3 + i).filter((_, n) => n % stride === (first * 11 ** i) % stride))
    .map((ending) => [ending.map((step) => step.join(' ')).join(', '), ending])
}

describe.each(settings)('[M2] [M3] the last page gets a lock and has each write, in a room %s', (setting) => {
  it.each(sampleOf(setting))('%s', async (title, ending) => {
    const meeting = await Meeting.of(ending.length + 1, `${setting} ${title}`, setting)
    const written: Record<string, string> = {}
    for (const [role, way] of ending) {
      const tab = meeting.pick(role)
      await set(meeting, tab, tab.name, way)
      written[tab.name] = way
      await meeting.pass(rest)
      const leadsPair = meeting.here.length === 2 && tab.page.room.leader === tab.page.peerId
      await meeting.go(tab, way)
      if (!leadsPair || !isSilent(way)) continue
      // M2: the follower of a pair cannot know that its silent leader has not gone on alone.
      expect(await meeting.isGranted(meeting.pick('follower'), 'early')).toBe(false)
      meeting.comeBack(tab)
    }
    const last = meeting.here[0] as SimTab
    expect(await meeting.isGranted(last)).toBe(true)
    expect(await storeOf(meeting, last)).toEqual(written)
  })
})

const silences = steps.filter(
  ([role, way]) => isSilent(way) && (isThorough || (role === 'leader') !== (way === 'crashes')),
)

describe.each(silences)('[M3] the %s of three %s, is dropped, and returns', (role, way) => {
  async function dropped(seed: string) {
    const meeting = await Meeting.of(3, `${seed} ${role} ${way}`)
    const held = await meeting.acquire(meeting.pick(role), 'doc')
    const third = await meeting.go(meeting.pick(role), way)
    const [leader, follower] = [meeting.pick('leader'), meeting.pick('follower')]
    expect(leader.page.room.members.current).toHaveLength(2)
    await set(meeting, follower, 'minutes', 'of the pair')
    return { meeting, held, third, leader, follower }
  }

  it('to both others: it has lost its lock, catches up without a reset, and votes again', async () => {
    const { meeting, held, third, leader, follower } = await dropped('both')
    const next = await meeting.acquire(follower, 'doc')
    const resets = resetsOf(meeting.comeBack(third))
    await meeting.pass(calm)
    if (way === 'closes its lid') expect(held.state).toBe('lost')
    expect([next.state, resets]).toEqual(['held', []])
    leader.crash()
    await meeting.acquire(third, 'another')
    expect(await storeOf(meeting, third)).toEqual({ minutes: 'of the pair' })
  })

  it.each(roles)('to the %s of the pair, which was the last to leave: both go on', async (stays) => {
    const { meeting, third } = await dropped(`last ${stays}`)
    const last = meeting.pick(stays)
    await meeting.go(meeting.pick(stays === 'leader' ? 'follower' : 'leader'), 'closes its tab')
    await meeting.go(last, 'crashes')
    meeting.comeBack(third)
    meeting.comeBack(last)
    expect(await meeting.isGranted(third)).toBe(true)
    expect(await storeOf(meeting, third)).toEqual({ minutes: 'of the pair' })
  })

  it.each(roles)('alone, and then with the %s, after the other has gone on alone: both wait for it', async (early) => {
    const { meeting, third } = await dropped(`early ${early}`)
    const first = await meeting.go(meeting.pick(early), 'closes its tab')
    const last = meeting.pick('leader')
    await set(meeting, last, 'late', 'of the last')
    await meeting.go(last, 'crashes')
    expect(await meeting.isGranted(meeting.comeBack(third), 'alone')).toBe(false)
    expect(await meeting.isGranted(meeting.comeBack(first), 'with one')).toBe(false)
    expect(first.page.room.missing).toEqual([meeting.peerOf(last)])
    meeting.comeBack(last)
    expect(await meeting.isGranted(third)).toBe(true)
    expect(await storeOf(meeting, third)).toEqual({ minutes: 'of the pair', late: 'of the last' })
  })

  it("with `partition: 'continue'`, before the others: it goes on, and all writes merge", async () => {
    const { meeting, third, leader, follower } = await dropped('continue')
    for (const tab of [third, leader, follower]) tab.crash()
    third.browser.clock.wakeUp()
    const early = await ready(meeting, visit(meeting, { partition: 'continue' }, third))
    await set(meeting, early, 'morning', 'of the third')
    const tabs = [early, meeting.comeBack(leader), meeting.comeBack(follower)]
    await allInOne(meeting, tabs)
    await meeting.pass(calm)
    for (const tab of tabs)
      expect(await storeOf(meeting, tab)).toEqual({ minutes: 'of the pair', morning: 'of the third' })
  })
})

it('[M3] a leader that is cut off at any instant of dropping the third: at most one side grants the lock', async () => {
  const sides = new Set<string>()
  for (let after = 0; after <= 40; after += isThorough ? 1 : 8) {
    const meeting = await Meeting.of(3, `cut ${after}`)
    const [leader, third] = [meeting.pick('leader'), meeting.pick('follower')]
    const second = meeting.here.find((tab) => tab !== leader && tab !== third) as SimTab
    meeting.cutOff(third, [leader, second])
    const { host } = meeting.hostOf(leader)
    await meeting.until(() => host.status.configuration.voters.length === 2, minute, 'the entry with two voters')
    await meeting.pass(after)
    meeting.heal()
    meeting.cutOff(leader, [second, third])
    const asked = [leader, third].map((tab) => meeting.ask(tab, 'doc'))
    await meeting.pass(calm)
    const granted = asked.map(({ value }) => value !== undefined)
    expect(granted).not.toEqual([true, true])
    sides.add(granted.join())
    meeting.heal()
    expect(await meeting.isGranted(second, 'another')).toBe(true)
  }
  expect(sides).toContain('true,false')
})
