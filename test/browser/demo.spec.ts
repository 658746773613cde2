import type { BrowserContext, JSHandle, Page } from '@playwright/test'
import decodeQR from 'qr/decode.js'
import { newFragment } from '../../demo/frame/room-link.js'
import { enter, expect, smallTargets, test } from './demo.js'
import { onlyInAll, unless } from './kit.js'

/** A page in each of two browsers, both of which vote. */
async function enterBoth(contexts: readonly [BrowserContext, BrowserContext], demo: string): Promise<[Page, Page]> {
  const a = await enter(await contexts[0].newPage(), demo)
  const b = await enter(await contexts[1].newPage(), demo)
  for (const page of [a, b]) await expect(page.getByTestId(/^member-/).getByText('voter')).toHaveCount(2)
  return [a, b]
}

/** The members by name, with the colour that each has on this page; null while one has none. */
function colorsOf(page: Page): Promise<Record<string, string> | null> {
  return page.getByTestId(/^member-/).evaluateAll((rows) => {
    const colors = rows.map((row) => {
      const avatar = row.querySelector('.avatar')
      return [row.querySelector('.member-name')?.textContent, avatar && getComputedStyle(avatar).backgroundColor]
    })
    return rows.every((row) => row instanceof HTMLElement && row.dataset['color']) ? Object.fromEntries(colors) : null
  })
}

for (const place of ['three tabs of one browser', 'three browsers'] as const) {
  test(
    `${place} share the document: colours, text, holder, queue, hand-over, a closed tab, no server`,
    unless(place === 'three browsers'),
    async ({ browser, context, demo }) => {
      const contexts =
        place === 'three browsers' ? [context, await browser.newContext(), await browser.newContext()] : []
      const newPage = (i: number) => (contexts[i] ?? context).newPage()
      const a = await enter(await newPage(0), demo)
      const b = await enter(await newPage(1), demo)
      const c = await enter(await newPage(2), demo)
      for (const page of [a, b, c]) await expect(page.getByTestId(/^member-/)).toHaveCount(3)
      await expect.poll(async () => new Set(Object.values((await colorsOf(a)) ?? {})).size).toBe(3)
      const colors = await colorsOf(a)
      for (const page of [b, c]) await expect.poll(() => colorsOf(page)).toEqual(colors)

      await a.getByTestId('edit-1').click()
      await a.getByTestId('input-1').fill('Written by the first.')
      for (const page of [b, c]) await expect(page.getByTestId('text-1')).toHaveText('Written by the first.')
      await expect(b.getByTestId('grant-1')).toHaveText('locked for the 1st time')
      await b.getByTestId('edit-1').click()
      await expect(c.getByTestId('queue-1')).not.toBeEmpty()

      await c.getByTestId('stop-signaling').click()
      await expect(c.getByTestId('signaling-state')).toHaveText('stopped')
      await a.getByTestId('done-1').click()
      await b.getByTestId('input-1').fill('Then by the second, without a server.')
      await expect(c.getByTestId('text-1')).toHaveText('Then by the second, without a server.')
      await expect(c.getByTestId('grant-1')).toHaveText('locked for the 2nd time')

      await c.getByTestId('edit-1').click()
      await expect(a.getByTestId('queue-1')).not.toBeEmpty()
      await b.close({ runBeforeUnload: true })
      await c.getByTestId('input-1').fill('And by the third, when the second had closed its tab.')
      await expect(a.getByTestId('text-1')).toHaveText('And by the third, when the second had closed its tab.')
      for (const extra of contexts.slice(1)) await extra.close()
    },
  )
}

