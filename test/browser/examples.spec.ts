/** Each pattern of examples/ in three tabs, served by `npm run examples` and used through its page. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { test as base, type Page, expect as quickly } from '@playwright/test'
import { root } from '../../scripts/tree.js'
import { serve } from './examples.js'
import { onlyInAll } from './kit.js'

const expect = quickly.configure({ timeout: 60_000 })

const test = base.extend<{ open: (title: string) => Promise<[Page, Page, Page]> }, { index: string }>({
  index: [serve, { scope: 'worker' }],
  open: async ({ index, context, page }, use) => {
    const errors: string[] = []
    context.on('weberror', (error) => errors.push(String(error.error())))
    await use(async (title) => {
      await page.goto(index)
      await page.getByRole('link', { name: title }).click()
      await expect(page.locator('.own')).toHaveText('Tab 1')
      return [page, await another(page), await another(page)]
    })
    expect(errors).toEqual([])
  },
})

async function another(from: Page): Promise<Page> {
  const [tab] = await Promise.all([from.context().waitForEvent('page'), from.getByText('Open another tab').click()])
  await tab.locator('.own').waitFor()
  return tab
}

const press = (tab: Page, name: string) => tab.getByRole('button', { name, exact: true }).click()
const logOf = async (tab: Page) => (await tab.locator('#log li').allTextContents()).reverse()
const rowsOf = async (tab: Page) => (await tab.locator('#rows tr').allInnerTexts()).map((row) => row.split('\t'))

async function allShow(tabs: Page[], selector: string, text: string | RegExp): Promise<void> {
  await Promise.all(tabs.map((tab) => expect(tab.locator(selector)).toContainText(text)))
}

/** Lets a computation end at full speed, and returns the outcome that all these tabs show. */
async function finish(...tabs: [Page, ...Page[]]): Promise<string> {
  await tabs[0].getByLabel('Slow motion').uncheck()
  await allShow(tabs, '#start', 'Finished')
  const outcome = await tabs[0].locator('#outcome').innerText()
  await allShow(tabs, '#outcome', outcome)
  return outcome
}

const lossIn = (outcome: string) => Number(/loss ([\d.]+)/.exec(outcome)?.[1])

test(
  'search: all trials run and good settings are agreed, although the coordinator closes',
  onlyInAll,
  async ({ open }) => {
    const tabs = await open('Hyperparameter search')
    await press(tabs[0], 'Start')
    for (const name of ['Tab 1', 'Tab 2', 'Tab 3']) await allShow(tabs, '#rows', name)
    const coordinator = await tabs[0].locator('#coordinator').innerText()
    await tabs.splice(Number(coordinator.at(-1)) - 1, 1)[0]?.close()
    const loss = lossIn(await finish(...tabs))
    const rows = await rowsOf(tabs[0])
    expect(
      rows
        .map(([round]) => round)
        .sort()
        .join(''),
    ).toBe('111111222222333333444444')
    const firstRound = rows.filter(([round]) => round === '1').map((row) => Number(row[3]))
    expect(loss).toBeLessThan(Math.min(...firstRound) / 2)
    const last = (await logOf(tabs[0])).at(-1)
    expect(last).toContain('round 4')
    expect(last).not.toContain(coordinator)
  },
)

test('training: the loss in the chart falls, also after a worker has closed', onlyInAll, async ({ open }) => {
  const [a, b, c] = await open('Distributed training')
  await press(a, 'Start')
  await allShow([b], '#chart', '3 workers')
  const before = lossIn(await b.locator('#outcome').innerText())
  await a.close()
  const loss = lossIn(await finish(b, c))
  expect(loss).toBeLessThan(Math.min(0.1, before / 2))
  await allShow([b, c], '#chart', /3 workers.*2 workers/s)
  for (const part of [1, 2]) await allShow([b], '#log', `part ${part} of 2: 300 points`)
  const charted = (await c.locator('#chart circle').allTextContents()).map(Number)
  expect(charted).toHaveLength(25)
  expect(charted[0]).toBeGreaterThan(0.6)
  expect(charted.at(-1)).toBeCloseTo(loss, 3)
})

test(
  'training: a Node worker takes a part beside a tab, and exits after the last epoch',
  onlyInAll,
  async ({ index, page }) => {
    await page.goto(`${index}training/`)
    await expect(page.locator('#worker')).toContainText('worker.ts')
    const [, ...args] = (await page.locator('#worker').innerText()).replaceAll("'", '').split(' ')
    const worker = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] })
    const exited = once(worker, 'exit')
    try {
      await allShow([page], '#tabs', 'Node')
      await press(page, 'Start')
      await allShow([page], '#log', /Node \d+ trains on part \d of 2: 300 points/)
      await allShow([page], '#chart', '2 workers')
      expect(lossIn(await finish(page))).toBeLessThan(0.1)
      expect(await exited).toEqual([0, null])
    } finally {
      worker.kill()
    }
  },
)

