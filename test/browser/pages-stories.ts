/** The stories of forms that post, which each app has to pass. */
import { onlyInAll, test } from './kit.js'
import { fresh, pat, sam, scriptTag } from './pages-app.js'
import { expect, type Person } from './pages-person.js'
import type { Scene, Story } from './pages-scene.js'

/** What `annTypes` and `annEdits` have typed. */
const phone = '555 111'
const [kim, lou, max] = [
  { name: 'Kim', phone: '3' },
  { name: 'Lou', phone: '4' },
  { name: 'Max', phone: '5' },
] as const
const eachControl = {
  name: 'Pine & "Daughters" <i>',
  phone,
  country: 'France',
  status: 'active',
  key_account: false,
  credit_limit: 7_500,
  renewal: '2031-06-15',
  notes: `${fresh.notes}\nMoves in May.`,
  tags: ['Export', 'Online'],
}

export function commonStories(story: Story): void {
  test.describe('the lock', () => lockStories(story))
  test.describe('the controls', () => controlStories(story))
  test.describe('a job', () => jobStories(story))
  test.describe('the browser', () => browserStories(story))
  test.describe('a fault', () => faultStories(story))
  test.describe('bad input', () => badInputStories(story))
}

function lockStories(story: Story): void {
  story('her first change locks his form, and her save frees it', async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    for (const field of ['name', 'country', 'status', 'key_account', 'credit_limit', 'renewal', 'notes'] as const)
      await expect(ben.field(field).first(), field).not.toBeEditable()
    await expect(ben.rows.first().getByRole('textbox').first()).not.toBeEditable()
    await scene.shows(ben, {})

    await ann.save()
    await scene.isSaved(ann, { phone })
    await scene.shows(ben, { phone })
    await expect(ben.field('phone')).toBeEditable()
  })

  story('Ben asks, Ann declines and then hands over, and both saves count', onlyInAll, async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    await ben.press('Ask to edit')
    await ann.press('Decline')
    await ben.reads('Ann has declined')
    await expect(ben.field('phone')).not.toBeEditable()
    await ben.press('Ask to edit')
    await ann.press('Hand over')
    await expect(ann.field('phone')).not.toBeEditable()
    await ben.enter({ name: 'By Ben' })
    await ben.save()
    await scene.isSaved(ben, { name: 'By Ben' })

    await scene.shows(ann, { name: 'By Ben', phone })
    await ann.save()
    await scene.isSaved(ann, { name: 'By Ben', phone }, 2)
  })

  story(
    'after a takeover she keeps her draft, and her save asks about the field that both changed',
    async ({ scene }) => {
      const [ann, ben] = await scene.annEdits()
      await takesOver(ben, ann)
      await ann.reads('Your unsaved changes are kept')
      await ben.enter({ phone: '555 222', tags: ['Export'] })
      await ben.save()
      await scene.isSaved(ben, { phone: '555 222', tags: ['Export'] })

      await savesWhenFree(ann)
      await expect(ann.question).toContainText('555 222')
      await scene.isStored({ phone: '555 222', tags: ['Export'] }, 1)
      await ann.press('Keep mine')
      await scene.isSaved(ann, { phone, tags: ['Export'] }, 2)
    },
  )

  story('the list names the editor, until she discards her draft', onlyInAll, async ({ scene }) => {
    const other = scene.app.add()
    const ben = await scene.enter('ben')
    const [ann] = await Promise.all([scene.annTypes(), ben.openList()])
    await expect(ben.mark(scene.id)).toHaveText('Ann')
    await expect(ben.mark(other)).toHaveText('')

    await ann.press('Discard mine')
    await expect(ben.mark(scene.id)).toHaveText('')
    await scene.shows(ann, {})
    await ann.hasNoDraft()
    await scene.isStored({}, 0)
  })

  story('the lock stays hers across a reload and a validation error, also while he asks', async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    const seen = await ben.field('phone').evaluateHandle((input: HTMLInputElement) => {
      const seen = { wasFree: false }
      const look = (): void => {
        seen.wasFree ||= input.matches(':read-write')
      }
      new MutationObserver(look).observe(document.body, { attributes: true, subtree: true })
      return seen
    })
    const whileHeAsks = async (loadPage: () => Promise<unknown>): Promise<void> => {
      await ben.press('Ask to edit')
      await ann.reads('Ben asks')
      await loadPage()
      await ann.press('Decline')
      await ben.reads('Ann has declined')
      expect(await seen.jsonValue()).toEqual({ wasFree: false })
    }
    await whileHeAsks(() => ann.page.reload())
    await scene.shows(ann, { phone })

    await ann.enter({ name: '' })
    await whileHeAsks(async () => {
      await ann.press('Save')
      await expect(ann.nameError).toBeVisible()
    })
    await scene.shows(ann, { name: '', phone })
    await scene.isStored({}, 1)

    // The page with the error has old values, which must not undo this write.
    scene.job({ credit_limit: 9_000 })
    await ann.enter({ name: 'Renamed' })
    await ann.save()
    await scene.isSaved(ann, { name: 'Renamed', phone, credit_limit: 9_000 }, 2)
  })
}

