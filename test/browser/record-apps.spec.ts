/** Records in apps that have their own queries and forms, on a production build. `src/records` has all stories in jsdom. */
import { once } from 'node:events'
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { type Plugin, transformWithOxc } from 'vite'
import { root } from '../../scripts/tree.js'
import { blockOf } from '../recipes/blocks.js'
import { expect, Office, type Person } from './customers.js'
import { onlyInAll, test, unless } from './kit.js'
import type { api as pageApi } from './pages/firms-app.js'

declare const api: typeof pageApi

const [al, bo] = ['Al', 'Bo'].map((name, at) => ({ id: at + 1, name, phone: `${at}`, since: 2001 }))
const acme = {
  id: 1,
  name: 'Acme',
  phone: '111',
  credit: 7,
  since: '2020-01-02T10:00:00Z',
  ownerId: 1,
  contacts: [al, bo],
}

const recipe = join(root, 'test/browser/pages/recipe-of-the-guide.js')
const guide: Plugin = {
  name: 'guide',
  resolveId: (id) => (id === 'guide:Shared' ? recipe : null),
  async load(id) {
    if (id !== recipe) return null
    const { text } = blockOf('docs/guide/own-backend.md', 'function Shared(')
    return (await transformWithOxc(`import { customers } from './firms.js'\n${text}`, 'recipe.tsx')).code
  },
}

let office: Office
let ann: Person
let room: string
let backend: ReturnType<typeof backendOf>

function backendOf() {
  return {
    values: acme as Record<string, unknown>,
    version: 1,
    isOffline: false,
    /** A write waits for this before it answers. */
    held: Promise.resolve<unknown>(undefined),
    job(changes: object): void {
      this.values = { ...this.values, ...changes }
      this.version += 1
    },
  }
}

async function enter(account: string): Promise<Person> {
  const person = await office.enter(account)
  await person.page.route('**/api/firms/*', async (route) => {
    const sent = route.request().postDataJSON()
    if (backend.isOffline) return route.abort()
    if (sent && sent.version !== backend.version) return route.fulfill({ status: 409 })
    if (sent?.values.name === 'Taken') return route.fulfill({ status: 422, body: 'That name is taken.' })
    if (sent) {
      const contacts = sent.values.contacts.map((row: object, at: number) => ({ id: 100 + at, ...row }))
      Object.assign(backend, { values: { ...sent.values, contacts }, version: backend.version + 1 })
    }
    const json = { values: backend.values, version: backend.version }
    if (sent) await backend.held
    return route.fulfill({ json })
  })
  return person
}

test.beforeAll(async ({ browser }) => {
  office = await Office.open(browser, 'production', { pages: ['firms-app', 'firms-admin'], plugins: [guide] })
})
test.beforeEach(async () => {
  backend = backendOf()
  room = `crm-${office.nextId()}`
  ann = await enter('ann')
})
test.afterEach(async () => {
  await ann.quit()
  expect(office.errors.splice(0), 'uncaught errors').toEqual([])
})
test.afterAll(() => office?.close())

const control = (page: Page, name: string) =>
  page.locator(`[name="${name}"],[name="${name.replace(/\.(\w+)/g, '[$1]')}"]`)
const says = (person: Person, text: string | RegExp) => expect(person.banner.getByText(text).first()).toBeVisible()
const isStored = (page: Page, text: string) =>
  expect.poll(() => page.evaluate(() => Object.values(localStorage).join())).toContain(text)

async function append(page: Page, name: string, text: string): Promise<void> {
  await expect(control(page, name)).toBeEditable()
  await control(page, name).click()
  await page.keyboard.press('End')
  await page.keyboard.type(text)
}

/** She saves by Enter in a row and types on, and the answer has a colleague's new row above hers. */
async function typeThroughSave(page: Page): Promise<void> {
  const answer = new AbortController()
  await append(page, 'contacts.1.name', ', buyer')
  backend.job({ contacts: [{ id: 9, name: 'Ed', phone: '9' }, al, bo] })
  backend.held = once(answer.signal, 'abort')
  await page.keyboard.press('Enter')
  await page.keyboard.type(' and head o')
  await expect.poll(() => JSON.stringify(backend.values)).toContain('buyer')
  answer.abort()
  await page.keyboard.type('f sales', { delay: 20 })
}