test('exploration: all agents follow a schedule that has only the unanimous steps', onlyInAll, async ({ open }) => {
  const tabs = await open('schedule of exploration')
  await press(tabs[0], 'Start')
  await expect(tabs[0].locator('#rows tr')).toHaveCount(3)
  const steps = (await finish(...tabs)).match(/\d+/g) ?? []
  const ballots = await logOf(tabs[1])
  const accepted = ballots.filter((text) => text.includes('accepted'))
  expect(steps.length).toBeGreaterThan(0)
  expect(accepted.map((text) => /\d+/.exec(text)?.[0])).toEqual(steps)
  for (const text of accepted) expect(text.match(/accepts/g)).toHaveLength(3)
  expect(ballots.join()).toMatch(/rejects: [\d.]+% sure/)
  for (const [, episode, rate = ''] of await rowsOf(tabs[2])) {
    expect(episode).toBe('12')
    expect(Number.parseFloat(rate)).toBeCloseTo(100 / 2 ** steps.length, 0)
  }
})

test(
  'intersection: vehicles cross one at a time, the ambulance before the cars that waited',
  onlyInAll,
  async ({ open }) => {
    const [a, b, c] = await open('intersection')
    // The page itself sends the ambulance once four cars have booked: a busy test would be too late.
    await c.locator('#rows').evaluate((rows) => {
      const booked = new Set<string>()
      new MutationObserver((_, observer) => {
        for (const name of rows.querySelectorAll('td:first-child')) booked.add(name.innerHTML)
        if (booked.size < 4) return
        observer.disconnect()
        document.getElementById('ambulance')?.click()
      }).observe(rows, { childList: true })
    })
    await Promise.all(
      [a, b].map((tab) => tab.locator('#car').evaluate((car: HTMLElement) => [car.click(), car.click()])),
    )
    await expect(a.locator('#log li', { hasText: 'leaves' })).toHaveCount(5)
    const moves = (await logOf(a)).filter((line) => /enters|leaves/.test(line))
    const order = moves.filter((line) => line.endsWith('enters')).map((line) => line.replace(' enters', ''))
    expect(moves).toEqual(order.flatMap((name) => [`${name} enters`, `${name} leaves`]))
    expect([...order].sort()).toEqual(['Ambulance 5', 'Car 1', 'Car 2', 'Car 3', 'Car 4'])
    // The ambulance booked last. It waits only for the cars whose slots had begun by then.
    expect(order.at(-1)).toContain('Car')
    const waiting = /Ambulance 5 comes(.*)Ambulance 5 enters/.exec((await logOf(a)).join())?.[1] ?? ''
    expect([...waiting.matchAll(/enters/g)].length).toBeLessThanOrEqual(2)
    await expect(b.locator('#rows tr')).toHaveCount(0)
  },
)

async function bid(tab: Page, amount: number): Promise<void> {
  await tab.getByLabel('Amount').fill(String(amount))
  await press(tab, 'Bid')
  await allShow([tab], '#log', `bids ${amount}`)
}

test('gates: a ticket is admitted once, and the sales of all gates add up', onlyInAll, async ({ index, page }) => {
  await page.goto(index)
  await page.getByRole('link', { name: 'Gates' }).click()
  await page.getByRole('button', { name: 'Admit' }).dblclick()
  await allShow([page], '#totals', 'Tickets: 1')
  await allShow([page], '#outcome', 'is admitted')
  const other = await another(page)
  await press(other, 'Admit')
  await allShow([other], '#outcome', 'was used already')
  for (const tab of [page, other]) await press(tab, 'Sell a drink')
  await allShow([page, other], '#totals', 'Tickets: 1 · Admitted twice: 0 · Drinks: 2')
})

test(
  'auction: the highest bid pays the second, a late one is refused, and all read one log',
  onlyInAll,
  async ({ open }) => {
    const [a, b, gone] = await open('auction')
    await Promise.all([bid(a, 120), bid(b, 300), bid(gone, 250)])
    await allShow([a], '#rows', '250')
    await gone.close()
    // A new tab is another bidder.
    const c = await another(a)
    await bid(c, 50)
    await press(c, 'Close the lot')
    await allShow([a, b, c], '#outcome', 'Sold to Tab 2 for 250')
    await bid(a, 999)
    await b.reload()
    await allShow([b], '#outcome', 'Sold to Tab 2 for 250')
    await allShow([a, b, c], '#log', 'Tab 1 bids 999: refused')
    for (const tab of [b, c]) expect(await logOf(tab)).toEqual(await logOf(a))
  },
)

