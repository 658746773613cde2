/** Runs the browsers, their tabs and the signaling server, and causes the faults. */

import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { CDPSession, Page } from '@playwright/test'
import { reasonOf, within } from '../../bench/waiting.js'
import { freePort } from '../../scripts/port.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import type { Told } from '../browser/pages/users.js'
import { Chromium } from './chromium.js'
import type { PageOptions } from './page/protocol.js'
import type { Step } from './script.js'

export interface StageOptions {
  readonly executablePath: string
  /** Where profiles are kept. */
  readonly folder: string
  readonly site: string
  readonly browsers: number
  readonly tabs: number
  readonly pageOptions: Omit<PageOptions, 'tab' | 'signaling'>
  readonly log: (line: string) => void
  readonly hear: (told: Told) => void
}

/** A browser's profile, with the process that has it open while there is one. */
interface Profile {
  readonly name: string
  chromium: Chromium | null
  /** Aborts when the process is killed, which ends the faults of its tabs. */
  life: AbortController
  isBusy: boolean
}

/** A tab, and each tab that is opened to replace it. */
export interface TabSlot {
  readonly name: string
  readonly profile: Profile
  page: Page | null
  session: CDPSession | null
  task: Promise<void> | null
}

const answerWithin = 30_000
/**
 * Chromium 156 applies network conditions to a WebRTC socket only if some were set when it opened,
 * and only while there is a latency. So every tab has at least 1 ms. `offline` affects only
 * requests and WebSockets.
 */
const calm = { offline: false, latency: 1 }
const conditions = {
  lossy: { offline: false, latency: 80, packetLoss: 25, packetQueueLength: 50, packetReordering: true },
  offline: { offline: true, latency: 1, packetLoss: 100 },
}

export class Stage {
  readonly #options: StageOptions
  readonly #profiles: readonly Profile[]
  readonly slots: readonly TabSlot[]
  #server: SignalingServer | null = null
  #serverTask: Promise<void> | null = null
  #port = 0
  readonly #tasks = new Set<Promise<void>>()
  /**
   * The number of faults that could not be caused. They are failures of this program, not of the
   * library.
   */
  troubles = 0