function controlStories(story: Story): void {
  story('each kind of control outlasts a reload, is saved, and reaches the colleague', async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    await ann.enter(eachControl)
    await ann.page.reload()
    await scene.shows(ann, eachControl)
    await scene.isStored({}, 0)

    await ann.save()
    await scene.isSaved(ann, eachControl)
    await scene.shows(ben, eachControl)
  })

  story('an emptied choice and an emptied text are saved as empty', onlyInAll, async ({ scene }) => {
    const ann = await scene.opens('ann')
    const emptied = { phone: '', notes: '', tags: [] }
    await ann.enter(emptied)
    await ann.page.reload()
    await scene.shows(ann, emptied)
    await ann.save()
    await scene.isSaved(ann, emptied)
  })

  story('added and removed rows outlast a reload, are saved, and reach the colleague', async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    const contacts = await changesRows(ann)
    await ann.page.reload()
    await scene.shows(ann, { phone, contacts })

    await ann.save()
    await scene.isSaved(ann, { phone, contacts })
    await scene.shows(ben, { phone, contacts })
  })

  story(
    'a row that he deletes meanwhile leaves her form, and shifts none of her values',
    onlyInAll,
    async ({ scene }) => {
      const [ann, ben] = await scene.annEdits()
      const contacts = [{ ...sam, phone: '22' }, kim]
      await ann.changeContact({ ...sam, phone: '22' })
      await ann.addContact(kim)
      await deletesPat(scene, ben, ann)

      await scene.shows(ann, { phone, contacts })
      await savesWhenFree(ann)
      await scene.isSaved(ann, { phone, contacts }, 2)
    },
  )

  story('her change of a row that he deletes meanwhile is a question', async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    await ann.changeContact({ ...pat, phone: '11' })
    await deletesPat(scene, ben, ann)

    await savesWhenFree(ann)
    await expect(ann.question).toContainText('Pat')
    await scene.isStored({ contacts: [sam] }, 1)
    await ann.press('Keep mine')
    // The row comes back with a new id, and so as the last one.
    await scene.isSaved(ann, { phone, contacts: [sam, { ...pat, phone: '11' }] }, 2)
  })

  story('her deletion of a row that he changes meanwhile is a question', onlyInAll, async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    const contacts = [{ ...pat, phone: '77' }, sam]
    await ann.removeContact('Pat')
    await takesOver(ben, ann)
    await ben.changeContact({ ...pat, phone: '77' })
    await ben.save()

    await savesWhenFree(ann)
    await expect(ann.question).toContainText('77')
    await scene.isStored({ contacts }, 1)
    await ann.press('Keep theirs')
    await scene.isSaved(ann, { phone, contacts }, 2)
  })
}