test('leader: only an accepted nominee leads, after the old leader has stopped', onlyInAll, async ({ open }) => {
  const [a, b, c] = await open('leader by vote')
  await expect(b.locator('#rows tr')).toHaveCount(3)
  await press(b, 'Nominate this tab')
  await Promise.all([press(a, 'No'), press(c, 'No')])
  await allShow([a, b, c], '#log', 'Tab 2 for leader: rejected')
  await allShow([a, b, c], '#outcome', 'Tab 1 leads as a caretaker')
  await press(c, 'Nominate this tab')
  await press(a, 'No')
  await press(b, 'Yes')
  await allShow([a, b, c], '#outcome', 'Tab 3 leads by vote')
  await allShow([a], '#log', 'Tab 3 starts')
  const changes = (await logOf(a)).filter((line) => /starts|stops/.test(line))
  expect(changes).toEqual(['Tab 1 starts to lead', 'Tab 1 stops leading', 'Tab 3 starts to lead'])
  await c.close()
  await allShow([a, b], '#outcome', 'Tab 2 leads as a caretaker')
})

test(
  'hierarchy: all rounds pass once, although the coordinator that leads the parent room crashes',
  onlyInAll,
  async ({ index, browser }) => {
    test.slow()
    // Each tab has a browser of its own, so that no other tab can take over its votes. Odd seats are team Red.
    const [contexts, errors] = [await Promise.all([1, 2, 3, 4].map(() => browser.newContext())), [] as string[]]
    try {
      const tabs: Page[] = []
      for (const [i, context] of contexts.entries()) {
        context.on('weberror', (error) => errors.push(String(error.error())))
        const tab = await context.newPage()
        await tab.goto(index)
        await tab.evaluate((seat) => sessionStorage.setItem('/hierarchy/', seat), '1235'.charAt(i))
        await tab.goto(`${index}hierarchy/?room=crash`)
        await tab.locator('#start').waitFor()
        tabs.push(tab)
      }
      const [coordinator, blue, ...red] = tabs as [Page, Page, Page, Page]
      await press(blue, 'Start')
      await expect(blue.locator('#rows tr').first()).toBeVisible()
      await allShow([blue], '#coordinators', /Tab 1 for Red.*Tab 2 for Blue/)
      const crashed = coordinator.waitForEvent('crash')
      // It never answers.
      ;(await coordinator.context().newCDPSession(coordinator)).send('Page.crash').catch(() => {})
      await crashed
      await allShow([blue], '#coordinators', /Tab [35] for Red/)
      expect(await finish(blue, ...red)).toBe('12 of 12 rounds have passed')
      await expect(blue.locator('#Red')).not.toContainText('Tab 1')
      const rows = await rowsOf(blue)
      expect(rows.map(([round]) => Number(round))).toEqual([12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1])
      for (const tab of red) expect(await rowsOf(tab)).toEqual(rows)
      // The last round has the die of each living tab, once.
      const diceOf = async (team: string) => (await blue.locator(team).innerText()).match(/\d(?= in round 12)/g) ?? []
      const sumOf = async (team: string) => String((await diceOf(team)).reduce((sum, die) => sum + Number(die), 0))
      await expect.poll(async () => [await sumOf('#Red'), await sumOf('#Blue')]).toEqual(rows[0]?.slice(1, 3))
      expect(errors).toEqual([])
    } finally {
      await Promise.all(contexts.map((context) => context.close()))
    }
  },
)

test('what a member writes is shown as text, and is never markup or an address', async ({ index, page }) => {
  const markup = '</title></text><image href="/none" onerror="document.title = `ran`" />'
  const member = await page.context().newPage()
  await member.goto(index)
  const visit = async (example: string) => {
    await page.goto(`${index}${example}/?room=text`)
    await page.locator('.own').waitFor()
    return member.evaluateHandle(
      async ([library, name]) => ((await import(library)) as typeof import('../../src/index.js')).join(name),
      ['/comity/index.js', `/${example}/?room=text`] as const,
    )
  }

  const training = await visit('training')
  const model = { history: [{ loss: markup, workers: markup }] }
  await training.evaluate(({ store }, model) => store.set('model', model), model)
  await expect(page.locator('#outcome')).toContainText('Epoch 1 of')
  expect.soft(await page.locator('#chart image').count()).toBe(0)
  expect.soft(await page.locator('#chart').textContent()).toContain(`${markup} worker`)

  await training.evaluate(({ store }) => store.set('frame/moved', 'javascript:void(document.title = "ran by address")'))
  await training.evaluate(({ store }) => store.set('log/last', 'Still here'))
  await allShow([page], '#log', 'Still here')
  expect.soft(await page.title()).toBe('Tab 1 · Distributed training')
  await training.evaluate(({ store }) => store.set('frame/moved', '/auction/?&room=next'))
  await quickly(page).toHaveURL(`${index}training/?room=next`)
})

