/** The site, built for a folder of a static host, as a reader uses it in Chromium. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { chromium, expect as expectSoon, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { npmCommand } from '../../scripts/processes.js'
import { root } from '../../scripts/tree.js'
import { outFolder, siteFolder } from '../../site/folders.js'
import { serveDocs } from '../../site/serve.js'
import { leadsSomewhere, linksIn } from '../links.js'
import { ours } from './project.js'
import type { Tool } from './table.js'

/** A wait that hangs ends after this, ms. It is far above what a busy machine needs. */
const expect = expectSoon.configure({ timeout: 60_000 })

const base = '/some/folder/'

/** What a reader types, and the page or section of the first result. */
const searches: Readonly<Record<string, string>> = {
  'phone locks': 'guide/locks.html',
  'view-only': 'guide/guests.html',
  'hidden cards': 'guide/hidden-cards.html',
  offline: 'guide/offline.html',
  locks: 'guide/locks.html',
  authentication: 'guide/private-rooms.html',
  login: 'guide/private-rooms.html',
  encryption: 'guide/private-rooms.html',
  permissions: 'guide/guests.html',
  persistence: 'guide/backups.html',
  database: 'guide/store.html',
  'getting started': 'guide/tutorial.html',
  multiplayer: 'guide/games.html',
  'collaborative editing': 'guide/yjs.html',
  reconnect: 'reference/failures.html',
  mutex: 'guide/locks.html',
  hosting: 'guide/deployment.html',
  troubleshooting: 'guide/inspector.html',
  image: 'reference/storage.html',
  photo: 'reference/storage.html',
  upload: 'reference/storage.html',
  'room.locks.request': 'reference/api/comity.html#LockManager.request',
  'store.set': 'reference/api/comity.html#Store.set',
  createSecret: 'reference/api/comity.html#createSecret',
  NoQuorumError: 'reference/api/comity.html#NoQuorumError',
  useLock: 'reference/api/react.html#useLock',
}

export const site: Tool = {
  packages: [],
  async check(project) {
    const build = ['--prefix', root, 'run', 'build:docs', '--', '--base']
    expect(await project.try('npm', ...build, '../up')).toMatchObject({
      status: 2,
      text: expect.stringContaining('--base is a path'),
    })
    // On a busy machine the build takes longer than `project.run` allows.
    execFileSync(...npmCommand([...build, base]), { stdio: 'pipe' })
    // `npm run types` cannot check this folder, since only a build installs its packages.
    await project.run(ours('tsc'), '-p', siteFolder)
    await checkSite(join(project.folder, 'node_modules/comity'))
  },
}

/** `installed`: the folder of the package whose exports the index has to have. */
async function checkSite(installed: string): Promise<void> {
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const { url, server } = await serveDocs(base, 0)
  try {
    const context = await browser.newContext({ baseURL: url })
    const faults: string[] = []
    await context.route(
      ({ protocol, href }) => protocol.startsWith('http') && !href.startsWith(url),
      (route) => {
        faults.push(`asked for ${route.request().url()}`)
        return route.abort()
      },
    )
    await context.routeWebSocket(/./, (socket) => void faults.push(`connected to ${socket.url()}`))
    context.on('response', (response) => response.status() >= 400 && faults.push(`found no ${response.url()}`))
    context.on('weberror', (error) => faults.push(error.error().message))
    const page = await context.newPage()
    await checkLinks(page, url)
    await checkLlms(url)
    await checkNavigation(page)
    await checkApi(page, installed)
    await checkDemo(page)
    await checkPhone(await context.newPage())
    await checkSearch(page)
    expect(faults).toEqual([])
  } finally {
    await browser.close()
    server.close()
  }
}

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((file) => file.replaceAll('\\', '/'))
}

