import process from 'node:process'
import type { Browser } from '@playwright/test'
import { expect, type Meadow, onlyInAll, openTab, type Tab, test, until } from './kit.js'
import { loadBuild } from './released.js'

function setRole(tab: Tab, role: 'voter' | 'learner'): Promise<string> {
  return tab.page.evaluate((role) => window.kit.room.setRole(role), role)
}

async function expectVoters(tab: Tab, voters: readonly Tab[]): Promise<void> {
  await expect
    .poll(async () => [...(await tab.metrics()).voters].sort())
    .toEqual(voters.map(({ peerId }) => peerId).sort())
}

/** Stops the pages, workers and network of that browser without a word, as a closed lid does. Returns what wakes them. */
async function fallAsleep(browser: Browser): Promise<() => void> {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo')
  const pids = processInfo.filter(({ type }) => type !== 'browser').map(({ id }) => id)
  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  return () => {
    for (const pid of pids.splice(0)) process.kill(pid, 'SIGCONT')
  }
}

async function enter(browser: Browser, meadow: Meadow): Promise<Tab> {
  const tab = await openTab(await browser.newContext())
  await tab.join(meadow.room, meadow.options)
  return tab
}

test('[M4] two players go on while three spectators sleep, and then a spectator takes a vote', async ({
  meet,
  playwright,
  launchOptions,
}) => {
  test.skip(process.platform === 'win32', 'Windows has no SIGSTOP')
  // No lease ends during the test, so only `setRole` takes votes away.
  const meadow = await meet('three browsers', { timing: { lease: 600_000 } })
  const laptops = await playwright.chromium.launch(launchOptions)
  let wake = (): void => {}
  try {
    // The founder, which leads, is a spectator.
    const seated = await enter(laptops, meadow)
    const spectators = [seated, await enter(laptops, meadow), await enter(laptops, meadow)]
    const [ann, bob] = [await meadow.open(), await meadow.open()]
    await expectVoters(ann, [...spectators, ann, bob])

    expect(await Promise.all(spectators.map((tab) => setRole(tab, 'learner')))).toEqual(Array(3).fill('learner'))
    wake = await fallAsleep(laptops)
    expect((await ann.acquire('turn', { timeout: 20_000 })).ok).toBe(true)
    expect((await bob.set('move', 'e4')).ok).toBe(true)
    await expectVoters(ann, [ann, bob])

    wake()
    expect(await seated.get('move')).toBe('e4')
    await until('ready', async () => (await seated.status()) === 'ready')
    expect(await setRole(seated, 'voter')).toBe('voter')
    await expectVoters(ann, [ann, bob, seated])
  } finally {
    wake()
    await laptops.close()
  }
})

test(
  '[M4] a leader of 0.15.0 takes and gives a vote, also of a page whose worker has died',
  onlyInAll,
  async ({ meet }) => {
    const meadow = await meet('three browsers')
    const old = await meadow.open((tab) => loadBuild(tab, '0.15.0'))
    const spectator = await meadow.open()
    await expectVoters(old, [old, spectator])
    expect(await setRole(spectator, 'learner')).toBe('learner')

    await spectator.acquire('seat')
    await spectator.page.evaluate(() => window.kit.endWorkers())
    await until('a new life', async () => (await spectator.lockState('seat')) === 'lost')
    expect((await spectator.set('back', 'yes')).ok).toBe(true)
    // If the spectator could vote again, a third browser would make three voters.
    const player = await meadow.open()
    await expectVoters(old, [old, player])

    expect(await setRole(spectator, 'voter')).toBe('voter')
    await expectVoters(old, [old, player, spectator])
    expect(await spectator.leader()).toBe(old.peerId)
  },
)
