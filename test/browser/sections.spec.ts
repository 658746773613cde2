/** The Tiptap editor of examples/sections in two browsers, which meet through the examples' signaling server. */
import { test as base, expect, type JSHandle, type Locator, type Page } from '@playwright/test'
import type { Editor } from '@tiptap/core'
import type { ComityProvider } from '../../src/yjs/index.js'
import { serve } from './examples.js'
import { onlyInAll } from './kit.js'

const test = base.extend<{ open: () => Promise<Page> }, { index: string }>({
  index: [serve, { scope: 'worker' }],
  open: async ({ index, browser }, use) => {
    const pages: Page[] = []
    const errors: string[] = []
    await use(async () => {
      const page = await (await browser.newContext()).newPage()
      page.on('pageerror', (error) => errors.push(String(error)))
      await page.goto(index)
      // Random numbers of two guests could be the same.
      await page.evaluate((seat) => sessionStorage.setItem('/sections/', String(seat)), pages.length + 1)
      if (pages[0]) await page.goto(pages[0].url())
      else await page.getByRole('link', { name: 'locked sections' }).click()
      pages.push(page)
      await expect(page.locator('#tabs b')).toContainText([`Guest ${pages.length}`])
      await expect(textOf(page).locator('[data-id]').first()).toBeAttached()
      return page
    })
    await Promise.all(pages.map((page) => page.context().close()))
    expect(errors).toEqual([])
  },
})

const sectionOf = (page: Page, name = 'Agenda'): Locator => page.getByRole('region', { name })
const textOf = (page: Page, name?: string): Locator => sectionOf(page, name).getByRole('textbox')
const statusOf = (page: Page, name?: string): Locator => sectionOf(page, name).getByRole('status')
const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()

/** The text of a section's editor, without the names at carets. Runs in the page. */
const written = (dom: Element): string => (dom as Element & { editor: Editor }).editor.state.doc.textContent

async function edit(page: Page, name?: string): Promise<void> {
  await textOf(page, name).click()
  await expect(textOf(page, name)).toHaveAttribute('contenteditable', 'true')
}

async function wait(page: Page, holder: string): Promise<void> {
  await textOf(page).click()
  await expect(statusOf(page)).toHaveText(`${holder} is editing. You are waiting`)
}

/**
 * Uses a command, not a key. ProseMirror hears of a key's move only at `selectionchange`, and undoes
 * the move if it draws the caret of another page before that.
 */
function moveCaret(page: Page, to: 'start' | 'end'): Promise<void> {
  return textOf(page).evaluate((dom, to) => {
    const { editor } = dom as unknown as { editor: Editor }
    editor.commands.setTextSelection(to === 'start' ? 0 : editor.state.doc.content.size)
  }, to)
}

/** Notes what the section has at the moment when it becomes editable. */
function textAtGrant(page: Page): Promise<JSHandle<{ text: Promise<string> }>> {
  return textOf(page).evaluateHandle((dom) => {
    const { editor } = dom as unknown as { editor: Editor }
    return {
      text: new Promise<string>((resolve) => {
        editor.on('update', () => editor.isEditable && resolve(editor.state.doc.textContent))
      }),
    }
  })
}

test('the next holder has all text of the last one at the moment of the grant', onlyInAll, async ({ open }) => {
  let [holder, next] = [await open(), await open()]
  let all = ''
  await edit(holder)
  for (let turn = 0; turn < 4; turn++) {
    await wait(next, `Guest ${1 + (turn % 2)}`)
    await expect(statusOf(holder)).toHaveText('You are editing. 1 waiting')
    const granted = await textAtGrant(next)
    const typed = `Turn ${turn} is typed without a pause.`
    await moveCaret(holder, 'end')
    await holder.keyboard.type(typed)
    // The last edit is long and the focus leaves in the same task, so a release without a flush overtakes it.
    const pasted = 'word '.repeat(20_000)
    await textOf(holder).evaluate((dom, text) => {
      const { editor } = dom as unknown as { editor: Editor }
      editor.view.pasteText(text)
      dom.blur()
    }, pasted)
    all += typed + pasted
    const text = await granted.evaluate(({ text }) => text)
    expect(text.length).toBe(all.length)
    expect(text === all).toBe(true)
    await expect(textOf(holder)).toHaveAttribute('contenteditable', 'false')
    ;[holder, next] = [next, holder]
  }
})

