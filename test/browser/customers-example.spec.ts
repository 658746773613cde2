/** What examples/customers does by itself: its fields, its list, its rows, and its words when the server is away. */
import { DatabaseSync } from 'node:sqlite'
import type { Locator, Route } from '@playwright/test'
import { isThorough } from '../thorough.js'
import { expect, Office, type Person } from './customers.js'
import { onlyInAll, test, unless } from './kit.js'
import { routeOnce } from './route-once.js'

let office: Office
let ann: Person
let id: number

test.beforeAll(async ({ browser }) => {
  office = await Office.open(browser)
  ann = await office.enter('ann', { locale: 'en-US' })
})
test.beforeEach(() => {
  id = office.nextId()
})
test.afterEach(async () => {
  await ann.page.unrouteAll({ behavior: 'wait' })
  expect(office.errors.splice(0), 'uncaught errors').toEqual([])
})
test.afterAll(() => office?.close())

const says = (person: Person, text: string | RegExp) => expect(person.banner.getByText(text).first()).toBeVisible()
const warns = (person: Person, text: string) => expect(person.page.locator('.MuiAlert-root')).toContainText(text)
const isStored = (values: object) => expect.poll(() => office.stored(id)).toMatchObject({ ...values })
const hasArrived = (person: Person) => expect(person.bar.getByText('Saved', { exact: true })).toBeVisible()
const goesToList = (person: Person) => person.page.getByRole('link', { name: 'Acme' }).click()
const goesToNew = (person: Person) => person.page.getByRole('main').getByRole('link', { name: 'New customer' }).click()
const heading = (person: Person) => person.page.locator('h1')
const failSaves = (status: number) => (route: Route) =>
  route.request().method() === 'GET' ? route.continue() : route.fulfill({ status })

async function isMarked(field: Locator, why?: string | RegExp): Promise<void> {
  await expect(field).toHaveAttribute('aria-invalid', 'true')
  if (why) await expect(field).toHaveAccessibleDescription(why)
}

async function saves(person: Person): Promise<void> {
  await person.press('Save')
  await says(person, 'Saved.')
}

/** The page passes axe and fits the screen, on a laptop and on a phone. That takes seconds, so only the long run looks. */
async function look(person: Person, state: string, at?: Locator): Promise<void> {
  if (!isThorough) return
  for (const [screen, width] of Object.entries({ phone: 360, laptop: 1280 })) {
    await person.page.setViewportSize({ width, height: 720 })
    await at?.scrollIntoViewIfNeeded()
    await person.inspect(`${state}-${screen}`)
    expect(await person.page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width)
  }
}

test.describe('the date', () => {
  const date = () => ann.page.getByLabel('Renewal').first()

  /** Presses keys, from the month on. */
  async function type(keys: string): Promise<void> {
    await ann.field('Phone').focus()
    await date().click({ position: { x: 22, y: 28 } })
    for (const key of keys.split(' ')) await ann.page.keyboard.press(key)
  }

  for (const [fault, keys] of Object.entries({
    'a day that June lacks': '0 6 3 1 2 0 2 7',
    'half a date': 'ArrowRight Backspace',
    'half a year': '0 6 1 5 2 8',
  }))
    test(`${fault} is marked and stops the save`, unless(fault.includes('June')), async () => {
      await ann.open(id)
      await ann.field('Phone').fill('111')
      await type(keys)
      await ann.press('Save')
      await isMarked(date())
      await expect(ann.page.getByText(/is not a whole date|with its whole year/)).toBeInViewport()
      expect(office.stored(id)).toMatchObject({ renewal: '2027-06-15', version: 1 })
      await look(ann, `date-${fault.split(' ').at(-1)}`, date())
      await type('0 6 3 0 2 0 2 8')
      await saves(ann)
      await isStored({ renewal: '2028-06-30', phone: '111', version: 2 })
      await expect(date()).not.toHaveAttribute('aria-invalid', 'true')
    })

  test('it can be emptied, and half of a new one stays while news comes', async () => {
    await ann.open(id)
    await type('Backspace ArrowRight Backspace ArrowRight Backspace')
    await saves(ann)
    await isStored({ renewal: null })
    await type('0 7 0 4')
    office.runJob(id, { phone: '999' })
    await ann.page.evaluate(() => dispatchEvent(new Event('online')))
    await expect(ann.field('Phone')).toHaveValue('999')
    await ann.page.keyboard.type('2029')
    await saves(ann)
    await isStored({ renewal: '2029-07-04' })
  })

  for (const [fault, keys] of Object.entries({ half: 'ArrowRight Backspace', mistyped: '0 6 3 1' }))
    test(`neither a reload nor Cancel erases it: ${fault}`, onlyInAll, async () => {
      await ann.open(id)
      await hasArrived(ann)
      await ann.field('Phone').fill('111')
      await type(keys)
      await ann.page.reload()
      await expect(ann.field('Phone')).toHaveValue('111')
      await saves(ann)
      expect(office.stored(id)['renewal']).toBe('2027-06-15')
      await expect(date()).toHaveValue(String(office.stored(id)['renewal']))
      await type(keys)
      await ann.press('Save')
      await isMarked(date())
      await ann.press('Cancel')
      await expect(date()).toHaveValue(String(office.stored(id)['renewal']))
      await expect(date()).not.toHaveAttribute('aria-invalid', 'true')
    })
})

