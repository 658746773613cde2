/** A page that ends in order has not crashed, although no other page hears its goodbye (S11). */
import { expect, openTab, type Tab, test } from './kit.js'
import { PlainChromium } from './plain-chromium.js'

/** Takes the task, and resolves with the number of this try. */
const take = ({ page }: Tab) => page.evaluate(async () => (await window.kit.room.queue('jobs/').take()).tries)

const notesOf = ({ page }: Tab) =>
  page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith('comity:ended:')))

async function navigate(tab: Tab, to: number): Promise<void> {
  await tab.page.goto(`/test/browser/pages/room.html?page=${to}`)
  await tab.page.waitForFunction(() => 'kit' in window)
  await tab.join('tasks')
}

test('[S11] five navigations, a closed tab and leave() are no failed try, and a crash is one', async ({ context }) => {
  let tab = await openTab(context)
  await tab.join('tasks')
  await tab.set('jobs/1', 'work')
  expect(await take(tab)).toBe(1)
  for (let next = 1; next <= 5; next++) {
    await navigate(tab, next)
    expect(await take(tab), `on page ${next}`).toBe(1)
  }
  await tab.close()
  tab = await openTab(context)
  await tab.join('tasks', { linger: 0 })
  expect(await take(tab), 'in a new tab').toBe(1)
  await tab.page.evaluate(() => window.kit.room.leave())
  await tab.join('tasks')
  expect(await take(tab), 'after leave()').toBe(1)
  await expect.poll(() => notesOf(tab)).toEqual([])
  await tab.crash()
  tab = await openTab(context)
  await tab.join('tasks')
  expect(await take(tab), 'after a crash').toBe(2)
})

for (const [state, spoil] of Object.entries({
  full: (): void => {
    for (let size = 2 ** 22, i = 0; size >= 1; i++) {
      try {
        localStorage.setItem(`${i}`, 'x'.repeat(size))
      } catch {
        size = Math.floor(size / 2)
      }
    }
  },
  missing: (): void => void Object.defineProperty(window, 'localStorage', { value: null }),
}))
  test(`[S11] a navigation is no failed try with a ${state} localStorage`, async ({ context }) => {
    await context.addInitScript(spoil)
    const tab = await openTab(context)
    await tab.join('tasks')
    await tab.set('jobs/1', 'work')
    await take(tab)
    await navigate(tab, 1)
    expect(await take(tab)).toBe(1)
  })

test('[S11][K5] the note of a private room does not name it, and forget() deletes it', async ({ page }) => {
  await page.goto('/test/browser/pages/storage.html')
  const [before, after] = await page.evaluate(async () => {
    const { createSecret, forget, join }: typeof import('../../src/index.js') = await import('/src/index.ts' as string)
    const secret = await createSecret('payroll')
    await (await join('payroll', { secret, linger: 0 })).leave()
    const before = JSON.stringify({ ...localStorage })
    await forget('payroll', { secret, acceptDataLoss: true })
    return [before, localStorage.length]
  })
  expect(before).toContain('comity:ended:')
  expect(before).not.toContain('payroll')
  expect(after).toBe(0)
})

test('[S11] the back/forward cache is no failed try, nor is a frozen page that is discarded', async ({
  launchOptions,
  baseURL,
}) => {
  const url = `${baseURL}/test/browser/pages/storage.html`
  const enter = `import('/src/index.ts').then(({ join }) => join('tasks')).then((room) => { window.room = room })`
  const tries = `room.queue('jobs/').take().then((task) => task.tries)`
  const browser = await PlainChromium.start(launchOptions)
  try {
    const tab = await browser.open(url)
    await tab.evaluate(enter)
    await tab.evaluate(`addEventListener('pageshow', ({ persisted }) => { window.persisted = persisted })`)
    await tab.evaluate(`room.store.set('jobs/1', 'work')`)
    expect(await tab.evaluate(tries)).toBe(1)
    await tab.go(`${baseURL}/test/browser/pages/web-locks.html`)
    await tab.goBack()
    expect(await tab.evaluate('persisted')).toBe(true)
    expect(await tab.evaluate(tries)).toBe(1)

    const next = await browser.open(url)
    const noted = `new Promise((resolve) => addEventListener('storage', ({ newValue }) => newValue && resolve(true)))`
    await next.evaluate(`void (window.noted = ${noted})`)
    await tab.send('Page.setWebLifecycleState', { state: 'frozen' })
    await next.evaluate('noted')
    // A discarded page gets no `pagehide`. The call never answers.
    tab.send('Page.crash').catch(() => {})
    await next.evaluate(enter)
    expect(await next.evaluate(tries)).toBe(1)
  } finally {
    await browser.close()
  }
})
