/** One visit of `first-visit.ts`: the inviter's room, and what the invited person sees when. */
import type { Browser, BrowserContext, Page } from '@playwright/test'
import { enterAs, statusOf } from '../test/package/bar.js'
import { paragraphs } from './apps/return-page.js'
import { rerouteWebRtc } from './rtc-line.js'
import { type LineOptions, SlowLine } from './slow-line.js'
import { VirtualTime } from './virtual-time.js'
import { within } from './waiting.js'

/** The longest wait for a visit, real ms. Virtual time stands still for most of it on a busy machine. */
const patience = 120_000
const text = 'Ship it on Friday'
const loopback = { bitsPerSecond: 1e9, roundTrip: 0 }

export interface Story {
  /** The name of a file in `apps`, or `starter`. `file` and `hosted-file` are `first-sample` without a bundler. */
  readonly app: string
  /** The room's other content. */
  readonly bytes: number
  /** If true, her inviter stays. */
  readonly hasFriend?: boolean
  /** What her browser has opened before. In the same room the text has changed since. */
  readonly knows?: 'app' | 'room'
  /** The line's connections end at this interval, ms. */
  readonly breaksEvery?: number
}

/** `question`: the bar offers "I am Ann". */
export type Goal = 'question' | 'text' | 'lock'

/** For each goal, the ms since the navigation, and the bytes that the line has brought by then. */
export type Arrival = Partial<Record<Goal, { readonly ms: number; readonly bytes: number }>>

/** `slowdown`: how many times slower the page's thread runs. Without it the time is virtual. */
export type Phone = LineOptions & { readonly slowdown?: number }

const asksName = ({ app }: Story): boolean => ['starter', 'first-sample', 'file', 'hosted-file'].includes(app)

/** Makes a room at the app of that address, and visits it. */
export async function arrive(browser: Browser, url: string, story: Story, phone: Phone): Promise<Arrival> {
  const speed = { ...loopback, hasHandshake: true }
  const line = new SlowLine(speed)
  const [inviter, visitor] = await Promise.all([browser.newContext({ serviceWorkers: 'block' }), browser.newContext()])
  try {
    await Promise.all([rerouteWebRtc(inviter), rerouteWebRtc(visitor, line)])
    // Her storage belongs to the line's port, so all her visits use one line.
    const far = await line.to(url)
    const page = await found(inviter, url, story)
    const link = far + new URL(page.url()).hash
    if (story.knows)
      await leave(await whenSaved(await open(visitor, story.knows === 'app' ? `${far}#new` : link), story))
    await write(page, story)
    if (!story.hasFriend) await leave(page)
    line.hangUp()
    Object.assign(speed, phone)
    return await within(patience, 'the visit', visit(await visitor.newPage(), link, line, story, phone))
  } finally {
    if (line.time instanceof VirtualTime) line.time.stop()
    await Promise.all([inviter.close(), visitor.close()])
    line.close()
  }
}

async function open(context: BrowserContext, url: string): Promise<Page> {
  const page = await context.newPage()
  page.setDefaultTimeout(patience)
  await page.goto(url)
  return page
}

async function found(context: BrowserContext, url: string, story: Story): Promise<Page> {
  const page = await open(context, `${url}#new`)
  if (asksName(story)) await enterAs(page, 'Ann')
  await whenSaved(page, story)
  await page.evaluate(async (texts) => void (await globalThis.firstPage?.fill(texts)), paragraphs(story.bytes))
  return whenSaved(page, story)
}

async function write(page: Page, story: Story): Promise<void> {
  const field = page.getByLabel('Note', { exact: true })
  // The status says that all is saved until the page has taken the edit.
  const sent = !story.app.includes('hocuspocus') && page.waitForResponse(/comity-mailbox/)
  await Promise.all([sent, field.fill(text).then(() => field.blur())])
  await whenSaved(page, story)
}

async function whenSaved(page: Page, { app }: Story): Promise<Page> {
  if (app === 'starter') await statusOf(page).getByText('Saved', { exact: true }).waitFor()
  else await page.waitForFunction(() => globalThis.firstPage?.isSaved(), null, { polling: 50 })
  return page
}

/** With `pagehide`, as when a person closes the tab. */
async function leave(page: Page): Promise<void> {
  await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])
}

async function visit(page: Page, link: string, line: SlowLine, story: Story, { slowdown }: Phone): Promise<Arrival> {
  const goals: Goal[] = story.app === 'first-store' ? ['text', 'lock'] : ['text']
  await page.addInitScript(watch, text)
  if (slowdown)
    await (await page.context().newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate: slowdown })
  else line.time = new VirtualTime()
  const [{ time }, before] = [line, line.received]
  const began = line.nextDial()
  const arrival: Arrival = {}
  let isOver = false
  const arrived = new Promise<void>((resolve, reject) => {
    page.on('pageerror', reject)
    page.on('console', async (message) => {
      const [, goal] = /^reached (\w+)$/.exec(message.text()) ?? []
      const [now, bytes] = [time.now(), line.received - before]
      if (goal) arrival[goal as Goal] ??= { ms: now - (await began), bytes }
      if (goals.every((one) => arrival[one])) resolve()
    })
  })
  const breakLine = async (every: number): Promise<void> => {
    for (let at = (await began) + every; await time.reach(at).then(() => !isOver); at += every) line.hangUp()
  }
  if (story.breaksEvery) void breakLine(story.breaksEvery)
  await Promise.all([arrived, page.goto(link, { waitUntil: 'commit', timeout: patience })]).finally(
    () => (isOver = true),
  )
  return arrival
}

/** Runs in the visitor's page. It logs each goal, and answers the question for a name at once. It has no timer, which would hold virtual time up. */
function watch(text: string): void {
  const reached = new Set<string>()
  const reach = (goal: Goal): unknown => !reached.has(goal) && reached.add(goal) && console.log(`reached ${goal}`)
  const observer = new MutationObserver(() => {
    if (document.body?.textContent?.includes(text)) reach('text')
    const bar = document.querySelector('[data-comity-bar]')?.shadowRoot
    const name = bar?.querySelector<HTMLInputElement>('[autocomplete=nickname]')
    if (!name || !bar?.textContent?.includes('I am Ann') || reached.has('question')) return
    reach('question')
    Object.assign(name, { value: 'Ben' }).form?.requestSubmit()
  })
  const all = { childList: true, subtree: true, characterData: true }
  observer.observe(document, all)
  const { attachShadow } = Element.prototype
  Element.prototype.attachShadow = function (options) {
    const root = attachShadow.call(this, options)
    observer.observe(root, all)
    return root
  }
  const value = Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, 'value') as PropertyDescriptor
  Object.defineProperty(HTMLInputElement.prototype, 'value', {
    ...value,
    set(shown: string) {
      value.set?.call(this, shown)
      if (shown === text) reach('text')
    },
  })
}
