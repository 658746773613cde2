/** Runs blocks of the documentation in simulated tabs. See README.md in this folder. */
import { createRequire } from 'node:module'
import { compileFunction } from 'node:vm'
import { transformSync } from 'esbuild'
import { expect, it, onTestFinished, vi } from 'vitest'
import * as app from '../../src/app/index.js'
import { checkOptions } from '../../src/app/options.js'
import { namesOf } from '../../src/app/people/people.js'
import { peerOf } from '../../src/client/entry-peer.js'
import { checkJoin, type Joining } from '../../src/client/options.js'
import * as forms from '../../src/forms/index.js'
import * as comity from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import type { Timer } from '../../src/shared/instant.js'
import { SimInternet } from '../../src/simulation/doubles/internet.js'
import { SimMailbox } from '../../src/simulation/doubles/mailbox.js'
import type { SimPage } from '../../src/simulation/page.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { withAddress } from '../../src/testing/address.js'
import { Story, type Watched } from '../scenario/story.js'
import { type Block, blockOf, blocksOf, type Pages } from './blocks.js'

export { blockOf } from './blocks.js'

/** The names that a block leaves to its reader. A name also replaces an import, a global or a function of one line. */
export type Given = Readonly<Record<string, unknown>>

/** The options of a room that has signaling and no mailbox. */
export const withoutMailbox = { defaults: '2027-02' } as const

/** The name of the room that the samples share. The story ignores the name that a sample passes to `openRoom`. */
export const guideRoom = 'stand-up'

/** The three options, with which `openRoom` joins. */
export const guideOptions = {
  secret: await comity.createSecret(guideRoom),
  signaling: '/signal',
  mailbox: mailbox('/signal'),
} as const

/** Gives the barriers and ballots of a room of `join` the defaults of `openRoom`. */
export function countPeople(room: comity.Room): void {
  peerOf(room).connection.countsUsers = true
}

type Join = (name: string, options: comity.JoinOptions) => comity.Room | Promise<comity.Room>

/**
 * Stands in for `openRoom` in a page without an address or a bar, and answers its question with `yourName`.
 * `test/package/first-samples.test.ts` runs the real one.
 */
function openRoomBy(join: Join, yourName: string) {
  return async (name: string, options: app.OpenRoomOptions = {}): Promise<comity.Room> => {
    const opening = checkOptions({ bar: true, ...options })
    // A story sets its own network.
    const { relayFirst, secret, ...joining } = opening.join as comity.JoinOptions
    const room = await join(secret ? name : guideRoom, { ...joining, secret: secret ?? guideOptions.secret })
    countPeople(room)
    if (opening.askName) void namesOf(room).get(room.user).set(yourName)
    return room
  }
}

/** From a page of a story to its server, ms: as the simulator's registrar has it. */
const serverLatency = 15

/** The places of the blocks that have run. */
const ran = new Set<string>()

/** An empty page for a block to draw on. jsdom loads only here, since that takes a second. */
export function blankPage(): Document {
  const { JSDOM } = createRequire(import.meta.url)('jsdom') as typeof import('jsdom')
  return new JSDOM().window.document
}

/**
 * Runs a block as the body of an async function, without a tab. Resolves with the expression
 * `result`, which is evaluated after the last line and sees the block's own names. Imports come
 * from `given`, or else from `comity`, `comity/app` and `comity/forms`. `openRoom` calls the given `join`, and names its person `yourName`.
 */