function jobStories(story: Story): void {
  story('her save keeps what a job has written to other fields, lines and rows', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    const written = { credit_limit: 9_000, key_account: false, tags: ['Online'], contacts: [sam, kim] }
    await ann.enter({ notes: fresh.notes.replace('spring', 'autumn') })
    scene.job({ ...written, notes: fresh.notes.replace('letter', 'visit') })
    await ann.save()
    await scene.isSaved(ann, { ...written, phone, notes: 'Orders each autumn.\nPrefers a call to a visit.' })
  })

  story('her save asks about the field that a job has written, and then posts with her button', async ({ scene }) => {
    const ann = await scene.annTypes()
    const theirs = '<b>999</b>'
    await ann.enter({ name: 'Renamed' })
    scene.job({ phone: theirs })
    await ann.press('Save and continue')
    await expect(ann.question).toHaveCount(1)
    for (const text of ['Phone', theirs, phone]) await expect(ann.question).toContainText(text)
    await scene.isStored({ phone: theirs }, 0)

    await ann.press('Keep theirs')
    await scene.isSaved(ann, { name: 'Renamed', phone: theirs })
    await expect(ann.page).toHaveURL(ann.line.url + scene.path)
  })
}

function browserStories(story: Story): void {
  story(
    '"Save and continue" leads back to the form, and a second save adds no row twice',
    onlyInAll,
    async ({ scene }) => {
      const ann = await scene.annTypes()
      const contacts = [pat, sam, kim]
      await ann.addContact(kim)
      await ann.save('Save and continue')
      await expect(ann.page).toHaveURL(ann.line.url + scene.path)
      await scene.isSaved(ann, { phone, contacts })
      await ann.hasBanner()
      await scene.shows(ann, { phone, contacts })

      await ann.enter({ name: 'Renamed' })
      await ann.save()
      await expect(ann.field('name')).toBeHidden()
      await scene.isSaved(ann, { name: 'Renamed', phone, contacts }, 2)
    },
  )

  story('Save without a change posts as ever', onlyInAll, async ({ scene }) => {
    const ann = await scene.opens('ann')
    await ann.save()
    await scene.isSaved(ann, {})
  })

  story('a double click on Save posts once', async ({ scene }) => {
    const ann = await scene.annTypes()
    await ann.addContact(kim)
    await ann.button('Save').dblclick()
    await scene.isSaved(ann, { phone, contacts: [pat, sam, kim] })
  })

  story('Back after a save shows the record as it is now, and brings no draft back', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    const now = { phone: '555 999', contacts: [pat, sam, kim] }
    await ann.addContact(kim)
    await ann.save()
    await scene.isSaved(ann, { ...now, phone })
    scene.job({ phone: now.phone })

    await ann.page.goBack()
    await ann.hasBanner()
    await scene.shows(ann, now)
    await ann.hasNoDraft()
    await ann.enter({ name: 'Renamed' })
    await ann.save()
    await scene.isSaved(ann, { ...now, name: 'Renamed' }, 2)
  })

  story('what she types before the script has come is her draft, and takes the lock', async ({ scene }) => {
    const [ann, ben] = await Promise.all([scene.enter('ann'), scene.opens('ben')])
    await ann.openList()
    const typed = { phone: `${fresh.phone} 12`, key_account: false }
    let release = (): void => {}
    const released = new Promise<void>((resolve) => {
      release = resolve
    })
    await ann.page.route('**/signal/records.js', (route) => released.then(() => route.continue()))
    await ann.page.goto(ann.line.url + scene.path, { waitUntil: 'commit' })
    await ann.field('key_account').click()
    await ann.field('phone').click()
    await ann.page.keyboard.press('End')
    await ann.page.keyboard.type(' 1')
    await expect(ann.banner).toHaveCount(0)
    scene.job({ name: 'By a job' })

    release()
    await ben.reads('Ann is editing')
    await ann.page.keyboard.type('2')
    await expect(ann.field('phone')).toHaveValue(typed.phone)
    await ann.save()
    await scene.isSaved(ann, { ...typed, name: 'By a job' })
  })
}

