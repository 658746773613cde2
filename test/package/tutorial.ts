/** Follows docs/guide/tutorial.md with its own files and commands. Servers listen on free ports of loopback, and Vite is this repository's. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { type Browser, type BrowserContext, expect as eager, type Page } from '@playwright/test'
import { onTestFinished } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { root } from '../../scripts/tree.js'
import { khatru, noteguard, proofOfWork, strfry } from '../../src/nostr/test-policies.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { ours, Project } from '../tools/project.js'

/** The time-out, ms, allows for Vite's first start on a busy machine. */
const expect = eager.configure({ timeout: 60_000 })
/** A server waits this long for the members of a listed room, ms: so long that such a wait fails the test. */
const roomIdleMs = 3_600_000

export async function followTutorial(tarball: string, browser: Browser): Promise<void> {
  const text = readFileSync(join(root, 'docs/guide/tutorial.md'), 'utf8').replaceAll('\r\n', '\n')
  const blocks = [...text.matchAll(/^```\w+\n(.*?)\n```/gms)].map(([, block]) => block ?? '')
  const [
    install,
    html = '',
    main = '',
    dev,
    signal = '',
    config = '',
    newJoin = '',
    build,
    serve = '',
    nostrJoin = '',
    ...more
  ] = blocks
  expect([install, dev, build, serve, more]).toEqual([
    'npm init -y\nnpm install ../comity/comity-*.tgz\nnpm install --save-dev vite',
    'npx vite',
    'npx vite build',
    'npm install --save-dev send selfsigned qr\nnpx --no comity serve dist',
    [],
  ])

  const project = new Project()
  const accepting = { ignoreHTTPSErrors: true }
  const [first, second] = [await browser.newContext(accepting), await browser.newContext(accepting)]
  onTestFinished(async () => {
    await Promise.all([first.close(), second.close()])
    await project.remove()
  })
  for (const file of readdirSync(project.folder)) rmSync(join(project.folder, file), { recursive: true })
  await project.run('npm', 'init', '-y')
  await project.install(tarball)
  project.write('index.html', html)
  project.write('main.js', main)
  await inTwoTabs(first, await project.viteDev(ours('vite')))

  const port = String(await freePort())
  const signaling = await startComity(project, signal.replace('4444', port), port)
  project.write('vite.config.mjs', config.replace('4444', port))
  project.write('main.js', main.replace(/^const room = .*$/m, newJoin))
  await inTwoBrowsers(first, second, await project.viteDev(ours('vite')))

  // The pages of step 4 stay open, so the server stops while it lists their room.
  await project.run(ours('vite'), 'build')
  await signaling.stop()
  const [packages = '', command = ''] = serve.split('\n')
  await project.install(...packages.split(' ').slice(2))
  await inTwoBrowsers(first, second, (await startComity(project, command, port)).url)
  await Promise.all([...first.pages(), ...second.pages()].map((page) => page.close()))

  const hostWith = async (relayUrl: string): Promise<string> => {
    const onLoopback = nostrJoin.replace('wss://relay.example.org', relayUrl).replace(/\[\{ urls.*\}\]/, '[]')
    expect(onLoopback).not.toContain('example.org')
    project.write(
      'main.js',
      main.replace(/^const room = .*$/m, () => onLoopback),
    )
    await project.run(ours('vite'), 'build')
    return project.serve('dist')
  }
  for (const policy of [noteguard(), khatru(), strfry()]) {
    const relay = await startRelay(policy)
    onTestFinished(relay.close)
    await inTwoBrowsers(first, second, await hostWith(relay.url))
    expect(relay.counts).toMatchObject({ refusals: 0, bans: 0, sockets: 2 })
    await Promise.all([...first.pages(), ...second.pages()].map((page) => page.close()))
  }

  const useless = await startRelay(proofOfWork)
  onTestFinished(useless.close)
  const [url, page] = [await hostWith(useless.url), await first.newPage()]
  const warned = page.waitForEvent('console', { predicate: (line) => line.text().includes('pow: 28'), timeout: 15_000 })
  await page.goto(url)
  expect((await warned).text()).toContain(useless.url)
  expect(useless.counts).toMatchObject({ events: 1, sockets: 1 })
}

/** Runs a line `npx --no comity …` until `stop` or the end of the test. All runs share their temporary folder, as on one machine. */
async function startComity(
  project: Project,
  line: string,
  port: string,
): Promise<{ url: string; stop(): Promise<void> }> {
  const state = join(project.folder, '.state')
  mkdirSync(state, { recursive: true })
  const env = { ...process.env, HOST: '127.0.0.1', PORT: port, TMPDIR: state, TEMP: state, XDG_STATE_HOME: state }
  const args = [project.own('comity'), ...line.split(' ').slice(3), '--limit', `roomIdleMs=${roomIdleMs}`]
  const child = spawn(process.execPath, args, { cwd: project.folder, env, stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  const stop = async (): Promise<void> => {
    child.kill('SIGINT')
    await exited
  }
  onTestFinished(stop)
  for await (const url of createInterface(child.stdout)) return { url, stop }
  throw new Error(`${line} has printed no address`)
}

async function inTwoTabs(context: BrowserContext, url: string): Promise<void> {
  const [a, b] = [await open(context, url), await open(context, url)]
  await a.getByLabel('Note').fill('Ship it')
  await expect(b.getByLabel('Note')).toHaveValue('Ship it')
  await b.reload()
  await expect(b.getByLabel('Note')).toHaveValue('Ship it')
  await queueUp(a, b)
  await expect(b.getByText('This page waits for the lock “microphone”')).toBeVisible()
  await a.close({ runBeforeUnload: true })
  await expect(b.locator('#microphone')).toHaveText('You speak, 0 waiting')
  await b.close()
}

async function inTwoBrowsers(first: BrowserContext, second: BrowserContext, url: string): Promise<void> {
  const a = await open(first, url)
  await a.getByLabel('Note').fill('From the first browser')
  const b = await open(second, a.url())
  await expect(b.getByLabel('Note')).toHaveValue('From the first browser')
  await queueUp(a, b)
  await expect(b.getByRole('table', { name: 'Members' })).toContainText('webrtc')
  await a.getByRole('button', { name: 'Done' }).click()
  await expect(b.locator('#microphone')).toHaveText('You speak, 0 waiting')
}

async function open(context: BrowserContext, url: string): Promise<Page> {
  const page = await context.newPage()
  await page.goto(url)
  await expect(page.locator('#microphone')).toHaveText('Free, 0 waiting')
  return page
}

/** The first page takes the microphone. The second one waits for it, and opens its inspector. */
async function queueUp(a: Page, b: Page): Promise<void> {
  await a.getByRole('button', { name: 'Speak' }).click()
  await expect(a.locator('#microphone')).toHaveText('You speak, 0 waiting')
  await b.getByRole('button', { name: 'Speak' }).click()
  await expect(b.locator('#microphone')).toHaveText('Another page speaks, 1 waiting')
  await b.getByRole('button', { name: /^Comity/ }).click()
}
