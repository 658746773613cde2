/** The tarball's files for a page without a bundler, in Chromium: from Comity's server, and from a static host. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type Browser, type BrowserContext, chromium, type Page } from '@playwright/test'
import express from 'express'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { root } from '../../scripts/tree.js'
import * as app from '../../src/app/index.js'
import * as forms from '../../src/forms/index.js'
import * as core from '../../src/index.js'
import * as records from '../../src/records/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { testChromium } from '../chromium.js'
import { blockOf } from '../recipes/blocks.js'
import { Project } from '../tools/project.js'
import { statusOf } from './bar.js'
import { expect, holdBack, visit } from './first-visit-app.js'
import { enterAs, unpackInto } from './plain-app.js'

const readme = readFileSync(join(root, 'README.md'), 'utf8')
const folder = 'node_modules/comity/dist/browser'

/** README's first sample, with one import in place of its two. */
const sampleFrom = (address: string): string =>
  `import { bind, openRoom } from '${address}'\n${blockOf('README.md', 'askName').text.replace(/^import .*\n/gm, '')}`

let project: Project
let browser: Browser
/** The address of `comity serve`. */
let served: string

beforeAll(async () => {
  project = new Project()
  await unpackInto(project)
  project.write('site/index.html', /```html\n(.*?)```/s.exec(readme)?.[1] ?? '')
  project.write('site/sample.html', `<!doctype html><script type="module">${sampleFrom('/signal/comity.js')}</script>`)
  project.write('site/blank.html', '<!doctype html>')
  const port = String(await freePort())
  const args = [...(/`npx --no comity (serve .*?)`/.exec(readme)?.[1]?.split(' ') ?? []), '--host', '127.0.0.1']
  const program = join(project.folder, 'node_modules/comity/dist/command/bin.js')
  served = await project.start(program, [...args, '--port', port], `http://127.0.0.1:${port}/`)
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
})

afterAll(async () => {
  await browser?.close()
  await project?.remove()
})

/** A browser with a storage of its own. Its pages may have no uncaught error. */
async function newBrowser(): Promise<BrowserContext> {
  const context = await browser.newContext()
  const errors: string[] = []
  context.setDefaultTimeout(60_000)
  context.on('weberror', (error) => errors.push(String(error.error())))
  onTestFinished(async () => {
    await context.close()
    expect(errors).toEqual([])
  })
  return context
}

/** Ann opens the page and types. Resolves once the server has her text. */
async function annTypes(url: string): Promise<Page> {
  const ann = await visit(await newBrowser(), url)
  await enterAs(ann, 'Ann')
  await expect(statusOf(ann)).toHaveText('Saved')
  const site = ann.getByLabel('Site')
  await Promise.all([ann.waitForResponse(/comity-mailbox/), site.fill('Harbour').then(() => site.blur())])
  await expect(statusOf(ann)).toHaveText('Saved')
  return ann
}

/** Ann invites Bo, and each sees the other's text. */
async function share(url: string): Promise<Page[]> {
  const ann = await annTypes(url)
  const bo = await visit(await newBrowser(), ann.url())
  await enterAs(bo, 'Bo')
  await expect(bo.getByLabel('Site')).toHaveValue('Harbour')
  await bo.getByLabel('Site').fill('Harbour, east')
  await expect(ann.getByLabel('Site')).toHaveValue('Harbour, east')
  await expect(ann.getByLabel('Site')).not.toBeEditable()
  return [ann, bo]
}

/**
 * A static host with README's sample and a copy of the folder in `/shop/`, and a signaling server at `/signal`. Each
 * answer has that policy. `reports` gets its violations, also those of workers.
 */
