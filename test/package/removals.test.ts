/** A person leaves a browser, or the list of people. In Chromium with the installed package. */
import type { Page } from '@playwright/test'
import { it } from 'vitest'
import type * as entry from '../../src/app/index.js'
import type { Room } from '../../src/index.js'
import { everyNth, isThorough } from '../thorough.js'
import { expect, press, saved, serveDoorApp } from './door-app.js'
import { enterAs } from './plain-app.js'

declare const [room, app]: [Room, typeof entry]
declare const navigation: { entries(): { key: string }[]; traverseTo(key: string): { committed: Promise<unknown> } }

const begin = serveDoorApp()
const stored = (page: Page) => page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }]))
const names = (page: Page) =>
  page.evaluate(() => [...app.observePeople(room).current.values()].map(({ name }) => name).sort())

async function isAskedAsStranger(page: Page, link: string): Promise<void> {
  expect(await stored(page)).not.toMatch(new RegExp(`${link.slice(-40)}|Ann`))
  expect(page.url()).not.toContain(link.slice(-40))
  await page.goto('about:blank')
  await page.goto(link)
  await page.getByRole('button', { name: 'I am Ann' }).waitFor()
  await expect(page.getByLabel('Your name')).toHaveValue('')
  await enterAs(page, 'Next')
  await expect(page.getByText('Seat 0 of 1')).toBeVisible()
}

it.each(everyNth(['', '&boards'], 2))(
  '"Remove" takes the open room, its key and her name off the browser%s',
  async (query) => {
    const { ann, first, open } = await begin({ query })
    const otherTab = await open(first, ann.context())
    await press(ann, 'Later')
    await press(ann, 'Menu')
    await press(ann, 'Remove')
    await press(ann, 'Remove anyway')
    await expect(ann.getByText('This room is open in another tab.')).toBeVisible()
    await otherTab.close()
    await expect
      .poll(() =>
        ann.evaluate(() => room.members.current.filter((one) => one.connected && one.link === 'broadcast').length),
      )
      .toBe(0)
    await press(ann, 'Remove anyway')
    await expect(ann.getByText('This is a new room.')).toBeVisible()
    await isAskedAsStranger(ann, first)
  },
)

it.runIf(isThorough)(
  'the address follows the room past "Leave site?", and Back does not open a removed one',
  async () => {
    const { ann, first } = await begin()
    await press(ann, 'Menu')
    await press(ann, 'New room')
    await enterAs(ann, 'Ann')
    await saved(ann)
    const second = ann.url()
    await ann.evaluate(() => addEventListener('beforeunload', (event) => event.preventDefault()))
    await press(ann, 'Menu')
    const asked = ann.waitForEvent('dialog').then((dialog) => dialog.dismiss())
    await ann.getByRole('link').click()
    await asked
    await expect(ann).toHaveURL(second)

    await ann.getByRole('button', { name: 'Remove' }).last().click()
    await expect(ann.getByText('close this tab')).toBeVisible()
    await press(ann, 'Remove anyway')
    await expect(ann.getByRole('listitem')).toHaveCount(1)
    await ann.evaluate(() => navigation.traverseTo(navigation.entries()[0]?.key ?? '').committed.then(() => {}))
    await expect(ann).toHaveURL(second)
    expect(await stored(ann)).not.toContain(first.slice(-40))

    ann.once('dialog', (dialog) => dialog.accept())
    await ann.goto(first)
    await expect(ann.getByRole('button', { name: 'I am Ann' })).toBeVisible()
    await expect(ann).toHaveURL(first)
  },
)

it.runIf(isThorough)('an absent person can be removed, and is asked for a name at her return', async () => {
  const { ann, first, enter } = await begin()
  const [ben, cy] = [await enter('Ben', first), await enter('Cy', first)]
  const user = await cy.evaluate(() => room.user)
  await expect.poll(() => names(ann)).toEqual(['Ann', 'Ben', 'Cy'])
  expect(await cy.evaluate((user) => app.removePerson(room, user).catch(({ code }) => code), user)).toBe('conflict')
  await ben.goto('about:blank')
  await press(ann, 'People')
  await press(ann, 'Remove')
  await press(ann, 'Remove anyway')
  await expect.poll(() => names(cy)).toEqual(['Ann', 'Cy'])
  await cy.goto('about:blank')
  await expect(ann.getByText('Away')).toBeVisible()
  await ann.evaluate((user) => app.removePerson(room, user), user)
  expect(await names(ann)).toEqual(['Ann'])

  await ben.goto(first)
  await enterAs(ben, 'Benjamin')
  await expect(ben.getByText('Seat 2 of 3')).toBeVisible()
  await expect.poll(() => names(ann)).toEqual(['Ann', 'Benjamin'])
  // The second name was a mistake.
  await cy.goto(first)
  await press(cy, 'I am Benjamin')
  await expect(cy.getByText('Seat 2 of 3')).toBeVisible()
})
