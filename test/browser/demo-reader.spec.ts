/** The view-only link of the demo's document. */
import type { Page } from '@playwright/test'
import { enter, expect, expectFitsPhone, nameOf, phone, test } from './demo.js'

test.use({ contextOptions: { reducedMotion: 'reduce' } })

const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).click()

/** As in Android's WebView. */
function dropStorage(): void {
  for (const name of ['localStorage', 'sessionStorage']) Object.defineProperty(window, name, { value: null })
}

test('a reader follows the text and its editor through a change of member, until the link is ended', async ({
  demo,
  page: ann,
  context,
  device,
}) => {
  await context.addInitScript(dropStorage)
  await enter(ann, demo)
  await press(ann, 'Share a view-only link')
  await press(ann, 'Make a link')
  await expect(ann.getByTestId('view-address')).toHaveValue(/\/view#guest1[a-z2-7]{84}$/)
  const link = await ann.getByTestId('view-address').inputValue()
  await press(ann, 'Close')

  const eve = await device(phone)
  const requests: string[] = []
  eve.context().on('request', (request) => requests.push(request.url()))
  await eve.goto(link.slice(0, -1))
  await expect(eve.getByRole('heading')).toHaveText('This link is cut off or mistyped')
  await eve.goto(link)
  await ann.getByTestId('edit-2').click()
  await ann.getByTestId('text-2').fill('<b>Minutes</b>')
  await expect(eve.getByTestId('text-2')).toHaveText('<b>Minutes</b>')
  await expect(eve.getByTestId('editor-2')).toHaveText(`${await nameOf(ann)} is editing`)
  await expect(eve.locator('button, input, textarea')).toHaveCount(0)

  // Ann's page serves the reader, since Bob's comes later.
  const bob = await enter(await context.newPage(), ann.url())
  await expect(bob.getByTestId('reader-count')).toHaveText('1 reading')
  await ann.close({ runBeforeUnload: true })
  await bob.getByTestId('edit-1').click()
  await bob.getByTestId('text-1').fill('From Bob')
  await expect(eve.getByTestId('text-1')).toHaveText('From Bob')
  await expect(eve.getByRole('status')).toHaveText(/^Live/)

  await bob.goto('about:blank')
  await expect(eve.getByRole('status')).toHaveText(/^Not live.*No editor has the document open/)
  await expect(eve.getByTestId('text-1')).toHaveText('From Bob')
  await bob.goBack()
  await bob.setViewportSize(phone.viewport)
  await press(bob, 'Share a view-only link')
  await expect(bob.getByTestId('view-address')).toHaveValue(link)
  await expect(bob.getByTestId('readers')).toContainText(await nameOf(eve))
  await expectFitsPhone(bob)

  const setOffline = (isOffline: boolean) =>
    bob.getByLabel('Work offline').evaluate((box: HTMLInputElement, to) => box.checked === to || box.click(), isOffline)
  await setOffline(true)
  await expect(bob.getByText('You are offline')).toBeAttached()
  await press(bob, 'End the link')
  await expect(bob.getByText('The link has not ended yet.')).toBeVisible()
  await setOffline(false)
  await expect(eve.getByRole('heading')).toHaveText('This link has been ended')
  await expect(eve.getByTestId('text-1')).toHaveCount(0)
  await expect(bob.getByText('The link has ended.')).toBeVisible()
  expect([eve.workers(), requests.filter((url) => /worker/.test(url))]).toEqual([[], []])
})
