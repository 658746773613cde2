/** Guests with the installed package: pages that Vite has built, Tiptap in Chromium, and a Node peer that serves them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { chromium, expect as eager, type Page } from '@playwright/test'
import { afterAll, beforeAll, describe, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { root } from '../../scripts/tree.js'
import { newSecret } from '../../src/shared/secret.js'
import { testChromium } from '../chromium.js'
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'
import { compile, resolutions } from '../tools/types.js'
import { budgets, gzippedBytes } from './budgets.js'

/** Bound for what takes some ten seconds on a quiet machine, ms. */
const busy = 300_000
const expect = eager.configure({ timeout: 60_000 })

const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
let tarball: string
beforeAll(async () => {
  tarball = (await pack(folder)).tarball
}, busy)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const minutes = {
  'index.html': '<output></output><main></main><script type="module" src="./main.js"></script>',
  'main.js': `
    const given = Object.fromEntries(new URLSearchParams(location.hash.slice(1)))
    const { start } = await (given.ticket ? import('./guest.js') : import('./member.js'))
    await start(given).catch(({ name, reason }) => (document.querySelector('output').value = name + ' ' + reason))`,
  'editor.js': `
    import { Editor } from '@tiptap/core'
    import { Collaboration } from '@tiptap/extension-collaboration'
    import { CollaborationCaret } from '@tiptap/extension-collaboration-caret'
    import { StarterKit } from '@tiptap/starter-kit'

    export function showEditor(provider, name, editable) {
      const extensions = [
        StarterKit.configure({ undoRedo: false, trailingNode: false }),
        Collaboration.configure({ document: provider.doc }),
        CollaborationCaret.configure({ provider, user: { name, color: '#1d6fd1' } }),
      ]
      window.editor = new Editor({ element: document.querySelector('main'), editable, extensions })
    }`,
  'member.js': `
    import { join } from 'comity'
    import { serveGuests } from 'comity/guests'
    import { ComityProvider } from 'comity/yjs'
    import { Doc } from 'yjs'
    import { showEditor } from './editor.js'

    export async function start({ signaling, secret, name }) {
      window.room = await join('minutes', { signaling, secret })
      const provider = new ComityProvider(room, 'text', new Doc())
      window.guests = serveGuests(room)
      guests.shareDocument('text', provider, { mayEdit: ({ role }) => role === 'author' })
      provider.once('synced', () => showEditor(provider, name, true))
    }`,
  'guest.js': `
    import { visit } from 'comity/guests'
    import { GuestProvider } from 'comity/yjs'
    import { Doc } from 'yjs'
    import { showEditor } from './editor.js'

    export async function start({ signaling, ticket }) {
      const table = await visit(ticket, { signaling })
      table.observeStatus().subscribe(({ status, error }) => {
        if (error) window.endedAt = Date.now()
        document.querySelector('output').value = error ? error.name + ' ' + error.reason : status
      })
      const provider = new GuestProvider(table, 'text', new Doc())
      await provider.loaded
      showEditor(provider, table.role, provider.mayEdit)
    }`,
  'night.js': `
    import { serveGuests } from 'comity/guests'
    import { join } from 'comity/node'
    import { ComityProvider } from 'comity/yjs'
    import { Doc } from 'yjs'

    const [signaling, secret] = process.argv.slice(2)
    const room = await join('minutes', { signaling, secret, directory: 'rooms' })
    const provider = new ComityProvider(room, 'text', new Doc())
    serveGuests(room).shareDocument('text', provider, { mayEdit: ({ role }) => role === 'author' })
    provider.once('synced', () => console.log('serving'))`,
}

/** Runs Node until the end of the test. Resolves with the first line that it prints. */
async function start(project: Project, ...args: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, args, { cwd: project.folder, env: {}, stdio: ['ignore', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await closed
  })
  for await (const line of createInterface(child.stdout)) return line
  throw new Error(`${args[0]} has printed nothing`)
}

const textOf = (page: Page): Promise<string> => page.evaluate('window.editor?.getText()')

/** Closes a member's page once the other member votes. The only voter would take the majority with it. */
async function close(page: Page): Promise<void> {
  await expect.poll(() => page.evaluate('room.members.current.map(({ role }) => role)')).toEqual(['voter', 'voter'])
  await page.evaluate(`room.store.set('closing', true)`)
  await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])
}

async function append(page: Page, text: string): Promise<void> {
  await page.locator('.tiptap').waitFor({ timeout: 60_000 })
  await page.evaluate(`editor.commands.focus('end'), editor.view.focus()`)
  await page.keyboard.type(text)
}

async function expectText(text: string, ...pages: readonly Page[]): Promise<void> {
  for (const page of pages) await expect.poll(() => textOf(page)).toBe(text)
}

