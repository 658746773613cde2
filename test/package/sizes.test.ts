import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { buildSmallApp } from '../../bench/first-visit-apps.js'
import { root } from '../../scripts/tree.js'
import { builtModule, chunksOf, loaded, weigh } from './app-chunks.js'

/** Bytes after gzip. The budget guards against accidents, such as a second copy of the worker. */
const budget = 430_000
/** The same for the page and the scripts that it names. An import of the peer or the mailbox would pass it. */
const firstBudget = 115_000

/** An app downloads these only with a transport, `admission`, `ifSaved`, `versions`, Yjs documents, or in an old browser. */
const neverLoaded = [
  'client/page/network/meeting.js',
  'client/page/network/server-admission.js',
  'client/page/unsent-work.js',
  'shared/join-updates.js',
  'shared/yjs-refill.js',
  'mailbox/copies/fflate.js',
  'app/versions/earlier-versions.js',
]

it('a whole app on `openRoom` with `bind` is within its budget', async () => {
  const chunks = await chunksOf(`
import { openRoom } from ${builtModule('app/index.js')}
import { bind } from ${builtModule('forms/index.js')}
bind(document.body, await openRoom('room', { askName: true }), 'form/')
`)
  const bytes = weigh(loaded(chunks, neverLoaded))
  console.log(`an app on openRoom with bind: ${bytes} of ${budget} bytes gzipped`)
  expect(bytes).toBeLessThan(budget)
})

it('`comity/records` adds under 34 KiB until a merge, and an app without records gets none of it', async () => {
  const opening = `import { openRoom } from ${builtModule('app/index.js')}
const room = openRoom('crm', { login: true })`
  const plain = await chunksOf(opening)
  const chunks = await chunksOf(`${opening}
import { recordsOf, showBanner } from ${builtModule('records/index.js')}
const customers = recordsOf(room, 'customer', { load: fetch, save: fetch })
showBanner(document.body, customers.open(1, document.forms[0]))
`)
  const modulesOf = (all: typeof chunks) => all.flatMap(({ moduleIds }) => moduleIds)
  expect(modulesOf(plain).filter((id) => id.includes('/dist/records/'))).toEqual([])
  expect(modulesOf(chunks).filter((id) => /\/dist\/(records\/)?react\//.test(id))).toEqual([])
  const added = (skipped: readonly string[]) => weigh(loaded(chunks, skipped)) - weigh(loaded(plain, skipped))
  const bytes = added([
    ...neverLoaded,
    ...['merge', 'questions', 'typing'].map((name) => `records/${name}.js`),
    'shared/three-way.js',
  ])
  console.log(`comity/records adds ${bytes} bytes gzipped, and ${added(neverLoaded)} with its late chunks`)
  expect(bytes).toBeLessThan(34 * 1_024)
})

it('the chunks of an app on `join` share only their loader, as scripts/copies.ts provides', async () => {
  const chunks = await chunksOf(`
import { join } from ${builtModule('index.js')}
const room = await join('room', { signaling: location.hash.slice(1) || [] })
await room.locks.request('lock', () => console.log('held'))
`)
  const imported = chunks.flatMap(({ imports }) => imports)
  const shared = chunks.filter(({ fileName }) => imported.includes(fileName)).flatMap(({ moduleIds }) => moduleIds)
  // Vite's own helper comes with the loader.
  expect(shared.filter((id) => !/\/dist\/bridge\/chunk\.js$|^\0/.test(id))).toEqual([])
})

it("the README's sample, built with the plugin, is within its budget until the first text", async () => {
  const cache = join(root, 'node_modules/.cache/comity')
  mkdirSync(cache, { recursive: true })
  const project = mkdtempSync(join(cache, 'sizes-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  const dist = await buildSmallApp(project, 'first-sample', undefined, ['first-room'])
  const page = readFileSync(join(dist, 'index.html'), 'utf8')
  const scripts = [...page.matchAll(/(?:src|href)="\/(assets\/[^"]*)"/g)].map(([, file = '']) =>
    readFileSync(join(dist, file)),
  )
  const bytes = [page, ...scripts].reduce((sum, file) => sum + gzipSync(file, { level: 9 }).length, 0)
  console.log(`until the first text: ${bytes} of ${firstBudget} bytes gzipped`)
  expect(page).toContain('comityAhead')
  expect(scripts.join()).toContain('I am ')
  expect(bytes).toBeLessThan(firstBudget)
})