test('the credit limit can be emptied, and -200 is refused at the field', onlyInAll, async () => {
  const limit = ann.page.getByLabel('Credit limit')
  await ann.open(id)
  await limit.clear()
  await expect(limit).toHaveValue('')
  await ann.press('Save')
  await isMarked(limit, 'Enter an amount')
  await limit.pressSequentially('-200')
  await ann.press('Save')
  await isMarked(limit, 'Enter 0 or more')
  await expect(limit).toHaveValue('-200')
  expect(office.stored(id)).toMatchObject({ version: 1 })
  await ann.press('Cancel')
  await expect(limit).toHaveValue('5000')
  await expect(limit).toHaveAttribute('aria-invalid', 'false')
  await limit.clear()
  await limit.pressSequentially('10.05')
  await saves(ann)
  await isStored({ creditLimit: 10.05 })
})

test.describe('without the server or a login', () => {
  test('offline, the list says so in its frame, and comes back by itself', onlyInAll, async () => {
    await ann.open(id)
    await ann.line.enter('offline')
    try {
      await goesToList(ann)
      await warns(ann, 'The server cannot be reached')
      await expect(ann.page.getByRole('button', { name: 'Log out' })).toBeVisible()
      await look(ann, 'offline')
    } finally {
      await ann.line.leave()
    }
    await expect(ann.row(id)).toBeVisible()
  })

  test('logged out, the list says so and leads to the login', onlyInAll, async () => {
    const cleo = await office.enter('cleo')
    await cleo.open(id)
    await cleo.page.request.delete(`${cleo.line.url}/api/session`)
    await goesToList(cleo)
    await warns(cleo, 'You are not logged in')
    await look(cleo, 'logged-out')
    await cleo.page.getByRole('main').getByRole('button', { name: 'Log in' }).click()
    await expect(heading(cleo)).toHaveText('Log in')
    await routeOnce(cleo.page, '**/api/session', (route) => route.abort())
    await cleo.press('Cleo of Acme')
    await warns(cleo, 'The server cannot be reached')
    await cleo.press('Cleo of Acme')
    await expect(cleo.row(id)).toBeVisible()
    await cleo.quit()
  })

  for (const [fault, fail] of Object.entries({
    'The server cannot be reached': (route: Route) => route.abort(),
    'The server has a problem': (route: Route) => route.fulfill({ status: 502, body: '<h1>Bad Gateway</h1>' }),
  }))
    test(`a page that loads says "${fault}", and goes on by itself`, unless(fault.includes('reached')), async () => {
      await ann.page.route('**/api/**', fail)
      await ann.page.goto(`${ann.line.url}/customers/${id}`)
      await warns(ann, fault)
      await look(ann, 'load')
      await ann.page.unrouteAll()
      await expect(ann.field('Phone')).toHaveValue(/^020/)
    })

  test('a server that stays silent counts as away', onlyInAll, async () => {
    const cleo = await office.enter('cleo')
    await cleo.page.clock.install()
    await cleo.page.route('**/api/session', () => {})
    await Promise.all([cleo.page.waitForRequest('**/api/session'), cleo.page.goto(cleo.line.url)])
    await cleo.page.clock.fastForward(30_000)
    await warns(cleo, 'The server cannot be reached')
    await cleo.quit()
  })

  test('a page whose code has not come offers Reload', onlyInAll, async () => {
    await ann.page.route('**/assets/app-*.js', (route) => route.abort())
    await ann.page.goto(ann.line.url)
    await warns(ann, 'This page cannot be shown')
    await ann.page.unrouteAll()
    await ann.press('Reload')
    await expect(ann.row(id)).toBeVisible()
  })

  test('a logout that fails says that she is still logged in', onlyInAll, async () => {
    const cleo = await office.enter('cleo')
    await cleo.open(id)
    await hasArrived(cleo)
    await routeOnce(cleo.page, '**/api/session', (route) => route.abort())
    await cleo.press('Log out')
    await warns(cleo, 'You are still logged in')
    await expect(cleo.page.getByText('You have logged out')).toHaveCount(0)
    await look(cleo, 'logout')
    await cleo.press('Log out')
    await expect(heading(cleo)).toHaveText('Log in')
    await cleo.quit()
  })
})

