import type { Page } from '@playwright/test'
import { enter, expect, expectFitsPhone, phone, summaryOf, test } from './demo.js'

test.use({ place: 'board' })

/** Each item that is not deleted as its text, after an x if it is done. */
function itemsOf(page: Page): Promise<string[]> {
  return page.locator('.item:not(.deleted)').evaluateAll((items) =>
    items.map((item) => {
      const [tick, text] = item.querySelectorAll('input')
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

test('two browsers share a board: a double click deletes one item, Undo overwrites nothing, and offline work merges', async ({
  demo,
  device,
}) => {
  const ann = await enter(await device(), demo)
  const ben = await enter(await device(phone), ann.url())
  for (const text of ['Milk', 'Bread', 'Pack']) await add(ann, text)
  await expectItems([ann, ben], ['Milk', 'Bread', 'Pack'])

  await textOf(ben, 1).press('End')
  await ben.keyboard.type(' and')
  await ann.getByTestId('remove').nth(1).dblclick()
  await expectItems([ann, ben], ['Milk', 'Pack'])
  await expectFitsPhone(ben)
  await ben.keyboard.type(' jam')
  await expect(textOf(ann, 1)).toHaveValue('Bread and jam')
  await ann.getByTestId('undo').nth(1).dblclick()
  await expectItems([ann, ben], ['Milk', 'Bread and jam', 'Pack'])
  // His caret stays while his item moves.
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
})
