/** `node --import ./scripts/resolve.ts scripts/readme-picture.ts` runs README's first sample in two browsers, and writes `docs/form.png`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium, type Page } from '@playwright/test'
import { createSignalingServer } from '../src/signaling/index.js'
import { blockOf } from '../test/recipes/blocks.js'
import { chromiumArgs, ensureChromium } from './chromium.js'
import { buildSite, serveSite } from './site.js'
import { root } from './tree.js'

/** The sample has no style of its own. */
const formStyle = `
  body { margin: 0; font: 15px system-ui, sans-serif }
  form, label { display: grid; gap: 4px }
  form { gap: 14px; padding: 16px 20px }
  input, textarea { font: inherit; padding: 8px; border: 1px solid #aab; border-radius: 6px; resize: none }`
const sheetStyle = `
  body { display: inline-flex; gap: 20px; margin: 0; padding: 4px; font: 600 14px system-ui, sans-serif }
  figure { margin: 0; border: 1px solid #aab; border-radius: 8px; overflow: hidden }
  figcaption { padding: 6px 12px; background: #e8eaef }
  img { display: block; width: 400px }`

const folder = mkdtempSync(join(tmpdir(), 'comity-picture-'))
const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  mailbox: { directory: join(folder, 'boxes') },
})
const sample = blockOf('README.md', 'comity/forms')
  .text.replace(/'comity\/(\w+)'/g, (_, entry) => JSON.stringify(join(root, 'src', entry, 'index.ts')))
  .replace('askName: true', `$&, server: '${server.url}'`)
writeFileSync(join(folder, 'sample.ts'), sample)
await buildSite(folder, [join(folder, 'sample.ts')])
const site = await serveSite(folder, { title: 'Report', script: 'sample.js' })
const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })

async function enter(name: string, url: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 400, height: 310 }, deviceScaleFactor: 2 })
  await page.goto(url)
  await page.addStyleTag({ content: formStyle })
  await page.getByLabel('Your name').fill(name)
  await page.getByRole('button', { name: 'Join', exact: true }).click()
  await page.locator('[name=site]:not([readonly])').waitFor()
  return page
}

try {
  const ann = await enter('Ann', site.url)
  const ben = await enter('Ben', ann.url())
  const pages = Object.entries({ Ann: ann, Ben: ben })
  await ann.getByLabel('Day').fill('2027-03-04')
  await Promise.all([
    ann.getByLabel('Site').fill('Mill Road 12'),
    ben.getByLabel('Findings').fill('Damp in the north wall'),
  ])
  for (const [, page] of pages) await page.getByText('Saved', { exact: true }).first().waitFor()
  const sheet = await browser.newPage({ deviceScaleFactor: 2 })
  const figures = await Promise.all(
    pages.map(async ([name, page]) => {
      await page.locator('[name=site][data-editor], [name=findings][data-editor]').waitFor()
      const picture = (await page.screenshot({ caret: 'initial' })).toString('base64')
      return `<figure><figcaption>${name}'s browser</figcaption><img src="data:image/png;base64,${picture}"></figure>`
    }),
  )
  await sheet.setContent(`<!doctype html><style>${sheetStyle}</style>${figures.join('')}`)
  await sheet.locator('body').screenshot({ path: join(root, 'docs/form.png') })
} finally {
  await browser.close()
  await Promise.all([site.close(), server.close()])
  rmSync(folder, { recursive: true, force: true })
}
