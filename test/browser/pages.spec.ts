/** Forms that post, in an app with the habits of Rails: classic, with Turbo, and with htmx. */
import { test } from './kit.js'
import { pat, sam } from './pages-app.js'
import { expect } from './pages-person.js'
import { RailsApp } from './pages-rails.js'
import { secret, storiesOn } from './pages-scene.js'
import { commonStories } from './pages-stories.js'

test.describe('classic posts', () => {
  const story = storiesOn(() => new RailsApp())
  commonStories(story)

  story('a form with a typed password posts it, and the browser never stores it', async ({ scene }) => {
    const ann = await scene.opens('ann')
    await ann.field('password').fill(secret)
    await ann.enter({ phone: '555 111' })
    await ann.hasDraft('555 111')
    await ann.save()
    await scene.isSaved(ann, { phone: '555 111' })
    expect(scene.app.passwordOf(scene.id)).toBe(secret)
  })

  story('lock_version refuses a write between the load and the POST, and her next save merges', async ({ scene }) => {
    const ann = await scene.annTypes()
    await scene.beforePost(ann, () => scene.job({ name: 'By a job' }))
    await ann.press('Save')
    await expect(ann.page.getByText('This record has changed meanwhile')).toBeVisible()
    await scene.isStored({ name: 'By a job' }, 1)

    await ann.hasBanner()
    await ann.save()
    await scene.isSaved(ann, { name: 'By a job', phone: '555 111' }, 2)
  })
})

for (const variant of ['turbo', 'htmx'] as const)
  test.describe(variant, () => {
    const story = storiesOn(() => new RailsApp(variant))

    story(
      'a form that is swapped in gets the lock, its errors and a merged save, in one page load',
      async ({ scene }) => {
        const [ann, ben] = await Promise.all([scene.enter('ann'), scene.opens('ben')])
        const kim = { name: 'Kim', phone: '3' }
        await ann.openList()
        await expect(ann.bar).toBeAttached()
        let loads = 0
        ann.page.on('load', () => loads++)
        await ann.page.locator(`main a[href="${scene.path}"]`).click()
        await ann.hasBanner()
        await ann.enter({ name: '', phone: '555 111' })
        await ann.addContact(kim)
        await ben.reads('Ann is editing')

        await ann.press('Save')
        await expect(ann.nameError).toBeVisible()
        await ann.hasBanner()
        await ann.hasDraft('555 111')
        await expect(ben.field('phone')).not.toBeEditable()
        await scene.isStored({}, 1)

        const saved = { name: 'Renamed', phone: '555 111', credit_limit: 9_000, contacts: [pat, sam, kim] }
        scene.job({ credit_limit: 9_000 })
        await ann.enter({ name: 'Renamed' })
        await ann.press('Save')
        await scene.isSaved(ann, saved, 2)
        await scene.shows(ben, saved)
        await expect(ben.field('phone')).toBeEditable()
        await expect(ann.bar).toHaveCount(1)
        expect(loads).toBe(0)
      },
    )
  })