it(
  'a reader follows a document through a change of member and a night with a Node peer, until its ticket is revoked',
  async () => {
    const project = new Project()
    onTestFinished(() => project.remove())
    const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
    const tiptap = ['core', 'starter-kit', 'extension-collaboration', 'extension-collaboration-caret']
      .map((name) => `@tiptap/${name}`)
      .map((name) => `${name}@${devDependencies[name]}`)
    await project.install(tarball, 'lmdb', 'node-datachannel', 'yjs', 'y-protocols', 'y-indexeddb', ...tiptap)
    for (const [file, text] of Object.entries(minutes)) project.write(file, text)
    await project.run(ours('vite'), 'build')
    const site = await project.serve('dist')
    const where = ['--host', '127.0.0.1', '--port', '0', '--state', 'state.json']
    const signaling = await start(project, project.own('comity'), 'signal', ...where)
    const secret = await newSecret('minutes')
    const browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
    onTestFinished(() => browser.close())
    const thrown: Error[] = []
    const open = async (given: Record<string, string>): Promise<Page> => {
      const page = await (await browser.newContext()).newPage()
      page.on('pageerror', (error) => thrown.push(error))
      await page.goto(`${site}#${new URLSearchParams({ signaling, ...given })}`)
      return page
    }

    const ann = await open({ secret, name: 'Ann' })
    await append(ann, 'Ann.')
    const invite = (role: string): Promise<string> => ann.evaluate(`guests.invite({ role: '${role}' })`)
    const ticket = await invite('reader')
    const [reader, author] = [await open({ ticket }), await open({ ticket: await invite('author') })]
    await expectText('Ann.', reader, author)
    await expect(reader.locator('.tiptap')).toHaveAttribute('contenteditable', 'false')
    await append(author, ' Author.')
    await expectText('Ann. Author.', reader, ann)
    await expect(reader.locator('.collaboration-carets__label', { hasText: 'author' })).toHaveCount(1)

    const bob = await open({ secret, name: 'Bob' })
    await expectText('Ann. Author.', bob)
    await close(ann)
    await append(bob, ' Bob.')
    await expectText('Ann. Author. Bob.', reader, author)

    expect(await start(project, 'night.js', signaling, secret)).toBe('serving')
    await close(bob)
    await append(author, ' Night.')
    const lateReader = await open({ ticket })
    const atNight = 'Ann. Author. Bob. Night.'
    await expectText(atNight, reader, lateReader)
    for (const page of [reader, lateReader]) await expect(page.locator('output')).toHaveText('ready')

    // The readers are guests of the Node peer, so the end has to reach another member.
    const cy = await open({ secret, name: 'Cy' })
    await expectText(atNight, cy)
    const revokedAt: number = await cy.evaluate(`(async (now) => (await guests.revoke('${ticket}'), now))(Date.now())`)
    await append(cy, ' Secret.')
    await expectText(`${atNight} Secret.`, author)
    for (const page of [reader, lateReader]) {
      await expect(page.locator('output')).toHaveText('TicketError revoked')
      expect(await textOf(page)).toBe(atNight)
      console.log(`a reader was shut out ${Number(await page.evaluate('endedAt')) - revokedAt} ms after revoke`)
    }
    await reader.reload()
    await expect(reader.locator('output')).toHaveText('TicketError revoked')
    await expect(reader.locator('.tiptap')).toHaveCount(0)
    expect(thrown).toEqual([])
  },
  busy,
)

describe('without the packages of Yjs', () => {
  const project = new Project()
  beforeAll(() => project.install(tarball), busy)
  afterAll(() => project.remove())

  const guest = `
    import { visit } from 'comity/guests'

    const table = await visit(location.hash.slice(1), { signaling: '/signal' })
    table.observe<string>('title').subscribe((title = '') => (document.title = title))`
  const member = `
    import { createSecret, join } from 'comity'
    import { serveGuests } from 'comity/guests'

    const room = await join('hall', { signaling: '/signal', secret: await createSecret('hall') })
    const guests = serveGuests(room)
    guests.share('title', room.variable<string>('title'), { view: (title, { role }) => role + title?.trim() })
    location.hash = await guests.invite()`

  /** Resolves with the gzipped bytes of all files of the app. */
  async function checkAndBuild(name: string, source: string): Promise<number> {
    const options = { ...resolutions.bundler, lib: ['ES2022', 'DOM'], types: [] }
    await compile(project, ours('tsc'), `${name}/main.ts`, source, options)
    project.write(`${name}/index.html`, '<script type="module" src="./main.ts"></script>')
    await project.run(ours('vite'), 'build', name, '--assetsDir', '.')
    const dist = join(project.folder, name, 'dist')
    const files = readdirSync(dist).map((file) => readFileSync(join(dist, file)))
    expect(files.join()).not.toMatch(/y-protocols|y-indexeddb/)
    return gzippedBytes(files)
  }

  it('the page of a guest compiles, and Vite builds it within its budget', async () => {
    const bytes = await checkAndBuild('guest', guest)
    console.log(`a guest downloads ${bytes} of ${budgets.guest} bytes gzipped`)
    expect(bytes).toBeLessThanOrEqual(budgets.guest)
  })

  it('the page of a member compiles, and Vite builds it', async () => {
    await checkAndBuild('member', member)
  })
})
