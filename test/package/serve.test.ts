/** A laptop as the server: `comity serve` of the installed package, and `npm run lan`, with Chromium over https. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { type Browser, chromium, expect as expectPage, type Page } from '@playwright/test'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { resolveFlag, root } from '../../scripts/tree.js'
import { testChromium } from '../chromium.js'
import { isThorough } from '../thorough.js'
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'

/** Bound for what takes some ten seconds on a quiet machine, ms. */
const busy = 300_000
const patience = { timeout: 60_000 }

const project = new Project()
let browser: Browser
beforeAll(async () => {
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
}, busy)
afterAll(async () => {
  await browser?.close()
  await project.remove()
})

/** Runs a script of Node on loopback until the test ends. Resolves with the address that it prints. */
async function start(cwd: string, ...args: readonly string[]): Promise<string> {
  const own = { HOST: '127.0.0.1', PORT: String(await freePort()), XDG_STATE_HOME: join(project.folder, 'state') }
  const env = { ...process.env, ...own }
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  onTestFinished(async () => {
    child.kill('SIGTERM')
    await exited
  })
  for await (const line of createInterface(child.stdout)) {
    const url = /https:\S+/.exec(line)?.[0]
    if (url) return url
  }
  throw new Error('the server has printed no address')
}

/** A browser of its own, whose user has accepted the certificate. */
async function open(url: string): Promise<Page> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true })
  onTestFinished(() => context.close())
  const page = await context.newPage()
  await page.goto(url)
  return page
}

it(
  'comity serve names the packages that it needs, and then two browsers share a lock',
  async () => {
    await project.install((await pack(project.folder)).tarball)
    await project.run(ours('vite'), 'build')
    const args = ['serve', 'dist', '--host', '127.0.0.1', '--state', '']
    const { status, text } = await project.try(project.own('comity'), ...args)
    expect(status).toBe(1)
    expect(text).toContain('run `npm install --save-dev selfsigned qr`\n')

    await project.install('--save-dev', 'selfsigned', 'qr')
    const url = `${await start(project.folder, project.own('comity'), ...args)}?pages=2&signaling=/signal`
    for (const page of [await open(url), await open(url)]) await expectPage(page).toHaveTitle('tally 10', patience)
  },
  busy,
)

/** Forwards another port of loopback to this one until the test ends, as Docker does. Resolves with that other port. */
async function mapPort(port: number): Promise<number> {
  const server = createServer((socket) => pipeline(socket, connect(port, '127.0.0.1'), socket, () => {}))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

it(
  'behind a mapped port, a browser opens a route with %2F and compiles the compressed files of Unity',
  async () => {
    const folder = join(project.folder, 'game')
    const emptyModule = Buffer.from('0061736d01000000', 'hex')
    mkdirSync(folder)
    writeFileSync(join(folder, 'index.html'), '<title>game</title>')
    writeFileSync(join(folder, 'game.wasm.br'), brotliCompressSync(emptyModule))
    writeFileSync(join(folder, 'game.wasm.gz'), gzipSync(emptyModule))
    const args = ['serve', folder, '--host', '127.0.0.1', '--state', '', '--no-mailbox']
    const served = new URL(await start(root, resolveFlag, 'src/command/bin.ts', ...args))
    const route = `127.0.0.1:${await mapPort(Number(served.port))}/rooms/a%2Fb`

    const page = await open(`http://${route}`)
    expect([page.url(), await page.title()]).toEqual([`https://${route}`, 'game'])
    for (const file of ['/game.wasm.br', '/game.wasm.gz']) {
      const compiled = await page.evaluate((file) => WebAssembly.compileStreaming(fetch(file)).then(String), file)
      expect(compiled).toBe('[object WebAssembly.Module]')
    }
  },
  busy,
)

it.runIf(isThorough)(
  'the demo with --lan takes two browsers into a room, and a page stops its signaling server',
  async () => {
    const first = await open(`${await start(root, resolveFlag, 'demo/server.ts', '--lan')}document`)
    await expectPage(first.getByTestId('status')).toHaveText('ready', patience)
    const second = await open(first.url())
    await expectPage(second.getByTestId('status')).toHaveText('ready', patience)
    await expectPage(second.getByTestId('member')).toHaveCount(2, patience)
    const stopped = await second.evaluate(async () => (await fetch('/signaling/stop', { method: 'POST' })).json())
    expect(stopped).toEqual({ running: false })
  },
  busy,
)