test('chess: a second browser takes the free seat, and sees a move', onlyInAll, async ({ index, page, browser }) => {
  await page.goto(index)
  await page.getByRole('link', { name: 'Chess' }).click()
  await page.getByRole('textbox', { name: 'Your name' }).fill('Ann')
  await press(page, 'Join')
  await press(page, 'Start a game')
  await expect(page.locator('#status')).toHaveText('Waiting for an opponent')
  const guest = await browser.newPage()
  await guest.goto(page.url())
  await guest.getByRole('textbox', { name: 'Your name' }).fill('Ben')
  await press(guest, 'Join')
  await expect(guest.locator('#status')).toHaveText('Ann invites you to play')
  await press(guest, 'Play Black')
  await expect(page.locator('#status')).toHaveText('Your move')
  await press(page, 'e2, White pawn')
  await press(page, 'e4, empty, possible move')
  await expect(guest.locator('#moves')).toHaveText('e4')
  await guest.close()
})

test(
  'inspection: two phones add, move and remove findings, and sign off',
  onlyInAll,
  async ({ index, page: ann, browser }) => {
    const viewport = { width: 360, height: 740 }
    const ben = await browser.newPage({ viewport, colorScheme: 'dark' })
    const errors: string[] = []
    await ann.setViewportSize(viewport)
    await ann.goto(index)
    await ann.getByRole('link', { name: 'Site inspection' }).click()
    for (const page of [ann, ben]) {
      page.on('pageerror', ({ message }) => errors.push(message))
      if (page === ben) await ben.goto(ann.url())
      await page.getByRole('textbox', { name: 'Your name' }).fill(page === ann ? 'Ann' : 'Ben')
      await press(page, 'Join')
    }
    const card = (page: Page, number: number) => page.getByRole('group', { name: `Finding ${number}` })
    const texts = (page: Page) =>
      page.locator('form textarea').evaluateAll((all) => all.map((one) => (one as HTMLTextAreaElement).value))
    const add = async (page: Page, text: string) => {
      await press(page, 'Add a finding')
      await page.locator('textarea:focus:not([readonly])').pressSequentially(text)
    }
    await ann.getByLabel('Site', { exact: true }).fill('Mill Road 12')
    await add(ann, 'Loose rail')
    await expect.poll(() => texts(ben)).toEqual(['Loose rail'])
    await add(ben, 'No fence')

    // He moves her card while she types in it.
    await card(ann, 1).getByLabel('What is wrong').press('End')
    await ann.keyboard.type(' on')
    await card(ben, 1).getByRole('button', { name: 'Move down' }).click()
    await expect.poll(() => texts(ann)).toEqual(['No fence', 'Loose rail on'])
    await ann.keyboard.type(' the stairs')
    await expect(card(ben, 2)).toHaveAttribute('data-editor', 'Ann')
    await expect(card(ben, 2).getByRole('button', { name: 'Remove' })).toBeDisabled()
    await expect.poll(() => texts(ben)).toEqual(['No fence', 'Loose rail on the stairs'])
    await press(ben, 'Sign off')
    await expect(ann.locator('#sign-offs')).toContainText('Signed off by Ben')

    const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
    for (const page of [ben, ann]) {
      await page.evaluate(axe)
      expect(await page.evaluate('axe.run().then(({ violations }) => violations)')).toEqual([])
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(viewport.width)
    }

    const questions: string[] = []
    ann.on('dialog', (dialog) => questions.push(dialog.message()) && dialog.accept())
    await card(ann, 1).getByRole('button', { name: 'Remove' }).dblclick()
    await expect(ben.locator('#sign-offs')).toContainText('Changed since Ben signed it off')
    await expect.poll(() => texts(ben)).toEqual(['Loose rail on the stairs'])
    expect(questions).toEqual(['Remove finding 1, "No fence", for all?'])
    await expect(ben.getByLabel('Site', { exact: true })).toHaveValue('Mill Road 12')
    expect(errors).toEqual([])
    await ben.close()
  },
)

test('a pattern opens where sessionStorage is null, as in Android’s WebView', onlyInAll, async ({ index, page }) => {
  await page.addInitScript(() => void Object.defineProperty(window, 'sessionStorage', { value: null }))
  await page.goto(`${index}search/`)
  await expect(page.locator('.own')).toHaveText('Tab 1')
})
