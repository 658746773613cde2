/** A first visit in builds that the plugin does not split, and the pages that it has to build in another way. */
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { it } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { ours, type Project } from '../tools/project.js'
import { expect, holdBack, saved, visit, write } from './first-visit-app.js'
import { serveApp } from './served-app.js'

const sourceOf = (options = '{}'): string => `
import { openRoom } from 'comity/app'
const room = await openRoom('notes', ${options})
const line = document.body.appendChild(document.createElement('output'))
room.store.observe('note').subscribe((found) => { line.textContent = found?.value })
Object.assign(window, { room })
`
const pageOf = (script: string): string =>
  `<!doctype html><meta charset="utf-8"><script type="module" src="${script}"></script>`
const configOf = (output = '{}'): string => `import { comity } from 'comity/vite'
export default { plugins: [comity()], build: { rolldownOptions: { output: ${output} } } }`

let app: Project
const served = serveApp((project) => {
  app = project
  app.write('src/main.js', sourceOf())
  app.write('index.html', pageOf('/src/main.js'))
  app.write('vite.config.ts', configOf())
  app.write('public/esbuild.html', pageOf('/esbuild/main.js'))
  const [entryPoints, outdir] = [[join(app.folder, 'src/main.js')], join(app.folder, 'public/esbuild')]
  buildSync({ entryPoints, outdir, bundle: true, splitting: true, format: 'esm' })
})

async function expectTextWithoutWorker(url: string): Promise<void> {
  const ann = await visit(await served.newBrowser(), url)
  await ann.locator('output').waitFor({ state: 'attached' })
  await saved(ann)
  await Promise.all([ann.waitForResponse(/comity-mailbox/), write(ann, 'note', 'Plans')])
  await saved(ann)
  const context = await served.newBrowser()
  const release = await holdBack(context, /worker-source/)
  const bo = await visit(context, ann.url())
  await expect(bo.locator('output')).toHaveText('Plans')
  expect(await bo.evaluate('room.status')).toBe('joining')
  release()
  await saved(bo)
}

/** Resolves with the built page. */
async function buildWith(source: string, config: string): Promise<string> {
  app.write('other/src/main.js', source)
  app.write('other/index.html', pageOf('/src/main.js'))
  app.write('other/vite.config.ts', config)
  await app.run(ours('vite'), 'build', 'other')
  return app.read('other/dist/index.html')
}

it('[R4] a build of esbuild shows the copy without the worker', () =>
  expectTextWithoutWorker(`${served.url}esbuild.html`))

it('[R4] so does vite dev', async () => {
  const port = String(await freePort())
  const url = await app.start(ours('vite'), ['--host', '127.0.0.1', '--port', port], `http://127.0.0.1:${port}/`)
  await expectTextWithoutWorker(url)
})

it('[X16] a page with logins has no script, and loads the later part at once', async () => {
  const page = await buildWith(sourceOf('{ login: true }'), configOf())
  expect(page).not.toContain('comityAhead')
  expect(page).toMatch(/<link rel="modulepreload" crossorigin href="\/assets\/rest-/)
})

it('[R4] a build fails if its later part imports an entry that awaits its room', async () => {
  const merged = "{ codeSplitting: { groups: [{ name: 'index', test: () => true, tags: ['$initial'] }] } }"
  await expect(buildWith(sourceOf(), configOf(merged))).rejects.toThrow('may wait for it at its top level')
})
