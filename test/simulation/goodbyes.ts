/**
 * One goodbye at one instant of a busy time. A sweep repeats the story for each instant, since a room
 * that is at rest hides most faults of leaving. The simulator's checkers run throughout.
 */
import { votersWanted } from '../../src/host/leader/voters.js'
import { votersMax } from '../../src/machine/settings.js'
import { leaveWithinMax } from '../../src/shared/life.js'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story, type Watched } from '../scenario/story.js'

export interface Goodbye {
  /** The browsers in the room before the busy time. */
  readonly browsers: number
  readonly keeper: boolean
  /** Each browser has a second tab, which stays open and can carry on the log of the first one (L4). */
  readonly secondTabs?: boolean
  /** The delay between two browsers in one direction, ms. */
  readonly latency: number
  /** Beside a keeper, the keeper is the leader, and `all` does not include it. */
  readonly who: 'leader' | 'follower' | 'newcomer' | 'all but one' | 'all'
  readonly how: 'leave' | 'close' | 'reload'
  /** What begins at the instant 0. `leave`, `close` and `crash` are those of another peer. */
  readonly during: 'join' | 'election' | 'leave' | 'close' | 'crash' | 'transfer' | 'its own leave'
}

/** The delays that sweeps use, ms in one direction: across a continent, across an ocean, and around half the world. */
export const latencies = [40, 80, 160] as const
/** The instants of a sweep, ms: four for each delay, until a join at that latency has ended. */
export const instantsOf = (latency: number): number[] => Array.from({ length: 121 }, (_, i) => (i * latency) / 4)
/**
 * The room has to work again within this time, ms. At the `latencies` it is less than a lease, so no lease may have to end
 * first. A transfer gets more round trips: a write waits behind its entries, which a new leader has to receive and send again.
 * So does the close of all voters: their second tabs start together, and a split vote costs an election time-out.
 */
const worksWithin = ({ latency, during, who, secondTabs }: Goodbye): number =>
  Math.max(5_000, (during === 'transfer' ? 125 : secondTabs && who === 'all' ? 90 : 60) * latency)
/** The rate of a browser's line during a transfer, kbit/s: 1 MiB takes as long as a sweep at 40 ms. */
const transferKbit = 7_000

/** All stories in which the peers that stay can have a quorum. */
export function allGoodbyes(latency: number): Goodbye[] {
  const all: Goodbye[] = []
  for (const browsers of [1, 2, 3, 4, 5])
    for (const keeper of [false, true])
      for (const during of ['join', 'election', 'leave', 'close', 'crash', 'transfer', 'its own leave'] as const)
        for (const who of ['leader', 'follower', 'newcomer', 'all but one', 'all'] as const)
          for (const how of ['leave', 'close', 'reload'] as const)
            all.push({ browsers, keeper, latency, who, how, during })
  const possible = all.filter(isPossible)
  for (const browsers of [2, 3])
    for (const during of ['join', 'election', 'crash'] as const)
      for (const who of ['leader', 'all'] as const)
        possible.push({ browsers, keeper: false, secondTabs: true, latency, who, how: 'close', during })
  return possible
}

function isPossible({ browsers, keeper, who, how, during }: Goodbye): boolean {
  if (who === 'newcomer') return during === 'join'
  if (during === 'its own leave') return browsers > 1 && how === 'close' && (who === 'leader' || who === 'follower')
  if (browsers === 1) return during === 'join' && who === 'leader' && !keeper
  const isSecond = during === 'leave' || during === 'close' || during === 'crash'
  if (who === 'all' || who === 'all but one') return how === 'leave' && !isSecond && (who === 'all' || browsers > 2)
  if (isSecond && browsers + Number(keeper) < 3) return false
  // Of three voters, one that crashes and one that closes are a majority.
  return during !== 'crash' || how === 'leave'
}

export function describeGoodbye({ browsers, keeper, secondTabs, who, how, during }: Omit<Goodbye, 'latency'>): string {
  return `${browsers} browsers${secondTabs ? ' with second tabs' : ''}${keeper ? ' and a keeper' : ''}, ${who}: ${how} during ${during}`
}

