/**
 * A simulated room of many browsers, with a tab each and the links that pages choose, and what it
 * costs. `growth.test.ts` and the benchmark use it. Times are virtual.
 */
import { votersWanted } from '../../src/host/leader/voters.js'
import { isOfPresence } from '../../src/host/presence/codes.js'
import { decodeFrame, type Frame } from '../../src/host/wire/frame.js'
import { decodeMessage } from '../../src/replica/message.js'
import { settled } from '../../src/simulation/doubles/macrotask.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { metricsOf, Story } from './story.js'

export interface Cost {
  readonly ms: number
  /** Frames of all peers, and their bytes. */
  readonly frames: number
  readonly bytes: number
  readonly leaderFrames: number
  readonly linksOpened: number
}

/** How a change has reached all pages. */
export interface Spread {
  readonly ms: number
  /** The frames that carried it. The pings that an idle room sends meanwhile do not count. */
  readonly frames: number
}

/** A newcomer's effects are counted for this long, ms: until all have heard of it and its links. */
const joinWatched = 2_000

export class ManyBrowsers {
  readonly story: Story
  readonly tabs: SimTab[] = []
  #changes = 0

  constructor(seed: string, options: Partial<SimulationOptions> = {}) {
    this.story = new Story(seed, { registrar: true, topology: true, ...options })
  }

  get leader(): SimTab {
    return this.story.leaderOf(this.tabs)
  }

  /** The tab that came last. In a room of more than seven it is a learner. */
  get last(): SimTab {
    const tab = this.tabs.at(-1)
    if (!tab) throw new Error('the room is empty')
    return tab
  }

  get links(): number {
    return this.tabs.reduce((sum, tab) => sum + this.linksOf(tab), 0) / 2
  }

  linksOf(tab: SimTab): number {
    return this.story.hostOf(tab).network.links.size
  }

  /** Opens a tab in a new browser. It is not one of `tabs`. */
  knock(): SimTab {
    return this.story.sim.openTab(this.story.sim.createBrowser())
  }

  /** Opens all missing tabs at once, and waits until they are ready. */
  async fill(size: number): Promise<void> {
    const waiting = Array.from({ length: size - this.tabs.length }, () => this.knock())
    this.tabs.push(...waiting)
    const isDone = (): boolean => {
      while (waiting.at(-1)?.page.room.status === 'ready') waiting.pop()
      return waiting.length === 0
    }
    await this.story.until(isDone, 30_000, `${size} ready tabs`)
  }

  /** Waits until the voters are chosen, newcomers have given up their contacts, and the room is idle (M6). */
  async rest(): Promise<void> {
    const frames = (): number => metricsOf(this.leader).framesSent
    const isChanging = (): boolean => {
      const { voters } = metricsOf(this.leader)
      const wanted = votersWanted(this.tabs.length, this.tabs.length, this.leader.page.settings.limits.voters, false)
      if (voters.length < wanted) return true
      return this.tabs.some((tab) => !voters.includes(tab.page.peerId) && this.linksOf(tab) > voters.length)
    }
    for (let waited = 0; waited < 60_000; waited += 400) {
      const [before, wasChanging] = [frames(), isChanging()]
      await this.story.pass(400)
      if (frames() === before && !wasChanging) return
    }
    throw new Error('the room does not become idle')
  }