export function evaluate<T = unknown>(block: Block, given: Given, result = 'undefined'): Promise<T> {
  const names: Record<string, unknown> = { ...given }
  names['openRoom'] ??= openRoomBy((given['join'] ?? comity.join) as Join, String(given['yourName'] ?? 'Ann'))
  if (block.text.includes('document.body')) names['document'] ??= blankPage()
  const text = block.text.replace(/^const (\w+) = (async )?\(.*\) => .*[^{(\n]$/gm, (line, name) =>
    name in given ? '' : line,
  )
  const body = text
    .replace(/^export /gm, '')
    .replace(/^import (type )?\{([^}]*)\} from '.*$/gm, (_line, isType, list: string) => {
      for (const name of list.split(',').map((item) => item.trim())) {
        if (isType || !name || name.startsWith('type ')) continue
        names[name] ??= (comity as Given)[name] ?? (app as Given)[name] ?? (forms as Given)[name]
        if (names[name] === undefined) throw new Error(`${block.at} imports ${name}, which the test does not give`)
      }
      return ''
    })
  const source = `async function recipe() {\n${body}\nreturn (${result})\n}`
  const { code } = transformSync(source, { loader: block.extension, target: 'es2022', sourcefile: block.at })
  ran.add(block.at)
  const run = compileFunction(`'use strict'\n${code}\nreturn recipe()`, Object.keys(names), { filename: block.at })
  return run(...Object.values(names))
}

/** A story whose tabs run blocks of the documentation, in a private room with a server for signaling and the mailbox. */
export class RecipeStory extends Story {
  /** The arguments of each call that a block has made to `console`. */
  readonly logged: unknown[][] = []
  /** The options with which the pages of each new browser join. A block that calls `join` has to pass the same. */
  joinOptions: comity.JoinOptions = guideOptions
  readonly #internet: SimInternet
  /** The ids of the browsers that `cutOff` has left without a line. */
  readonly #silent = new Set<string>()

  constructor(seed: string, options: Partial<SimulationOptions> = {}) {
    super(seed, { registrar: true, linkKey: new Uint8Array(32).fill(1), ...options })
    const { world, ether } = this.sim
    const internet = Object.assign(new SimInternet(world, serverLatency), { isRealistic: true })
    this.#internet = internet
    Object.assign(this.sim, { internet, mailbox: new SimMailbox(world, () => serverLatency, internet) })
    ether.signaling = (a, b) => internet.serves(a.browser) && internet.serves(b.browser)
    const openTab = this.sim.openTab.bind(this.sim)
    this.sim.openTab = (browser) =>
      openTab(Object.assign(browser, { joinOptions: withAddress<comity.JoinOptions>(browser.joinOptions) }))
    const createBrowser = this.sim.createBrowser.bind(this.sim)
    this.sim.createBrowser = (clock) => Object.assign(createBrowser(clock), { joinOptions: this.joinOptions })
    const convict = world.convict.bind(world)
    // That check assumes users that never write one value twice, which recipes do.
    world.convict = (rule, sentence) => {
      if (rule !== 'at-most-once' || !/ wrote .* a second time$/.test(sentence)) convict(rule, sentence)
    }
  }