test.describe('a refusal', () => {
  test('marks its field, each time, until she has mended it', onlyInAll, async () => {
    await ann.open(id)
    await ann.field('Email').fill(String(office.stored(200)['email']))
    for (let press = 0; press < 2; press++) {
      await Promise.all([ann.page.waitForResponse((one) => one.status() === 422), ann.press('Save')])
      await isMarked(ann.field('Email'), 'Another customer has this email address')
    }
    await look(ann, 'refused', ann.field('Email'))
    await ann.field('Email').fill('mended@example.example')
    await saves(ann)
    await expect(ann.field('Email')).toHaveAttribute('aria-invalid', 'false')
  })

  test('marks the right contact, also if a job has put a row before it', async () => {
    await ann.open(id)
    await ann.press('Add a contact')
    await ann.field('Contact 2').fill('   ')
    office.runJob(id, { contacts: [{ id: 'job', name: 'Jo', role: '' }, ...contacts()] })
    await ann.press('Save')
    await says(ann, 'A name is missing')
    const marked = ann.page.locator('[aria-invalid=true]')
    await isMarked(marked, 'A name is missing')
    await expect(marked).toHaveValue('   ')
    await ann.press('Cancel')
    await expect(marked).toHaveCount(0)
  })

  test('the list tells drafts that need her and those that wait from an ordinary one', onlyInAll, async () => {
    const [refused, asked, waiting, login] = [office.nextId(), office.nextId(), office.nextId(), office.nextId()]
    const cleo = await office.enter('cleo')
    await cleo.page.route(`**/api/customers/${waiting}`, failSaves(503))
    await cleo.open(id)
    await hasArrived(cleo)
    await cleo.field('Phone').fill('111')
    await cleo.page.route(`**/api/customers/${login}`, failSaves(401))
    for (const one of [refused, asked, waiting, login]) {
      await cleo.open(one)
      await cleo.field('Phone').fill(one === refused ? '1'.repeat(201) : '111')
      if (one === asked) office.runJob(one, { phone: '999' })
      await cleo.press('Save')
      await says(cleo, 'Not saved')
    }
    await goesToList(cleo)
    await expect(cleo.row(id)).toContainText('Your draft')
    await expect(cleo.row(refused)).toContainText('Save refused')
    await expect(cleo.row(asked)).toContainText('Needs your answer')
    for (const one of [waiting, login]) await expect(cleo.row(one)).toContainText('Waits to be sent')
    await look(cleo, 'drafts', cleo.row(login))
    await cleo.row(refused).getByRole('link').click()
    await isMarked(cleo.field('Phone'), 'This is longer than 200 characters')
    await cleo.quit()
  })
})

test('a customer has one address, and so one lock', onlyInAll, async () => {
  for (const other of ['062', '62.0', '+62', '62e0', '%2062', '62%20']) {
    const url = `${ann.line.url}/api/customers/${other}`
    const { version, ...values } = office.stored(62)
    const { request } = ann.page
    const answers = [await request.get(url), await request.put(url, { data: { values, version } })]
    expect([...answers, await request.delete(url)].map((one) => one.status())).toEqual([404, 404, 404])
  }
  expect(office.stored(62)).toMatchObject({ version: 1 })
  await ann.page.goto(`${ann.line.url}/customers/062`)
  await warns(ann, 'There is no such customer')
  await expect(ann.field('Name')).toHaveCount(0)
  await look(ann, 'address')
})

