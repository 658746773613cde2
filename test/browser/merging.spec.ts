/** Two people's changes of one bound form, in two browsers. `src/forms/merging.test.ts` has the rules. */
import { expect, type Page, test } from '@playwright/test'
import { openPair, type Pair } from './forms-pair.js'
import { onlyInAll } from './kit.js'

const problems: string[] = []
let [ann, ben] = [] as unknown as [Page, Page]
let pair: Pair

test.beforeAll(async ({ browser, baseURL }) => {
  pair = await openPair(browser, `${baseURL}/test/browser/pages/merging.html`, problems)
  ;[ann, ben] = pair.pages
})
test.afterEach(() => expect(problems.splice(0)).toEqual([]))
test.afterAll(() => pair?.close())

const field = (page: Page, name: string) => page.locator(`form [name=${name}]`)
const status = (page: Page) => page.locator('[part=status]')
const press = (page: Page, name: string) => page.getByRole('button', { name }).click()
const slowly = { timeout: 30_000 }

async function replace(page: Page, name: string, word: string, by: string): Promise<void> {
  await field(page, name).fill((await field(page, name).inputValue()).replace(word, by))
  await field(page, name).blur()
}

async function whileBenIsOffline(work: () => Promise<unknown>): Promise<void> {
  for (const page of pair.pages) await expect(status(page)).toHaveText('Saved', slowly)
  await ben.context().setOffline(true)
  await work()
  await expect(status(ben)).toHaveText('Only on this device · You are offline', slowly)
  await expect(status(ann)).toHaveText('Saved', slowly)
  await ben.context().setOffline(false)
}

test('changes of different members and lines both count, and an overlap is asked by itself', async () => {
  await whileBenIsOffline(async () => {
    await field(ben, 'severity').selectOption('High')
    await replace(ben, 'notes', 'four', 'FOUR')
    await replace(ann, 'text', 'them.', 'them. Tiles are missing.')
    await replace(ann, 'notes', 'one', 'ONE')
  })
  for (const page of [ben, ann]) {
    await expect(field(page, 'notes')).toHaveValue('ONE\ntwo\nthree\nFOUR', slowly)
    await expect(field(page, 'text')).toHaveValue('It leaks. Call them. Tiles are missing.')
    await expect(field(page, 'severity')).toHaveValue('3')
  }

  await whileBenIsOffline(async () => {
    await replace(ben, 'text', 'leaks', 'pours')
    await field(ben, 'severity').selectOption('Medium')
    await replace(ann, 'text', 'leaks. Call them', 'drips. Call us')
    await field(ann, 'isFixed').check()
  })
  const sides = ben.getByRole('definition')
  await expect(sides).toHaveText([/^Finding: It drips\. Call us\./, /^Finding: It pours\. Call us\./], slowly)
  await press(ben, 'Use the unsaved value')
  await expect(field(ann, 'text')).toHaveValue('It pours. Call us. Tiles are missing.')
  await expect(field(ann, 'severity')).toHaveValue('2')
  await expect(field(ann, 'isFixed')).toBeChecked()
})

test('a deleted record is asked in the words of the form', onlyInAll, async () => {
  await ann.evaluate(() => window.forms.room.store.set('f/roof', { text: 'It leaks.', place: 'a0bFUeCl' }))
  await expect(field(ben, 'text')).toHaveValue('It leaks.')
  await whileBenIsOffline(async () => {
    await field(ben, 'severity').selectOption('High')
    await ann.evaluate(() => window.forms.room.store.delete('f/roof'))
  })
  const sides = ben.getByRole('definition')
  await expect(sides).toHaveText(['(deleted)', 'Finding: It leaks.Severity: High'], slowly)
  await press(ben, 'Use the unsaved value')
  await expect(field(ann, 'severity')).toHaveValue('3')
})

test('a text that has come second stays listed while he types on elsewhere in that field', onlyInAll, async () => {
  await whileBenIsOffline(async () => {
    await replace(ben, 'notes', 'two', 'two, says Ben')
    await replace(ann, 'notes', 'two', 'two, says Ann')
  })
  await expect(field(ben, 'notes')).toHaveValue(/says Ann/, slowly)
  await field(ben, 'notes').press('Control+End')
  await field(ben, 'notes').pressSequentially('!')
  await field(ben, 'notes').blur()
  await expect(field(ann, 'notes')).toHaveValue(/!$/)
  await press(ben, 'Keep both')
  await expect(field(ann, 'notes')).toHaveValue(/\ntwo, says Ann\ntwo, says Ben\nthree\nfour!$/i)
})

test('a field of one line is asked as a whole', onlyInAll, async () => {
  await whileBenIsOffline(async () => {
    await replace(ben, 'phone', '0100', '0199')
    await replace(ann, 'phone', '555', '556')
  })
  await expect(ben.getByRole('definition')).toHaveText(['556 0100', '555 0199'], slowly)
  await press(ben, 'Use the unsaved value')
  await expect(field(ann, 'phone')).toHaveValue('555 0199')
})
