/** The list of examples/customers, and each state of its banner, pass axe and fit the screen. */
import { expect, Office, type Person } from './customers.js'
import { onlyInAll, test } from './kit.js'

const screens = {
  laptop: { viewport: { width: 1100, height: 720 } },
  phone: { viewport: { width: 360, height: 640 }, isMobile: true, hasTouch: true },
}

for (const [screen, options] of Object.entries(screens))
  for (const colorScheme of ['light', 'dark'] as const)
    test(`on a ${screen}, in ${colorScheme}`, onlyInAll, async ({ browser }) => {
      const office = await Office.open(browser)
      async function look(person: Person, state: string, text: string): Promise<void> {
        await expect(person.page.getByText(text).first()).toBeInViewport()
        await person.inspect(`${screen}-${colorScheme}-${state}`)
        expect(await person.page.evaluate(() => document.documentElement.scrollWidth)).toBe(options.viewport.width)
      }
      try {
        const enter = (account: string) => office.enter(account, { ...options, colorScheme })
        const [ann, ben, cleo] = [await enter('ann'), await enter('ben'), await enter('cleo')]
        await Promise.all([ann.open(2), ben.open(2), cleo.openList()])
        await ann.field('Phone').fill('020 7946 0111')
        await look(ben, 'locked', 'Ann is editing')
        await look(cleo, 'list', 'Ann is editing')
        await ann.field('Role 1').fill('Owner')
        await ben.press('Ask to edit')
        await look(ann, 'asked', 'Ben asks')
        await ann.press('Decline')
        await ben.press('Take over')
        await look(ann, 'taken', 'Ben has taken over')
        await ben.field('Phone').fill('020 7946 0222')
        await ben.field('Role 1').fill('Manager')
        await ben.press('Save')
        await ann.line.enter('offline')
        await ann.press('Save')
        await look(ann, 'waiting', 'Not saved yet')
        await ann.line.leave()
        await look(ann, 'conflict', 'Keep mine')
        await ann.press('Log out')
        await look(ann, 'logout', 'Log out anyway')
      } finally {
        await office.close()
      }
    })