  /** Starts a block in the tab's present page. It goes on while the story passes time. */
  start<T = unknown>(tab: SimTab, block: Block, given: Given = {}, result?: string): Watched<T> {
    return this.watch(evaluate<T>(block, { ...this.#globalsOf(tab.page), ...given }, result))
  }

  /** Runs a block to its end, for a virtual minute at most. Rejects with what the block throws. */
  run<T = unknown>(tab: SimTab, block: Block, given: Given = {}, result?: string): Promise<T> {
    return this.end(this.start<T>(tab, block, given, result))
  }

  /** Waits for the end of a block that was started. Rejects with what the block throws. */
  async end<T>(started: Watched<T>, within = 60_000): Promise<T> {
    await this.until(() => started.at !== null, within, 'the end of the block')
    if (started.error !== undefined) throw started.error
    return started.value as T
  }

  /** Reloads the tabs together, and waits until they are ready. Their blocks do not start again. */
  async reload(...tabs: readonly SimTab[]): Promise<void> {
    for (const tab of tabs) tab.reload()
    await this.until(() => tabs.every(({ page }) => page.room.status === 'ready'), 30_000, 'the reloaded pages')
  }

  /** Calls `room.leave()` in the tab. Its page and its blocks go on running. */
  leave(tab: SimTab): Promise<void> {
    return this.settle(tab.page.room.leave())
  }

  /** Holds back all frames between `tab` and the others, which all still reach the server. */
  cutLinks(tab: SimTab, others: readonly SimTab[]): void {
    super.cutOff(tab, others)
  }

  /** The same, and the tab's browser loses its packets to the server too, unless one of the others is in it. */
  override cutOff(tab: SimTab, others: readonly SimTab[]): void {
    this.cutLinks(tab, others)
    if (others.some(({ browser }) => browser === tab.browser)) return
    this.#silent.add(tab.browser.id)
    this.#internet.setLine(tab.browser.id, 'silent')
  }

  /** Gives the browsers that were cut off the server back, and not yet their links. */
  healServer(): void {
    for (const id of this.#silent) this.#internet.setLine(id, 'up')
    this.#silent.clear()
  }

  override heal(): void {
    this.healServer()
    super.heal()
  }

  #globalsOf({ room, thread, peer }: SimPage): Given {
    const log = (...parts: unknown[]) => void this.logged.push(parts)
    const timeout = (ms: number) => {
      const controller = new AbortController()
      thread.clock.after(ms, () => controller.abort(new DOMException('signal timed out', 'TimeoutError')))
      return controller.signal
    }
    return {
      room,
      locks: room.locks,
      store: room.store,
      join: async (name: unknown, options: comity.JoinOptions = {}) => {
        const joining = checkJoin(name, withAddress(options))
        expect(behaviourOf(peer.joining), 'the tab has to join with the options of the block').toEqual(
          behaviourOf(joining),
        )
        if (joining.until === 'ready') await room.ready
        return room
      },
      console: { log, info: log, warn: log, error: log },
      setTimeout: (run: () => void, ms = 0) => thread.clock.after(ms, run),
      clearTimeout: (timer?: Timer) => timer?.cancel(),
      AbortSignal: { timeout, any: (signals: AbortSignal[]) => AbortSignal.any(signals) },
    }
  }
}

/** The options without those that the story sets: the room's name, the network, the timing and the user. */
function behaviourOf({ room, keys, urls, transports, settings, linger, user, ...others }: Joining): object {
  return { ...others, mailbox: others.mailbox?.url }
}

/** A story with three ready tabs of one browser, which have joined with these options. */
export async function threeTabs(
  seed: string,
  joinOptions: comity.JoinOptions = guideOptions,
): Promise<{ story: RecipeStory; a: SimTab; b: SimTab; c: SimTab }> {
  const story = Object.assign(new RecipeStory(seed), { joinOptions })
  const [a, b, c] = (await story.open(3)) as [SimTab, SimTab, SimTab]
  return { story, a, b, c }
}

/** What `failing` throws. */
export const failure = new Error('the callback failed')

/** A callback that throws `failure` at its first `times` calls, and calls `work` after that. */
export function failing<A extends unknown[], R>(
  times = Number.POSITIVE_INFINITY,
  work?: (...parts: A) => R,
): (...parts: A) => R | undefined {
  let calls = 0
  return (...parts) => {
    if (calls++ < times) throw failure
    return work?.(...parts)
  }
}

/** Collects the errors that pages report as uncaught, until the end of the test. */
export function uncaughtErrors(): unknown[] {
  const errors: unknown[] = []
  vi.stubGlobal('reportError', (error: unknown) => errors.push(error))
  onTestFinished(() => void vi.unstubAllGlobals())
  return errors
}

/** Collects what is written to `console.error`, until the end of the test. */
export function loggedErrors(): unknown[] {
  const errors: unknown[] = []
  const spy = vi.spyOn(console, 'error').mockImplementation((error) => errors.push(error))
  onTestFinished(() => spy.mockRestore())
  return errors
}

/**
 * The last test of a file: fails if the tests before it have not run each block of the page.
 * `exceptions` has a quote of each block that cannot run, with the reason.
 */
export function itRunsEveryBlock(page: Pages, exceptions: Readonly<Record<string, string>> = {}): void {
  // The test files of one worker share this module. This runs before the file's first test.
  ran.clear()
  it(`runs every block of ${page}`, () => {
    const excused = Object.keys(exceptions).map((quote) => blockOf(page, quote).at)
    const notRun = blocksOf(page).flatMap(({ at }) => (ran.has(at) ? [] : [at]))
    expect(notRun.sort(), 'blocks that no test has run').toEqual(excused.sort())
  })
}
