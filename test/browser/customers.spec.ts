/** People use examples/customers. The tests share one server and two browsers, and each has its own customer. */
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import type { Request } from '@playwright/test'
import { expect, type Kind, kinds, Office, type Person } from './customers.js'
import { onlyInAll, Tab, test, unless } from './kit.js'
import { stoppable } from './stoppable.js'

let office: Office
let ann: Person
let ben: Person
let id: number

test.beforeAll(async ({ browser }) => {
  office = await Office.open(browser)
  ann = await office.enter('ann')
  ben = await office.enter('ben')
})
test.beforeEach(() => {
  id = office.nextId()
})
test.afterEach(() => expect(office.errors.splice(0), 'uncaught errors').toEqual([]))
test.afterAll(() => office?.close())

const notes = 'Orders each spring.\nPrefers a call to a letter.'

const says = (person: Person, text: string | RegExp) => expect(person.banner.getByText(text).first()).toBeVisible()
const isStored = (values: object) => expect.poll(() => office.stored(id)).toMatchObject({ ...values })
/** A new browser knows its account then, and has put its name into the room. */
const hasArrived = (person: Person) => expect(person.bar.getByText('Saved', { exact: true })).toBeVisible()

async function bothOpen(kind: Kind = 'react', people = [ann, ben]): Promise<void> {
  await Promise.all(people.map((person) => person.open(id, kind)))
}

/** Ann changes the phone number, until Ben's form is locked. */
async function annEdits(kind: Kind = 'react', her = ann): Promise<void> {
  await bothOpen(kind, [her, ben])
  await her.field('Phone').fill('111')
  await says(ben, /Ann is editing, since \d/)
  await expect(ben.field('Phone')).not.toBeEditable()
}

async function saves(person: Person, label: string, text: string): Promise<void> {
  await person.field(label).fill(text)
  await person.press('Save')
  await says(person, 'Saved.')
}

test.describe('the form', () => {
  test('each kind of widget, and added and removed rows, outlast a reload and reach the colleague', async () => {
    await annEdits()
    const { page } = ann
    for (const [label, option] of Object.entries({ Status: 'Former', Country: 'France', Tags: 'Export' })) {
      await page.getByRole('combobox', { name: label }).click()
      await page.getByRole('option', { name: option }).click()
    }
    await page.getByLabel('Renewal').fill('2031-06-15')
    await page.getByLabel('Credit limit').fill('7500')
    await page.getByRole('slider').press('ArrowRight')
    for (const label of ['Yearly', 'Newsletter', 'Key account']) await page.getByLabel(label).check()
    await ann.field('Notes').fill(`${notes}\nMoves in May.`)
    for (const [row, name] of ['Kim', 'Lou'].entries()) {
      await ann.press('Add a contact')
      await ann.field(`Contact ${row + 2}`).pressSequentially(name)
    }
    await ann.press('Remove contact 1')
    const shown = (person: Person) =>
      person.page
        .locator('form :is(input, textarea:not([aria-hidden]), .MuiChip-label)')
        .evaluateAll((all: HTMLInputElement[]) =>
          all.map((one) => (/radio|checkbox/.test(one.type) ? one.checked : (one.value ?? one.textContent))),
        )
    const typed = await shown(ann)
    await page.reload()
    await expect.poll(() => shown(ann)).toEqual(typed)
    expect(office.stored(id)).toMatchObject({ version: 1 })
    expect(JSON.stringify(await ben.page.context().storageState())).not.toContain('Moves in May')
    await expect(ben.field('Notes')).toHaveValue(notes)

    await ann.press('Save')
    await isStored({
      phone: '111',
      status: 'Former',
      country: { code: 'FR', label: 'France' },
      tags: ['Retail', 'Export'],
      renewal: '2031-06-15',
      creditLimit: 7_500,
      discount: 6,
      billing: 'Yearly',
      hasNewsletter: true,
      isKeyAccount: true,
      notes: `${notes}\nMoves in May.`,
      contacts: [
        { name: 'Kim', role: '' },
        { name: 'Lou', role: '' },
      ],
      version: 2,
    })
    await expect.poll(() => shown(ben)).toEqual(typed)
    await expect(ben.field('Phone')).toBeEditable()
  })

  test('a validation error of the form or the server keeps the draft and the lock', onlyInAll, async () => {
    await annEdits()
    await ann.field('Name').clear()
    await ann.press('Save')
    await expect(ann.page.getByText('Enter a name')).toBeVisible()
    await ann.field('Name').fill('Renamed')
    await ann.field('Email').fill(String(office.stored(200)['email']))
    await ann.press('Save')
    await says(ann, 'Another customer has this email address')
    await expect(ben.field('Phone')).not.toBeEditable()
    await saves(ann, 'Email', 'new@renamed.example')
    await isStored({ name: 'Renamed', phone: '111', version: 2 })
  })

  test('the list shows who edits, who looks, and my own draft', onlyInAll, async () => {
    await Promise.all([ann.open(id), ben.openList()])
    await expect(ben.row(id).getByText('Ann', { exact: true })).toBeVisible()
    await ann.field('Phone').fill('111')
    await expect(ben.row(id)).toContainText('Ann is editing')
    await ann.openList()
    await expect(ann.row(id)).toContainText('Your draft')
    await expect(ben.row(id)).not.toContainText(/Ann|draft/)
    await ann.row(id).getByRole('link').click()
    await expect(ann.field('Phone')).toHaveValue('111')
    await ann.press('Cancel')
  })

  test('in StrictMode, a page takes one lock and saves once', onlyInAll, async ({ browser }) => {
    const strict = await Office.open(browser, 'development')
    try {
      const [her, him] = [await strict.enter('ann'), await strict.enter('ben')]
      const warnings: string[] = []
      her.page.on('console', (message) => message.type() === 'error' && warnings.push(message.text()))
      await bothOpen('react', [her, him])
      await her.field('Phone').pressSequentially('111')
      await says(him, 'Ann is editing')
      await expect(her.banner).toHaveCount(1)
      await saves(her, 'Phone', '222')
      await expect(him.field('Phone')).toHaveValue('222')
      await expect(him.field('Phone')).toBeEditable()
      expect([strict.stored(id)['version'], strict.errors, warnings]).toEqual([2, [], []])
    } finally {
      await strict.close()
    }
  })
})