function faultStories(story: Story): void {
  story('a save in a tunnel is merged and posted once afterwards', async ({ scene }) => {
    const ann = await scene.annTypes()
    await ann.line.enter('offline')
    await ann.enter(eachControl)
    await ann.addContact(kim)
    await savesInTunnel(ann)
    scene.job({ contacts: [sam] })

    await ann.line.leave()
    await ann.hasNoDraft()
    await scene.isStored({ ...eachControl, contacts: [sam, kim] }, 1)
    await scene.shows(ann, { ...eachControl, contacts: [sam, kim] })
    await ann.enter({ name: 'Renamed' })
    await ann.save()
    await scene.isSaved(ann, { ...eachControl, name: 'Renamed', contacts: [sam, kim] }, 2)
  })

  story('the list posts the save of a tab that she has closed in a tunnel', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    await ann.enter(eachControl)
    const contacts = await changesRows(ann)
    const list = await closesInTunnel(ann)
    await list.hasNoDraft()
    await scene.isStored({ ...eachControl, contacts }, 1)
  })

  story('the bar lists a waiting save that the app refuses, and leads to her draft', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    await ann.enter({ name: '' })
    const list = await closesInTunnel(ann)
    const link = list.bar.locator(`a[href$="${scene.path}"]`)
    await expect(link).toBeVisible()
    await scene.isStored({}, 1)

    await link.click()
    await list.reads('Not saved')
    await scene.shows(list, { name: '', phone })
    await list.enter({ name: 'Renamed' })
    await list.save()
    await scene.isSaved(list, { name: 'Renamed', phone }, 2)
    await expect(link).toBeHidden()
  })

  story('a closed tab frees the lock, and her next tab has the draft', onlyInAll, async ({ scene }) => {
    const [ann, ben] = await scene.annEdits()
    const tab = await ann.newTab()
    await tab.openList()
    await expect(tab.mark(scene.id)).toHaveText('Ann')
    await closes(ann)
    await ben.enter({ name: 'By Ben' })
    await ben.save()
    await scene.isSaved(ben, { name: 'By Ben' })

    await tab.open(scene.id)
    await scene.shows(tab, { name: 'By Ben', phone })
    await savesWhenFree(tab)
    await scene.isSaved(tab, { name: 'By Ben', phone }, 2)
  })

  story('after an ended login her save waits, and is posted when she has logged in again', async ({ scene }) => {
    const ann = await scene.annTypes()
    await scene.app.endLogin(ann.browser)
    await ann.press('Save')
    await ann.reads('when you have logged in again')
    await scene.isStored({}, 0)

    await ann.openList()
    await ann.hasNoDraft()
    await scene.isStored({ phone }, 1)
  })

  story('her save has the new CSRF token', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    await scene.app.changeToken(ann.browser)
    await ann.save()
    await scene.isSaved(ann, { phone })
  })

  story('if Comity’s server stops while she edits, her save still merges', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    await scene.site.stopComity()
    scene.job({ name: 'By a job' })
    await ann.save()
    await scene.isStored({ name: 'By a job', phone }, 1)

    await scene.site.startComity()
    await ann.open(scene.id)
    await ann.hasNoDraft()
    await scene.shows(ann, { name: 'By a job', phone })
    await scene.isStored({ name: 'By a job', phone }, 1)
  })

  story('without Comity’s server the form posts as ever', async ({ scene }) => {
    await scene.site.stopComity()
    const ann = await scene.enter('ann')
    await ann.visit(scene.path)
    await scene.shows(ann, {})
    await ann.enter({ ...eachControl, name: '' })
    const contacts = await changesRows(ann)
    await ann.press('Save')
    await expect(ann.nameError).toBeVisible()
    await scene.shows(ann, { ...eachControl, name: '', contacts })

    await ann.enter({ name: eachControl.name })
    await ann.save()
    await scene.isSaved(ann, { ...eachControl, contacts }, 2)
  })
}

