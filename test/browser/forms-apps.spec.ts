/** `bind` in apps whose libraries do more than show a string. All tests share two pages, and each has its own prefix. */
import { expect, type Locator, type Page, test } from '@playwright/test'
import { compile } from 'svelte/compiler'
import { openPair, type Pair } from './forms-pair.js'
import type { AppName } from './pages/forms-apps.js'

const problems: string[] = []
let [ann, ben] = [] as unknown as [Page, Page]
let pair: Pair
let prefix = ''

test.beforeAll(async ({ browser, baseURL }) => {
  pair = await openPair(browser, `${baseURL}/test/browser/pages/forms-apps.html`, problems)
  ;[ann, ben] = pair.pages
})
test.beforeEach(() => {
  prefix = `${test.info().testId}/`
})
test.afterEach(() => expect(problems.splice(0)).toEqual([]))
test.afterAll(() => pair?.close())

const poll = <T>(read: () => Promise<T> | T) => expect.poll(read, { intervals: [20] })
const field = (page: Page, name: string): Locator => page.locator(`[name="${name}"]`)
const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()
const state = (page: Page) => page.evaluate(() => window.formStage.state())
const heard = (page: Page) => page.evaluate(() => window.formStage.heard)
const listed = (page: Page) =>
  page.evaluate(
    (prefix) => window.forms.room.unmerged.current.flatMap(({ key, value }) => (key.startsWith(prefix) ? [value] : [])),
    prefix,
  )
const stored = () =>
  ben.evaluate(async (prefix) => {
    const entries = await window.forms.room.store.entries(prefix)
    return Object.fromEntries(entries.map(({ key, value }) => [key.slice(prefix.length), value as unknown]))
  }, prefix)

/** Null deletes a key. */
const write = (values: Record<string, unknown>) =>
  ben.evaluate(
    async ({ prefix, values }) => {
      const { store } = window.forms.room
      for (const [key, value] of Object.entries(values))
        await (value === null ? store.delete(prefix + key) : store.set(prefix + key, value as string))
    },
    { prefix, values },
  )

const loaded = (page: Page) =>
  expect(page.locator('main :is([readonly],[aria-disabled]):is(input,select,textarea)')).toHaveCount(0)

async function show(name: AppName, source = ''): Promise<void> {
  for (const page of [ann, ben]) await page.evaluate((all) => window.show(...all), [name, prefix, source] as const)
  for (const page of [ann, ben]) await loaded(page)
}

/** Resolves when no page has a lock or a waiting write. */
async function rest(): Promise<void> {
  for (const page of [ann, ben]) await page.evaluate(() => (document.activeElement as HTMLElement).blur())
  await poll(() => ben.evaluate(async () => (await window.forms.room.locks.query()).held.length)).toBe(0)
  for (const page of [ann, ben]) await loaded(page)
}

/** Each page's console has named each of these controls once. */
function expectNamed(...names: string[]): void {
  const named = problems.splice(0).map((text) => /does not share the control of ".*?\/(.*?)"/.exec(text)?.[1])
  expect(named.sort()).toEqual([...names, ...names].sort())
}

