/** Forms that post, in an app with the habits of Rails: classic, with Turbo, and with htmx. */
import { onlyInAll, test, unless } from './kit.js'
import { fresh, pat, sam, scriptTag } from './pages-app.js'
import { expect, type Person } from './pages-person.js'
import { RailsApp } from './pages-rails.js'
import { secret, storiesOn } from './pages-scene.js'
import { commonStories } from './pages-stories.js'
import { routeOnce } from './route-once.js'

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

  story(
    'lock_version refuses a write between the load and the POST, and her next save merges',
    onlyInAll,
    async ({ scene }) => {
      const ann = await scene.annTypes()
      await scene.beforePost(ann, () => scene.job({ name: 'By a job' }))
      await ann.press('Save')
      await expect(ann.page.getByText('This record has changed meanwhile')).toBeVisible()
      await scene.isStored({ name: 'By a job' }, 1)

      await ann.hasBanner()
      await ann.save()
      await scene.isSaved(ann, { name: 'By a job', phone: '555 111' }, 2)
    },
  )

  story('a form with a file asks about a write that her page knows of, and then posts the file', async ({ scene }) => {
    const ann = await scene.annTypes()
    scene.job({ phone: '999' })
    await ann.page.reload()
    await scene.shows(ann, { phone: '555 111' })
    await ann.field('contract').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('Signed') })
    await ann.press('Save')
    await ann.press('Keep mine')
    await scene.isSaved(ann, { phone: '555 111', contract: 'Signed' })
  })

  story('a form with a file loads nothing before its POST', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    await ann.reads('You have unsaved changes')
    await ann.field('contract').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('Signed') })
    await ann.page.route(ann.line.url + scene.path, (route) => route.abort())
    await ann.save()
    await scene.isStored({ phone: '555 111', contract: 'Signed' }, 1)
  })

  story(
    'the values of a POST that was refused before the script came stay in the form',
    onlyInAll,
    async ({ scene }) => {
      const ann = await scene.enter('ann')
      await ann.openList()
      await routeOnce(ann.page, '**/signal/records.js', (route) => route.abort())
      await ann.visit(scene.path)
      await ann.enter({ name: '', phone: '555 111' })
      await ann.press('Save')
      await expect(ann.nameError).toBeVisible()
      await ann.hasDraft('555 111')
      await scene.shows(ann, { name: '', phone: '555 111' })
      await ann.enter({ name: 'Renamed' })
      await ann.save()
      await scene.isSaved(ann, { name: 'Renamed', phone: '555 111' }, 2)
    },
  )

  story(
    'a new record’s form is left alone, also when its refusal shows it at the list’s address',
    onlyInAll,
    async ({ scene }) => {
      const ann = await scene.annTypes()
      await ann.save()
      const body = `<!doctype html><meta charset="utf-8">${scriptTag}
      <form method="post" action="/customers" data-comity-record><input name="name"><button>Create</button></form>`
      await ann.page.route(/\/customers(\/new)?$/, (route) => route.fulfill({ contentType: 'text/html', body }))
      await ann.visit('/customers/new')
      for (let tries = 0; tries < 3; tries++) {
        await expect(ann.bar).toBeAttached()
        await ann.page.getByRole('textbox').pressSequentially('Yew')
        await expect(ann.banner).toHaveCount(0)
        await Promise.all([ann.page.waitForEvent('load'), ann.press('Create')])
      }
    },
  )

  story('a POST that takes minutes, as a long upload does, ends its draft', onlyInAll, async ({ scene }) => {
    const ann = await scene.opens('ann')
    const tab = await ann.newTab()
    await tab.openList()
    await ann.enter({ credit_limit: 999 })
    await ann.hasDraft('999')
    await scene.beforePost(ann, async () => {
      await tab.hasDraft('postedAt')
      await tab.page.evaluate(() => {
        for (const [key, text] of Object.entries(localStorage))
          if (key.startsWith('comity:draft/'))
            localStorage.setItem(
              key,
              text.replace(/(?<="postedAt":)\d+/, (at: string) => `${+at - 300_000}`),
            )
      })
    })
    await ann.save()
    await scene.isSaved(ann, { credit_limit: 999 })
  })

  story('a refusal that redirects ends no draft', async ({ scene }) => {
    const ann = await scene.annTypes()
    const back = { status: 303, headers: { location: scene.path } }
    await routeOnce(ann.page, /\/customers\/\d+$/, (route) => route.fulfill(back))
    await Promise.all([ann.page.waitForEvent('load'), ann.press('Save')])
    await ann.reads('You have unsaved changes')
    await scene.shows(ann, { phone: '555 111' })
    await scene.isStored({}, 0)
  })

  story(
    'the app hears one click and one submit, may cancel it, and may fill a hidden field',
    onlyInAll,
    async ({ scene }) => {
      const ann = await scene.enter('ann')
      await withScript(ann, (form) => {
        const heard = form.appendChild(document.createElement('output'))
        form.addEventListener(
          'click',
          ({ target }) => (target as Element).matches('[name=commit]') && heard.append('click '),
        )
        form.addEventListener('submit', (event) => {
          if (!heard.value.includes('submit')) event.preventDefault()
          heard.append('submit ')
          Object.assign(form.elements.namedItem('customer[credit_limit]') as object, { value: '5' })
        })
      })
      await ann.open(scene.id)
      await ann.enter({ phone: '555 111' })
      await ann.press('Save')
      await expect(ann.page.locator('output')).toHaveText('click submit')
      await ann.reads('You have unsaved changes')
      await scene.isStored({}, 0)
      await ann.enter({ credit_limit: 7 })
      // The POST is slow, so her draft gets the app's value meanwhile.
      const tab = await ann.newTab()
      await tab.openList()
      await scene.beforePost(ann, () => tab.hasDraft('[credit_limit]":5'))
      await ann.save()
      await scene.isSaved(ann, { phone: '555 111', credit_limit: 5 })
    },
  )

  story(
    'an editor that repeats its text into a hidden field replaces no text of a colleague unasked',
    async ({ scene }) => {
      const ann = await scene.enter('ann')
      await withScript(ann, (form) => {
        const old = form.querySelector('textarea') as HTMLTextAreaElement
        const notes = Object.assign(document.createElement('input'), { type: 'hidden', id: 'notes', name: old.name })
        const editor = Object.assign(document.createElement('textarea'), { id: 'editor', value: old.value })
        notes.value = old.value
        editor.setAttribute('input', 'notes')
        for (const type of ['click', 'input'])
          editor.addEventListener(type, () => Object.assign(notes, { value: editor.value }))
        old.replaceWith(notes, editor)
      })
      const ben = await scene.opens('ben')
      await ann.open(scene.id)
      await ben.enter({ notes: 'His.' })
      await ben.save()
      await expect(ann.page.locator('#notes')).toHaveValue('His.')
      await ann.page.locator('#editor').click()
      await ann.page.locator('#editor').fill('Hers.')
      await ann.press('Save')
      await expect(ann.question).toContainText('His.')
      await ann.press('Keep mine')
      await scene.isSaved(ann, { notes: 'Hers.' }, 2)
    },
  )

  story(
    'in a tunnel, a field that no draft has keeps the save in her page, which posts it afterwards',
    onlyInAll,
    async ({ scene }) => {
      const ann = await scene.enter('ann')
      await withScript(ann, (form) => form.querySelector('textarea')?.setAttribute('data-comity-ignore', ''))
      await ann.open(scene.id)
      await ann.line.enter('offline')
      await ann.enter({ phone: '555 111', notes: secret })
      await ann.press('Save')
      await ann.reads('Keep this page open')
      await ann.line.leave()
      await scene.isSaved(ann, { phone: '555 111', notes: secret })
    },
  )

  story('a widget’s hidden field that was empty posts its last value after a refusal', onlyInAll, async ({ scene }) => {
    scene.job({ renewal: '' })
    const ann = await scene.enter('ann')
    await withScript(ann, (form) => {
      const picker = form.querySelector('[type=date]') as HTMLInputElement
      const hidden = Object.assign(document.createElement('input'), { type: 'hidden', name: picker.name })
      hidden.value = picker.value
      picker.removeAttribute('name')
      picker.addEventListener('input', () => Object.assign(hidden, { value: picker.value }))
      picker.after(hidden)
    })
    await ann.open(scene.id)
    await ann.enter({ name: '' })
    await ann.page.getByLabel('Renewal').fill('2031-01-01')
    await ann.press('Save')
    await expect(ann.nameError).toBeVisible()
    await ann.reads('You have unsaved changes')
    await ann.enter({ name: 'Renamed' })
    await ann.page.getByLabel('Renewal').fill('2032-02-02')
    await ann.save()
    await scene.isSaved(ann, { name: 'Renamed', renewal: '2032-02-02' }, 2)
  })

  for (const [title, typed, saved] of [
    ['keeps a colleague’s text that it does not show', fresh.notes, 'Orders each spring.\nPrefers a visit.'],
    ['merges her text', fresh.notes.replace('spring', 'autumn'), 'Orders each autumn.\nPrefers a visit.'],
  ] as const)
    story(`an editor that fills its textarea at the submit ${title}`, onlyInAll, async ({ scene }) => {
      const ann = await scene.enter('ann')
      await withScript(ann, (form) => {
        const notes = form.querySelector('textarea') as HTMLTextAreaElement
        const editor = Object.assign(document.createElement('textarea'), { id: 'editor', value: notes.value })
        notes.style.display = 'none'
        form.after(editor)
        form.addEventListener('submit', () => Object.assign(notes, { value: editor.value }))
      })
      await ann.open(scene.id)
      await ann.enter({ phone: '555 111' })
      await ann.page.locator('#editor').fill(typed)
      scene.job({ notes: 'Orders each spring.\nPrefers a visit.' })
      await ann.save()
      await scene.isSaved(ann, { phone: '555 111', notes: saved })
    })
})

/** The app runs this for the customer's form in each page. */
function withScript({ page }: Person, run: (form: HTMLFormElement) => void): Promise<unknown> {
  const form = `document.querySelector('[data-comity-record]')`
  return page.addInitScript(`addEventListener('DOMContentLoaded', () => ${form} && (${run})(${form}))`)
}

for (const variant of ['turbo', 'htmx'] as const)
  test.describe(variant, () => {
    const story = storiesOn(() => new RailsApp(variant))

    story(
      'a form that is swapped in gets the lock, its errors and a merged save, in one page load',
      unless(variant === 'turbo'),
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
        await ben.press('Ask to edit')
        await ann.reads('Ben asks')

        await ann.press('Save')
        await expect(ann.nameError).toBeVisible()
        await ann.hasBanner()
        await ann.hasDraft('555 111')
        await ann.press('Decline')
        await ben.reads('Ann has declined')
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
