/** Each import map of today's manual and of the latest release's, unchanged, with the installed package in Chromium. */
import { type Browser, chromium } from '@playwright/test'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { testChromium } from '../chromium.js'
import { isInHistory, previousRelease, type Release } from '../released/builds.js'
import { type Imports, importMapsOf } from '../released/import-maps.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'

/** For each map, the body of a page's async function. It has `signaling`, and returns `done` by way of its room. */
const programs: Readonly<Record<string, string>> = {
  comity: `
    const { join } = await import('comity')
    const room = await join('hall', { signaling })
    await join('annex', { signaling: { subscribe() {}, publish() {} } })
    await room.variable('word').set('done')
    return room.locks.request('doc', () => room.variable('word').current)`,
  '@noble/ciphers/': `
    const { createSecret, join } = await import('comity')
    const room = await join('hall', { signaling, secret: await createSecret('hall') })
    return room.locks.request('doc', () => 'done')`,
  'comity/reducer': `
    const { join } = await import('comity')
    const { replicate } = await import('comity/reducer')
    const reduce = (_, word, { random }) => (random() < 1 ? word : 'no die')
    const game = replicate(await join('hall', { signaling }), 'game', { initial: '', reduce, dice: 'secret' })
    await game.dispatch('done')
    return game.confirmed`,
  'comity/guests': `
    const { createSecret, join } = await import('comity')
    const { serveGuests, visit } = await import('comity/guests')
    const room = await join('hall', { signaling, secret: await createSecret('hall') })
    const guests = serveGuests(room)
    guests.share('word', room.variable('word', { initial: 'done' }))
    const word = (await visit(await guests.invite(), { signaling })).observe('word')
    await word.loaded
    return word.current`,
}

/** A manual with only one map has it for all programs. */
function mapsByProgram(release: Release | null): Map<string, Imports> {
  const given = importMapsOf(release)
  return given.size > 1 ? given : new Map(Object.keys(programs).map((name) => [name, given.get('comity') ?? {}]))
}

/** Manuals mostly agree, so each different map is tested once. */
const maps = new Map<string, { name: string; imports: Imports; manuals: string[] }>()
for (const release of [...[previousRelease].filter(isInHistory), null])
  for (const [name, imports] of mapsByProgram(release)) {
    const key = JSON.stringify([name, imports])
    maps.set(key, { name, imports, manuals: [...(maps.get(key)?.manuals ?? []), release ?? 'today'] })
  }

let project: Project
let browser: Browser
let url: string

beforeAll(async () => {
  project = new Project()
  await project.install((await pack(project.folder)).tarball)
  url = await project.serve('.')
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
})

afterAll(async () => {
  await browser?.close()
  await project?.remove()
})

it("each map of today's manual has a program here", () => {
  expect([...mapsByProgram(null).keys()].sort()).toEqual(Object.keys(programs).sort())
})

describe.each([...maps.values()])('the map with $name of $manuals', ({ name, imports }) => {
  it('runs a program', async () => {
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
    onTestFinished(() => server.close())
    const page = await browser.newPage()
    onTestFinished(() => page.close())
    project.write('main.js', `window.run = async (signaling) => {${programs[name]}}`)
    const map = `<script type="importmap">${JSON.stringify({ imports })}</script>`
    project.write('index.html', `<!doctype html>${map}<script type="module" src="./main.js"></script>`)
    await page.goto(url)
    expect(await page.evaluate(`run(${JSON.stringify(server.url)})`)).toBe('done')
  })

  it('has each package that a chunk may load later', async () => {
    const { metafile } = await build({
      absWorkingDir: project.folder,
      entryPoints: Object.values(imports).filter((address) => address.includes('/comity/')),
      outdir: 'unused',
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      packages: 'external',
    })
    const isMapped = (path: string): boolean =>
      Object.keys(imports).some((key) => (key.endsWith('/') ? path.startsWith(key) : path === key))
    const lacking = Object.entries(metafile.inputs)
      // Only a private room loads the seal, and the map with the cipher is for that room.
      .filter(([file]) => name === '@noble/ciphers/' || !file.endsWith('/signal-seal.js'))
      .flatMap(([, input]) => input.imports.filter(({ external }) => external).map(({ path }) => path))
      // The helpers of esbuild count as an import.
      .filter((path) => path !== '<runtime>' && !isMapped(path))
    expect(lacking).toEqual([])
  })
})
