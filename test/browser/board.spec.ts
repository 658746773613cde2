import type { Page } from '@playwright/test'
import { enter, expect, expectFitsPhone, phone, summaryOf, test } from './demo.js'

test.use({ place: 'board' })

/** Each item that is not deleted as its text, after an x if it is done. */
function itemsOf(page: Page): Promise<string[]> {
  return page.locator('.item:not(.deleted)').evaluateAll((items) =>
    items.map((item) => {
      const [tick, text] = [item.querySelector('input'), item.querySelector('textarea')]
      return `${tick?.checked ? 'x ' : ''}${text?.value}`
    }),
  )
}

async function expectItems(pages: readonly Page[], items: readonly string[]): Promise<void> {
  for (const page of pages) await expect.poll(() => itemsOf(page)).toEqual(items)
}

const textOf = (page: Page, index: number) => page.getByTestId('text').nth(index)

async function add(page: Page, text: string): Promise<void> {
  await page.getByTestId('add').fill(text)
  await page.getByTestId('add').press('Enter')
}

test('two browsers share a board: a double click deletes one item, Undo brings it back, and offline work merges or is asked', async ({
  demo,
  device,
}) => {
  const ann = await enter(await device(), demo)
  const ben = await enter(await device(phone), ann.url())
  for (const text of ['Milk', 'Bread', 'Pack']) await add(ann, text)
  await expectItems([ann, ben], ['Milk', 'Bread', 'Pack'])

  await textOf(ben, 1).press('End')
  await ben.keyboard.type(' and')
  await expect(textOf(ann, 1)).toHaveValue('Bread and')
  await expect(ann.getByTestId('remove').nth(1)).toBeHidden()
  await ben.keyboard.type(' jam\n')
  await ann.getByTestId('remove').nth(1).dblclick()
  await expectItems([ann, ben], ['Milk', 'Pack'])
  await expect(ben.getByTestId('item').nth(1)).toContainText('Bread and jam')
  await expectFitsPhone(ben)
  await ann.getByTestId('undo').nth(1).dblclick()
  await expectItems([ann, ben], ['Milk', 'Bread and jam', 'Pack'])
  // His caret stays while his item moves.
  await textOf(ben, 1).press('End')
  await ann.getByTestId('raise').nth(1).dblclick()
  await expectItems([ann, ben], ['Bread and jam', 'Milk', 'Pack'])
  await ben.keyboard.type('!\n')
  await expectItems([ann, ben], ['Bread and jam!', 'Milk', 'Pack'])

  await add(ann, 'x'.repeat(70_000))
  await expect(ann.getByTestId('failure')).toContainText(/65,?536/)
  expect(await ann.getByTestId('add').inputValue()).toHaveLength(70_000)

  for (const page of [ann, ben]) await expect(summaryOf(page)).toHaveText('Saved')
  for (const page of [ann, ben]) await page.getByTestId('offline').check()
  await textOf(ann, 1).fill('Oat milk')
  await add(ann, 'Water the plants')
  await textOf(ben, 1).fill('Soy milk')
  await ben.getByTestId('tick').nth(2).check()
  for (const page of [ann, ben]) await expect(summaryOf(page)).toHaveText('Only on this device · You are offline')
  await ann.reload()
  await expectItems([ann], ['Bread and jam!', 'Oat milk', 'Pack', 'Water the plants'])
  await ann.getByTestId('offline').uncheck()
  await expect(summaryOf(ann)).toHaveText('Saved')
  await ben.getByTestId('offline').uncheck()
  await expectItems([ann, ben], ['Bread and jam!', 'Oat milk', 'x Pack', 'Water the plants'])

  // Both sides of the conflict outlast a deletion and its undo.
  await expect(ben.getByRole('definition')).toHaveText(['Oat milk', 'Soy milk'])
  await ann.getByTestId('remove').nth(1).click()
  await expectItems([ben], ['Bread and jam!', 'x Pack', 'Water the plants'])
  await ann.getByTestId('undo').nth(1).click()
  await ben.getByRole('button', { name: 'Use the unsaved value' }).click()
  await expectItems([ann, ben], ['Bread and jam!', 'Soy milk', 'x Pack', 'Water the plants'])

  // Each edits an item that the other deletes, and both move the last one.
  for (const page of [ann, ben]) await expect(summaryOf(page)).toHaveText('Saved')
  for (const page of [ann, ben]) await page.getByTestId('offline').check()
  await textOf(ann, 2).fill('Pack the tent')
  await ben.getByTestId('remove').nth(2).click()
  await textOf(ben, 0).fill('Rye bread')
  await ann.getByTestId('remove').nth(0).click()
  await expectItems([ben], ['Rye bread', 'Soy milk', 'Water the plants'])
  for (const page of [ben, ann]) await page.getByRole('button', { name: 'Move up: Water' }).click()
  await expectItems([ben], ['Rye bread', 'Water the plants', 'Soy milk'])
  await expectItems([ann], ['Soy milk', 'Water the plants', 'x Pack the tent'])
  for (const page of [ann, ben]) await expect(summaryOf(page)).toHaveText('Only on this device · You are offline')
  await ben.getByTestId('offline').uncheck()
  await expect(summaryOf(ben)).toHaveText('Saved')
  await ann.getByTestId('offline').uncheck()

  // Her edit and her deletion are asked in either order.
  const sides = ann.getByRole('definition')
  const questions = [
    { shown: ['(deleted)', 'Pack the tent'], answer: 'Use the unsaved value' },
    { shown: ['Rye bread', '(deleted)'], answer: 'Keep the current value' },
  ]
  await expect(ann.getByText('1 of 2')).toBeVisible()
  if ((await sides.first().innerText()) === 'Rye bread') questions.reverse()
  for (const { shown, answer } of questions) {
    await expect(sides).toHaveText(shown)
    await ann.getByRole('button', { name: answer }).click()
  }
  await expectItems([ann, ben], ['Rye bread', 'Soy milk', 'Water the plants', 'x Pack the tent'])
  for (const page of [ann, ben]) await expect(page.getByRole('definition')).toHaveCount(0)

  const long = 'Ask the neighbours whether they can feed the cat and take the post in until we are back on Sunday'
  await add(ann, long)
  await expect(textOf(ben, 4)).toHaveValue(long)
  const isCut = (field: HTMLElement) => field.scrollHeight > field.clientHeight || field.scrollWidth > field.clientWidth
  expect(await textOf(ben, 4).evaluate(isCut)).toBe(false)
})
