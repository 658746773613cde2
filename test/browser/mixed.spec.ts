import { findFirefox } from '../../scripts/firefox.js'
import { FirefoxTab, launchFirefox } from './firefox.js'
import { test as base, expect, type Meadow, onlyInAll, until } from './kit.js'
import type { MixedTab } from './kit-tab.js'
import { asItShouldBe, leaveAndCrash } from './neighbours.js'
import { outliveOutage } from './outage.js'

const firefox = findFirefox()

/** It takes longer to start than a test in it. */
let launched: ReturnType<typeof launchFirefox> | null = null

interface Fixtures {
  /** Opens a tab of Firefox, in a process and profile of this file. */
  openFirefox: (meadow: Meadow) => Promise<FirefoxTab>
}

const test = base.extend<Fixtures>({
  openFirefox: async ({ baseURL }, use) => {
    launched ??= launchFirefox(firefox?.path ?? '')
    const browser = await launched
    const tabs: FirefoxTab[] = []
    await use(async (meadow) => {
      const tab = await FirefoxTab.open(browser, `${baseURL}/test/browser/pages/room.html`)
      tabs.push(tab)
      await tab.join(meadow.room, meadow.options)
      return tab
    })
    for (const tab of tabs) await tab.close()
  },
})

test.afterAll(async () => (await launched)?.close())

test.skip(firefox === null, 'NO FIREFOX on this machine: apt-get install firefox-esr, or set FIREFOX_PATH')

const voters = async (tab: MixedTab) => (await tab.metrics()).voters.length

async function readyAll(tabs: readonly MixedTab[], count: number): Promise<void> {
  for (const tab of tabs) {
    await until('ready', async () => (await tab.status()) === 'ready')
    await until(`${count} voters`, async () => (await voters(tab)) === count)
  }
}

/** From each to the next, all the way around. */
async function handAround(tabs: readonly MixedTab[]): Promise<void> {
  const [first] = tabs
  const tokens: number[] = []
  expect((await first?.acquire('paragraph'))?.ok).toBe(true)
  for (const [i, tab] of tabs.entries()) {
    const next = tabs[(i + 1) % tabs.length]
    const granted = next?.acquire('paragraph', { timeout: 10_000 }, `turn ${i}`)
    await tab.release(i === 0 ? 'paragraph' : `turn ${i - 1}`)
    const outcome = await granted
    expect(outcome?.ok).toBe(true)
    if (outcome?.ok) tokens.push(Number(outcome.value))
  }
  await first?.release(`turn ${tabs.length - 1}`)
  expect(tokens).toEqual([...tokens].sort((a, b) => a - b))
}

test('two Chromiums and a Firefox: a lock goes around, text is read by all, and the Firefox tab is closed', async ({
  meet,
  openFirefox,
}) => {
  const meadow = await meet('three browsers')
  const chromium = await meadow.open()
  const fox = await openFirefox(meadow)
  const other = await meadow.open()
  const tabs = [chromium, fox, other]
  await readyAll(tabs, 3)
  // Firefox ESR 140 cannot move a data channel to a worker, so its page passes the frames on.
  const kind = await fox.evaluate(() => {
    const connection = new RTCPeerConnection()
    try {
      const channel = connection.createDataChannel('probe')
      new Worker('data:text/javascript,close()').postMessage(channel, [channel])
      return 'webrtc'
    } catch {
      return 'webrtc-relayed'
    } finally {
      connection.close()
    }
  })
  // A relay may be up before the direct link.
  await expect.poll(async () => (await fox.links()).filter((link) => link !== null)).toEqual([kind, kind])
  await handAround(tabs)
  for (const [i, tab] of tabs.entries()) expect((await tab.set(`text ${i}`, `written by ${i}`)).ok).toBe(true)
  for (const tab of tabs) for (const i of tabs.keys()) expect(await tab.get(`text ${i}`)).toBe(`written by ${i}`)

  expect((await fox.acquire('paragraph')).ok).toBe(true)
  const granted = chromium.acquire('paragraph')
  await fox.close()
  // At once by its goodbye, or when its lease ends: half of Firefox's goodbyes are lost.
  expect((await granted).ok).toBe(true)
  expect((await other.set('text', 'goes on')).ok).toBe(true)
  expect(await chromium.get('text')).toBe('goes on')
})

test(
  'three tabs of one Firefox need no server: a lock goes around, and either may be closed',
  onlyInAll,
  async ({ meet, openFirefox }) => {
    const meadow = await meet('one browser')
    const tabs = [await openFirefox(meadow), await openFirefox(meadow), await openFirefox(meadow)]
    await readyAll(tabs, 3)
    await handAround(tabs)
    const { leader, others } = await meadow.split(tabs)
    const [next] = others
    expect((await leader.acquire('paragraph')).ok).toBe(true)
    const granted = next?.acquire('paragraph')
    await leader.close()
    expect((await granted)?.ok).toBe(true)
    await meadow.split(others)
  },
)

test(
  'in Firefox the worker takes its second script while it holds a lock',
  onlyInAll,
  async ({ meet, openFirefox }) => {
    const tab = await openFirefox(await meet('one browser'))
    expect((await tab.acquire('paragraph')).ok).toBe(true)
    await tab.evaluate(async () => void (await window.kit.room.variable('title').set('saved')))
    expect(await tab.lockState('paragraph')).toBe('held')
  },
)

test(
  'in Firefox each chunk that has failed to load is loaded once the server is back',
  onlyInAll,
  async ({ baseURL }) => {
    launched ??= launchFirefox(firefox?.path ?? '')
    const browser = await launched
    await outliveOutage(`${baseURL}/test/browser/pages/room.html`, (url) => FirefoxTab.open(browser, url))
  },
)

test(
  'in Firefox a room outlives its neighbour in the worker, and comes back after the death of the worker',
  onlyInAll,
  async ({ meet, openFirefox }) => {
    const fox = await openFirefox(await meet('one browser'))
    expect(await fox.evaluate(leaveAndCrash)).toEqual(asItShouldBe)
  },
)
