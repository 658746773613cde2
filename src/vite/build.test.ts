import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { build, createLogger, type InlineConfig, mergeConfig, normalizePath, type Plugin, type Rolldown } from 'vite'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { newFolder } from '../signaling/mailbox/test-mailbox.js'
import { type ComityPluginOptions, comity } from './index.js'

const own = (file: string): string => normalizePath(fileURLToPath(new URL(`../${file}`, import.meta.url)))
const library = JSON.stringify(own('index.ts'))
const pageOf = (script: string): string => `<head></head><script type="module">${script}</script>`
const joining = pageOf(`import { join } from ${library}; join('room')`)

/** Stands in for the texts of the worker, which exist only in a build and take seconds to bundle. */
const emptyWorker: Plugin = {
  name: 'empty-worker',
  enforce: 'pre',
  resolveId: (id) => (id.endsWith('worker-source.js') ? own(`bridge/${id}`) : id.endsWith('/worker.js') ? id : null),
  load: (id) => (/worker(-source)?\.js$/.test(id) ? `export default ${JSON.stringify(id)}` : null),
}

/** Builds these files from their folder, as `npm run build` does. */
async function buildApp(files: Record<string, string>, more: InlineConfig = {}, options: ComityPluginOptions = {}) {
  const root = realpathSync.native(newFolder())
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), text)
  }
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(root)
  onTestFinished(() => cwd.mockRestore())
  const lines: string[] = []
  const print = (line: string): void => void lines.push(line)
  const customLogger = { ...createLogger('silent'), info: print, warn: print }
  const input = Object.keys(files).map((file) => join(root, file))
  const usual: InlineConfig = {
    ...{ root, configFile: false, logLevel: 'silent', customLogger, plugins: [emptyWorker, comity(options)] },
    worker: { plugins: () => [emptyWorker] },
    build: { minify: false, rolldownOptions: { input } },
  }
  const result = await build(mergeConfig(usual, more))
  const linksIn = (page: string) =>
    readFileSync(join(root, 'dist', page), 'utf8').match(/<link [^>]*data-comity.*>/g) ?? []
  return { root, result, linksIn, printed: () => lines.join('\n') }
}

const withoutHashes = (links: readonly string[]) => links.map((link) => /href="(.*?)-[\w-]{8}\.js"/.exec(link)?.[1])
const chunksAt = (folder: string) =>
  ['start', 'network', 'signal-seal', 'worker-source'].map((name) => `${folder}assets/${name}`)

describe('preloading', () => {
  it('is only for the pages that import Comity at their start, by their relative addresses', async () => {
    const pages = {
      'index.html': joining,
      'team/board/index.html': joining,
      'about.html': pageOf('console.log(1)'),
      'later.html': pageOf(`onclick = () => import(${library}).then(({ join }) => join('room'))`),
    }
    const { linksIn } = await buildApp(pages, { base: './' })
    const links = Object.keys(pages).map((page) => withoutHashes(linksIn(page)))
    expect(links).toEqual([chunksAt('./'), chunksAt('../../'), [], []])
  })

  it("asks for the page's own script first, also in a page without a head", async () => {
    const { root } = await buildApp({ 'index.html': joining.replace('<head></head>', '<!doctype html>') })
    const html = readFileSync(join(root, 'dist/index.html'), 'utf8')
    expect(html.match(/<script|data-comity/g)).toEqual(['<script', ...Array(4).fill('data-comity')])
  })

  it.each(['/app/', 'https://cdn.example.org/app/'])('follows the base %s, and has the nonce', async (base) => {
    const { linksIn } = await buildApp({ 'index.html': joining }, { base, html: { cspNonce: 'NONCE' } })
    expect(withoutHashes(linksIn('index.html'))).toEqual(chunksAt(base))
    for (const link of linksIn('index.html')) expect(link).toContain('nonce="NONCE"')
  })

  it.each<InlineConfig>([
    { build: { modulePreload: false } },
    { experimental: { renderBuiltUrl: (file) => `https://cdn.example.org/${file}` } },
  ])('is off with %j', async (more) => {
    expect((await buildApp({ 'index.html': joining }, more)).linksIn('index.html')).toEqual([])
  })

  it('leaves the code of a server as it is, and that build prints no command', async () => {
    const { result, printed } = await buildApp({ 'a.js': `export { join } from ${library}` }, { build: { ssr: true } })
    const codes = (result as Rolldown.RolldownOutput).output.map((file) => (file.type === 'chunk' ? file.code : ''))
    expect(codes.join()).toContain('the script that connects browsers')
    expect(codes.join()).not.toContain('data-comity')
    expect(printed()).not.toContain('npx')
  })
})

describe('the printed command', () => {
  const page = { 'index.html': pageOf('console.log(1)') }

  it("names the build's folder, and mailboxes that git ignores", async () => {
    const { root, printed } = await buildApp(page, { build: { outDir: 'my site' } })
    expect(printed()).toMatch(/\n {2}npx --no comity serve ['"]my site['"] --http --mailbox \.mailbox\/serve\n$/)
    expect(existsSync(join(root, '.mailbox/.gitignore'))).toBe(true)
  })

  it('is that of a signaling server for a base that comity serve does not have', async () => {
    const { printed } = await buildApp(page, { base: '/app/' })
    expect(printed()).toMatch(/Serve dist at \/app\/.*npx --no comity signal --mailbox \.mailbox\/serve\n$/s)
  })

  it('is that of a signaling server if a framework writes the pages, and a library has none', async () => {
    const script = { 'a.js': 'export default 1' }
    const { printed } = await buildApp(script)
    expect(printed()).toMatch(/npx --no comity signal .*--port 4444 .*server: 'ws:\/\/127.0.0.1:4444'/s)
    const library = await buildApp(script, { build: { lib: { entry: 'a.js', formats: ['es'] } } })
    expect(library.printed()).not.toContain('npx')
  })

  it('is left out with printCommand: false', async () => {
    const { root, printed } = await buildApp(page, {}, { printCommand: false })
    expect(printed()).not.toContain('npx')
    expect(existsSync(join(root, '.mailbox'))).toBe(false)
  })

  it('is left out by a build that watches', async () => {
    let onClose = (): void => {}
    const closed = new Promise<void>((resolve) => (onClose = resolve))
    const last: Plugin = { name: 'last', closeBundle: { order: 'post', sequential: true, handler: () => onClose() } }
    const { result, printed } = await buildApp(page, { plugins: [last], build: { watch: {} } })
    await closed
    await (result as Rolldown.RolldownWatcher).close()
    expect(printed()).not.toContain('npx')
  })
})
