/** People use the starter in Chromium, with its Worker on workerd. */
import { afterEach, describe, expect, it } from 'vitest'
import type { Room } from '../../src/index.js'
import { askToRestore, enterAs, openVersions, statusOf } from '../package/bar.js'
import { isThorough } from '../thorough.js'
import { expect as expectPage } from '../tools/desk.js'
import { expectNoTimer, startWorkerd } from './kit.js'
import { leave, People, press, sees, work } from './people.js'

declare const room: Room

const people = new People()
afterEach(() => people.quit())

it.each(['webrtc', 'server-relay'] as const)('two people share a lock and a note by %s', async (link) => {
  const { origin } = await startWorkerd()
  await work(...(await people.meet(origin, link)))
})

it('an invitation has everything after all have left and the runtime was killed', async () => {
  const workerd = await startWorkerd()
  const [ada, ben] = await people.meet(workerd.origin)
  const invitation = ada.url()
  await work(ada, ben)
  await ben.evaluate(() => room.store.set('day', 'Friday'))
  for (const page of [ben, ada]) await leave(page)
  await people.quit()
  await workerd.kill()
  await workerd.start()

  const cy = await people.open(invitation)
  await enterAs(cy, 'Cy')
  await sees(cy, 'Ship it')
  await press(cy, 'Speak')
  await sees(cy, 'You speak')
  expect(await cy.evaluate(() => room.store.get('day'))).toMatchObject({ value: 'Friday' })
})

it('a new device restores what was deleted, from a version that no person has saved', async () => {
  const ada = await people.open((await startWorkerd()).origin)
  await enterAs(ada, 'Ada')
  const invitation = ada.url()
  // The page exports the room as found, once it is saved. That must not fall between the next writes, so a later export is awaited.
  await openVersions(ada)
  await expectPage(statusOf(ada)).toHaveText('Saved')
  await ada.evaluate(() => room.export().then(() => {}))
  await ada.getByRole('button', { name: 'Menu' }).press('Escape')
  await ada.getByLabel('Note').fill('Ship it')
  await ada.evaluate(() => Promise.all([room.store.set('day', 'Friday'), room.variable('mood').set('fine')]))
  await expectPage(statusOf(ada)).toHaveText('Saved')
  // A page files a changed room when it opens, and else only after half a minute.
  await ada.reload()
  await expectPage(async () => {
    await ada.getByRole('button', { name: 'Menu' }).press('Escape')
    await openVersions(ada)
    await expectPage(ada.getByText('Saved by Ada')).toBeVisible({ timeout: 1_000 })
  }).toPass()
  await ada.getByLabel('Note').fill('asdf')
  await ada.evaluate(() =>
    Promise.all([room.store.delete('day'), room.variable('mood').delete(), room.store.set('junk', 1)]),
  )
  await leave(ada)

  const ben = await people.open(invitation)
  await enterAs(ben, 'Ben')
  await sees(ben, 'asdf')
  await openVersions(ben)
  await askToRestore(ben)
  await press(ben, 'Restore for everyone')
  await sees(ben, 'The room is back')
  await expectPage(ben.getByLabel('Note')).toHaveText('Ship it')
  const state = await ben.evaluate(async () => [await room.store.entries(''), [...room.variables('').current]])
  expect(state).toMatchObject([[{ key: 'day', value: 'Friday' }], [['mood', 'fine']]])
})

it('a replaced link keeps the room for the people who get it, and a deletion ends the room', async () => {
  const workerd = await startWorkerd()
  const [ada, ben] = await people.meet(workerd.origin)
  const first = ada.url()
  await ada.getByLabel('Note').fill('Ship it')
  await sees(ben, 'Ship it')
  for (const name of ['Menu', 'Replace the link', 'Replace it']) await press(ada, name)
  await expectPage(ada.getByText('This is the new link.')).toBeVisible()
  const link = await ada.getByLabel('Invite link').inputValue()
  await expectPage(ben.getByRole('dialog')).toContainText('This link was replaced')
  await expectPage(statusOf(ada)).toHaveText('Saved')
  await leave(ada)

  await workerd.reset()
  const phone = await people.open(first)
  await expectPage(phone.getByRole('dialog')).toContainText('This link was replaced')
  await phone.getByRole('dialog').getByLabel('Paste a link').fill(link)
  await press(phone, 'Open')
  await press(phone, 'I am Ada')
  await sees(phone, 'Ship it')

  for (const name of ['Menu', 'Delete for everyone', 'Delete it']) await press(phone, name)
  await expectPage(phone.getByRole('dialog')).toContainText('This room was deleted for everyone')
  const { rowsWritten } = await workerd.counts()
  await ben.reload()
  await expectPage(ben.getByRole('dialog')).toContainText('This room was deleted for everyone')
  expect((await workerd.counts()).rowsWritten).toBe(rowsWritten)
})

describe.runIf(isThorough)('at length', () => {
  it.each(['webrtc', 'server-relay'] as const)(
    'the object is reset: a holder by %s keeps the lock, and a third person joins',
    async (link) => {
      const workerd = await startWorkerd()
      const [ada, ben] = await people.meet(workerd.origin, link)
      await work(ada, ben)
      const cy = await people.open('about:blank', link)
      await workerd.reset()
      await cy.goto(ada.url())
      await enterAs(cy, 'Cy')
      await press(cy, 'Speak')
      await sees(cy, 'Ben speaks, 1 waiting')
      await sees(cy, 'Ship it')
      await sees(ben, 'You speak, 1 waiting')
    },
  )

  it.each(['writes', 'all'] as const)(
    'the storage refuses %s: people work, and are told that it is not passed on',
    async (what) => {
      const workerd = await startWorkerd()
      await workerd.refuse(what)
      const [ada, ben] = await people.meet(workerd.origin)
      const invitation = ada.url()
      await work(ada, ben)
      // A follower tries the mailbox only for work of its own.
      await ben.getByLabel('Note').fill('Ship it today')
      const warning = 'Only on this device'
      for (const page of [ada, ben]) await sees(page, warning)

      await workerd.refuse('nothing')
      for (const page of [ada, ben]) await expectPage(page.getByText(warning)).toBeHidden()
      for (const page of [ben, ada]) await leave(page)
      const cy = await people.open(invitation)
      await enterAs(cy, 'Cy')
      await sees(cy, 'Ship it today')
    },
  )

  it('no timer runs after the last page has left', async () => {
    const workerd = await startWorkerd()
    const pages = await people.meet(workerd.origin)
    expect((await workerd.counts()).timers).toBeGreaterThan(0)
    for (const page of pages) await leave(page)
    await expectNoTimer(workerd)
  })
})
