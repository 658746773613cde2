/** The package as users get it: packed, installed, and bundled by tools that know nothing of it, in a real browser. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Browser, chromium } from '@playwright/test'
import { build } from 'esbuild'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { root } from '../../scripts/tree.js'
import { outliveOutage } from '../browser/outage.js'
import { testChromium } from '../chromium.js'
import { everyNth, isThorough } from '../thorough.js'
import { shareLock } from '../tools/main-job.js'
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'
import { tools } from '../tools/table.js'
import { compileDeclared, compileLibrary, compilePage, compileServer, resolutions } from '../tools/types.js'
import { createOffline } from './offline-starter.js'
import { developStarter, publishStarter } from './starter-app.js'
import { followTutorial } from './tutorial.js'

/** Bound for what takes some ten seconds on a quiet machine, ms. */
const busy = 300_000

const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
let tarball: string
let files: readonly string[] = []
let consumer: Project
let browser: Browser

beforeAll(async () => {
  const packed = await pack(folder)
  tarball = packed.tarball
  files = packed.files
  consumer = new Project()
  await consumer.install(tarball, ...tools.vite5.packages)
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
}, busy)

afterAll(async () => {
  await browser?.close()
  await consumer?.remove()
  rmSync(folder, { recursive: true, force: true })
})