const apps = ["React's actions", 'React Hook Form with zod and `values`', 'React Hook Form', 'a plain form', 'Vue']
for (const [at, app] of apps.entries())
  test(
    `${app}: her draft outlasts the app's query, a save offline, and a save while she types`,
    unless(at < 2),
    async () => {
      const { page } = ann
      await page.goto(`${ann.line.url}/firms-app.html?room=${room}&app=${encodeURIComponent(app)}`)
      await expect(control(page, 'contacts.1.name')).toHaveValue('Bo')
      await append(page, 'name', ' L')
      await isStored(page, 'Acme L')
      backend.job({ phone: '999' })
      await page.evaluate(() => api.refetch())
      await expect(control(page, 'phone')).toHaveValue('999')
      await page.keyboard.type('td')
      await page.evaluate(() => api.toList())
      await page.evaluate(() => api.open())
      await expect(control(page, 'name')).toHaveValue('Acme Ltd')
      await page.reload()
      await expect(control(page, 'name')).toHaveValue('Acme Ltd')
      await expect(control(page, 'contacts.1.name')).toHaveValue('Bo')

      backend.isOffline = true
      await ann.press('Save')
      await says(ann, /will be sent when the server answers/)
      await expect(control(page, 'name')).toHaveValue('Acme Ltd')
      backend.isOffline = false
      await says(ann, 'Saved.')
      expect(backend.values).toEqual({ ...acme, name: 'Acme Ltd', phone: '999' })

      await typeThroughSave(page)
      await says(ann, 'You have unsaved changes.')
      await page.keyboard.press('Enter')
      await says(ann, 'Saved.')
      expect(backend.values['contacts']).toMatchObject([{ id: 9 }, al, { ...bo, name: 'Bo, buyer and head of sales' }])
    },
  )

for (const app of ['a plain form', 'React Hook Form'])
  test(`${app}: a number or a date that the browser cannot parse stops the save`, async () => {
    const { page } = ann
    await page.goto(`${ann.line.url}/firms-app.html?room=${room}&app=${encodeURIComponent(app)}`)
    await expect(control(page, 'since')).toHaveValue('2020-01-02')
    await append(page, 'credit', '-')
    await page.keyboard.press('Enter')
    await says(ann, 'Not saved: Credit is not a number.')
    await page.screenshot({ path: test.info().outputPath('unparsed.png') })
    await control(page, 'credit').clear()
    await page.keyboard.type('01067')
    await page.keyboard.press('Tab')
    await page.keyboard.press('Backspace')
    await ann.press('Save')
    await says(ann, 'Not saved: since is not a whole date.')
    await control(page, 'since').fill('2021-03-04')
    await ann.press('Save')
    await says(ann, 'Saved.')
    expect(backend.values).toEqual({ ...acme, credit: '01067', since: '2021-03-04T10:00:00Z' })
  })

test("react-admin keeps her draft, its Undo and its notifications with the guide's recipe", onlyInAll, async () => {
  const [{ page }, ben] = [ann, await enter('ben')]
  const notice = page.getByRole('alert').filter({ hasText: /./ }).last()
  const edit = async () => {
    await page.getByRole('cell', { name: /^(Acme|Taken)/ }).click()
    await expect(control(page, 'name')).toBeEditable()
  }
  await ben.page.goto(`${ben.line.url}/firms-admin.html?room=${room}#/firms/1`)
  await page.goto(`${ann.line.url}/firms-admin.html?room=${room}#/firms`)
  await edit()
  await append(page, 'name', ' L')
  await says(ben, /Ann is editing/)
  await expect(control(ben.page, 'name')).toBeDisabled()
  await ben.page.screenshot({ path: test.info().outputPath('locked.png') })
  await page.getByRole('combobox', { name: 'Owner' }).fill('Ot')
  await page.getByRole('option', { name: 'Otto' }).click()
  await control(page, 'contacts.0.name').hover()
  await page.getByRole('button', { name: 'Remove' }).first().click()
  await ann.press('Add')
  await append(page, 'contacts.1.name', 'Cy')

  backend.job({ phone: '999' })
  await ann.press('Refresh')
  await expect(control(page, 'phone')).toHaveValue('999')
  await append(page, 'name', 'td')
  await page.reload()
  await expect(control(page, 'name')).toHaveValue('Acme Ltd')
  await page.getByRole('menuitem', { name: 'Firms' }).click()
  await edit()
  await expect(page.getByRole('combobox', { name: 'Owner' })).toHaveValue('Otto')
  await page.screenshot({ path: test.info().outputPath('draft.png'), fullPage: true })

  await ann.press('Save')
  await expect(page.getByRole('cell', { name: 'Acme Ltd' })).toBeVisible()
  await ann.press('Undo')
  await expect(page.getByText('Element updated')).toBeHidden()
  await expect(page.getByRole('cell', { name: 'Acme', exact: true })).toBeVisible()
  await edit()
  expect(backend.version).toBe(2)
  await ann.press('Save')
  await expect(notice).toContainText('Element updated')
  // A click elsewhere ends the time for Undo.
  await page.getByRole('heading', { name: 'Firms' }).click()
  await expect(control(ben.page, 'name')).toHaveValue('Acme Ltd')
  expect(backend.values).toEqual({
    ...acme,
    name: 'Acme Ltd',
    phone: '999',
    ownerId: 2,
    contacts: [bo, { id: 101, name: 'Cy', phone: null, since: null }],
  })

  await edit()
  await control(page, 'name').fill('Taken')
  await ann.press('Save')
  await expect(notice).toContainText('Element updated')
  await page.getByRole('heading', { name: 'Firms' }).click()
  await expect(notice).toContainText('That name is taken.')
  await edit()
  await says(ann, 'Not saved: That name is taken.')
  await expect(control(page, 'name')).toHaveValue('Taken')
  await ben.quit()
})
