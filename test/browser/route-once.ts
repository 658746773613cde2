import type { Page, Route } from '@playwright/test'

/**
 * Answers the first request that matches, and lets later ones pass. Playwright's `times: 1` ends the interception at
 * that answer, and a request that begins at the same instant, such as its redirect, can then hang for ever.
 */
export async function routeOnce(page: Page, url: string | RegExp, answer: (route: Route) => unknown): Promise<void> {
  let isUsed = false
  await page.route(url, (route) => {
    if (isUsed) return route.fallback()
    isUsed = true
    return answer(route)
  })
}