  constructor(options: StageOptions) {
    this.#options = options
    const { browsers, tabs } = options
    this.#profiles = Array.from({ length: browsers }, (_, i) => ({
      name: String.fromCharCode(97 + i),
      chromium: null,
      life: new AbortController(),
      isBusy: false,
    }))
    this.slots = Array.from({ length: tabs }, (_, i) => {
      const profile = this.#profiles[i % browsers]
      if (!profile) throw new RangeError('no browser')
      const name = `${profile.name}${Math.floor(i / browsers) + 1}`
      return { name, profile, page: null, session: null, task: null }
    })
  }

  /** A tab of each browser. */
  get firstOfEach(): readonly TabSlot[] {
    return this.#profiles.flatMap((profile) => this.slots.find((slot) => slot.profile === profile) ?? [])
  }

  async open(): Promise<void> {
    await this.#startServer()
    for (const profile of this.#profiles) await this.#startBrowser(profile)
  }

  async close(): Promise<void> {
    for (const profile of this.#profiles) {
      profile.life.abort()
      await profile.chromium?.kill()
    }
    await this.settled()
    await this.#server?.close()
  }

  /** Begins a step, unless its target is busy with another; says whether it did. */
  begin(step: Step): boolean {
    const { kind, target } = step
    if (kind === 'server') {
      if (this.#serverTask) return false
      this.#serverTask = this.#keep(this.#restartServer(step.ms)).finally(() => {
        this.#serverTask = null
      })
      return true
    }
    if (kind === 'kill') {
      const profile = this.#profiles[target]
      if (!profile || profile.isBusy) return false
      void this.#keep(this.#restartBrowser(profile, step.ms))
      return true
    }
    const slot = this.slots[target]
    if (!slot || slot.task || slot.profile.isBusy) return false
    slot.task = this.#keep(this.#act(slot, step)).finally(() => {
      slot.task = null
    })
    return true
  }

  /** Resolves when every step that was begun has been undone. */
  async settled(): Promise<void> {
    while (this.#tasks.size > 0) await Promise.allSettled(this.#tasks)
  }

  #keep(task: Promise<void>): Promise<void> {
    const kept = task.finally(() => this.#tasks.delete(kept))
    this.#tasks.add(kept)
    return kept
  }

  async #act(slot: TabSlot, step: Step): Promise<void> {
    const { signal } = slot.profile.life
    try {
      await within(step.ms + answerWithin, `${step.kind} of ${slot.name}`, this.#arrange(slot, step, signal))
    } catch (error) {
      if (signal.aborted) return
      this.troubles += 1
      this.#options.log(`TROUBLE ${step.kind} of ${slot.name}: ${reasonOf(error)}`)
      await within(answerWithin, 'closing', slot.page?.close() ?? Promise.resolve()).catch(() => {})
      if (!signal.aborted) await this.#openTab(slot)
    }
  }

  async #arrange(slot: TabSlot, { kind, ms }: Step, signal: AbortSignal): Promise<void> {
    const { page, session } = slot
    if (!page || !session) throw new Error('there is no tab')
    const pass = () => setTimeout(ms, undefined, { signal })
    if (kind === 'close' || kind === 'crash') {
      await (kind === 'close' ? closeWithUnload(page) : crash(page, session))
      await pass()
      await this.#openTab(slot)
    } else if (kind === 'reload') {
      await page.reload()
    } else if (kind === 'away') {
      await page.goto(`${this.#options.site}elsewhere`)
      await pass()
      // `goBack()` would wait for a load event, which a page from the cache does not fire.
      await page.evaluate(() => window.setTimeout(() => history.back()))
      await page.waitForFunction(() => 'chaos' in window)
    } else if (kind === 'freeze') {
      await session.send('Page.setWebLifecycleState', { state: 'frozen' })
      await pass()
      await session.send('Page.setWebLifecycleState', { state: 'active' })
    } else if (kind === 'block') {
      await page.evaluate((ms) => window.chaos?.block(ms), ms)
    } else if (kind === 'show') {
      await page.bringToFront()
    } else if (kind === 'offline' || kind === 'lossy') {
      await emulate(session, conditions[kind])
      await pass()
      await emulate(session, calm)
    }
  }

  async #openTab(slot: TabSlot): Promise<void> {
    const { context } = slot.profile.chromium ?? {}
    if (!context) throw new Error('there is no browser')
    const page = await context.newPage()
    const pageOptions: PageOptions = {
      ...this.#options.pageOptions,
      tab: slot.name,
      signaling: `ws://127.0.0.1:${this.#port}`,
    }
    slot.page = page
    slot.session = await context.newCDPSession(page)
    await slot.session.send('Network.enable')
    await emulate(slot.session, calm)
    await page.goto(`${this.#options.site}#${encodeURIComponent(JSON.stringify(pageOptions))}`)
  }

  async #startBrowser(profile: Profile): Promise<void> {
    const { executablePath, folder, hear, log } = this.#options
    profile.life = new AbortController()
    profile.chromium = await Chromium.start(executablePath, join(folder, profile.name))
    const { context } = profile.chromium
    await context.exposeBinding('tell', (_, told: Told) => hear(told))
    await context.exposeBinding('note', (_, life: string, what: string) => log(`${life} ${what}`))
    await context.exposeBinding('rest', (_, ms: number) => setTimeout(ms))
    for (const slot of this.slots) if (slot.profile === profile) await this.#openTab(slot)
  }

  async #restartBrowser(profile: Profile, ms: number): Promise<void> {
    profile.isBusy = true
    profile.life.abort()
    await profile.chromium?.kill()
    profile.chromium = null
    const slots = this.slots.filter((slot) => slot.profile === profile)
    await Promise.allSettled(slots.map(({ task }) => task))
    await setTimeout(ms)
    await this.#startBrowser(profile)
    profile.isBusy = false
  }

  async #startServer(): Promise<void> {
    // After a restart the server waits for the members, so that no new browser founds a second
    // room.
    const isFirst = this.#port === 0
    this.#port ||= await freePort()
    this.#server = await createSignalingServer({
      port: this.#port,
      host: '127.0.0.1',
      ...(isFirst && { settleMs: 0 }),
    })
  }

  async #restartServer(ms: number): Promise<void> {
    await this.#server?.close()
    this.#server = null
    await setTimeout(ms)
    await this.#startServer()
  }
}

async function closeWithUnload(page: Page): Promise<void> {
  const closed = page.waitForEvent('close')
  await page.close({ runBeforeUnload: true })
  await closed
}

async function crash(page: Page, session: CDPSession): Promise<void> {
  const crashed = page.waitForEvent('crash')
  // The crashed renderer never answers this command.
  session.send('Page.crash').catch(() => {})
  await crashed
  await page.close()
}

async function emulate(session: CDPSession, condition: { offline: boolean; latency: number }): Promise<void> {
  await session.send('Network.emulateNetworkConditions', { downloadThroughput: -1, uploadThroughput: -1, ...condition })
}
