/** Tabs in real browsers for the tests: one context with no server, or one context per tab through the signaling server. */

import { basename } from 'node:path'
import { type Browser, type BrowserContext, test as base, expect, type Page } from '@playwright/test'
import { freePort } from '../../scripts/port.js'
import type { JoinOptions, LockOptions } from '../../src/index.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import { beginDiaries, describeDiaries, followContext, followPage } from './diaries.js'
import type { Outcome } from './pages/room.js'

export { expect } from '@playwright/test'

/** What of the options a test can send to its page. */
export type PageJoinOptions = Pick<
  JoinOptions<string>,
  | 'signaling'
  | 'links'
  | 'user'
  | 'channels'
  | 'linger'
  | 'until'
  | 'role'
  | 'state'
  | 'storage'
  | 'timing'
  | 'partition'
  | 'continueAfter'
  | 'create'
  | 'serverRelay'
  | 'relayFirst'
  | 'iceServers'
  | 'secret'
  | 'defaults'
>
export type PageLockOptions = Omit<LockOptions, 'signal' | 'attributes'> & { attributes?: string }

/** How the tabs of a test meet. */
export type Meeting = 'one browser' | 'three browsers' | 'three browsers, relayed'
export const meetings: readonly Meeting[] = ['one browser', 'three browsers', 'three browsers, relayed']

/**
 * For a test whose promise another test shows as well, in the setting in which it breaks first. Such a test runs only in
 * `npm run test:all`. Two uses: `test(title, onlyInAll, ...)`, and `test(title, unless(isHardest), ...)` in a loop over settings.
 */
export const onlyInAll = { tag: '@only-in-all' } as const
export const unless = (isAlwaysRun: boolean): { tag?: '@only-in-all' } => (isAlwaysRun ? {} : onlyInAll)

export class Tab {
  readonly page: Page
  peerId = ''
  /** Whether its test has closed or crashed it. */
  isGone = false

  constructor(page: Page) {
    this.page = page
    followPage(page)
  }

  async join(room: string, options: PageJoinOptions = {}): Promise<string> {
    const outcome = await this.page.evaluate(({ room, options }) => window.kit.join(room, options), { room, options })
    if (!outcome.ok) throw new Error(`join: ${outcome.name}: ${outcome.message}`)
    this.peerId = String(outcome.value)
    return this.peerId
  }

  acquire(name: string, options: PageLockOptions = {}, key = name): Promise<Outcome> {
    return this.page.evaluate(({ name, options, key }) => window.kit.acquire(name, options, key), {
      name,
      options,
      key,
    })
  }

  release(key: string): Promise<void> {
    return this.page.evaluate((key) => window.kit.lock(key).release(), key)
  }

  lockState(key: string): Promise<string> {
    return this.page.evaluate((key) => window.kit.lock(key).state, key)
  }

  leader(): Promise<string | null> {
    return this.page.evaluate(() => window.kit.room.leader)
  }

  /** The page loads again and joins again. */
  async reload(room: string, options: PageJoinOptions = {}): Promise<string> {
    await this.page.reload()
    return this.join(room, options)
  }

  /** Class, code and reason of what the room has failed of. */
  async failure(): Promise<{ name: string; code: string; reason: unknown } | null> {
    return this.page.evaluate(() => {
      const { error } = window.kit.room
      return error && { name: error.name, code: error.code, reason: 'reason' in error ? error.reason : null }
    })
  }

  status(): Promise<string> {
    return this.page.evaluate(() => window.kit.room.status)
  }

  metrics() {
    return this.page.evaluate(() => window.kit.room.metrics())
  }

  set(key: string, value: string): Promise<Outcome> {
    return this.page.evaluate(({ key, value }) => window.kit.outcome(() => window.kit.room.store.set(key, value)), {
      key,
      value,
    })
  }

  async get(key: string): Promise<unknown> {
    return this.page.evaluate(async (key) => (await window.kit.room.store.get(key))?.value, key)
  }

  /** Ends all that the page holds and waits for. Its peer stays. */
  joinAgain(): Promise<void> {
    return this.page.evaluate(() => window.kit.joinAgain())
  }

  /** As a person closes it: `pagehide` and all. */
  async close(): Promise<void> {
    this.isGone = true
    await this.page.close({ runBeforeUnload: true })
    if (!this.page.isClosed()) await this.page.waitForEvent('close')
  }

  /** The renderer dies without a word. */
  async crash(): Promise<void> {
    this.isGone = true
    const crashed = this.page.waitForEvent('crash')
    const session = await this.page.context().newCDPSession(this.page)
    // It never answers.
    session.send('Page.crash').catch(() => {})
    await crashed
  }
}

/** Resolves once the condition holds. */
export async function until(what: string, condition: () => Promise<boolean>, timeout = 20_000): Promise<void> {
  await expect.poll(condition, { message: what, timeout, intervals: [20, 20, 50, 50, 100] }).toBe(true)
}

export class Meadow {
  readonly meeting: Meeting
  readonly room: string
  signaling: SignalingServer | null = null
  readonly #newContext: () => Promise<BrowserContext>
  readonly #more: PageJoinOptions
  #context: BrowserContext | null = null
  readonly tabs: Tab[] = []

  constructor(meeting: Meeting, room: string, newContext: () => Promise<BrowserContext>, more: PageJoinOptions = {}) {
    this.meeting = meeting
    this.room = room
    this.#newContext = newContext
    this.#more = more
  }

  get options(): PageJoinOptions {
    return {
      ...this.#more,
      ...(this.signaling && { signaling: this.signaling.url }),
      ...(this.meeting === 'three browsers, relayed' && { channels: 'page' as const }),
    }
  }

