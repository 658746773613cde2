/** Forms that post, in the admin of examples/django. `PYTHON` names a Python with Django, and `COMITY_SHOTS` a folder for screenshots. */
import { join } from 'node:path'
import process from 'node:process'
import { noDjango, provideDjango } from '../../scripts/django-python.js'
import { test } from './kit.js'
import { fresh, pat, sam } from './pages-app.js'
import { DjangoApp } from './pages-django.js'
import { expect, type Person } from './pages-person.js'
import { storiesOn } from './pages-scene.js'
import { commonStories } from './pages-stories.js'

const story = storiesOn(() => {
  const python = provideDjango()
  test.skip(!python, noDjango)
  return DjangoApp.start(`${python}`)
})
test.describe('Django', () => commonStories(story))

story('the digest refuses a write between the load and the POST, and her next save merges', async ({ scene }) => {
  const ann = await scene.enter('ann')
  const written = { name: 'By a job', contacts: [sam] }
  await ann.visit(scene.path.replace('/admin/', '/checked/'))
  await ann.hasBanner()
  await ann.enter({ phone: '555 111' })
  await scene.beforePost(ann, () => scene.job(written))
  await ann.press('Save')
  await expect(ann.page.locator('.errorlist').getByText('This record has changed meanwhile')).toBeVisible()
  await scene.isStored(written, 1)

  await ann.hasBanner()
  await ann.save()
  await scene.isSaved(ann, { ...written, phone: '555 111' }, 2)
})

story('the form for a new record is left alone', async ({ scene }) => {
  const { app } = scene
  const ann = await scene.enter('ann')
  await ann.visit(`${app.listPath}add/`)
  await expect(ann.bar).toBeAttached()
  await ann.enter({ name: 'Yew Tools', country: 'Spain' })
  await expect(ann.banner).toHaveCount(0)
  expect(await ann.drafts()).toEqual([])
  await ann.press('Save')
  await expect(ann.page.getByText('was added successfully')).toBeVisible()
  expect(app.stored(scene.id + 1)).toMatchObject({ name: 'Yew Tools', country: 'Spain' })
})

story(
  'the admin’s own widgets work: Today, a filtered chooser, and the popups that add a choice',
  async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    const today = (person: Person) => person.page.getByText('Today', { exact: true }).first().click()
    await today(ben)
    await scene.shows(ben, {})

    await today(ann)
    for (const [field, name] of Object.entries({ country: 'Norway', tags: 'Wholesale' })) {
      const [popup] = await Promise.all([ann.page.waitForEvent('popup'), ann.page.locator(`#add_id_${field}`).click()])
      await popup.getByLabel('Name').fill(name)
      await Promise.all([popup.waitForEvent('close'), popup.getByRole('button', { name: 'Save' }).click()])
    }
    const renewal = await ann.field('renewal').inputValue()
    const hers = { phone: '555 111', renewal, country: 'Norway', tags: ['Retail', 'Wholesale'] }
    expect(renewal).not.toBe(fresh.renewal)
    await scene.shows(ann, hers)
    await ann.page.reload()
    await scene.shows(ann, hers)
    await ann.page.locator('#id_tags_selected_input').pressSequentially('Whole')
    await ann.save()
    await scene.isSaved(ann, hers, 3)
    // His page was rendered without these two choices.
    await scene.shows(ben, hers)
  },
)

story('a save in a popup, which does not redirect, ends its draft', async ({ scene }) => {
  const ann = await scene.opens('ann')
  await ann.enter({ country: 'Spain' })
  for (const name of ['España', 'Spain']) {
    const [popup] = await Promise.all([ann.page.waitForEvent('popup'), ann.page.locator('#change_id_country').click()])
    await expect(popup.locator('[data-comity-banner]')).toBeAttached()
    await popup.getByLabel('Name').fill(name)
    await ann.hasDraft(name)
    await Promise.all([popup.waitForEvent('close'), popup.getByRole('button', { name: 'Save', exact: true }).click()])
    await scene.shows(ann, { country: name })
  }
  await ann.save()
  await scene.isSaved(ann, { country: 'Spain' }, 3)
})