test.describe('the lock', () => {
  test('Ben asks and withdraws, Ann declines, and then she hands over', onlyInAll, async () => {
    await annEdits()
    await ben.press('Ask to edit')
    await says(ann, 'Ben asks')
    await ben.press('Withdraw')
    await expect(ann.banner.getByText('Ben asks')).toBeHidden()
    await ben.press('Ask to edit')
    await ann.press('Decline')
    await says(ben, 'Ann has declined')
    await expect(ben.field('Phone')).not.toBeEditable()
    await ben.press('Ask to edit')
    await ann.press('Hand over')
    await expect(ann.field('Phone')).not.toBeEditable()
    await saves(ben, 'Name', 'By Ben')
    await expect(ann.field('Name')).toHaveValue('By Ben')
    await expect(ann.field('Phone')).toHaveValue('111')
    await ann.press('Cancel')
  })

  test('without an answer the lock passes, and Ann keeps her draft', onlyInAll, async () => {
    await annEdits()
    await ben.press('Ask to edit')
    await saves(ben, 'Name', 'By Ben')
    await ann.press('Save')
    await isStored({ name: 'By Ben', phone: '111' })
  })

  test('it outlasts her page loads while Ben asks, and his form stays locked', async () => {
    await annEdits()
    await ben.press('Ask to edit')
    await says(ann, 'Ben asks')
    const changes = await ben.page.evaluateHandle(() => {
      const banner = document.querySelector('[data-comity-banner]') as Element
      const look = () =>
        `${(banner.shadowRoot ?? banner).textContent} ${document.querySelectorAll('form :disabled').length}`
      const seen = new Set([look()])
      for (const root of [document, banner.shadowRoot ?? banner])
        new MutationObserver(() => seen.add(look())).observe(root, { subtree: true, childList: true, attributes: true })
      return seen
    })
    for (let count = 0; count < 2; count++) {
      await ann.page.reload()
      await says(ann, 'Ben asks')
    }
    expect(await changes.evaluate((seen) => [...seen])).toEqual([expect.stringMatching(/Ann.* [1-9]\d*$/s)])
    await ann.press('Save')
    await saves(ben, 'Name', 'By Ben')
    await isStored({ name: 'By Ben', phone: '111' })
  })

  test('a closed tab frees the lock after 10 s, and its draft is in the next tab', onlyInAll, async () => {
    await ann.openList()
    const tab = await ann.newTab()
    await annEdits('react', tab)
    await tab.page.close({ runBeforeUnload: true })
    await expect(ann.row(id)).toContainText('Your draft')
    await says(ben, 'Ann is editing')
    await saves(ben, 'Name', 'By Ben')
    await ann.open(id)
    await expect(ann.field('Phone')).toHaveValue('111')
    await ann.press('Save')
    await isStored({ name: 'By Ben', phone: '111' })
  })

  test('one person in two tabs goes on with her draft in the second', onlyInAll, async () => {
    await annEdits()
    const tab = await ann.newTab()
    await tab.open(id)
    await says(tab, 'You are editing in another tab')
    await tab.press('Edit here')
    await expect(ann.field('Phone')).not.toBeEditable()
    await saves(tab, 'Name', 'Second tab')
    await isStored({ name: 'Second tab', phone: '111', version: 2 })
    await expect(ann.field('Name')).toHaveValue('Second tab')
    await expect(ann.banner.getByText('unsaved')).toBeHidden()
    await tab.page.close({ runBeforeUnload: true })
  })

  test(
    'a sleeping laptop loses its lock, and its late save keeps what Ben has saved',
    onlyInAll,
    async ({ playwright, launchOptions }, info) => {
      test.skip(process.platform === 'win32', 'It needs SIGSTOP')
      const context = await playwright.chromium.launchPersistentContext(info.outputPath('profile'), launchOptions)
      const [laptop, lid] = [await office.enterIn(context, 'ann'), await stoppable(context)]
      await annEdits('react', laptop)
      lid.stop()
      await saves(ben, 'Name', 'By Ben').finally(() => lid.wake())
      await laptop.press('Save')
      await isStored({ name: 'By Ben', phone: '111' })
      await laptop.quit()
    },
  )
})