function badInputStories(story: Story): void {
  const wrongPages = {
    'without the form': '<h1>Down for maintenance</h1>',
    'with a login form':
      '<form method="post" data-comity-record><input name="username"><input type="password" name="password"></form>',
  }
  for (const [kind, main] of Object.entries(wrongPages))
    story(`a page ${kind} at the record’s address ends no draft`, onlyInAll, async ({ scene }) => {
      const ann = await scene.annTypes()
      const body = `<!doctype html><title>Away</title>${scriptTag}${main}`
      await ann.page.route(ann.line.url + scene.path, (route) => route.fulfill({ contentType: 'text/html', body }))
      await ann.page.reload()
      await expect(ann.bar).toBeAttached()
      await ann.page.unrouteAll({ behavior: 'wait' })

      await ann.open(scene.id)
      await scene.shows(ann, { phone })
      await scene.isStored({}, 0)
      await ann.save()
      await scene.isSaved(ann, { phone })
    })

  story('a save whose load finds no form posts nothing, and ends no draft', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    const body = wrongPages['without the form']
    await ann.page.route(ann.line.url + scene.path, (route) => route.fulfill({ contentType: 'text/html', body }))
    await ann.press('Save')
    await ann.reads(/Not saved|deleted/)
    await ann.hasDraft(phone)
    await scene.shows(ann, { phone })
    await scene.isStored({}, 0)
  })

  story(
    'a POST that is redirected to the login form ends no draft, and is not sent again by itself',
    async ({ scene }) => {
      const ann = await scene.annTypes()
      await scene.beforePost(ann, () => scene.app.endLogin(ann.browser))
      await ann.press('Save')
      await ann.logIn()

      await ann.open(scene.id)
      await scene.shows(ann, { phone })
      await ann.hasDraft(phone)
      await scene.isStored({}, 1)
      await ann.save()
      await scene.isSaved(ann, { phone }, 2)
    },
  )

  story('a form with a chosen file posts the file', onlyInAll, async ({ scene }) => {
    const ann = await scene.annTypes()
    const file = { name: 'contract.txt', mimeType: 'text/plain', buffer: Buffer.from('Signed') }
    await ann.field('contract').setInputFiles(file)
    await ann.save()
    await scene.isSaved(ann, { phone, contract: 'Signed' })
  })
}

/** Returns the contacts that her form then has. */
async function changesRows(person: Person) {
  for (const contact of [kim, lou, max]) await person.addContact(contact)
  await person.removeContact('Lou')
  await person.removeContact('Pat')
  await person.changeContact({ ...sam, phone: '22' })
  return [{ ...sam, phone: '22' }, kim, max]
}

async function takesOver(ben: Person, ann: Person): Promise<void> {
  await ben.press('Take over')
  await ann.reads('Ben has taken over')
  await expect(ann.field('phone')).not.toBeEditable()
  await expect(ben.field('phone')).toBeEditable()
}

async function deletesPat(scene: Scene, ben: Person, ann: Person): Promise<void> {
  await takesOver(ben, ann)
  await ben.removeContact('Pat')
  await ben.save()
  await scene.isSaved(ben, { contacts: [sam] })
}

async function savesWhenFree(person: Person): Promise<void> {
  await expect(person.field('phone')).toBeEditable()
  await person.press('Save')
}

async function savesInTunnel(person: Person): Promise<void> {
  await person.press('Save')
  await person.reads('Your changes will be sent when the server answers')
}

async function closes({ page }: Person): Promise<void> {
  await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])
}

/** She saves in a tunnel and closes her tab there. Returns the tab in which she opens the list afterwards. */
async function closesInTunnel(person: Person): Promise<Person> {
  await person.line.enter('offline')
  await savesInTunnel(person)
  await closes(person)
  await person.line.leave()
  const tab = await person.newTab()
  await tab.openList()
  return tab
}