  /** What all peers send during `work`, and the links that they open. */
  async costOf(work: () => Promise<unknown>): Promise<Cost> {
    const before = this.#counts()
    await work()
    return less(this.#counts(), before)
  }

  /** Runs `work`, and shows `see` each frame that a peer sends meanwhile, with its size in bytes. */
  async watchFrames<T>(see: (frame: Frame, bytes: number) => void, work: () => Promise<T>): Promise<T> {
    const { ether } = this.story.sim
    const { onframe } = ether
    ether.onframe = (bytes) => {
      onframe?.(bytes)
      const decoded = decodeFrame(bytes)
      if (decoded.ok) see(decoded.frame, bytes.length)
    }
    try {
      return await work()
    } finally {
      ether.onframe = onframe
    }
  }

  /** One more tab joins an awake room. The traffic that the room has anyway is taken off. */
  async join(): Promise<Cost> {
    const usual = await this.#usual()
    let ms = 0
    const cost = await this.costOf(async () => {
      ms = (await this.costOf(() => this.fill(this.tabs.length + 1))).ms
      await this.story.pass(joinWatched - ms)
    })
    return { ...less(cost, usual, cost.ms / usual.ms), ms }
  }

  /** The mean of some locks of the last tab: the time of `acquire`, and the traffic with the release. */
  async lock(count = 20): Promise<Cost> {
    const usual = await this.#usual()
    let ms = 0
    const cost = await this.costOf(async () => {
      for (let i = 0; i < count; i++) ms += await this.#lockOnce()
    })
    const extra = less(cost, usual, cost.ms / usual.ms)
    const [frames, bytes, leaderFrames] = [extra.frames / count, extra.bytes / count, extra.leaderFrames / count]
    return { ...extra, ms: ms / count, frames, bytes, leaderFrames }
  }

  /** In an idle room the last tab sets a variable, until each page shows it. */
  async spreadVariable(): Promise<Spread> {
    const value = ++this.#changes
    const variables = this.tabs.map(({ page }) => page.room.variable<number>('spread'))
    // A page follows a variable from its first use on.
    for (const variable of variables) variable.subscribe(() => {})
    await this.rest()
    const isBatch = (body: Uint8Array): boolean => decodeMessage(body)?.type === 'batch'
    return this.#spreadOf(isBatch, async () => {
      void variables.at(-1)?.set(value)
      // The page sends it in a microtask, which has to run before virtual time goes on.
      await settled()
      return this.story.until(() => variables.every(({ current }) => current === value), 5_000, 'the variable')
    })
  }

  /** The same for its presence. */
  async spreadPresence(): Promise<Spread> {
    const value = ++this.#changes
    const { peerId, room } = this.last.page
    const presences = this.tabs.map(({ page }) => page.room.presence)
    await this.rest()
    return this.#spreadOf(isOfPresence, () => {
      room.presence.declare(value)
      return this.story.until(() => presences.every(({ current }) => current.get(peerId) === value), 5_000, 'presence')
    })
  }

  async #spreadOf(carries: (body: Uint8Array) => boolean, work: () => Promise<void>): Promise<Spread> {
    const since = this.story.now
    let frames = 0
    await this.watchFrames(({ items }) => {
      if (items.some((item) => item.type === 'replica' && carries(item.body))) frames += 1
    }, work)
    return { ms: this.story.now - since, frames }
  }

  async #lockOnce(): Promise<number> {
    const { story } = this
    const since = story.now
    const lock = await story.acquire(this.last, 'doc')
    const ms = story.now - since
    await story.settle(lock.release())
    return ms
  }

  /** Wakes the room, and measures a round of its pings and heartbeats. */
  async #usual(): Promise<Cost> {
    await this.#lockOnce()
    await this.story.pass(200)
    return this.costOf(() => this.story.pass(1_000))
  }

  #counts(): Cost {
    const { now, sim } = this.story
    const all = this.tabs.filter(({ page }) => page.worker?.record).map(metricsOf)
    return {
      ms: now,
      frames: all.reduce((sum, { framesSent }) => sum + framesSent, 0),
      bytes: all.reduce((sum, { bytesSent }) => sum + bytesSent, 0),
      leaderFrames: sim.leader ? metricsOf(this.leader).framesSent : 0,
      linksOpened: sim.ether.opened,
    }
  }
}

function less(a: Cost, b: Cost, times = 1): Cost {
  return {
    ms: a.ms - b.ms * times,
    frames: a.frames - b.frames * times,
    bytes: a.bytes - b.bytes * times,
    leaderFrames: a.leaderFrames - b.leaderFrames * times,
    linksOpened: a.linksOpened - b.linksOpened * times,
  }
}
