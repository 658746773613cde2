/** The demo's document, and the panel beside it. */
import type { Page } from '@playwright/test'
import decodeQR from 'qr/decode.js'
import {
  enter,
  expect,
  expectFitsPhone,
  nameOf,
  phone,
  setServer,
  startServer,
  summaryOf,
  test,
  wallIn,
} from './demo.js'
import { onlyInAll } from './kit.js'

const textOf = (page: Page, number = 1) => page.getByTestId(`text-${number}`)
const stateOf = (page: Page, number = 1) => page.getByTestId(`state-${number}`)
const expectHolds = (page: Page) => expect(stateOf(page)).toHaveText(/^Yours until/)

for (const how of ['Stop', 'Ctrl+C'])
  test(
    `[X15] three tabs: a lock and its name tag go on after ${how}, and through a reload`,
    onlyInAll,
    async ({ context, demo }) => {
      const own = how === 'Stop' ? undefined : await startServer()
      try {
        const ann = await enter(await context.newPage(), own ? `${own.url}document` : demo)
        const [ben, cem] = [
          await enter(await context.newPage(), ann.url()),
          await enter(await context.newPage(), ann.url()),
        ]
        await ann.getByTestId('edit-1').click()
        await expectHolds(ann)
        for (const page of [ann, ben, cem]) await expect(summaryOf(page)).toHaveText('Saved')
        if (own) await cem.waitForFunction(() => navigator.serviceWorker.controller)
        await (own ? own.stop() : setServer(cem, 'stopped'))
        await textOf(ann).fill('Milk.')
        await ben.getByTestId('edit-2').click()
        await expect(stateOf(ben, 2)).toHaveText(/^Yours until/)
        await cem.reload()
        await expect(cem.getByText(`${await nameOf(ann)} is editing`)).toBeVisible()
        await cem.getByTestId('edit-1').click()
        await expect(stateOf(ann)).toContainText(`Next:${await nameOf(cem)}`)
        await ann.getByTestId('done-1').click()
        await expectHolds(cem)
        await expect(textOf(cem)).toHaveValue('Milk.')
      } finally {
        await own?.stop()
      }
    },
  )

test('three browsers over WebRTC: edits and the line for a lock go on after Stop, and a new browser is told why it waits', async ({
  demo,
  device,
}) => {
  const ann = await enter(await device(), demo)
  const ben = await enter(await device(), ann.url())
  const cem = await enter(await device(phone), ann.url())
  for (const page of [ann, ben, cem]) {
    await expect(page.getByTestId('member').getByText(/^voter · WebRTC/)).toHaveCount(2)
    await expect(page.getByTestId('outlook')).toHaveText(
      /^Your link to \w+ \w+ and \w+ \w+ lasts without the server\.$/,
    )
  }
  await ann.getByTestId('edit-1').dblclick()
  await expectHolds(ann)
  await textOf(ann).fill('Milk.')
  await expect(textOf(ben)).toHaveValue('Milk.')
  await expect(ben.getByText(`${await nameOf(ann)} is editing`)).toBeVisible()

  await setServer(cem, 'stopped')
  await ben.getByRole('button', { name: 'Wait to edit' }).click()
  await expect(stateOf(cem)).toContainText(await nameOf(ben))
  await cem.getByRole('button', { name: 'Wait to edit' }).tap()
  await expect(stateOf(ann)).toContainText(`Next:${await nameOf(ben)}${await nameOf(cem)}`)
  await expectFitsPhone(cem)
  // A person in the line cannot type yet, so no text of hers can be lost.
  await ben.keyboard.type('Too early')
  await expect(textOf(ben)).toHaveValue('Milk.')
  await ann.getByTestId('done-1').dblclick()
  await expectHolds(ben)
  await textOf(ben).fill('Milk and tea.')
  for (const page of [ann, cem]) await expect(textOf(page)).toHaveValue('Milk and tea.')
  await expect(textOf(ann)).not.toBeEditable()
  await ben.close({ runBeforeUnload: true })
  await expectHolds(cem)
  await textOf(cem).fill('Milk, tea and jam.')
  await expect(textOf(ann)).toHaveValue('Milk, tea and jam.')

  const dan = await device()
  await dan.goto(ann.url())
  await expect(dan.getByTestId('closed')).toContainText('This room cannot be reached')
  await expect(textOf(dan)).toHaveCount(0)
  await setServer(dan, 'running')
  await expect(textOf(dan)).toHaveValue('Milk, tea and jam.')

  await cem.getByTestId('leave').tap()
  await expect(cem.getByText('You have left the room')).toBeVisible()
  await expect(summaryOf(cem)).toHaveCount(0)
  await expect(textOf(dan)).toBeEditable()
})