story('a form that she has opened from a filtered list is the same record', async ({ scene }) => {
  const [ann, ben] = await Promise.all([scene.annTypes(), scene.enter('ben')])
  await ben.visit(`${scene.path}?_changelist_filters=q%3DOak`)
  await ben.reads('Ann is editing')
  await ann.press('Discard mine')
  await ben.enter({ name: 'By Ben' })
  await ben.save()
  await scene.isSaved(ben, { name: 'By Ben' })
  await expect(ben.page).toHaveURL(/\?q=Oak$/)
})

story('autocompletes and stacked rows are merged, and outlast a reload', async ({ scene }) => {
  const ann = await scene.enter('ann')
  const { page } = ann
  await ann.visit(scene.path.replace('/admin/', '/widgets/'))
  await ann.hasBanner()
  for (const [field, name] of Object.entries({ country: 'France', tags: 'Export' })) {
    await page.locator(`.field-${field} .select2-selection`).click()
    await page.locator('.select2-results').getByText(name).click()
  }
  await page.getByText('Add another Contact').click()
  await page.locator('[name=contact_set-2-name]').fill('Kim')
  await ann.hasDraft('Kim')
  await page.reload()
  await expect(page.locator('.field-country .select2-selection')).toContainText('France')
  await expect(page.locator('.field-tags .select2-selection')).toContainText(/Retail.*Export/)
  await expect(page.locator('[name=contact_set-2-name]')).toHaveValue('Kim')

  scene.job({ phone: '9', contacts: [sam] })
  await ann.save()
  const contacts = [sam, { name: 'Kim', phone: '' }]
  await scene.isSaved(ann, { phone: '9', country: 'France', tags: ['Retail', 'Export'], contacts })
})

story('Django’s own form of a user merges two saves', async ({ scene }) => {
  const [ann, ben] = await Promise.all([scene.enter('ann'), scene.enter('ben')])
  const path = '/admin/auth/user/3/change/'
  for (const person of [ann, ben]) await person.visit(path)
  await ann.hasBanner()
  await ann.page.locator('#id_user_permissions_from').selectOption({ index: 1 })
  await ann.page.locator('#id_user_permissions_add').click()
  await ben.press('Take over')
  await ben.page.getByLabel('Last name').fill('Marsh')
  await ben.save()

  await expect(ann.page.getByLabel('Last name')).toHaveValue('Marsh')
  await ann.save('Save and continue')
  await ann.hasNoDraft()
  await expect(ann.page.getByLabel('Last name')).toHaveValue('Marsh')
  await expect(ann.page.locator('#id_user_permissions_to option')).toHaveCount(1)
  await ann.page.getByRole('link', { name: 'History' }).click()
  await expect(ann.page.locator('#change-history td:last-child')).toHaveText([
    'Changed Last name.',
    'Changed User permissions.',
  ])
})

story('the banner is in view inside the admin: locked, waiting, and with questions', async ({ scene }) => {
  const [ann, ben] = await scene.annEdits()
  await expect(ben.banner).toBeInViewport()
  await shoot(ben, 'locked')
  await ben.openList()
  await expect(ben.mark(scene.id)).toHaveText('Ann')
  await shoot(ben, 'list')

  await ann.enter({ notes: fresh.notes.replace('spring', 'autumn'), tags: ['Export'] })
  await ann.changeContact({ ...pat, phone: '11' })
  await ann.line.enter('offline')
  await ann.press('Save')
  await ann.reads('Your changes will be sent when the server answers')
  await expect(ann.banner).toBeInViewport()
  await shoot(ann, 'waiting')

  scene.job({ notes: fresh.notes.replace('spring', 'winter'), tags: ['Retail', 'Online'], contacts: [sam] })
  await ann.line.leave()
  for (const text of ['winter', /Contacts.*\(deleted\).*Pat, 11/, /Tags.*Retail, Online.*Export/])
    await expect(ann.question.filter({ hasText: text })).toBeVisible()
  await expect(ann.banner).toBeInViewport()
  await shoot(ann, 'questions')
  expect(scene.site.posts).toEqual([])
})

async function shoot({ page }: Person, name: string): Promise<void> {
  const folder = process.env['COMITY_SHOTS']
  if (!folder) return
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await expect(page.locator('[data-comity-bar] .dark')).toHaveCount(colorScheme === 'dark' ? 1 : 0)
    await page.screenshot({ path: join(folder, `django-${name}-${colorScheme}.png`), animations: 'disabled' })
  }
}