const contacts = () => office.stored(id)['contacts'] as { id: string; name: string; role: string }[]

async function reusesNoId(): Promise<void> {
  const [{ request }, url] = [ann.page, `${ann.line.url}/api/customers`]
  const data = { values: { ...office.stored(id), email: 'short@lived.example' } }
  const ids = new Set<string>()
  for (let round = 0; round < 2; round++) {
    const made = await (await request.post(url, { data, failOnStatusCode: true })).json()
    await request.delete(`${url}/${made.id}`, { failOnStatusCode: true })
    ids.add(made.id)
  }
  expect(ids.size).toBe(2)
}

test.describe('rows', () => {
  /** Saves Kim and Lou behind Pat. */
  async function addTwo(person: Person): Promise<void> {
    await person.open(id)
    for (const [row, name] of ['Kim', 'Lou'].entries()) {
      await person.press('Add a contact')
      await person.field(`Contact ${row + 2}`).fill(name)
    }
    await saves(person)
  }

  test("they get ids, and her move stays beside a job's change", async () => {
    await addTwo(ann)
    const [pat, kim, lou] = contacts()
    expect(new Set(contacts().map((row) => row.id ?? pat?.id)).size).toBe(3)
    await expect(ann.page.getByRole('button', { name: 'Move contact 1 up' })).toBeDisabled()
    await expect(ann.page.getByRole('button', { name: 'Move contact 3 down' })).toBeDisabled()
    await ann.press('Move contact 1 down')
    await expect(ann.page.getByRole('button', { name: 'Move contact 2 down' })).toBeFocused()
    await ann.press('Move contact 3 up')
    await look(ann, 'rows', ann.page.getByRole('button', { name: 'Delete' }))
    office.runJob(id, { contacts: [{ ...pat, role: 'Owner' }, kim, lou] })
    await saves(ann)
    expect(contacts()).toEqual([kim, lou, { ...pat, role: 'Owner' }])
    await expect(ann.field('Role 3')).toHaveValue('Owner')
  })

  test("her move outlasts a reload, and stays beside a colleague's change", onlyInAll, async () => {
    const ben = await office.enter('ben')
    await addTwo(ann)
    const [pat, kim, lou] = contacts()
    await ben.open(id)
    await ann.press('Move contact 3 up')
    await ann.page.reload()
    await expect(ann.field('Contact 2')).toHaveValue('Lou')
    await says(ann, 'You have unsaved changes. Also here: Ben.')
    await ben.press('Take over')
    await ben.field('Contact 3').fill('Louise')
    await saves(ben)
    await saves(ann)
    expect(contacts()).toEqual([pat, { ...lou, name: 'Louise' }, kim])
    await expect(ben.field('Contact 2')).toHaveValue('Louise')
    await ben.quit()
  })

  test('a database whose contacts have no ids gets them once', onlyInAll, async () => {
    const { version: _, ...values } = office.stored(id)
    const rows = ['Pat', 'Kim'].map((name) => ({ name, role: '' }))
    await office.killServer()
    {
      using database = new DatabaseSync(office.databasePath)
      database.exec(`
        CREATE TABLE first (
          id INTEGER PRIMARY KEY, company TEXT NOT NULL, fields TEXT NOT NULL, version INTEGER NOT NULL DEFAULT 1
        );
        INSERT INTO first SELECT * FROM customers;
        DROP TABLE customers;
        ALTER TABLE first RENAME TO customers;
        PRAGMA user_version = 0`)
    }
    office.runJob(id, { ...values, contacts: rows })
    await office.startServer()
    const [pat, kim] = contacts()
    expect(contacts()).toEqual(rows.map((row) => ({ ...row, id: expect.any(String) })))
    const upgraded = office.stored(id)
    await office.killServer()
    await office.startServer()
    expect(office.stored(id)).toEqual(upgraded)
    await ann.open(id)
    await ann.press('Move contact 2 up')
    office.runJob(id, { contacts: [pat, { ...kim, role: 'Owner' }] })
    await saves(ann)
    expect(contacts()).toEqual([{ ...kim, role: 'Owner' }, pat])
    await reusesNoId()
  })
})

