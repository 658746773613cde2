/** A restore and its "Undo", as the other pages of the room see them. */
import { expect, it } from 'vitest'
import { Doc } from 'yjs'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { ComityProvider } from '../../yjs/index.js'
import { planVisits, type TestWindow } from '../test-window.js'
import { options, planVersions } from './test-versions.js'

const question = 'Undo the restore? That also takes back all that people have changed since then.'
const kept = 'Those changes are kept in the version “Before a restore”.'
const newsOf = (subject: string, deed = 'taken the room back to an earlier version') => [
  `${subject} ${deed}.`,
  'The replaced work is kept under “Earlier versions” in the menu.',
]

async function planUndos() {
  const plan = planVersions(await planVisits())
  const { until, done } = plan
  plan.doubles.keepsDocuments = true
  const ann = await plan.makeMistake()
  const says = ({ texts }: TestWindow, where: string, lines: string[]) =>
    until(() => texts(`${where} .notice p`).join() === lines.join()).catch(() =>
      expect(texts(`${where} .notice p`)).toEqual(lines),
    )
  async function restore(): Promise<void> {
    await plan.chooseAtGood(ann, 'Restore')
    await plan.choose(ann, 'Restore for everyone')
    await until(() => ann.texts('button').includes('Undo'))
  }
  /** Ann restores from a tab that looks at the version. */
  async function restoreFromLook(sessionStorage: Storage) {
    const tab = await plan.open('ann', ann.location.href, options, { sessionStorage })
    await tab.press('Restore for everyone')
    await plan.choose(tab, 'Restore for everyone', 1)
    await until(() => tab.texts('button').includes('Undo'))
    return tab
  }
  const day = async ({ room }: Pick<typeof ann, 'room'> = ann) => (await done(room.store.get('day')))?.value
  const enterBen = () => plan.openAs('Ben', 'ben', ann.location.href, options)
  return { ...plan, ann, says, restore, restoreFromLook, day, enterBen }
}

it.each(everyNth(['text', 'key'], 2))("asks before it erases a colleague's %s, and his bar tells him", async (kind) => {
  const { ann, enterBen, restore, says, choose, until, done, day } = await planUndos()
  const ben = await enterBen()
  const text = new ComityProvider(ben.room, 'note', new Doc()).doc.getText()
  const lines = ben.room.store.observeAll('line')
  const hasLine = (): boolean => text.length + lines.current.size > 0
  await restore()
  await says(ben, '.notices', newsOf('Ann has'))
  await ben.press('OK')
  expect([ann.texts('.notices .notice'), ben.texts('.notices .notice')]).toEqual([[], []])

  if (kind === 'key') await done(ben.room.store.set('line', 'His line'))
  else text.insert(0, 'His line')
  await ben.shows('Saved')
  await ann.press('Undo')
  await says(ann, '.panel', [question, kept])
  await ann.press('Cancel')
  expect([hasLine(), await day()]).toEqual([true, 'Monday'])
  await ann.press('Undo')
  await choose(ann, 'Undo for everyone')
  await says(ben, '.notices', newsOf('Ann has', 'undone the last restore'))
  await until(() => !hasLine())
  expect(await day()).toBe('Friday')

  await ben.press('Undo')
  await choose(ben, 'Undo for everyone')
  await until(hasLine)
  await says(ann, '.notices', newsOf('Ben has'))
})

it.runIf(isThorough)(
  "her panel no longer says that the room is back once a colleague's Undo has ended that",
  async () => {
    const { ann, enterBen, restore, says, choose } = await planUndos()
    const ben = await enterBen()
    await restore()
    await choose(ben, 'Undo')
    await choose(ben, 'Undo for everyone')
    await says(ann, '.notices', newsOf('Ben has', 'undone the last restore'))
    expect(ann.texts('.panel').join()).not.toContain('The room is back')
  },
)

it.runIf(isThorough)(
  'tells a colleague who was offline when he is back, until he restores another version',
  async () => {
    const { enterBen, restore, says, network, chooseAtGood, choose } = await planUndos()
    const ben = await enterBen()
    network.goOffline('ben')
    await network.advance(20_000)
    await restore()
    network.goOnline('ben')
    await says(ben, '.notices', newsOf('Ann has'))
    await chooseAtGood(ben, 'Restore')
    await choose(ben, 'Restore for everyone')
    expect(ben.texts('.notices .notice')).toEqual([])
  },
)

it.runIf(isThorough)('is in her own tab after a restore from a tab that looks', async () => {
  const { ann, pressLook, restoreFromLook, says, choose, day } = await planUndos()
  const tab = await restoreFromLook((await pressLook(ann)) as Storage)
  await tab.close()
  await says(ann, '.notices', newsOf('You have'))
  await ann.press('Undo')
  await says(ann, '.notices', [question, kept])
  await ann.press('Cancel')
  await ann.press('Undo')
  await choose(ann, 'Undo for everyone')
  await says(ann, '.notices', ['The restore is undone.'])
  expect(await day()).toBe('Friday')
  await ann.press('OK')
  expect(ann.texts('.notices .notice')).toEqual([])
})

it.runIf(isThorough)('is there after "Close" if she has looked in her only tab', async () => {
  const { ann, pressLook, restoreFromLook, says, open } = await planUndos()
  await pressLook(ann, { opensTabs: false })
  await ann.close()
  const { sessionStorage } = ann
  const tab = await restoreFromLook(sessionStorage)
  await tab.press('Close')
  await tab.close()
  await says(await open('ann', ann.location.href, options, { sessionStorage }), '.notices', newsOf('You have'))
})
