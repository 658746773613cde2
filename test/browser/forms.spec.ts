/** `bind` between two browsers, in plain HTML, Vue's `v-model` and controlled React. All tests share two pages. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { expect, type Locator, type Page, test } from '@playwright/test'
import { findFirefox } from '../../scripts/firefox.js'
import { isThorough } from '../thorough.js'
import { launchFirefox } from './firefox.js'
import { openPair, type Pair } from './forms-pair.js'
import { onlyInAll, unless } from './kit.js'

const frameworks = ['plain', 'vue', 'react']
const problems: string[] = []
let [ann, ben] = [] as unknown as [Page, Page]
let pair: Pair

test.beforeAll(async ({ browser, baseURL }) => {
  pair = await openPair(browser, `${baseURL}/test/browser/pages/forms.html`, problems)
  ;[ann, ben] = pair.pages
  for (const page of pair.pages) await expect(page.locator('#react [name=title]')).toBeEditable()
})

test.afterEach(() => expect(problems.splice(0)).toEqual([]))

test.afterAll(() => pair?.close())

const poll = <T>(read: () => Promise<T>) => expect.poll(read, { intervals: [20] })
const blur = (page: Page): Promise<void> => page.evaluate(() => (document.activeElement as HTMLElement).blur())
const caretOf = (field: Locator) =>
  field.evaluate((input: HTMLInputElement) => (input === document.activeElement ? input.selectionStart : 'no focus'))
const listed = (page: Page) => page.evaluate(() => window.forms.room.unmerged.current.map(({ value }) => value))
const heldLocks = (page: Page) => page.evaluate(async () => (await window.forms.room.locks.query()).held.length)

/** The form of one framework, on either page. Keys lack its prefix. */
function formOf(name: string) {
  const at = (page: Page, selector: string): Locator => page.locator(`#${name} ${selector}`)
  return {
    at,
    field: (page: Page, control: string): Locator => at(page, `[name=${control}]`),
    state: (page: Page) => page.evaluate((name) => window.forms.apps[name]?.state(), name),
    /** The saved keys. */
    stored: (page = ben) =>
      page.evaluate(async (prefix) => {
        const entries = await window.forms.room.store.entries(prefix)
        return Object.fromEntries(entries.map(({ key, value }) => [key.slice(prefix.length), value as unknown]))
      }, `${name}/`),
    /** Undefined deletes the key. */
    write: (page: Page, key: string, value: unknown) =>
      page.evaluate(
        async ([key, value]) => {
          const { store } = window.forms.room
          await (value === undefined ? store.delete(`${key}`) : store.set(`${key}`, value as string))
        },
        [`${name}/${key}`, value],
      ),
    showCards: (...ids: string[]) =>
      ben.evaluate(({ name, ids }) => window.forms.room.store.set(`${name}-cards`, ids), { name, ids }),
  }
}