describe('the tarball', () => {
  it('holds the build, the starter, the manual, the examples and the papers, nothing else', () => {
    const papers = [
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'SECURITY.md',
      'deploy/comity-app-backup',
      'deploy/comity-app-backup.service',
      'deploy/comity-app-backup.timer',
      'deploy/comity-app-prepare',
      'deploy/comity-app-restore',
      'deploy/comity-app.service',
      'deploy/comity-signal.service',
      'deploy/turnserver.conf',
      'package.json',
    ]
    expect(files.filter((file) => !/^(dist|docs|examples|starter)\//.test(file)).sort()).toEqual(papers)
    expect(files.filter((file) => /^(dist|starter)\/.*(\.test\.|(?<=\/)test-)/.test(file))).toEqual([
      'starter/common/src/room.test.ts',
    ])
  })

  it('has no complaint from publint', async () => {
    const { messages } = await publint({
      pkgDir: join(consumer.folder, 'node_modules/comity'),
      pack: false,
      strict: true,
    })
    const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Record<string, unknown>
    expect(messages.map((message) => formatMessage(message, manifest))).toEqual([])
  })

  it('tells resolvers that read no `exports` the same entries', () => {
    const { exports, main, types, typesVersions } = JSON.parse(consumer.read('node_modules/comity/package.json'))
    expect({ types, default: main }).toEqual(exports['.'])
    const entries = Object.entries<{ types: string }>(exports).filter(([path]) => !/^\.$|\.json$/.test(path))
    expect(typesVersions['*']).toEqual(Object.fromEntries(entries.map(([path, file]) => [path.slice(2), [file.types]])))
  })

  it('has the licence texts of the bundled packages', () => {
    const shipped = consumer.read('node_modules/comity/dist/THIRD-PARTY-LICENSES.txt')
    for (const file of [
      '@noble/ciphers/LICENSE',
      'comlink/LICENSE',
      'diff/LICENSE',
      'fflate/LICENSE',
      'idb/LICENSE',
      'valibot/LICENSE.md',
      'simple-peer/LICENSE',
    ])
      expect(shipped).toContain(readFileSync(join(root, 'node_modules', file), 'utf8').trim())
  })

  it('depends on exactly the packages that its entry points load, each by a range', async () => {
    const { exports, bin, dependencies, peerDependencies } = JSON.parse(
      consumer.read('node_modules/comity/package.json'),
    )
    const { metafile } = await build({
      absWorkingDir: join(consumer.folder, 'node_modules/comity'),
      entryPoints: [bin.comity, ...Object.values<{ default?: string }>(exports).flatMap((one) => one.default ?? [])],
      outdir: 'unused',
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      packages: 'external',
    })
    const imports = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path))
    const loaded = imports.filter((path) => !path.startsWith('node:')).map((path) => /^(@.+?\/)?[^/]+/.exec(path)?.[0])
    // Vite loads the plugin, which imports only its types.
    expect(new Set(Object.keys({ ...dependencies, ...peerDependencies }))).toEqual(new Set([...loaded, 'vite']))
    for (const range of Object.values(dependencies)) expect(range).toMatch(/^\^/)
  })

  it('installs no React, no package of Yjs and no native code', () => {
    for (const name of ['lmdb', 'node-datachannel', 'react', 'yjs', 'y-protocols', 'y-indexeddb'])
      expect(existsSync(join(consumer.folder, 'node_modules', name)), name).toBe(false)
  })

  it('has no file that no entry reaches', () => {
    const unreached = ['network/simple-peer-stand-ins.js', 'bridge/worker.d.ts']
    expect(unreached.filter((file) => !existsSync(join(root, 'src', file.replace(/\.(d\.ts|js)$/, '.ts'))))).toEqual([])
    expect(files.filter((file) => unreached.includes(file.slice('dist/'.length)))).toEqual([])
  })

  it('has modules whose characters have the lines and columns of the sources', () => {
    const bundled =
      /^dist\/(worker\.js$|browser\/)|worker-source\.js$|\/(simple-peer|sha256|fflate|diff|send|earlier-versions)\.js$/
    const moved = files.filter((file) => {
      if (!file.endsWith('.js') || bundled.test(file)) return false
      const source = readFileSync(
        join(root, file.replace(/^dist(.*?)(\.copy|\.mailbox|\.network|\.refill)?\.js$/, 'src$1.ts')),
        'utf8',
      )
      const built = consumer
        .read(`node_modules/comity/${file}`)
        .replaceAll(/\.(copy|mailbox|network|refill)\.js'/g, ".js'")
      const [builtLines, sourceLines] = [built.split('\n'), source.split('\n')]
      // Where a type was, a semicolon or a moved bracket may keep the statement's meaning.
      const isMoved = (line: string, i: number) =>
        line.split('').some((one, column) => one !== sourceLines[i]?.[column] && /[^\s;()]/.test(one))
      return builtLines.length !== sourceLines.length || builtLines.some(isMoved)
    })
    expect(moved).toEqual([])
  })

  it.each([
    [
      'a module',
      `const { join } = await import('comity/node'); await join('\\ud800')`,
      'client/options',
      'throw new TypeError',
    ],
    [
      'the worker',
      `globalThis.self = { addEventListener() { throw new Error('planted') } }; await import('comity/worker')`,
      'bridge/worker',
      "self.addEventListener('message'",
    ],
  ])('leads from a stack trace of %s to the line in the sources', async (_, program, name, code) => {
    const { stdout } = await consumer.node(
      `process.setSourceMapsEnabled(true); try { ${program} } catch (error) { console.log(error.stack) }`,
    )
    const [, file, line] = /comity\/dist\/([\w/-]+)\.js:(\d+):/.exec(stdout) ?? []
    expect(file, stdout).toBe(name)
    const lineOf = (text: string) => text.split('\n')[Number(line) - 1]
    expect(lineOf(readFileSync(join(root, `src/${name}.ts`), 'utf8'))).toContain(code)
    expect(lineOf(consumer.read(`node_modules/comity/dist/${name}.js`))).toContain(code)
  })

  it('has each module that the map of the worker names', () => {
    const { sources } = JSON.parse(consumer.read('node_modules/comity/dist/worker.js.map')) as { sources: string[] }
    expect(sources).toContain('raft/raft.js')
    expect(sources.filter((source) => !files.includes(`dist/${source}`))).toEqual([])
  })

  it.each([
    ['begin without a claim', 'tabs/tab-peer'],
    ['the export was altered', 'host/backup/format'],
  ])('maps the text "%s" of the worker to its line in the sources', (text, name) => {
    const lineOf = (lines: readonly string[]) => lines.findIndex((line) => line.includes(text))
    const built = consumer.read('node_modules/comity/dist/worker.js').split('\n')
    const map = new SourceMap(JSON.parse(consumer.read('node_modules/comity/dist/worker.js.map')))
    expect(map.findEntry(lineOf(built), built[lineOf(built)]?.indexOf(text) ?? 0)).toMatchObject({
      originalSource: `${name}.js`,
      originalLine: lineOf(readFileSync(join(root, `src/${name}.ts`), 'utf8').split('\n')),
    })
  })

  it('has the text of the worker at the places that its map knows', async () => {
    const { stdout } = await consumer.node(
      `import first from './node_modules/comity/dist/bridge/worker-source.js'
import late from './node_modules/comity/dist/bridge/late-worker-source.js'
process.stdout.write(first + late)`,
    )
    expect(stdout).not.toContain('sourceMappingURL')
    expect(stdout.length > 0 && consumer.read('node_modules/comity/dist/worker.js').startsWith(stdout)).toBe(true)
  })

  it('is made from a lock file that names no registry', () => {
    expect(readFileSync(join(root, 'package-lock.json'), 'utf8')).not.toMatch(/"resolved": "http/)
  })
})

describe('in a browser, without any configuration', () => {
  it.runIf(isThorough)(
    'two browsers share a lock in Vite 5: development server and build',
    { timeout: busy },
    async () => {
      await shareLock(browser, await consumer.viteDev(consumer.own('vite')))
      await consumer.run(consumer.own('vite'), 'build')
      await shareLock(browser, await consumer.serve('dist'))
    },
  )

  it('takes a lock in an esbuild bundle with splitting', async () => {
    const options = ['--bundle', '--splitting', '--format=esm', '--minify', '--outdir=esbuild']
    await consumer.run(ours('esbuild'), 'main.js', ...options)
    consumer.write('esbuild/index.html', consumer.read('index.html'))
    await takesLock(await consumer.serve('esbuild'))
  })

  it('takes a lock with a worker file of its own, under a policy that forbids Blob workers', async () => {
    consumer.write(
      'own-worker.js',
      `import { join } from 'comity'
const room = await join('t', { worker: () => new Worker('./worker.js') })
await room.locks.request('x', async (lock) => { document.title = 'token ' + lock.token })
`,
    )
    const options = ['--bundle', '--splitting', '--format=esm', '--outdir=strict', '--entry-names=main']
    await consumer.run(ours('esbuild'), 'own-worker.js', ...options)
    const page = consumer.read('index.html')
    const policy = `<meta http-equiv="content-security-policy" content="default-src 'self'" />`
    consumer.write('strict/index.html', page.replace('<head>', `<head>${policy}`))
    consumer.write('strict/worker.js', consumer.read('node_modules/comity/dist/worker.js'))
    await takesLock(await consumer.serve('strict'))
  })

  it('takes a lock with a worker entry of its own in a Vite build', async () => {
    consumer.write(
      'bundled/main.js',
      `import { join } from 'comity'

const worker = () => new Worker(new URL('./worker.js', import.meta.url), { type: 'module' })
const room = await join('t', { worker })
await room.locks.request('x', async (lock) => { document.title = 'token ' + lock.token })
`,
    )
    // Survives only if the package says that this file has side effects.
    consumer.write('bundled/worker.js', `import 'comity/worker'\n`)
    consumer.write('bundled/index.html', consumer.read('index.html'))
    await consumer.run(ours('vite'), 'build', 'bundled', '--outDir', '../bundled-out')
    await takesLock(await consumer.serve('bundled-out'))
  })

  const vites = [
    ['the newest Vite', () => ours('vite')],
    ['Vite 5', () => consumer.own('vite')],
  ] as const

  it.each(everyNth(vites, 2))(
    'loads each chunk that has failed once the server is back, in a build of %s',
    async (_, vite) => {
      consumer.write('outage/main.js', `import { join } from 'comity'\nwindow.kit = { comity: { join } }\n`)
      consumer.write('outage/index.html', consumer.read('index.html'))
      await consumer.run(vite(), 'build', 'outage')
      await outliveOutage(await consumer.serve('outage/dist'), async (url) => {
        const page = await browser.newPage()
        await page.goto(url)
        return page
      })
    },
    busy,
  )

  async function takesLock(url: string): Promise<void> {
    const context = await browser.newContext()
    const page = await context.newPage()
    const said: string[] = []
    page.on('console', (message) => said.push(`${message.type()}: ${message.text()}`))
    page.on('pageerror', (error) => said.push(`error: ${error.stack ?? error.message}`))
    page.on('requestfailed', (request) => said.push(`failed: ${request.url()}`))
    await page.goto(url)
    await page
      .waitForFunction(() => document.title.match(/^(token|tally|failed)/) !== null, null, { timeout: 30_000 })
      .catch(() => null)
    expect(await page.title(), said.join('\n')).toMatch(/^(token|tally) [1-9]\d*$/)
    await context.close()
  }
})

describe.runIf(isThorough)('the app that comity create keeps if npm fails', { timeout: 2 * busy }, () => {
  let app: Project
  beforeAll(async () => {
    app = new Project(folder)
    await createOffline(consumer, app)
  }, busy)
  afterAll(() => app?.remove())

  it('does what its README says', () => developStarter(app))

  it('meets through Nostr relays on a static host', () => publishStarter(app))

  it('leads through the tutorial', () => followTutorial(app))
})

describe('in Node', () => {
  it('has a Node peer that works without the optional packages, and names the one that it lacks', async () => {
    const { status, stdout, text } = await consumer.node(`
      const { join } = await import('comity/node')
      const room = await join('alone', { create: true })
      console.log(await room.locks.request('door', () => 'held'))
      await room.leave()
      await join('alone', { directory: 'rooms' }).catch((error) => console.log(error.message))`)
    expect(status, text).toBe(0)
    expect(stdout).toMatch(/^held\n.*npm install lmdb.*\n$/)
  })

  it('has the command of the signaling server', async () => {
    const { status, text } = await consumer.try('npm', 'exec', '--no', '--', 'comity', 'signal', '--help')
    expect(status, text).toBe(0)
    expect(text).toContain('--port')
  })

  it('bundles a signaling server without the packages of a keeper, and names them for one', async () => {
    const stdin = { contents: "export { createSignalingServer } from 'comity/signaling'", resolveDir: consumer.folder }
    await build({ stdin, bundle: true, platform: 'node', format: 'esm', write: false, logLevel: 'silent' })
    const args = ['signal', '--port', '0', '--public', '--keep', 'rooms']
    const { status, text } = await consumer.try('npm', 'exec', '--no', '--', 'comity', ...args)
    expect(status).toBe(1)
    expect(text).toContain('run `npm install lmdb node-datachannel yjs`\n')
  })

  it('installs no client of Redis, and names the command for it', async () => {
    const args = ['signal', '--port', '0', '--redis', 'redis://127.0.0.1:1']
    const { status, text } = await consumer.try('npm', 'exec', '--no', '--', 'comity', ...args)
    expect(status).toBe(1)
    expect(text).toContain('needs the package @redis/client: run npm install @redis/client\n')
  })

  it('runs the example of the core, which says what its last line says', async () => {
    const readme = readFileSync(join(root, 'src/raft/README.md'), 'utf8')
    const example = readme.split('```js\n')[1]?.split('```')[0] ?? ''
    const said = /\/\/ (.*)\n$/.exec(example)?.[1]
    expect(said).toContain('leader')
    const ran = await consumer.node(example)
    expect(ran.status, ran.text).toBe(0)
    expect(ran.stdout.trim()).toBe(said)
  })
})

describe('in TypeScript', () => {
  it.each(['nodenext', 'bundler'] as const)('compiles a page with resolution %s', async (name) => {
    await compilePage(consumer, ours('tsc'), resolutions[name])
  })

  it('checks the calls of an app that declares its types', () => compileDeclared(consumer, ours('tsc')))

  it('compiles a library that exports the entries and the hooks again', () => compileLibrary(consumer, ours('tsc')))

  it('compiles a signaling server', () => compileServer(consumer, ours('tsc')))
})
