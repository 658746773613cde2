import { join } from 'node:path'
import type { BrowserContext, Locator, Page } from '@playwright/test'
import { build } from 'esbuild'
import { builtLibrary } from '../../scripts/built-library.js'
import { root } from '../../scripts/tree.js'
import { blockOf } from '../recipes/blocks.js'
import { expect, test, unless } from './kit.js'
import type { First } from './pages/lexical.js'

const recipe = blockOf('docs/reference/yjs.md', 'CollaborationPlugin').text

/** The recipe with React's development build, in which StrictMode runs each effect twice. */
async function bundle(text: string): Promise<string> {
  const contents = `${text.replace('@lexical/react/LexicalCollaborationPlugin', './lexical.js')}
    import { start } from './lexical.js'
    start(Editor, 'lexical', location.hash.slice(1))`
  const { outputFiles } = await build({
    stdin: { contents, loader: 'tsx', resolveDir: join(root, 'test/browser/pages') },
    tsconfig: join(root, 'tsconfig.json'),
    jsx: 'automatic',
    format: 'esm',
    conditions: ['development'],
    bundle: true,
    write: false,
    plugins: [await builtLibrary()],
  })
  return outputFiles[0]?.text ?? ''
}

/** Returns a function that opens a tab with that script, and the errors of all such tabs. */
async function serve(context: BrowserContext, script: string) {
  const errors: string[] = []
  const body = '<!doctype html><link rel="icon" href="data:,"><script type="module" src="/lexical.js"></script>'
  await context.route('**/lexical.html', (route) => route.fulfill({ contentType: 'text/html', body }))
  await context.route('**/lexical.js', (route) => route.fulfill({ contentType: 'text/javascript', body: script }))
  const open = async (user: string, first: First): Promise<Page> => {
    const page = await context.newPage()
    page.on('pageerror', ({ message }) => errors.push(message))
    page.on('console', (message) => message.type() === 'error' && errors.push(message.text()))
    await page.goto(`/lexical.html#${user}`)
    await show(page, 'minutes', first)
    return page
  }
  return { open, errors }
}

const editorOf = (page: Page): Locator => page.getByRole('textbox')
const linesOf = (page: Page): Locator => editorOf(page).locator('p')
const hadContent = (page: Page) => page.evaluate(() => window.lexical.hadContent)
const show = (page: Page, name: string | null, first: First) =>
  page.evaluate(({ name, first }) => window.lexical.show(name, first), { name, first })
const synced = (page: Page) => page.waitForFunction(() => window.lexical.provider?.synced)

async function type(page: Page, ...keys: readonly string[]): Promise<void> {
  await editorOf(page).click()
  await page.keyboard.press('ControlOrMeta+End')
  for (const key of keys) await (/^[A-Z]\w{4,}(\+.)?$/.test(key) ? page.keyboard.press(key) : page.keyboard.type(key))
}

/** Two paragraphs, with bold and deleted text. */
async function write(page: Page): Promise<void> {
  await synced(page)
  await type(page, 'we met!', 'Backspace', 'Enter', 'ControlOrMeta+b', 'and agreed')
  await expect(linesOf(page)).toHaveText(['we met', 'and agreed'])
}

for (const first of ['the copy', 'the editor'] as const) {
  test(
    `Lexical shows the stored text in a second tab if ${first} is first`,
    unless(first === 'the editor'),
    async ({ context }) => {
      const { open, errors } = await serve(context, await bundle(recipe))
      const ann = await open('Ann', first)
      await write(ann)
      const ben = await open('Ben', first)
      await synced(ben)
      expect(await hadContent(ben)).toEqual([first === 'the copy'])
      await expect(linesOf(ben)).toHaveText(['we met', 'and agreed'])
      await expect(editorOf(ben).locator('strong')).toHaveText('and agreed')

      await type(ben, ' on all')
      for (const page of [ann, ben]) await expect(linesOf(page)).toHaveText(['we met', 'and agreed on all'])
      await type(ann, '.')
      for (const page of [ann, ben]) await expect(linesOf(page)).toHaveText(['we met', 'and agreed on all.'])

      // With no other tab, only the disk has the text.
      await ann.close()
      await show(ben, 'another', first)
      await expect.poll(() => hadContent(ben)).toHaveLength(2)
      await expect(editorOf(ben)).toHaveText('')
      await show(ben, 'minutes', first)
      await expect(linesOf(ben)).toHaveText(['we met', 'and agreed on all.'])
      expect(await hadContent(ben)).toEqual([first === 'the copy', false, first === 'the copy'])
      expect(errors).toEqual([])
    },
  )
}

test('a Lexical editor that mounts again on the same Doc shows the text once', async ({ context }) => {
  const keeping = recipe
    .replace(/setProvider\((new ComityProvider.*\))\)/, 'setProvider((window.kept ??= $1))')
    .replace('return () => doc.destroy()', '')
  const { open, errors } = await serve(context, await bundle(keeping))
  const ann = await open('Ann', 'the copy')
  await write(ann)
  await show(ann, null, 'the copy')
  await expect(editorOf(ann)).toHaveCount(0)
  await show(ann, 'minutes', 'the copy')
  await expect(linesOf(ann)).toHaveText(['we met', 'and agreed'])
  await type(ann, '.')
  const ben = await open('Ben', 'the copy')
  for (const page of [ann, ben]) await expect(linesOf(page)).toHaveText(['we met', 'and agreed.'])
  expect([await hadContent(ann), errors]).toEqual([[false], []])
})