test.describe('the backend', () => {
  test('a save keeps what a job has changed, also in another line of the notes', onlyInAll, async () => {
    await annEdits()
    await ann.field('Notes').fill(notes.replace('spring', 'autumn'))
    office.runJob(id, { creditLimit: 9_000, notes: notes.replace('letter', 'visit') })
    await ann.press('Save')
    await isStored({ phone: '111', creditLimit: 9_000, notes: 'Orders each autumn.\nPrefers a call to a visit.' })
    await expect(ann.page.getByLabel('Credit limit')).toHaveValue('9000')
  })

  test('a job between the load and the save of a page is kept too', onlyInAll, async () => {
    await annEdits()
    await ann.page.route('**/api/customers/*', (route) => {
      if (route.request().method() === 'PUT' && office.stored(id)['version'] === 1)
        office.runJob(id, { name: 'By job' })
      return route.continue()
    })
    await ann.press('Save')
    await isStored({ phone: '111', name: 'By job', version: 3 })
    await ann.page.unrouteAll({ behavior: 'wait' })
  })

  test('a save whose answer is lost counts once', async () => {
    await annEdits()
    await ann.press('Add a contact')
    await ann.field('Contact 2').fill('Kim')
    await ann.field('Notes').fill(`${notes}\nMoves in May.`)
    await ann.page.route('**/api/customers/*', async (route) => {
      if (route.request().method() !== 'PUT' || office.stored(id)['version'] !== 1) return route.continue()
      await route.fetch()
      await route.abort('connectionreset')
    })
    await ann.press('Save')
    await says(ann, 'Saved.')
    await isStored({
      notes: `${notes}\nMoves in May.`,
      contacts: [{ name: 'Pat Miller' }, { name: 'Kim' }],
      version: 2,
    })
    await expect(ben.field('Phone')).toHaveValue('111')
    await ann.page.unrouteAll({ behavior: 'wait' })
  })

  test('a deleted record is not saved again, and the draft stays', async () => {
    await annEdits()
    await ben.page.request.delete(`${ben.line.url}/api/customers/${id}`)
    await ann.press('Save')
    await says(ann, 'This record was deleted')
    await ann.page.reload()
    await says(ann, 'This record was deleted')
    await expect(ann.field('Phone')).toHaveValue('111')
    expect(office.stored(id)).toEqual({})
    await ann.press('Discard mine')
  })

  test('a save during a restart of the server arrives, and locks work afterwards', onlyInAll, async () => {
    await annEdits()
    await office.killServer()
    await ann.press('Save')
    await says(ann, 'Not saved yet')
    await office.startServer()
    await isStored({ phone: '111', version: 2 })
    await expect(ben.field('Phone')).toHaveValue('111')
    await ben.field('Name').fill('By Ben')
    await says(ann, 'Ben is editing')
    await ben.press('Cancel')
  })

  test('at a first visit, the form saves while the room never answers', onlyInAll, async () => {
    const cleo = await office.enter('cleo')
    await cleo.page.route(/\/signal/, () => {})
    await cleo.open(id)
    await saves(cleo, 'Name', 'By Cleo')
    await isStored({ name: 'By Cleo' })
    await cleo.quit()
  })

  test('with blocked WebSockets a person edits without the lock, and overwrites nothing', onlyInAll, async () => {
    const cleo = await office.enter('cleo')
    cleo.line.blocksWebSockets = true
    await annEdits()
    await cleo.open(id)
    await cleo.field('Name').fill('By Cleo')
    await says(cleo, 'without the lock')
    await saves(ann, 'Phone', '222')
    await cleo.press('Save')
    await isStored({ name: 'By Cleo', phone: '222' })
    await cleo.quit()
  })
})