test(
  'links through the server: the panel says that they end, Stop gives no second holder, and no text is lost',
  onlyInAll,
  async ({ demo, device }) => {
    const [ann, ben] = [await enter(await device(), demo), await device()]
    await ben.addInitScript(wallIn)
    await enter(ben, ann.url())
    await expect(ann.getByTestId('outlook')).toContainText(
      `${await nameOf(ben)} goes through the server, and ends with it`,
    )
    await ann.getByTestId('edit-1').click()
    await expectHolds(ann)
    await textOf(ann).fill('Monday')
    await expect(textOf(ben)).toHaveValue('Monday')
    await ann.getByTestId('done-1').click()
    await expect(textOf(ben)).toBeEditable()
    for (const page of [ann, ben]) await expect(summaryOf(page)).toHaveText('Saved')

    await setServer(ann, 'stopped')
    for (const [page, day] of [
      [ann, 'Tuesday'],
      [ben, '<b>Friday</b>'],
    ] as const) {
      await expect(page.getByTestId('member').getByText('via the server')).toHaveCount(0)
      await expect(summaryOf(page)).toContainText('The server does not answer')
      await page.getByTestId('edit-1').click()
      await expect(stateOf(page)).toHaveText('The lock waits for a connection. You can type.')
      await textOf(page).fill(day)
      await expect(summaryOf(page)).toContainText('Only on this device')
    }
    await ben.goto('about:blank')
    await setServer(ann, 'running')
    await expect(summaryOf(ann)).toHaveText('Saved')
    await ben.goBack()
    await expect(ben.getByText('Two changes collided')).toBeVisible()
    await ben.reload()
    await expect(ben.getByRole('definition')).toHaveText([/Tuesday/, /<b>Friday<\/b>/])
    await ben.getByRole('button', { name: 'Use the unsaved value' }).click()
    for (const page of [ann, ben]) await expect(textOf(page)).toHaveValue('<b>Friday</b>')

    const long = 'word '.repeat(14_000)
    await textOf(ann, 2).fill(long)
    await expect(ann.getByTestId('problem-2')).toContainText('The limit is 65,536 bytes')
    expect(await textOf(ann, 2).inputValue()).toBe(long)
  },
)

test(
  'the panel leads with three experiments in words without Raft, and folds the rest',
  onlyInAll,
  async ({ page, demo }) => {
    await enter(page, demo)
    const column = page.getByRole('region', { name: 'Try to break it' })
    const titles = column.locator('.fault b').filter({ visible: true })
    await expect(titles).toHaveText(['The server is running', 'Work offline', 'Leave the room'])
    expect(await column.innerText()).not.toMatch(/raft|leader|voter|quorum|majority|worker/i)
    await column.getByText('More experiments').click()
    await expect(titles).toHaveCount(7)
  },
)

test('a page whose worker is crashed loses its paragraph, and edits again', onlyInAll, async ({ context, demo }) => {
  const [ann, ben] = [await enter(await context.newPage(), demo), await enter(await context.newPage(), demo)]
  await ann.getByTestId('edit-1').click()
  await ben.getByRole('button', { name: 'Wait to edit' }).click()
  await ann.getByText('More experiments').click()
  await ann.getByTestId('end-worker').click()
  await expectHolds(ben)
  await expect(ann.getByTestId('problem-1')).toContainText('You have lost this paragraph')
  await textOf(ann, 2).fill('With a new worker.')
  await expect(textOf(ben, 2)).toHaveValue('With a new worker.')
})

test('at an https address the panel has a QR code of the room’s link', onlyInAll, async ({ page, demo }) => {
  // The test stands in for the proxy.
  await page.route(/^https:/, async (route) => {
    await route.fulfill({ response: await route.fetch({ url: route.request().url().replace('https:', 'http:') }) })
  })
  await page.goto(demo.replace('http:', 'https:'))
  await page.getByText('Open this room on a phone').click()
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  const size = 400
  const pixels = await page.getByTestId('phone-code').evaluate(async (image: HTMLImageElement, size) => {
    await image.decode()
    const context = new OffscreenCanvas(size, size).getContext('2d') as OffscreenCanvasRenderingContext2D
    // The code's own background is transparent, and white in the page.
    context.fillStyle = getComputedStyle(image).backgroundColor
    context.fillRect(0, 0, size, size)
    context.drawImage(image, 0, 0, size, size)
    return [...context.getImageData(0, 0, size, size).data]
  }, size)
  expect(decodeQR({ width: size, height: size, data: Uint8Array.from(pixels) })).toBe(page.url())
  expect(page.url()).toMatch(/#invite=[\da-f]{40}$/)
})