class Farewell extends Story {
  /** The tabs that have not begun to leave, the keeper included. */
  present: SimTab[] = []
  /** They only stand by, and are not among `present`. */
  readonly secondTabs: SimTab[] = []
  readonly acknowledged: string[] = []
  /** The calls of `leave()` in open pages. A page ends as soon as its call has resolved, as a process may. */
  readonly leaves = new Map<SimTab, Watched<void>>()
  keeper: SimTab | null = null
  isBusy = true

  get pages(): SimTab[] {
    return this.present.filter((tab) => tab !== this.keeper)
  }

  /** The present tab that leads. During an election, the first one. */
  get leader(): SimTab {
    const { leader } = this.sim
    return this.present.find((tab) => tab.page.peerId === leader?.self.peerId) ?? (this.present[0] as SimTab)
  }

  /** Voters come first. `turn` chooses among them. */
  follower(turn: number): SimTab {
    const { voters } = this.hostOf(this.leader).host.status.configuration
    const others = this.pages.filter((tab) => tab !== this.leader)
    const voting = others.filter((tab) => voters.includes(tab.page.peerId))
    return voting[turn % voting.length] ?? (others[0] as SimTab)
  }

  /** Opens the room, and waits until it has all its voters and its lasting leader. */
  async gather({ browsers, keeper, secondTabs, latency }: Goodbye): Promise<void> {
    const founder = this.arrive()
    await this.until(() => founder.page.room.status === 'ready')
    while (this.present.length < browsers) this.arrive()
    if (keeper) this.keeper = this.arrive(this.sim.createKeeper())
    const voters = votersWanted(this.present.length, this.present.length, votersMax, false)
    const isCalm = () =>
      this.sim.log.configuration?.voters.length === voters &&
      this.present.every(
        (tab) => tab.page.room.status === 'ready' && tab.page.room.leader === this.peerOf(this.keeper ?? founder),
      )
    await this.until(isCalm, 20_000, 'the room')
    if (secondTabs) {
      this.secondTabs.push(...this.present.map(({ browser }) => this.sim.openTab(browser)))
      await this.until(() => this.secondTabs.every(({ page }) => page.room.status === 'ready'))
    }
    await this.pass(10 * latency)
  }

  arrive(browser = this.sim.createBrowser()): SimTab {
    const tab = this.sim.openTab(browser)
    this.present.push(tab)
    return tab
  }

  end(tab: SimTab, how: Goodbye['how'] | 'crash'): void {
    if (how !== 'reload') this.present = this.present.filter((other) => other !== tab)
    if (how === 'close') this.leaves.delete(tab)
    if (how === 'leave') this.leaves.set(tab, this.watch(tab.page.room.leave().then(() => tab.crash())))
    else tab[how]()
  }

  /** Takes a lock and writes a key, again and again. */
  async work({ page, name }: SimTab): Promise<void> {
    for (let i = 0; this.isBusy; i++) {
      const lock = await page.room.locks.acquire(`lock of ${i % 2 === 0 ? name : 'all'}`)
      this.sim.belief.got(page, lock, undefined)
      await page.room.store.set(`${name}/${i}`, i)
      this.acknowledged.push(`${name}/${i}`)
      await lock.release()
    }
  }

  /** Sends 1 MiB to each other peer over the tab's line: half through a channel, half through the log. */
  async transfer({ page, browser }: SimTab): Promise<void> {
    this.sim.ether.narrow(browser.id, transferKbit * (this.present.length - 1))
    const write = async (_: unknown, i: number) => {
      await page.room.store.set(`large/${i}`, new Uint8Array(64_000))
      this.acknowledged.push(`large/${i}`)
    }
    await Promise.all([page.room.channel('bulk').send(new Uint8Array(512 * 1024)), ...Array.from({ length: 8 }, write)])
  }

  /** Resolves with the keys that the tab reads after a write, or with null if it cannot write `within` so many ms. */
  async keysAfterWrite(tab: SimTab, within: number): Promise<string[] | null> {
    const { store } = tab.page.room
    const read = this.watch(store.set(`after/${tab.name}`, true).then(() => store.entries('')))
    await this.sim.world.run(within, () => read.at !== null)
    return read.value?.map(({ key }) => key) ?? null
  }
}