test.describe('logins', () => {
  const logsIn = (person: Person, name: string) => person.press(`${name} of Acme`)

  test('a logout asks about a draft, deletes it, and leaves her other device alone', onlyInAll, async () => {
    await annEdits()
    const [phone, other] = [await office.enter('ann'), office.nextId()]
    await phone.open(other)
    await hasArrived(phone)
    await phone.field('Notes').fill('Only on the phone')
    await phone.press('Log out')
    await phone.press('Stay logged in')
    await expect(phone.field('Notes')).toHaveValue('Only on the phone')
    await phone.press('Log out')
    await phone.press('Log out anyway')
    await expect(phone.page.locator('h1')).toHaveText('Log in')
    expect(JSON.stringify(await phone.page.context().storageState())).not.toMatch(/Only on the phone|Ann/)
    await phone.quit()

    await ben.press('Ask to edit')
    await ann.press('Decline')
    await saves(ann, 'Name', 'At the desk')
    await isStored({ name: 'At the desk', phone: '111' })
  })

  test(
    'after an ended login the next account neither sees nor sends her save, and she gets it back',
    onlyInAll,
    async () => {
      const desk = await office.enter('cleo')
      await desk.open(id)
      await hasArrived(desk)
      await desk.field('Phone').fill('333')
      await desk.page.request.delete(`${desk.line.url}/api/session`)
      await expect(desk.bar.getByText('You are not logged in').first()).toBeVisible()
      await desk.press('Save')
      await says(desk, 'Not saved')
      await desk.page.reload()
      await logsIn(desk, 'Ben')
      await expect(desk.field('Phone')).toHaveValue(/^020/)
      await saves(desk, 'Name', 'By Ben')
      expect(office.stored(id)).toMatchObject({ phone: expect.stringMatching(/^020/), version: 2 })
      await hasArrived(desk)
      await desk.press('Log out')
      await logsIn(desk, 'Cleo')
      await isStored({ name: 'By Ben', phone: '333' })
      await desk.quit()
    },
  )

  test('a removed employee loses his lock, sees no colleague, and saves nothing', async () => {
    office.hire('Finn')
    const finn = await office.enter('finn')
    await bothOpen('react', [finn, ann])
    await finn.field('Phone').fill('666')
    await says(ann, 'Finn is editing')
    await ann.page.request.delete(`${ann.line.url}/api/accounts/finn`)
    await expect(finn.bar.getByText('You are not logged in').first()).toBeVisible()
    await ann.field('Name').fill('By Ann')
    await finn.press('Save')
    await says(finn, 'Not saved')
    await expect(finn.page.getByText('Ann')).toHaveCount(0)
    await ann.press('Save')
    await isStored({ name: 'By Ann', phone: expect.stringMatching(/^020/), version: 2 })
    await finn.quit()
  })

  test('the other company sees none of us, also with our secret', async () => {
    const isLogin = (request: Request) => Boolean(request.postData()?.includes('"type":"login"'))
    await annEdits()
    const [answer] = await Promise.all([ben.page.waitForResponse((one) => isLogin(one.request())), ben.page.reload()])
    const ours = { body: await answer.body(), headers: answer.headers() }
    expect(String(ours.body)).toContain('secret')

    const dev = await office.enter('dev')
    await dev.openList()
    await expect(dev.page.locator('tbody tr')).toHaveCount(100)
    await expect(dev.bar.getByText('Only you are here').first()).toBeAttached()
    await dev.page.route(/\/signal/, (route) => (isLogin(route.request()) ? route.fulfill(ours) : route.continue()))
    await dev.page.goto(`${dev.line.url}/customers/${id}`)
    await expect(dev.bar.getByText(/not logged in|login has changed/).first()).toBeVisible()
    await expect(dev.page.getByText('Ann')).toHaveCount(0)
    await expect(dev.field('Name')).toHaveValue('')
    await dev.quit()
    await ann.press('Cancel')
  })
})

