import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { build, createLogger, type InlineConfig, mergeConfig, type Plugin, type Rolldown } from 'vite'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { newFolder } from '../signaling/mailbox/test-mailbox.js'
import { type ComityPluginOptions, comity } from './index.js'

const pageOf = (script: string): string => `<head></head><script type="module">${script}</script>`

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
    ...{ root, configFile: false, logLevel: 'silent', customLogger, plugins: [comity(options)] },
    build: { minify: false, rolldownOptions: { input } },
  }
  const result = await build(mergeConfig(usual, more))
  return { root, result, printed: () => lines.join('\n') }
}

describe('the printed command', () => {
  const page = { 'index.html': pageOf('console.log(1)') }

  it("names the build's folder", async () => {
    const { printed } = await buildApp(page, { build: { outDir: 'my site' } })
    expect(printed()).toMatch(/\n {2}npx --no comity serve ['"]my site['"] --http\n$/)
  })

  it('is that of a signaling server for a base that comity serve does not have', async () => {
    const { printed } = await buildApp(page, { base: '/app/' })
    expect(printed()).toMatch(/Serve dist at \/app\/.*npx --no comity signal\n$/s)
  })

  it('is that of a signaling server if a framework writes the pages, and a library has none', async () => {
    const script = { 'a.js': 'export default 1' }
    const { printed } = await buildApp(script)
    expect(printed()).toMatch(/npx --no comity signal .*--port 4444\b.*server: 'ws:\/\/127.0.0.1:4444'/s)
    const library = await buildApp(script, { build: { lib: { entry: 'a.js', formats: ['es'] } } })
    expect(library.printed()).not.toContain('npx')
  })

  it.each<[string, Record<string, string>, InlineConfig]>([
    ['serve', page, {}],
    ['signal', page, { base: '/app/' }],
    ['signal', { 'a.js': 'export default 1' }, {}],
  ])('of %s ends with --no-revocable if the plugin has revocable: false', async (command, files, more) => {
    const { printed } = await buildApp(files, more, { revocable: false })
    expect(printed()).toMatch(new RegExp(` comity ${command} .*--no-revocable\n`))
  })

  it('is left out with printCommand: false', async () => {
    const { printed } = await buildApp(page, {}, { printCommand: false })
    expect(printed()).not.toContain('npx')
  })

  it("is left out by a server's build", async () => {
    expect((await buildApp({ 'a.js': 'export default 1' }, { build: { ssr: true } })).printed()).not.toContain('npx')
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