  /** `prepare`: what is to be done in its page before it joins. */
  async open(prepare: (tab: Tab) => Promise<void> = async () => {}): Promise<Tab> {
    const context = this.meeting === 'one browser' && this.#context ? this.#context : await this.#newContext()
    this.#context = context
    const tab = await openTab(context)
    await prepare(tab)
    await tab.join(this.room, this.options)
    this.tabs.push(tab)
    return tab
  }

  /** At least that many tabs, and as many votes as are wanted of them (M4). Those that are there stay, and hold nothing. */
  async openAll(count: number): Promise<Tab[]> {
    const tabs = this.tabs.filter(({ isGone }) => !isGone)
    for (const tab of tabs) await tab.joinAgain()
    while (tabs.length < count) tabs.push(await this.open())
    const isPair = tabs.length === 2 && this.meeting !== 'one browser'
    const wanted = tabs.length % 2 === 1 || isPair ? tabs.length : tabs.length - 1
    for (const tab of tabs)
      await until(`${wanted} voters, all of them there`, async () => {
        const { voters } = await tab.metrics()
        return voters.length === wanted && voters.every((voter) => tabs.some(({ peerId }) => peerId === voter))
      })
    return tabs
  }

  /** The tab that leads, and the others. */
  async split<T extends Pick<Tab, 'peerId' | 'leader'>>(tabs: readonly T[]): Promise<{ leader: T; others: T[] }> {
    let leader: T | undefined
    await until('one leader that all know', async () => {
      const known = new Set(await Promise.all(tabs.map((tab) => tab.leader())))
      leader = tabs.find(({ peerId }) => known.size === 1 && known.has(peerId))
      return leader !== undefined
    })
    if (!leader) throw new Error('no leader')
    return { leader, others: tabs.filter((tab) => tab !== leader) }
  }
}

export async function openTab(context: BrowserContext): Promise<Tab> {
  const page = await context.newPage()
  await page.goto('/test/browser/pages/room.html')
  return new Tab(page)
}

type Meet = (meeting: Meeting, options?: PageJoinOptions) => Promise<Meadow>

interface Fixtures {
  /** Makes the place where the tabs of a test meet. */
  meet: Meet
  /**
   * The same place for all tests of a file that ask for that meeting and these options, which saves them the start of their tabs:
   * `openAll` opens those that are missing. A test uses lock names and keys of its own.
   */
  share: Meet
  /** A page without a room, which all tests of a file share: each joins rooms of its own. */
  sharedPage: Page
}

/** What tests have opened, until it is closed. */
class Places {
  readonly #contexts: BrowserContext[] = []
  readonly #servers: SignalingServer[] = []

  async newContext(browser: Browser, baseURL: string | undefined): Promise<BrowserContext> {
    const context = await browser.newContext(baseURL === undefined ? {} : { baseURL })
    this.#contexts.push(context)
    return context
  }

  async make(browser: Browser, baseURL: string | undefined, room: string, ...how: Parameters<Meet>): Promise<Meadow> {
    const [meeting, options] = how
    const meadow = new Meadow(meeting, room, () => this.newContext(browser, baseURL), options)
    if (meeting !== 'one browser') {
      meadow.signaling = await createSignalingServer({ port: await freePort(), host: '127.0.0.1', settleMs: 0 })
      this.#servers.push(meadow.signaling)
    }
    return meadow
  }

  async close(): Promise<void> {
    for (const context of this.#contexts.splice(0)) await context.close()
    for (const server of this.#servers.splice(0)) await server.close()
  }
}

/** What the tests of one file share. Playwright starts a new process after a test that failed, and with it new places. */
const shared = {
  file: '',
  places: new Places(),
  meadows: new Map<string, Promise<Meadow>>(),
  page: null as Page | null,
}

export const test = base.extend<Fixtures & { endOtherFiles: undefined; printDiaries: undefined }>({
  context: async ({ context }, use) => {
    followContext(context)
    await use(context)
  },
  printDiaries: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
    async ({}, use, info) => {
      const hasFailed = (): boolean => info.status === 'failed' || info.status === 'timedOut'
      beginDiaries(hasFailed)
      await use(undefined)
      // As an error of the test, which the reporter prints in full beside the failure.
      const diaries = hasFailed() && info.expectedStatus === 'passed' ? describeDiaries() : ''
      if (diaries !== '') info.errors.push({ message: `The pages when the test failed:\n\n${diaries}` })
    },
    { auto: true },
  ],
  meet: async ({ browser, baseURL }, use, info) => {
    const places = new Places()
    await use((...how) => places.make(browser, baseURL, `test ${info.testId}`, ...how))
    await places.close()
  },
  share: async ({ browser, baseURL }, use, info) => {
    await use((...how) => {
      const key = JSON.stringify(how)
      const room = `${basename(info.file)} ${shared.meadows.size}`
      const meadow = shared.meadows.get(key) ?? shared.places.make(browser, baseURL, room, ...how)
      shared.meadows.set(key, meadow)
      return meadow
    })
  },
  sharedPage: async ({ browser, baseURL }, use) => {
    shared.page ??= (await openTab(await shared.places.newContext(browser, baseURL))).page
    await use(shared.page)
  },
  endOtherFiles: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
    async ({}, use, info) => {
      if (shared.file !== info.file) {
        await shared.places.close()
        shared.meadows.clear()
        shared.page = null
        shared.file = info.file
      }
      await use(undefined)
    },
    { auto: true },
  ],
})