test("a choice in MUI's Select and DatePicker is stored, and reaches the colleague's state", async () => {
  await write({ status: 'open' })
  await show('mui')
  await ann.locator('#status').click()
  await ann.getByRole('option', { name: 'paid' }).click()
  await ann.getByRole('button', { name: 'Choose date' }).click()
  await ann.getByRole('gridcell', { name: '17' }).click()
  await poll(stored).toEqual({ status: 'paid', day: '03/17/2027' })
  for (const page of [ann, ben]) await poll(() => state(page)).toMatchObject({ status: 'paid', day: '2027-03-17' })

  await ben.getByRole('spinbutton', { name: 'Month' }).click()
  await ben.keyboard.press('Backspace')
  await poll(stored).toMatchObject({ day: 'MM/17/2027' })
  await ben.keyboard.type('0405')
  for (const page of [ann, ben]) await poll(() => state(page)).toMatchObject({ day: '2027-04-05' })
  await poll(stored).toEqual({ status: 'paid', day: '04/05/2027' })
  expect([await listed(ann), await listed(ben)]).toEqual([[], []])
  // Her picker takes no half date, and says so unless the whole one comes first.
  expect(problems.splice(0).filter((text) => !/cannot show .*day"/.test(text))).toEqual([])
})

test("a value that MUI's multiple Select does not take is named, and not replaced unasked", async () => {
  await write({ tags: 'roof,wall' })
  await show('mui')
  await ann.locator('#tags').click()
  await ann.getByRole('option', { name: 'door' }).click()
  await poll(() => listed(ann)).toEqual(['door'])
  await ann.keyboard.press('Escape')
  expect(await stored()).toEqual({ tags: 'roof,wall' })
  await poll(() => problems).toEqual(Array(2).fill(expect.stringMatching(/cannot show .*tags"/)))
  problems.length = 0
  await press(ann, 'Keep the current value')
})

test("React Hook Form's setValue is hers after a click or a letter, and its reset wipes nothing", async () => {
  await write({ zip: '1000', city: 'Lisbon' })
  await show('hookForm')
  // The app's handler has answered the drawing of the zip code.
  for (const page of [ann, ben]) await poll(() => state(page)).toMatchObject({ zip: '1000', city: 'Lisbon' })
  await press(ann, 'Fill')
  const filled = { zip: '4000', city: 'Lisbon', size: 'l', isRush: true }
  await poll(stored).toEqual(filled)
  await poll(() => state(ben)).toMatchObject(filled)
  await field(ann, 'zip').press('End')
  await ann.keyboard.type('-1')
  const typed = { ...filled, zip: '4000-1', city: 'Near 4000-1' }
  await poll(stored).toEqual(typed)
  await press(ann, 'Reset')
  for (const page of [ann, ben]) await poll(() => state(page)).toMatchObject(typed)
  await rest()
  expect([await stored(), await listed(ann), await listed(ben)]).toEqual([typed, [], []])
})

test('rows that are named by their position keep their values when she swaps, inserts and removes them', async () => {
  await write({ 'contacts.0.phone': '111', 'contacts.1.phone': '222' })
  await show('hookForm')
  const phones = (page: Page) =>
    page.locator('.phone').evaluateAll((all: HTMLInputElement[]) => all.map(({ value }) => value))
  for (const [button, shown, saved] of [
    ['Swap', ['222', '111'], ['222', '111']],
    ['Prepend', ['', '222', '111'], ['', '222', '111']],
    ['Remove', ['222', '111'], ['222', '111', '']],
    ['Remove', ['111'], ['111', '', '']],
  ] as const) {
    await press(ann, button)
    await poll(async () => Object.values(await stored())).toEqual(saved)
    await rest()
    expect([await phones(ann), await state(ann)]).toMatchObject([
      shown,
      { contacts: shown.map((phone) => ({ phone })) },
    ])
    await poll(() => phones(ben)).toEqual(saved.slice(0, 2))
  }
})

test('Inputmask shows a saved number, and the next key changes one digit', async () => {
  await write({ phone: '555-012-3456' })
  await show('html', '<form><input name="phone" data-mask="999-999-9999"><input name="note"></form>')
  await expect(field(ben, 'phone')).toHaveValue('555-012-3456')
  await field(ann, 'phone').focus()
  await field(ben, 'phone').press('End')
  await ben.keyboard.press('Backspace')
  await ben.keyboard.type('9')
  await poll(stored).toEqual({ phone: '555-012-3459' })
  await expect(field(ann, 'phone')).toHaveValue('555-012-3459')
  await rest()
  await field(ann, 'note').focus()
  await write({ phone: '' })
  await poll(() => field(ann, 'phone').evaluate(({ value }: HTMLInputElement) => value)).toBe('')
  await expect(field(ann, 'note')).toBeFocused()
})

const svelteForm = `<script>
  let { people } = $props()
  let owner = $state.raw(people[0])
  let note = $state('')
  export { read as state }
  const read = () => ({ owner, note })
</script>
<form>
  <select name="owner" bind:value={owner}>{#each people as one}<option value={one}>{one.name}</option>{/each}</select>
  <input name="note" bind:value={note}> <button type="button" onclick={() => (note = 'Filled')}>Fill</button>
</form>`

for (const name of ['vue', 'svelte', 'angular'] as const)
  test(`${name}: objects as options are left alone and named, and a button's text is stored`, async () => {
    await write({ note: 'Old' })
    await show(name, name === 'svelte' ? compile(svelteForm, { name: 'Form' }).js.code : '')
    if (name === 'angular') await ann.getByLabel('Jo', { exact: true }).check()
    await ann.locator('main select').selectOption({ label: 'Jo' })
    await press(ann, 'Fill')
    await poll(() => state(ben)).toEqual({ owner: { name: 'Kim' }, note: 'Filled' })
    expect([await state(ann), await stored()]).toEqual([{ owner: { name: 'Jo' }, note: 'Filled' }, { note: 'Filled' }])
    expectNamed('owner', ...(name === 'angular' ? ['helper'] : []))
  })

test('a form that is bound to the next order shows nothing of the last one, and writes nothing into it', async () => {
  const first = { '1/customer': 'Acme Ltd', '1/note': 'Very urgent' }
  await write(first)
  await show('orders')
  await expect(field(ann, 'customer')).toHaveValue('Acme Ltd')
  await press(ann, 'Next')
  await loaded(ann)
  for (const name of ['customer', 'note']) await expect(field(ann, name)).toHaveValue('')
  await field(ann, 'customer').pressSequentially('Bo')
  await poll(stored).toEqual({ ...first, '2/customer': 'Bo' })
})

test('text that she types before the script has come is stored or listed, and Back restores no deleted value', async () => {
  prefix = 'static/'
  await write({ owner: 'Ben' })
  const page = await ann.context().newPage()
  let sendScript = (): void => {}
  const script = new Promise<void>((resolve) => (sendScript = resolve))
  await page.route('**/forms-static.ts', (route) => script.then(() => route.continue()))
  await page.goto(pair.addressFor('Ann', 'forms-static.html'), { waitUntil: 'commit' })
  await field(page, 'site').pressSequentially('Mill Road')
  await field(page, 'owner').pressSequentially('Ann')
  await field(page, 'done').check()
  await field(page, 'notes').pressSequentially('Damp')
  sendScript()
  const words = ' wall in the cellar'
  await page.keyboard.type(words, { delay: 30 })
  await poll(stored).toEqual({ site: 'Mill Road', owner: 'Ben', done: true, notes: `Damp${words}` })
  await poll(() => listed(page)).toEqual(['Ann'])
  await press(page, 'Keep the current value')
  await poll(() => listed(page)).toEqual([])
  await rest()

  await page.goto(new URL('/another-page', page.url()).href)
  await write({ site: null, done: null, owner: 'Cy' })
  await page.goBack()
  await expect(field(page, 'owner')).toHaveValue('Cy')
  await expect(field(page, 'site')).toHaveValue('')
  await expect(field(page, 'done')).not.toBeChecked()
  await page.close()
})

test('a new card takes her first letters, and its radios leave those of other cards alone', async () => {
  const card = `<fieldset><input name="text"><input type="radio" name="grade" value="good" checked><input type="radio" name="grade" value="bad"></fieldset>`
  await show('html', `<form></form><template>${card}</template>`)
  const add = (page: Page, name: string) =>
    page.evaluate(async (name) => {
      const card = document.querySelector('template')?.content.firstChild?.cloneNode(true) as HTMLFieldSetElement
      document.forms[0]?.append(Object.assign(card, { name }))
      card.querySelector('input')?.focus()
      // The card is drawn by now, and the room cannot have answered.
      for (let count = 0; count < 20; count++) await null
      if (location.search.includes('Ann')) document.execCommand('insertText', false, name)
    }, name)
  const checked = (page: Page) =>
    page.locator(':checked').evaluateAll((all: HTMLInputElement[]) => all.map(({ value }) => value))
  await add(ann, 'a')
  await ann.keyboard.type('ttic')
  await ann.locator('[name=a] [value=bad]').check()
  await add(ann, 'b')
  await poll(stored).toEqual({ a: { text: 'attic', grade: 'bad' }, b: { text: 'b' } })
  await rest()
  for (const name of 'ab') await add(ben, name)
  for (const page of [ann, ben]) await poll(() => checked(page)).toEqual(['bad', 'good'])
  await ben.locator('[name=b] [value=bad]').check()
  await poll(stored).toEqual({ a: { text: 'attic', grade: 'bad' }, b: { text: 'b', grade: 'bad' } })
  for (const page of [ann, ben]) await poll(() => checked(page)).toEqual(['bad', 'bad'])
})

for (const delay of ['', '10'])
  test(`a React form that submits ${delay ? 'soon after' : 'at'} each change comes to rest`, async () => {
    await show('autosave', delay)
    await field(ann, 'note').pressSequentially('a')
    await poll(() => heard(ann)).toContain('a')
    // A loop would go on during these round trips.
    for (let count = 0; count < 10; count++) await write({ unbound: count })
    await rest()
    for (const page of [ann, ben]) await expect(field(page, 'note')).toHaveValue('a')
    const counts = [(await heard(ann)).length, (await heard(ben)).length]
    if (delay) expect(Math.max(...counts)).toBeLessThanOrEqual(2)
    else expect(counts).toEqual([1, 0])
  })

test("a colleague's tick reaches React's state, and is no click on its row", async () => {
  await show('row')
  for (const isDone of [true, false]) {
    await field(ann, 'done').setChecked(isDone)
    await poll(() => state(ben)).toBe(isDone)
  }
  expect([await heard(ann), await heard(ben)]).toEqual([['DOM', 'React', 'DOM', 'React'], []])
})

test('a field in which a colleague types is still validated, and still blocked', async () => {
  await show(
    'html',
    '<form onsubmit="formStage.heard.push(this.mail.value); return false"><input name="mail" type="email" required><button>Send</button></form>',
  )
  await field(ann, 'mail').pressSequentially('ann')
  await expect(field(ben, 'mail')).toHaveValue('ann')
  await expect(field(ben, 'mail')).toHaveAttribute('data-editor', 'Ann')
  await press(ben, 'Send')
  await expect(field(ben, 'mail')).toBeFocused()
  await ben.keyboard.type('x')
  await ann.keyboard.type('@example.com')
  await expect(field(ben, 'mail')).toHaveValue('ann@example.com')
  await expect(field(ben, 'mail')).not.toBeEditable()
  await press(ben, 'Send')
  expect([await heard(ben), await listed(ben)]).toEqual([['ann@example.com'], []])
})

test("the field that React makes of a password's element is stored, without the password", async () => {
  await show('steps')
  await field(ann, 'secret').pressSequentially('hunter2')
  await press(ann, 'Next')
  await loaded(ann)
  await field(ann, 'nick').pressSequentially('Annie')
  await poll(stored).toEqual({ nick: 'Annie' })
})

test('a number field stores no text that is no number, and rounds no long number', async () => {
  await write({ count: 7, day: '2027-03-04' })
  await show(
    'html',
    '<form><input name="count" type="number"><input name="day" type="date"><input name="serial" type="number"></form>',
  )
  await field(ann, 'count').selectText()
  await ann.keyboard.type('10-12')
  await field(ann, 'day').press('Backspace')
  const serial = '12345678901234567891'
  await field(ann, 'serial').pressSequentially(serial)
  await expect(field(ben, 'serial')).toHaveValue(serial)
  await poll(stored).toEqual({ count: 7, day: '2027-03-04', serial })
  expect(await field(ann, 'count').evaluate(({ validity }: HTMLInputElement) => validity.badInput)).toBe(true)
  await field(ann, 'count').selectText()
  await ann.keyboard.press('Backspace')
  await poll(stored).toMatchObject({ count: null })
  await ann.keyboard.type('01067')
  await poll(stored).toMatchObject({ count: '01067' })
  await expect(field(ben, 'count')).toHaveValue('01067')
})

test("a form takes controls by their attribute `form`, also with names that hide the form's own members", async () => {
  const names = ['matches', 'closest', 'contains', 'id', 'querySelectorAll']
  const inputs = names.map((name) => `<input name="${name}">`).join('')
  await show('html', `<form id="order">${inputs}</form><input name="outside" form="order"><input name="stranger">`)
  for (const page of [ann, ben])
    await page.evaluate(() =>
      window.formStage.target.insertAdjacentHTML('beforeend', '<input name="later" form="order">'),
    )
  for (const name of ['stranger', 'matches', 'outside', 'later']) await field(ann, name).fill('1')
  await poll(stored).toEqual({ matches: '1', outside: '1', later: '1' })
  await expect(field(ben, 'later')).toHaveValue('1')
  await rest()
})

test("a colleague's change in a shadow root reaches the listener of its host", async () => {
  await show('shadow', '<form><input name="note"></form>')
  await field(ann, 'note').pressSequentially('a')
  await poll(() => heard(ben)).toEqual(['a'])
  await rest()
})

test('fields that are named as secrets, and radios without a value, are not shared', async () => {
  const secrets = ['cardnumber', 'cvc', 'otp', 'payment[cardNumber]', 'user_password']
  const others = ['footprint', 'cardTitle', 'hotpot']
  const inputs = [...secrets, ...others].map((name) => `<input name="${name}">`).join('')
  await show('html', `<form>${inputs}<input type="radio" name="kind"><input type="radio" name="kind"></form>`)
  await field(ann, 'kind').first().check()
  for (const name of [...secrets, ...others]) await field(ann, name).fill('1')
  await poll(stored).toEqual({ footprint: '1', cardTitle: '1', hotpot: '1' })
  await expect(field(ann, 'kind').first()).toBeChecked()
  expectNamed(...secrets, 'kind')
})