/** In every page, each link within the host leads to a file and its heading, and all that is loaded is a file of the site. */
async function checkLinks(page: Page, url: string): Promise<void> {
  const targets = new Set(filesIn(outFolder).map((file) => url + file))
  const links: { file: string; target: string }[] = []
  for (const file of filesIn(outFolder).filter((name) => name.endsWith('.html'))) {
    const { ids, addresses } = await page.evaluate(
      (html) => {
        const parsed = new DOMParser().parseFromString(html, 'text/html')
        const linking = [...parsed.querySelectorAll('[src], link[href], a[href]:not([href^="http"])')]
        return {
          ids: [...parsed.querySelectorAll('[id]')].map(({ id }) => id),
          addresses: linking.map((element) => element.getAttribute('src') ?? element.getAttribute('href') ?? ''),
        }
      },
      readFileSync(join(outFolder, file), 'utf8'),
    )
    for (const id of ids) targets.add(`${url}${file}#${id}`)
    for (const address of addresses.filter((one) => !one.startsWith('data:'))) {
      // A static host ignores the query.
      const { href } = Object.assign(new URL(address, url + file), { search: '' })
      links.push({ file, target: decodeURI(href).replace(/\/(#|$)/, '/index.html$1') })
    }
  }
  expect(links.map(({ target }) => target)).toContain(`${url}repository/SECURITY.html`)
  // The manual names this file only by its path.
  expect(links.map(({ target }) => target)).toContain(`${url}repository/CONTRIBUTING.html`)
  expect(links.filter(({ target }) => !targets.has(target))).toEqual([])
}

/** `llms.txt` leads to the Markdown of every page of the folders of `docs`, and the links of those pages lead on. */
async function checkLlms(url: string): Promise<void> {
  const index = await (await fetch(`${url}llms.txt`)).text()
  expect(index).toMatch(/^# Comity\n\n> .+\n\n/)
  const listed = [...index.matchAll(/^- \[.+\]\((.+)\)$/gm)].map(([, link]) => link ?? '')
  const pages = filesIn(join(root, 'docs')).filter((file) => /\/.*\.md$/.test(file))
  expect(pages.filter((file) => !listed.includes(base + file))).toEqual([])
  for (const link of listed) expect(await (await fetch(new URL(link, url))).text(), link).toMatch(/^# /m)
  const links = linksIn(outFolder, pages)
  expect(links.filter(({ page, link }) => !leadsSomewhere(outFolder, page, link))).toEqual([])
}

/** The sidebar has every page of the folders of `docs`, and diagrams are drawn. */
async function checkNavigation(page: Page): Promise<void> {
  await page.goto('repository/src/architecture.html')
  await expect(page.locator('.diagram svg').first()).toBeVisible()
  await expect(page.locator('pre.diagram')).toHaveCount(0)
  const listed = await page.locator('.VPSidebar a').evaluateAll((links) => links.map((a) => a.getAttribute('href')))
  const pages = filesIn(join(root, 'docs')).filter((file) => /\/.*\.md$/.test(file))
  expect(pages.filter((file) => !listed.includes(base + file.replace(/md$/, 'html')))).toEqual([])
}

/** The names that a file of declarations exports. It reads the text, so that it shares no fault with the generator. */
function exportsOf(file: string): string[] {
  const found = (pattern: RegExp): string[] =>
    [...readFileSync(file, 'utf8').matchAll(pattern)].map(([, one]) => one ?? '')
  return [
    ...found(/^export (?:declare )?(?:abstract )?(?:function|class|const|interface|type) (\w+)/gm),
    ...found(/^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => list.match(/\w+(?=\s*(,|$))/g) ?? []),
    ...found(/^export (?:type )?\* from '(.*)\.js'/gm).flatMap((path) =>
      exportsOf(join(dirname(file), `${path}.d.ts`)),
    ),
  ]
}

async function checkApi(page: Page, installed: string): Promise<void> {
  const { exports } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  const wanted = Object.entries<{ types?: string }>(exports).flatMap(([entry, { types }]) =>
    types
      ? exportsOf(join(installed, types)).map(
          (name) => `${entry === '.' ? './comity' : entry.replace(/(?<=\w)\//, '-')}.html#${name}`,
        )
      : [],
  )
  await page.goto('reference/api/')
  const listed = await page.locator('main a').evaluateAll((links) => links.map((a) => a.getAttribute('href')))
  expect(wanted).toContain('./comity.html#NoQuorumError')
  wanted.push(...['locks', 'store', 'presence'].map((name) => `./comity.html#Room.${name}`))
  expect(wanted.filter((link) => !listed.includes(link))).toEqual([])

  await page.getByRole('link', { name: 'waitGraph', exact: true }).click()
  const heading = '[id="LockManager.waitGraph"]'
  await expect(page.locator(heading)).toBeInViewport()
  await expect(page.locator(`${heading} + div code`)).toHaveText('waitGraph(): Promise<WaitGraph>')
  await expect(page.locator(`${heading} + div + p`)).toContainText('which requests wait for which others')
}

/** Two tabs share a board, and the second one gets the first one's item. */
async function checkDemo(page: Page): Promise<void> {
  await page.goto('.')
  const context = page.context()
  const [first] = await Promise.all([
    context.waitForEvent('page'),
    page.getByRole('link', { name: 'Try the demo' }).click(),
  ])
  await first.getByRole('link', { name: 'A to-do board' }).click()
  await expect(first.getByTestId('add')).toBeEnabled()
  const second = await context.newPage()
  await second.goto(first.url())
  await expect(second.getByTestId('add')).toBeEnabled()
  await first.getByTestId('add').fill('Read the guide')
  await first.getByTestId('add').press('Enter')
  await expect(second.getByTestId('text').last()).toHaveValue('Read the guide')
  await Promise.all([first.close(), second.close()])
}

/** On a phone no page scrolls sideways, and the menu leads to another page. */
async function checkPhone(page: Page): Promise<void> {
  const width = 360
  await page.setViewportSize({ width, height: 740 })
  for (const path of ['.', 'reference/api/', 'reference/api/comity.html', 'contents.html']) {
    await page.goto(path)
    expect(await page.evaluate(() => document.documentElement.scrollWidth), path).toBe(width)
  }
  await page.goto('guide/choosing.html')
  expect(
    await page.locator('#the-other-calls + table').evaluate((table) => table.scrollWidth - table.clientWidth),
  ).toBe(0)
  await started(page)
  await page.getByRole('button', { name: 'Menu' }).click()
  await page.locator('.VPSidebar a[href$="guide/tutorial.html"]').click()
  await expect(page).toHaveURL('guide/tutorial.html')
  await page.close()
}

async function checkSearch(page: Page): Promise<void> {
  await started(page)
  await page.getByRole('button', { name: 'Search' }).click()
  const results = page.locator('a.result')
  const firsts: Record<string, string | undefined> = {}
  for (const [query, expected] of Object.entries(searches)) {
    await page.getByRole('searchbox').clear()
    await expect(results).toHaveCount(0)
    await page.getByRole('searchbox').fill(query)
    const first = (await results.first().getAttribute('href'))?.replace(base, '')
    firsts[query] = expected.includes('#') ? first : first?.replace(/#.*/, '')
  }
  expect(firsts).toEqual(searches)
}

/** The buttons of a page work once Vue has taken it over. */
async function started(page: Page): Promise<void> {
  await page.waitForFunction(() => '__vue_app__' in (document.getElementById('app') ?? {}))
}
