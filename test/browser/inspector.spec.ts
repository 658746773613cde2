import type { Locator, Page } from '@playwright/test'
import type { InspectOptions } from '../../src/inspector/index.js'
import { expect, openTab, test } from './kit.js'

const markup = '<img src=x onerror="document.title = 1"><b>bold</b>'

/** Loads the entry as a bundle of its own, as a CDN would serve it. */
async function inspect(page: Page, options: Omit<InspectOptions, 'target'> = {}): Promise<void> {
  await page.evaluate(`import('/src/inspector/index.ts').then(({ inspect }) => {
    window.inspect = inspect
    window.stopInspecting = inspect(kit.room, ${JSON.stringify(options)})
  })`)
}

function rowsOf(page: Page, section: string): Locator {
  return page.getByRole('table', { name: section }).locator('tbody tr')
}

test('the inspector shows a wait and a lost quorum, keeps markup as text, and works by keyboard', async ({ meet }) => {
  const meadow = await meet('three browsers', { state: markup })
  const [a, b] = await meadow.openAll(2)
  if (!a || !b) throw new Error('two tabs are needed')
  const { page } = a
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  await b.acquire(markup)
  await b.set(markup, markup)
  await page.evaluate((markup) => {
    const { room } = window.kit
    room.locks.acquire(markup).catch(() => {})
    room.presence.declare(markup)
    document.addEventListener('keydown', ({ key }) => key === 'x' && reportError(new Error('the app got a key')))
    return room.variable('draft').set(markup)
  }, markup)
  await inspect(page)

  const toggle = page.getByRole('button', { name: /^Comity/ })
  await expect(toggle).toHaveText('Comity: Ready, 2 members')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  const findings = page.getByRole('list', { name: 'What the room does' })
  await expect(findings).toContainText(`waits for the lock “${markup}”, behind ${b.peerId.slice(0, 6)}`)
  await expect(rowsOf(page, 'Members').filter({ hasText: /webrtc, \d+ ms/ })).toHaveCount(1)
  for (const key of ['Tab', 'Tab', 'Tab', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key)
  for (const title of ['Variables', 'Presence']) await page.locator('summary', { hasText: title }).press('Space')
  for (const title of ['Store', 'Variables', 'Presence'])
    await expect(rowsOf(page, title)).toContainText([JSON.stringify(markup)])
  await expect(page.locator('img, b')).toHaveCount(0)

  await page.setViewportSize({ width: 360, height: 640 })
  const panel = page.getByRole('region', { name: 'Comity inspector' })
  expect(await panel.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0)
  await expect(panel).toBeInViewport({ ratio: 1 })

  await b.crash()
  await expect(toggle).toHaveText('Comity: No quorum, 1 voter missing', { timeout: 30_000 })
  await expect(findings).toContainText(b.peerId.slice(0, 6))
  await expect(rowsOf(page, 'Holders and waiters')).toHaveCount(1)

  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.getByRole('button', { name: 'Copy report' }).press('Enter')
  await expect(page.getByRole('status')).toContainText('Copied')
  expect(await page.evaluate(() => navigator.clipboard.readText())).toContain('draft | (omitted)')

  await page.getByRole('textbox', { name: 'Filter by name' }).pressSequentially('xyz')
  await expect(rowsOf(page, 'Store')).toHaveCount(0)
  await page.keyboard.press('Escape')
  await expect(panel).toBeHidden()
  await expect(toggle).toBeFocused()
  await page.evaluate('stopInspecting()')
  await expect(toggle).toHaveCount(0)
  expect(errors).toEqual([])
})

test('under a strict policy, report and debug log of a private room have no secret, name or value', async ({
  context,
}) => {
  const { page } = await openTab(context)
  const logged: string[] = []
  page.on('console', (message) => logged.push(message.text()))
  const hidden = await page.evaluate(async () => {
    const content = "style-src 'none'; require-trusted-types-for 'script'"
    const secret = await window.kit.comity.createSecret('merger-plans')
    await window.kit.join('merger-plans', { secret, debug: true })
    document.head.append(
      Object.assign(document.createElement('meta'), { httpEquiv: 'content-security-policy', content }),
    )
    await window.kit.room.store.set('acme-price', 'nine-million')
    await window.kit.acquire('acme-price')
    navigator.clipboard.writeText = () => Promise.reject(new DOMException('denied', 'NotAllowedError'))
    return [secret, await window.kit.comity.roomAddress('merger-plans', secret), 'merger', 'acme', 'nine-million']
  })
  await inspect(page, { open: true })
  await expect(rowsOf(page, 'Holders and waiters')).toContainText(['acme-price'])
  await expect(page.locator('.corner')).toHaveCSS('position', 'fixed')
  await page.getByRole('button', { name: 'Copy report' }).click()
  const report = await page.getByRole('textbox', { name: 'Report' }).inputValue()
  expect(report).toMatch(/lock “#2” \| this page[\s\S]*#2 \| \(omitted\)/)
  expect(logged.join('\n')).toMatch(/^comity \(private\) election: term \d+: this peer leads$/m)
  for (const text of hidden) expect([report, ...logged].join('\n')).not.toContain(text)

  const refusalOf = (call: string) => page.evaluate(`kit.outcome(() => ${call}).then(({ message }) => message)`)
  expect(await refusalOf('inspect(Promise.resolve(kit.room))')).toMatch(/^room: expected/)
  expect(await refusalOf('inspect(kit.room, { target: null })')).toMatch(/^options.target: expected an element/)
  expect(await refusalOf('inspect(kit.room, { open: 1 })')).toMatch(/^options.open: expected a boolean/)
  await page.evaluate('stopInspecting(), kit.room.leave()')
  await page.evaluate(`void inspect(kit.room, { target: document.body, open: true })`)
  await expect(page.getByRole('listitem')).toContainText('This page has left the room.')
  await expect(page.locator('.corner')).toHaveCount(0)
})