test(
  'two browsers: when either is closed, the other has the paragraph, the text and the room at once',
  onlyInAll,
  async ({ browser, context, demo }) => {
    const other = await browser.newContext()
    const [a, b] = await enterBoth([context, other], demo)
    await a.getByTestId('edit-1').click()
    await a.getByTestId('input-1').fill('Written by the first.')
    await expect(b.getByTestId('text-1')).toHaveText('Written by the first.')
    await b.getByTestId('edit-1').click()
    await expect(a.getByTestId('queue-1')).not.toBeEmpty()
    await a.close({ runBeforeUnload: true })
    await b.getByTestId('input-1').fill('Then by the second, alone.')
    await expect(b.getByTestId('text-1')).toHaveText('Then by the second, alone.')
    await expect(b.getByTestId('status')).toHaveText('ready')

    // The document was at "/" before there was a start page.
    const again = await enter(await context.newPage(), demo.replace('/document#', '/#'))
    await expect(again.getByTestId('text-1')).toHaveText('Then by the second, alone.')
    await expect(again.getByTestId(/^member-/).getByText('voter')).toHaveCount(2)
    await again.getByTestId('edit-1').click()
    await b.close({ runBeforeUnload: true })
    await again.getByTestId('input-1').fill('And by the first, back again.')
    await expect(again.getByTestId('text-1')).toHaveText('And by the first, back again.')
    await other.close()

    await again.setViewportSize({ width: 390, height: 844 })
    expect(await smallTargets(again)).toEqual([])
    expect(await again.evaluate(() => document.documentElement.scrollWidth)).toBe(390)
    await again.getByTestId('keep-data').click()
    await expect(again.locator('#log')).toContainText('keep this site’s data')
    await again.getByTestId('copy-link').click()
    await expect(again.getByTestId('share-address')).toHaveValue(demo)
    await expect(again.getByTestId('share-needs-https')).toBeVisible()
    await expect(again.getByTestId('share-code')).toBeHidden()
    await again.locator('#share-close').click()
    const secure = demo.replace('http:', 'https:').replace(/#.*/, await newFragment())
    expect(await scan(await context.newPage(), secure)).toBe(secure)
  },
)

test('no key is lost after "Edit": on a slow link, in line behind another page, or if the lock is refused', async ({
  context,
  demo,
}) => {
  const [a, b] = [await enter(await context.newPage(), demo), await enter(await context.newPage(), demo)]
  await write(a, 1, 'Milk.')
  const link = await holdMessages(a)
  await a.getByTestId('edit-1').click()
  await a.keyboard.type(' And tea')
  await link.evaluate((release) => release())
  await a.keyboard.type('.')
  await expect(b.getByTestId('text-1')).toHaveText('Milk. And tea.')

  await b.getByTestId('edit-1').click()
  await b.keyboard.type(' And jam.')
  await b.keyboard.press('Control+Enter')
  await a.keyboard.type(' And rice.')
  await a.getByTestId('done-1').click()
  await expect(a.getByTestId('text-1')).toHaveText('Milk. And tea. And rice. And jam.')
  await expect(a.getByTestId('holder-1')).toHaveText('free')

  await write(a, 2, 'Bread.')
  await a.getByTestId('edit-2').click()
  await expect(a.getByTestId('paragraph-2')).toHaveAttribute('data-mode', 'held')
  await b.getByTestId('edit-2').click()
  await b.keyboard.type(' And')
  // Without moving the focus, as when the room fails while the person types.
  await b.getByTestId('leave').dispatchEvent('click')
  await expect(b.getByTestId('paragraph-2').getByRole('alert')).toContainText('Your text is not saved')
  await b.keyboard.type(' butter.')
  await expect(b.getByTestId('input-2')).toHaveValue('Bread. And butter.')
  await b.getByRole('button', { name: 'Discard' }).click()
  await expect(b.getByTestId('input-2')).toBeHidden()
})

/** Holds back what the page sends to its worker, until the function in the handle is called. */
function holdMessages(page: Page): Promise<JSHandle<() => void>> {
  return page.evaluateHandle(() => {
    const held: (() => void)[] = []
    const restores = [Worker.prototype, MessagePort.prototype].map((prototype) => {
      const { postMessage } = prototype
      prototype.postMessage = function (this: unknown, ...parts: unknown[]) {
        held.push(() => Reflect.apply(postMessage, this, parts))
      }
      return () => void Object.assign(prototype, { postMessage })
    })
    return () => {
      for (const step of [...restores, ...held]) step()
    }
  })
}

/** What the QR code says at an https address of the demo, read from its pixels. The test stands in for the proxy. */
async function scan(page: Page, link: string): Promise<string> {
  await page.route(/^https:/, async (route) => {
    await route.fulfill({ response: await route.fetch({ url: route.request().url().replace('https:', 'http:') }) })
  })
  await page.goto(link)
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  await page.getByTestId('copy-link').click()
  const code = page.getByTestId('share-code')
  await expect(code).toBeVisible()
  const size = 400
  const pixels = await code.evaluate(async (image, size) => {
    if (!(image instanceof HTMLImageElement)) throw new Error('no image')
    await image.decode()
    const context = new OffscreenCanvas(size, size).getContext('2d')
    if (!context) throw new Error('no canvas')
    // The code's own background is transparent, and white in the page.
    context.fillStyle = getComputedStyle(image).backgroundColor
    context.fillRect(0, 0, size, size)
    context.drawImage(image, 0, 0, size, size)
    return [...context.getImageData(0, 0, size, size).data]
  }, size)
  return decodeQR({ width: size, height: size, data: Uint8Array.from(pixels) })
}

for (const server of ['runs', 'is stopped'] as const) {
  test(
    `the game’s leader crashes while the server ${server}: the other browser goes on, and names the missing peer`,
    onlyInAll,
    async ({ browser, context, demo }) => {
      const other = await browser.newContext()
      const game = demo.replace('/document#', '/game#')
      const [a, b] = await enterBoth([context, other], game)
      const [leader, rest] = (await a.getByTestId('leader').textContent()) === (await nameOf(a)) ? [a, b] : [b, a]
      const missing = await nameOf(leader)
      if (server === 'is stopped') {
        await rest.getByTestId('stop-signaling').click()
        await expect(rest.getByTestId('signaling-state')).toHaveText('stopped')
      }

      const session = await leader.context().newCDPSession(leader)
      const crashed = leader.waitForEvent('crash')
      session.send('Page.crash').catch(() => {})
      await crashed
      if (server === 'is stopped') {
        await expect(rest.getByTestId('status')).toHaveText('no-quorum')
        await expect(rest.locator('#status-text')).toContainText(missing)
        await rest.getByTestId('recover').click()
        await expect(rest.locator('#recovery')).toContainText(missing)
        await rest.getByTestId('recover-wait').click()
        await expect(rest.getByTestId('status')).toHaveText('no-quorum')
        await rest.getByTestId('recover').click()
        await rest.getByTestId('recover-confirm').click()
      }
      await expect(rest.getByTestId('reset')).toContainText(`went on without ${missing}`)
      await expect(rest.getByTestId('status')).toHaveText('ready')
      await expect(rest.locator('#recovery')).toBeHidden()
      await expect(rest.getByTestId('recover')).toBeHidden()

      if (server === 'is stopped') await rest.getByTestId('start-signaling').click()
      const back = await enter(await leader.context().newPage(), game)
      await expect(back.getByTestId(/^member-/).getByText(await nameOf(rest))).toBeVisible()
      await other.close()
    },
  )
}

test('a lone visitor reads the last text, is told who is missing, works on, and later chooses between two texts', async ({
  launch,
  demo,
}) => {
  let [ann, bob] = await enterBoth([await launch('ann'), await launch('bob')], demo)
  const missing = await nameOf(ann)
  await write(ann, 1, 'We meet on Monday.')
  await expect(bob.getByTestId('text-1')).toHaveText('We meet on Monday.')
  await bob.close({ runBeforeUnload: true })
  await expect(ann.getByTestId(/^member-/)).toHaveCount(1)
  await bob.context().close()
  // Otherwise the mailbox would give Bob these edits.
  await ann.getByTestId('stop-signaling').click()
  await expect(ann.getByTestId('signaling-state')).toHaveText('stopped')
  await write(ann, 1, 'We meet on Tuesday.')
  await write(ann, 2, 'Ann brings the cake.')
  // Opening a paragraph is no change of it.
  await write(ann, 3, await ann.getByTestId('text-3').innerText())
  await expect(ann.getByTestId('delivery')).toHaveText('Absent people will not see new work yet')
  await ann.context().close()

  bob = await (await launch('bob')).newPage()
  await bob.goto(demo)
  await expect(bob.getByTestId('text-1')).toHaveText('We meet on Monday.')
  await write(bob, 1, 'We meet on <b>Friday</b>.')
  await expect(bob.getByTestId('reset')).toContainText(`went on without ${missing}`)
  await write(bob, 2, 'Bob brings the cake.')
  await write(bob, 3, 'Only Bob has changed this.')
  await bob.context().close()

  // Ann's work is saved first, so it stays, and Bob's conflicts with it.
  ann = await enter(await (await launch('ann')).newPage(), demo)
  await ann.getByTestId('start-signaling').click()
  await expect(ann.getByTestId('delivery')).toHaveText('Saved')
  bob = await enter(await (await launch('bob')).newPage(), demo)
  await expect(ann.getByTestId('text-3')).toHaveText('Only Bob has changed this.')
  expect(await nameOf(ann)).toBe(missing)
  const conflicts = bob.getByTestId(/^conflict-/).filter({ visible: true })
  await expect(conflicts).toHaveCount(2)
  await bob.reload()
  await expect(bob.getByTestId('conflict-1').getByRole('blockquote')).toHaveText([
    'We meet on Tuesday.',
    'We meet on <b>Friday</b>.',
  ])
  await bob.setViewportSize({ width: 390, height: 844 })
  expect(await smallTargets(bob)).toEqual([])
  expect(await bob.evaluate(() => document.documentElement.scrollWidth)).toBe(390)
  await bob.getByTestId('conflict-1').getByTestId('mine').getByRole('button').click()
  await bob.getByTestId('conflict-2').getByTestId('theirs').getByRole('button').click()
  await expect(conflicts).toHaveCount(0)
  for (const page of [ann, bob]) {
    await expect(page.getByTestId('text-1')).toHaveText('We meet on <b>Friday</b>.')
    await expect(page.getByTestId('text-2')).toHaveText('Ann brings the cake.')
  }
})

test('two browsers that never meet edit the document in turn', async ({ launch, demo }) => {
  for (const [visit, name] of ['ann', 'bob', 'ann'].entries()) {
    const page = await enter(await (await launch(name)).newPage(), demo)
    if (visit > 0) await expect(page.getByTestId('text-1')).toHaveText(`Visit ${visit - 1}`)
    await write(page, 1, `Visit ${visit}`)
    await expect(page.getByTestId('delivery')).toHaveText('Saved')
    await expect(page.getByTestId('reset')).toBeHidden()
    await page.context().close()
  }
})

/** Resolves when the text is saved and the paragraph is free again. */
async function write(page: Page, number: number, text: string): Promise<void> {
  await page.getByTestId(`edit-${number}`).click()
  await page.getByTestId(`input-${number}`).fill(text)
  await page.getByTestId(`done-${number}`).click()
  await expect(page.getByTestId(`holder-${number}`)).toHaveText('free')
}

async function nameOf(page: Page): Promise<string> {
  return (await page.locator('#me .chip-name').textContent()) ?? ''
}

test(
  'a page whose worker is crashed by the button loses its paragraph, and edits again',
  onlyInAll,
  async ({ context, demo }) => {
    const [a, b] = [await enter(await context.newPage(), demo), await enter(await context.newPage(), demo)]
    await a.getByTestId('edit-1').click()
    await a.getByTestId('input-1').fill('Before the crash.')
    await expect(b.getByTestId('text-1')).toHaveText('Before the crash.')
    await b.getByTestId('edit-1').click()
    await a.getByTestId('end-worker').click()
    await b.getByTestId('input-1').fill('After the crash.')
    await expect(a.getByTestId('text-1')).toHaveText('After the crash.')
    await a.getByTestId('edit-2').click()
    await a.getByTestId('input-2').fill('With a new worker.')
    await expect(b.getByTestId('text-2')).toHaveText('With a new worker.')
  },
)