test(
  'two sections are edited at once, and each page sees formats, ids and the caret of the other',
  onlyInAll,
  async ({ open }) => {
    const [a, b] = [await open(), await open()]
    await Promise.all([edit(a), edit(b, 'Decisions')])
    await expect(statusOf(b)).toHaveText('Guest 1 is editing. Click to wait')
    await expect(statusOf(a, 'Decisions')).toHaveText('Guest 2 is editing. Click to wait')
    await Promise.all([press(a, 'Heading'), press(b, 'Bullets')])
    await Promise.all([a.keyboard.type('Budget\nIt is '), b.keyboard.type('Hire\nMove')])
    await press(a, 'Bold')
    await a.keyboard.type('tight')

    await expect(textOf(b).locator('h3')).toHaveText('Budget')
    await expect(textOf(b).locator('strong')).toContainText('tight')
    await expect(textOf(a, 'Decisions').locator('ul li')).toContainText(['Hire', 'Move'])
    await expect(textOf(b).locator('.collaboration-carets__label')).toHaveText('Guest 1')
    await expect(textOf(a, 'Decisions').locator('.collaboration-carets__label')).toHaveText('Guest 2')

    const idsOf = (page: Page) =>
      page.locator('.tiptap :is(h3, p)').evaluateAll((blocks) => blocks.map((block) => block.getAttribute('data-id')))
    const ids = await idsOf(a)
    // Two blocks in each edited section. The empty one of the third has its id from the event `synced`.
    expect(ids).toEqual(Array(5).fill(expect.stringMatching(/^[\da-f-]{36}$/)))
    expect(new Set(ids).size).toBe(5)
    expect(await idsOf(b)).toEqual(ids)

    await press(a, 'Done')
    await expect(textOf(b).locator('.collaboration-carets__label')).toHaveCount(0)
  },
)

test('a waiting page cannot type, and can stop waiting', onlyInAll, async ({ open }) => {
  const [a, b] = [await open(), await open()]
  await edit(a)
  await a.keyboard.type('Mine')
  await wait(b, 'Guest 1')
  await b.keyboard.type('Not yet')
  await expect(sectionOf(b).getByRole('button')).toHaveText(['Stop waiting'])
  await press(b, 'Stop waiting')
  await expect(statusOf(a)).toHaveText('You are editing')
  // The toolbar belongs to the section.
  await a.keyboard.press('Tab')
  await a.keyboard.press('Enter')
  await expect(textOf(b).locator('h3')).toContainText('Mine')
  await expect(a.locator('#log li')).toHaveText(['Guest 1 edits Agenda'])
  await a.keyboard.press('Escape')
  for (const page of [a, b]) {
    await expect(statusOf(page)).toHaveText('Free: click to edit')
    await expect(sectionOf(page).getByRole('alert')).toBeHidden()
    expect(await textOf(page).evaluate(written)).toBe('Mine')
  }
})

test('the caret begins where the person has clicked', onlyInAll, async ({ open }) => {
  const [a, b] = [await open(), await open()]
  await edit(a)
  await a.keyboard.type('One\nTwo\nThree')
  await textOf(b).getByText('Two').click()
  await expect(statusOf(a)).toHaveText('You are editing. 1 waiting')
  await moveCaret(a, 'start')
  await a.keyboard.type('Zero\n')
  await press(a, 'Done')
  await expect(textOf(b)).toHaveAttribute('contenteditable', 'true')
  await b.keyboard.type('!')
  await expect(textOf(b).locator('p')).toHaveText(['Zero', 'One', 'Two!', 'Three'])
})

test('a holder that the last flush has missed is read-only until it has the text', async ({ open }) => {
  const [a, b] = [await open(), await open()]
  const provider = await textOf(b).evaluateHandle((dom): ComityProvider => {
    const { extensions } = (dom as unknown as { editor: Editor }).editor.options
    return extensions.find(({ name }) => name === 'collaborationCaret')?.options.provider
  })
  await provider.evaluate((provider) => provider.disconnect())
  await edit(a)
  await a.keyboard.type('Missed')
  await wait(b, 'Guest 1')
  const granted = await textAtGrant(b)
  await press(a, 'Done')
  await expect(statusOf(b)).toHaveText('Exchanging edits with the others…')
  await provider.evaluate((provider) => provider.connect())
  expect(await granted.evaluate(({ text }) => text)).toBe('Missed')
})

test('a destroyed editor hands its section over', onlyInAll, async ({ open }) => {
  const [a, b] = [await open(), await open()]
  await edit(a)
  await wait(b, 'Guest 1')
  const granted = await textAtGrant(b)
  await a.keyboard.type('Last words')
  await textOf(a).evaluate((dom) => (dom as unknown as { editor: Editor }).editor.destroy())
  expect(await granted.evaluate(({ text }) => text)).toBe('Last words')
  await expect(sectionOf(a).getByRole('alert')).toBeHidden()
})

test('a lost lock makes the section read-only, and a click asks again', onlyInAll, async ({ open }) => {
  const [a, b] = [await open(), await open()]
  await edit(a)
  await a.keyboard.type('Kept')
  const stolen = await b.evaluateHandle(async (library) => {
    const { join } = (await import(library)) as typeof import('../../src/index.js')
    const room = await join(location.pathname + location.search)
    return room.locks.acquire('Agenda', { steal: true, attributes: 'The chair' })
  }, '/comity/index.js')
  await expect(statusOf(a)).toHaveText('The chair is editing. Click to wait')
  expect(await textOf(a).getAttribute('contenteditable')).toBe('false')
  await expect(sectionOf(a).getByRole('alert')).toContainText('The lock was lost (stolen)')
  await a.keyboard.type(' and late')
  await wait(a, 'The chair')
  await stolen.evaluate((lock) => lock.release())
  await expect(textOf(a)).toHaveAttribute('contenteditable', 'true')
  await expect(sectionOf(a).getByRole('alert')).toBeHidden()
  expect(await textOf(a).evaluate(written)).toBe('Kept')
})