async function staticHost(policy: string, library: string): Promise<{ url: string; reports: string[] }> {
  const reports: string[] = []
  const host = express()
    .use((_, response, next) => {
      response.setHeader('content-security-policy', `${policy}; report-uri /report`)
      next()
    })
    .post('/report', express.text({ type: '*/*' }), ({ body }, response) => {
      reports.push(body)
      response.end()
    })
    .get('/shop/', (_, response) => response.send('<!doctype html><script type="module" src="main.js"></script>'))
    .get('/shop/main.js', (_, response) => response.type('js').send(sampleFrom(library)))
    .use('/shop/lib', express.static(join(project.folder, folder)))
  const server = createServer(host)
  const signaling = await createSignalingServer({ server, settleMs: 0, mailbox: { directory: boxes() } })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(async () => {
    await signaling.close()
    server.close().closeAllConnections()
  })
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/shop/`, reports }
}

const boxes = (): string => join(project.folder, `boxes-${crypto.randomUUID()}`)

it("two people share README's HTML file after README's command", async () => {
  await share(served)
})

it("[R4] README's sample shows an invited person the text before the later chunk and the worker", async () => {
  const ann = await annTypes(`${served}sample.html`)
  const context = await newBrowser()
  const release = await holdBack(context, /comity-(rest|worker)-/)
  const bo = await visit(context, ann.url())
  await enterAs(bo, 'Bo')
  await expect(bo.getByLabel('Site')).toHaveValue('Harbour')
  await bo.getByLabel('Findings').fill('Rust')
  release()
  await expect(ann.getByLabel('Findings')).toHaveValue('Rust')
})

it('comity serve names the first chunk with the page, and a second visit downloads no script again', async () => {
  const links = async (page: string) => (await fetch(served + page)).headers.get('link')
  expect(await links('')).toMatch(/^<\/signal\/comity-first-[\w-]+\.js>; rel=modulepreload$/)
  expect(await links('blank.html')).toBeNull()
  // An import of its own would cost a further round trip.
  const first = /comity-first-[^>]+/.exec((await links('')) ?? '')?.[0]
  expect(project.read(`${folder}/${first}`).match(/(from|import)"\.\/[^"]*/g)).toBeNull()

  const ann = await annTypes(served)
  const scripts = () =>
    ann.evaluate(() =>
      (performance.getEntriesByType('resource') as PerformanceResourceTiming[])
        .filter(({ name }) => name.endsWith('.js'))
        .map(({ name, transferSize, decodedBodySize }) => ({ name, transferSize, decodedBodySize })),
    )
  const firsts = (await scripts()).filter(({ name }) => name.includes('comity-first-'))
  expect(firsts.map((one) => one.transferSize > 0 && one.transferSize < one.decodedBodySize / 2)).toEqual([true])
  await ann.reload()
  await expect(statusOf(ann)).toHaveText('Saved')
  const asked = (await scripts()).filter(({ transferSize }) => transferSize > 0)
  // The size of an answer without a body, by the standard.
  expect(asked).toMatchObject([{ name: `${served}signal/comity.js`, transferSize: 300 }])
})

it('a copy of the folder works in a subfolder under a strict policy, without a violation', async () => {
  const { url, reports } = await staticHost("default-src 'self'; script-src 'self'", './lib/comity.js')
  for (const page of await share(url))
    expect(page.workers().map((worker) => worker.url())).toEqual([expect.stringContaining(`${url}lib/comity-worker-`)])
  expect(reports).toEqual([])
})

it('a page loads the files from another origin, also with Trusted Types, if its policy allows a worker from a Blob', async () => {
  const types = "require-trusted-types-for 'script'; trusted-types comity"
  const { url, reports } = await staticHost(
    `default-src 'self'; script-src 'self' ${served}; worker-src blob:; ${types}`,
    `${served}signal/comity.js`,
  )
  const page = await (await newBrowser()).newPage()
  // The sample sets `innerHTML`, which that policy forbids.
  await page.route('**/main.js', (route) => route.fulfill({ contentType: 'text/javascript', body: '' }))
  await page.goto(url)
  const held = `import('${served}signal/comity.js').then(async ({ openRoom }) =>
    (await openRoom('hall')).locks.request('door', () => 'held'))`
  expect(await page.evaluate(held)).toBe('held')
  expect(reports).toEqual([])
})

it('the worker starts under a policy that allows it only from a Blob', async () => {
  const { url } = await staticHost("default-src 'self'; worker-src blob:", './lib/comity.js')
  await annTypes(url)
})

it("the files have the entries' names, share their modules under any address, and join a room", async () => {
  const page = await visit(await newBrowser(), `${served}blank.html`)
  const found = await page.evaluate(`(async () => {
    const [comity, records] = await Promise.all([import('/signal/comity.js?v=1'), import('/signal/records.js?v=2')])
    const room = await comity.join('hall')
    const held = await room.locks.request('door', () => 'held')
    await room.leave()
    await comity.forget('hall', { acceptDataLoss: true })
    const isShared = records.RecordError.prototype instanceof comity.ComityError
    return { comity: Object.keys(comity), records: Object.keys(records), isShared, held }
  })()`)
  expect(found).toEqual({
    comity: Object.keys({ ...core, ...app, ...forms }).sort(),
    records: Object.keys(records).sort(),
    isShared: true,
    held: 'held',
  })
})

it('the folder names the licences of its packages', () => {
  const shipped = project.read(`${folder}/THIRD-PARTY-LICENSES.txt`)
  for (const name of ['@noble/ciphers', 'comlink', 'diff', 'fflate', 'idb', 'lib0', 'simple-peer', 'valibot'])
    expect(shipped).toContain(`===== ${name} `)
})