test.describe('new and deleted customers', () => {
  async function fillsNew(person: Person, name: string): Promise<void> {
    await person.openList()
    await goesToNew(person)
    await expect(heading(person)).toHaveText('New customer')
    await person.field('Name').fill(name)
    await person.field('Email').fill(`office@${name}.example`)
  }

  /** Waits until her page has the address of a stored customer, and makes that the test's own. */
  async function isCreated(person: Person, name: string): Promise<void> {
    await expect(person.page).toHaveURL(/customers\/\d+$/)
    id = Number(person.page.url().split('/').at(-1))
    await expect(heading(person)).toHaveText(`Customer ${id}`)
    await expect(person.field('Name')).toHaveValue(name)
    const list: { name: string }[] = await (await person.page.request.get(`${person.line.url}/api/customers`)).json()
    expect(list.filter((one) => one.name === name)).toEqual([{ id: `${id}`, name, status: 'Lead' }])
  }

  test('New keeps its draft, marks a refusal, and then is the page of that customer', onlyInAll, async () => {
    await fillsNew(ann, 'Zinc')
    await expect(ann.page.getByRole('button', { name: 'Delete' })).toHaveCount(0)
    await ann.press('Add a contact')
    await ann.field('Contact 1').fill('Kim')
    await ann.field('Email').fill(String(office.stored(200)['email']))
    await ann.press('Save')
    await isMarked(ann.field('Email'), 'Another customer has this email address')
    await look(ann, 'new', heading(ann))
    await goesToList(ann)
    await expect(ann.page.locator('main header')).toContainText('Save refused')
    await look(ann, 'new-in-list')
    await goesToNew(ann)
    await expect(ann.field('Contact 1')).toHaveValue('Kim')
    await ann.field('Email').fill('office@zinc.example')
    await ann.press('Save')
    await isCreated(ann, 'Zinc')
    await says(ann, 'Saved.')
    expect(contacts()).toEqual([{ id: expect.any(String), name: 'Kim', role: '' }])
    await ann.field('Phone').fill('111')
    await saves(ann)
    await isStored({ phone: '111', version: 2 })
    await ann.page.goBack()
    await expect(ann.row(id)).toContainText('Zinc')
    await goesToNew(ann)
    await expect(ann.field('Name')).toBeEditable()
    await expect(ann.field('Name')).toHaveValue('')
  })

  test('two people fill New at once, and a save from a tunnel leads to its customer', onlyInAll, async () => {
    const ben = await office.enter('ben')
    await fillsNew(ann, 'Tin')
    await fillsNew(ben, 'Lead')
    await ann.line.enter('offline')
    try {
      await ann.press('Save')
      await says(ann, 'Not saved yet')
      await ben.press('Save')
      await isCreated(ben, 'Lead')
    } finally {
      await ann.line.leave()
    }
    await isCreated(ann, 'Tin')
    await ben.quit()
  })

  test('after a lost answer the page and the list ask her', onlyInAll, async () => {
    await fillsNew(ann, 'Iron')
    await routeOnce(ann.page, '**/api/customers', (route) => route.abort('connectionreset'))
    await ann.press('Save')
    await says(ann, 'Send it')
    await look(ann, 'unconfirmed')
    await goesToList(ann)
    await expect(ann.page.locator('main header')).toContainText('Needs your answer')
    await goesToNew(ann)
    await ann.banner.getByRole('button', { name: 'Send it' }).click()
    await isCreated(ann, 'Iron')
  })

  test('Delete ends her draft and tells a colleague, unless it fails', async () => {
    const ben = await office.enter('ben')
    await Promise.all([ann.open(id), ben.open(id)])
    await ann.field('Phone').fill('111')
    await says(ben, 'Ann is editing')
    await ann.page.route(`**/api/customers/${id}`, failSaves(502))
    const [dialog] = await Promise.all([
      ann.page.waitForEvent('dialog', (one) => one.type() === 'alert'),
      ann.press('Delete'),
    ])
    expect(dialog.message()).toBe('The server has a problem')
    await expect(ann.field('Phone')).toHaveValue('111')
    await ann.page.unrouteAll()
    await ann.press('Delete')
    await expect(heading(ann)).toHaveText('Customers')
    await says(ben, 'This record was deleted')
    await ann.page.goBack()
    await says(ann, /^This record was deleted.$/)
    await expect(ann.field('Phone')).toHaveValue('')
    await ben.quit()
  })

  test('a new customer never gets the id of a deleted one, of which someone may have a draft', reusesNoId)
})