/**
 * Runs the story with the goodbye at that instant, ms. Resolves with false if the room is stuck. Rejects if a
 * checker finds a fault, if an acknowledged write is lost, or if `leave()` does not end.
 */
export async function goesOn(goodbye: Goodbye, at: number, print?: (line: string) => void): Promise<boolean> {
  const { browsers, secondTabs, latency, who, how, during } = goodbye
  const weather = { ...fairWeather, remoteDelay: latency }
  const story = new Farewell(`${describeGoodbye(goodbye)} at ${at}`, { registrar: true, weather }, print)
  const turn = Math.floor(at / (latency / 2))
  await story.gather(goodbye)
  for (const tab of story.pages) tab.page.room.channel('bulk').listen(() => {})
  // A channel has its streams after a round trip.
  if (during === 'transfer') await story.pass(5 * latency)
  // Work speeds up the leader's rounds, so each second instant is without it.
  if (at % (latency / 2) === 0) for (const tab of story.pages) story.work(tab).catch(() => {})

  const choose = () => (who === 'follower' ? story.follower(turn) : story.leader)
  let chosen: SimTab | null = null
  if (during === 'join') {
    const newcomer = story.arrive()
    if (who === 'newcomer') chosen = newcomer
  } else if (during === 'its own leave') {
    chosen = choose()
    story.end(chosen, 'leave')
  } else if (during === 'election') story.hostOf(story.leader).host.handOver(story.peerOf(story.follower(turn)))
  else if (during === 'transfer') {
    chosen = choose()
    story.transfer(chosen === story.keeper ? story.follower(turn) : chosen).catch(() => {})
  } else story.end(turn % 2 === 0 ? story.leader : story.follower(turn >> 1), during)
  await story.pass(at)

  // A newcomer that is not ready yet may have nothing of a room whose only member goes.
  const hasMissedRoom = browsers === 1 && who === 'leader' && story.present[1]?.page.room.status !== 'ready'
  const everyone = story.pages
  const stays = who === 'all but one' ? everyone[turn % browsers] : null
  const going = who.startsWith('all') ? everyone.filter((tab) => tab !== stays) : [chosen ?? choose()]
  for (const tab of going) story.end(tab, how)
  story.isBusy = false
  await story.until(
    () => [...story.leaves.values()].every((leave) => leave.at !== null),
    leaveWithinMax + 1_000,
    'the end of leave()',
  )

  if (who === 'all' && story.keeper) story.arrive()
  else if (who === 'all' && !secondTabs) {
    const voters = story.sim.log.configuration?.voters ?? []
    const last = everyone.find((tab) => voters.includes(tab.page.peerId))
    if (!last) return false
    last.reload()
    story.present.push(last)
  }
  for (const tab of [...story.pages, ...story.secondTabs]) {
    const acknowledged = [...story.acknowledged]
    const keys = await story.keysAfterWrite(tab, worksWithin(goodbye))
    if (keys === null) for (const { host } of story.sim.hosts) print?.(JSON.stringify(host.status))
    if (keys === null) return hasMissedRoom && (how === 'close' || tab.page.members.length === 0)
    const lost = acknowledged.filter((key) => !keys.includes(key))
    if (lost.length > 0) throw new Error(`${tab.name} lacks the acknowledged writes ${lost.join(', ')}`)
  }
  return true
}

/** How long after an election or another goodbye a page that closes may still take the quorum along, ms: ten round trips. */
const unsafeFor = (latency: number): number => 20 * latency

/** True for what `docs/reference/without-mailbox.md` admits: a close before the room has a promised vote or a third voter. */
export function mayStop({ browsers, secondTabs, latency, how, during }: Goodbye, at: number): boolean {
  if (how !== 'close' || secondTabs) return false
  if (browsers === 1) return true
  return (
    at < unsafeFor(latency) && (during === 'leave' || during === 'close' || (during === 'election' && browsers === 2))
  )
}