for (const name of frameworks)
  test.describe(name, () => {
    const { at, field, state, stored, write, showCards } = formOf(name)

    test.beforeEach(async () => {
      for (const page of [ann, ben]) await blur(page)
      await poll(() => heldLocks(ben)).toBe(0)
      await showCards()
      await ben.evaluate(async (prefix) => {
        const { store } = window.forms.room
        await Promise.all((await store.entries(prefix)).map(({ key }) => store.delete(key)))
      }, `${name}/`)
      await poll(() => stored(ann)).toEqual({})
      for (const page of [ann, ben]) await expect(field(page, 'title')).toHaveValue('Untitled')
    })

    test('each kind of control is stored with its type and reaches the state of the other page, and no secret does', async () => {
      await ben.evaluate(() => {
        const { store } = window.forms.room
        Object.assign(store, { set: () => reportError(new Error('an echo')) })
      })
      for (const label of ['pin', 'card', 'unnamed', 'search'])
        await ann.locator(`#${name}`).getByLabel(label).fill('1')
      await field(ann, 'pin').evaluate((input) => input.setAttribute('type', 'text'))
      await field(ann, 'pin').fill('1234')
      await field(ann, 'photo').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('a') })
      await field(ann, 'notes').pressSequentially('Mill Road\n12')
      await field(ann, 'day').fill('2027-03-04')
      await field(ann, 'depth').pressSequentially('-3.70')
      await expect(field(ben, 'depth')).toHaveValue('-3.7')
      await expect(field(ann, 'depth')).toHaveValue('-3.70')
      await field(ann, 'level').press('ArrowRight')
      await field(ann, 'tint').fill('#ff0000')
      await field(ann, 'code').pressSequentially('ab')
      for (const box of ['[name=done]', '[value=saw]', '[value=bad]']) await at(ann, box).check()
      await field(ann, 'status').press('ArrowDown')
      await at(ann, '[value=cellar]').click()

      const texts = { notes: 'Mill Road\n12', day: '2027-03-04', tint: '#ff0000', code: 'AB' }
      const choices = { done: true, grade: 'bad', status: 'paid' }
      await poll(stored).toEqual({
        ...texts,
        ...choices,
        depth: -3.7,
        level: 6,
        'tools/saw': true,
        'areas/cellar': true,
      })
      for (const page of [ann, ben]) {
        await poll(() => state(page)).toMatchObject({ ...texts, ...choices, tools: ['saw'], areas: ['cellar'] })
        expect([Number((await state(page))?.['depth']), Number((await state(page))?.['level'])]).toEqual([-3.7, 6])
      }
      await ben.evaluate(() => Reflect.deleteProperty(window.forms.room.store, 'set'))

      await field(ann, 'depth').clear()
      await Promise.all([at(ann, '[value=saw]').uncheck(), at(ben, '[value=drill]').check()])
      await poll(stored).toMatchObject({ depth: null, 'tools/saw': false, 'tools/drill': true })
      // Two boxes of one group change in one step.
      await ben.evaluate((name) => {
        const then = ['saw', 'drill'].map((tool) => ({ set: `${name}/tools/${tool}`, value: tool === 'saw' }))
        return window.forms.room.store.transact({ then })
      }, name)
      for (const page of [ann, ben]) await poll(() => state(page)).toMatchObject({ tools: ['saw'] })
      await expect(at(ann, '[value=drill]')).not.toBeChecked()
    })

    test(
      'a field is marked and read-only while a colleague types, and keeps focus and caret',
      unless(name === 'react'),
      async () => {
        const his = field(ben, 'title')
        await his.focus()
        await ben.keyboard.press('End')
        await ben.keyboard.press('ArrowLeft')
        const places = () =>
          ben.locator('input').evaluateAll((all) => all.map((one) => one.getBoundingClientRect().toJSON()))
        const before = await places()
        await field(ann, 'title').press('Home')
        await ann.keyboard.type('An ')
        await expect(his).toHaveValue('An Untitled')
        await expect(his).toHaveAttribute('data-editor', 'Ann')
        await expect(his).toHaveAccessibleDescription('Ann is editing')
        await expect(his).toHaveCSS('outline-width', '2px')
        expect([await places(), await caretOf(his)]).toEqual([before, 10])
        expect(await his.evaluate(({ form }: HTMLInputElement) => new FormData(form ?? undefined).get('title'))).toBe(
          'An Untitled',
        )
        const tag = ben.getByRole('alert').filter({ hasText: 'Ann is editing' })
        await expect(tag).toHaveCSS('opacity', '1')
        const [box, label] = [await his.boundingBox(), await tag.boundingBox()]
        expect(
          box && label && [box.x + box.width - label.x - label.width, label.y + label.height - box.y].map(Math.round),
        ).toEqual([4, 5])
        await ben.keyboard.type('?')
        await expect(field(ann, 'title')).not.toHaveAttribute('data-editor')

        await blur(ann)
        await expect(his).toBeEditable()
        await expect(tag).toHaveCount(0)
        await ben.keyboard.type('!')
        await poll(stored).toEqual({ title: 'An Untitle!d' })
      },
    )

    test(
      'a record has one lock, keeps unknown members and the focus in a reordered list, and stays deleted',
      unless(name === 'react'),
      async () => {
        await write(ben, 'a', { text: 'Crack', later: 1 })
        await showCards('a', 'b')
        const [hers, his] = [ann, ben].map((page) => at(page, '[name=a] [name=text]')) as [Locator, Locator]
        await expect(hers).toHaveValue('Crack')
        const sizeOfBox = async () => (await at(ben, '[name=a] [name=urgent]').boundingBox())?.width
        const size = await sizeOfBox()
        await hers.press('End')
        await ann.keyboard.type(' in')
        await expect(field(ben, 'a')).toHaveAttribute('data-editor', 'Ann')
        for (const control of ['urgent', 'remove']) await at(ben, `[name=a] [name=${control}]`).click({ force: true })
        await expect(at(ben, '[name=a] [name=urgent]')).not.toBeChecked()
        expect(await sizeOfBox()).toBe(size)
        await expect(at(ben, '[name=b] [name=text]')).toBeEditable()
        await ben.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
        const axe = `axe.run({ include: ['#${name}', '[id^=comity-editor]'] }).then(({ violations }) => violations)`
        expect(await ben.evaluate(axe)).toEqual([])

        for (const order of [
          ['b', 'a'],
          ['a', 'b'],
        ]) {
          await showCards(...order)
          await expect(at(ann, 'fieldset').first()).toHaveAttribute('name', `${order[0]}`)
          await ann.keyboard.type(' x')
        }
        await at(ann, '[name=a] [name=urgent]').check()
        await poll(stored).toEqual({ a: { text: 'Crack in x x', urgent: true, later: 1 } })

        await hers.press('!')
        await at(ann, '[name=a] [name=remove]').click()
        await poll(() => heldLocks(ben)).toBe(0)
        expect([await stored(), await listed(ann)]).toEqual([{}, []])

        await hers.pressSequentially('Damp wall')
        await expect(his).toHaveValue('Damp wall')
        await Promise.all([write(ben, 'a', undefined), showCards('b')])
        await expect(ann.getByText('Card a”')).toBeVisible()
        expect([await stored(), await listed(ann)]).toEqual([{}, [{ text: 'Damp wall' }]])
        await ann.getByRole('button', { name: 'Keep the current value' }).click()
        await poll(() => listed(ann)).toEqual([])
      },
    )

    test(
      'the loser of a collision has her text in the bar under its label, and can keep both',
      unless(name === 'react'),
      async () => {
        await field(ann, 'notes').pressSequentially('Her words')
        await expect(field(ben, 'notes')).toHaveValue('Her words')
        await write(ben, 'notes', 'His words')
        await poll(() => listed(ann)).toEqual(['Her words'])
        await expect(ann.getByText('“notes”')).toBeVisible()
        await ann.getByRole('button', { name: 'Keep both' }).click()
        for (const page of [ann, ben]) await expect(field(page, 'notes')).toHaveValue(/^His words.*Her words/s)
        await poll(() => listed(ann)).toEqual([])
      },
    )

    test('composition, half a date, undo and reset leave the work of both people', async () => {
      await field(ann, 'day').pressSequentially('03')
      await write(ben, 'notes', 'Loaded ')
      await expect(field(ann, 'notes')).toHaveValue('Loaded ')
      await field(ann, 'notes').press('End')
      const session = await ann.context().newCDPSession(ann)
      const compose = (text: string) =>
        session.send('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length })
      await compose('に')
      await write(ben, 'title', 'Elsewhere')
      await expect(field(ann, 'title')).toHaveValue('Elsewhere')
      await compose('にほ')
      await session.send('Input.insertText', { text: '日本' })
      await poll(stored).toEqual({ title: 'Elsewhere', notes: 'Loaded 日本' })
      expect(await field(ann, 'day').evaluate(({ validity }: HTMLInputElement) => validity.badInput)).toBe(true)
      for (let count = 0; count < 3; count++) await ann.keyboard.press('Control+z')
      await poll(stored).toMatchObject({ title: 'Elsewhere', notes: 'Loaded ' })

      // Her lock ends while a composition is open, and Ben writes.
      await field(ann, 'notes').press('End')
      await compose('か')
      await poll(stored).toMatchObject({ notes: 'Loaded か' })
      await ann.evaluate(() => {
        Object.defineProperty(document, 'hidden', { value: true, configurable: true })
        document.dispatchEvent(new Event('visibilitychange'))
        Reflect.deleteProperty(document, 'hidden')
      })
      await poll(() => heldLocks(ben)).toBe(0)
      await write(ben, 'notes', 'Ben wrote this line')
      await expect(field(ann, 'notes')).toHaveValue('Ben wrote this line')
      await session.send('Input.insertText', { text: '蚊' })
      await poll(stored).toMatchObject({ notes: expect.stringContaining('蚊') })
      expect(`${(await stored())['notes']}`.replace('蚊', '')).toBe('Ben wrote this line')
      for (let count = 0; count < 4; count++) await ann.keyboard.press('Control+z')
      await blur(ann)
      await poll(() => heldLocks(ben)).toBe(0)
      // A page has one history, so Ctrl+Z may go on to her own input of an earlier test.
      expect(await stored()).toMatchObject({ title: 'Elsewhere', notes: 'Ben wrote this line' })

      await at(ann, '[value=bad]').check()
      await ann.locator(`#${name}`).evaluate((form: HTMLFormElement) => form.reset())
      await expect(field(ann, 'notes')).toHaveValue('Ben wrote this line')
      await expect(at(ann, '[value=bad]')).toBeChecked()
      await poll(stored).toMatchObject({ title: 'Elsewhere', notes: 'Ben wrote this line', grade: 'bad' })
    })

    test(
      'a paste and autofill keep no lock, a drag does, and a text that is too long stays in its field',
      unless(name === 'react'),
      async () => {
        const isHeld = (key: string) =>
          ann.evaluate((key) => window.forms.room.locks.observe(key).current.holder !== null, `${name}/${key}`)
        const paste = async (text: string): Promise<void> => {
          await ann.evaluate((text) => navigator.clipboard.writeText(text), text)
          await field(ann, 'notes').press('Control+v')
        }
        await paste('Pasted')
        await field(ann, 'title').evaluate((input) => {
          Reflect.set(HTMLInputElement.prototype, 'value', 'Filled in', input)
          for (const type of ['input', 'change']) input.dispatchEvent(new Event(type, { bubbles: true }))
        })
        await poll(stored).toEqual({ title: 'Filled in', notes: 'Pasted' })
        await poll(() => heldLocks(ben)).toBe(0)

        await field(ann, 'level').hover()
        await ann.mouse.down()
        await expect(field(ben, 'level')).toHaveAttribute('aria-disabled', 'true')
        await field(ben, 'level').focus()
        await ben.keyboard.press('End')
        await expect(field(ben, 'level')).toHaveValue(await field(ann, 'level').inputValue())
        await ann.mouse.up()
        await poll(() => isHeld('level')).toBe(false)

        const message = () => field(ann, 'notes').evaluate((input: HTMLInputElement) => input.validationMessage)
        await paste('long '.repeat(14_000))
        await poll(message).toBe('Not saved: the text is too long. The limit is 65,536 bytes.')
        await write(ben, 'title', new Map())
        await expect(field(ann, 'title')).toHaveValue('Untitled')
        expect([(await field(ann, 'notes').inputValue()).length, (await stored())['notes']]).toEqual([70_006, 'Pasted'])
        await field(ann, 'notes').fill('Short')
        await poll(stored).toMatchObject({ notes: 'Short' })
        expect(await message()).toBe('')
      },
    )
  })

