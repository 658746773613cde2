/** What a person does with the bar of `comity/app` on a starter's page. */
import type { Locator, Page } from '@playwright/test'

/** The bar's status line. */
export function statusOf(page: Page): Locator {
  return page.locator('[data-comity-bar]').getByRole('status').first()
}

/** Answers the question of a browser's first visit to a room. Resolves once the app shows. */
export async function enterAs(page: Page, name: string): Promise<void> {
  await page.getByLabel('Your name').fill(name)
  await page.getByRole('button', { name: 'Join', exact: true }).click()
  await page.getByLabel('Note', { exact: true }).waitFor()
}

export async function openVersions(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Menu', exact: true }).click()
  await page.getByRole('button', { name: 'Earlier versions' }).click()
}