test.describe('a tunnel', () => {
  for (const seconds of [5, 60])
    test(
      `of ${seconds} s loses no typing while Ben saves the same field and another one`,
      unless(seconds === 5),
      async () => {
        test.slow(seconds === 60)
        await annEdits()
        // In the long tunnel Ann is the holder, and her lease ends. In the short one, she begins to type there.
        if (seconds === 5) {
          await ann.press('Cancel')
          await expect(ben.field('Phone')).toBeEditable()
        }
        await ann.line.enter()
        const tunnel = setTimeout(seconds * 1_000)
        await ann.field('Phone').fill('112')
        await ben.field('Name').fill('By Ben')
        await saves(ben, 'Phone', '222')
        await tunnel
        await ann.field('Notes').fill('From the tunnel')
        await ann.press('Save')
        await ann.line.leave()
        await says(ann, '222')
        expect(office.stored(id)).toMatchObject({ phone: '222', version: 2 })
        await ann.press('Keep mine')
        await isStored({ name: 'By Ben', phone: '112', notes: 'From the tunnel' })
        await expect(ben.field('Phone')).toHaveValue('112')
      },
    )

  for (const kind of ['offline', 'silent'] as const)
    test(`Save in a tunnel is sent once afterwards, also from the list: ${kind}`, onlyInAll, async () => {
      await annEdits()
      await ann.line.enter(kind)
      await ann.press('Save')
      await says(ann, 'Not saved yet')
      await expect(ann.bar.getByText('Saved', { exact: true })).toBeHidden()
      await ann.line.leave()
      await ann.openList()
      await isStored({ phone: '111', version: 2 })
      await expect(ben.field('Phone')).toHaveValue('111')
      await expect(ann.row(id)).not.toContainText('Your draft')
      expect(office.stored(id)).toMatchObject({ version: 2 })
    })

  test('the save of a tab that is killed there is sent by the next tab', onlyInAll, async () => {
    const train = await office.enter('cleo')
    await train.open(id)
    await hasArrived(train)
    await train.line.enter('offline')
    await train.field('Phone').fill('333')
    await train.press('Save')
    await says(train, 'Not saved yet')
    await new Tab(train.page).crash()
    await train.line.leave()
    expect(office.stored(id)).toMatchObject({ version: 1 })
    await (await train.newTab()).openList()
    await isStored({ phone: '333', version: 2 })
    await train.quit()
  })
})

for (const kind of kinds)
  test.describe(`in ${kind}`, () => {
    test('after a takeover, the former holder keeps her draft and undoes nothing', onlyInAll, async () => {
      await annEdits(kind)
      await ben.press('Take over')
      await says(ann, 'Ben has taken over')
      await expect(ann.field('Phone')).not.toBeEditable()
      await ben.page.getByLabel('Credit limit').fill('70')
      await ben.page.getByLabel('Newsletter').check()
      await saves(ben, 'Name', 'By Ben')
      await expect(ann.field('Name')).toHaveValue('By Ben')
      await ann.press('Save')
      await isStored({ name: 'By Ben', phone: '111', creditLimit: 70, hasNewsletter: true, tags: ['Retail'] })
      await expect(ben.field('Phone')).toHaveValue('111')
    })

    test('a draft outlasts a reload, and Cancel ends it and its lock', onlyInAll, async () => {
      await annEdits(kind)
      await ann.page.reload()
      await expect(ann.field('Phone')).toHaveValue('111')
      await says(ben, 'Ann is editing')
      await ann.press('Cancel')
      await expect(ann.field('Phone')).toHaveValue(/^020/)
      await expect(ben.field('Phone')).toBeEditable()
      await ann.page.reload()
      await expect(ann.field('Phone')).toHaveValue(/^020/)
    })

    test('a save from a tunnel merges with a job, and asks about the overlap', onlyInAll, async () => {
      await annEdits(kind)
      await ann.line.enter('offline')
      await ann.field('Notes').fill(notes.replace('spring', 'autumn'))
      await ann.press('Save')
      await says(ann, 'Not saved yet')
      office.runJob(id, { phone: '999', notes: notes.replace('letter', 'visit') })
      await ann.line.leave()
      await says(ann, '999')
      await ann.inspect(`${kind}-conflict`)
      await ann.press('Keep theirs')
      await isStored({ phone: '999', notes: 'Orders each autumn.\nPrefers a call to a visit.' })
    })
  })