test('Firefox types, ticks and undoes, and keeps its caret under a lock', onlyInAll, async () => {
  const path = findFirefox()?.path
  test.skip(!path, 'NO FIREFOX on this machine: apt-get install firefox-esr, or set FIREFOX_PATH')
  const browser = await launchFirefox(path ?? '')
  try {
    const cy = await browser.newPage()
    cy.on('pageerror', (error) => problems.push(String(error)))
    await cy.goto(pair.addressFor('Cy'))
    for (const name of isThorough ? frameworks : ['react']) {
      const { field, stored, write } = formOf(name)
      const title = `#${name} [name=title]`
      const shown = () =>
        cy.$eval(title, (input) => {
          const { value, readOnly, selectionStart, dataset } = input as HTMLInputElement
          return {
            value,
            readOnly,
            caret: input === document.activeElement && selectionStart,
            editor: dataset['editor'],
          }
        })
      const start = {
        title: 'Roof',
        code: '',
        depth: null,
        done: false,
        'tools/saw': false,
        grade: 'good',
        status: 'open',
      }
      for (const [key, value] of Object.entries(start)) await write(ben, key, value)
      await cy.waitForSelector(`${title}:not([readonly])`)
      await poll(() => cy.evaluate((name) => window.forms.apps[name]?.state(), name)).toMatchObject({
        status: 'open',
        grade: 'good',
      })
      await poll(shown).toMatchObject({ value: 'Roof' })
      await cy.type(`#${name} [name=depth]`, '-3.70')
      await cy.type(`#${name} [name=code]`, 'ab')
      for (const box of ['[name=done]', '[value=saw]', '[value=bad]']) await cy.click(`#${name} ${box}`)
      await cy.type(`#${name} [name=status]`, 'p')
      await cy.focus(title)
      await cy.keyboard.press('End')
      await cy.keyboard.type(' 1')
      await expect(field(ben, 'title')).toHaveAccessibleDescription('Cy is editing')
      const saved = {
        title: 'Roof 1',
        code: 'AB',
        depth: -3.7,
        done: true,
        'tools/saw': true,
        grade: 'bad',
        status: 'paid',
      }
      await poll(stored).toMatchObject(saved)

      await cy.keyboard.press('Tab')
      await expect(field(ben, 'title')).toBeEditable()
      await cy.focus(title)
      await cy.keyboard.press('End')
      await cy.keyboard.press('ArrowLeft')
      await field(ben, 'title').press('Home')
      await ben.keyboard.type('A ')
      await poll(shown).toEqual({ value: 'A Roof 1', readOnly: true, caret: 7, editor: 'Ben' })
      await blur(ben)
      await poll(shown).toMatchObject({ readOnly: false })
      await cy.keyboard.type('2')
      await poll(stored).toMatchObject({ title: 'A Roof 21' })
      await cy.keyboard.down('Control')
      for (let count = 0; count < 4; count++) await cy.keyboard.press('z')
      await cy.keyboard.up('Control')
      expect((await shown()).value).toMatch(/^A Roof 2?1$/)
      await poll(stored).toMatchObject({ title: (await shown()).value })
    }
  } finally {
    await browser.close()
  }
})
