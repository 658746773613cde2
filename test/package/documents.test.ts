/** Kept Yjs documents with the installed package: its command as the keeper, and its entries in Chromium and in scripts. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { type Browser, chromium } from '@playwright/test'
import { build } from 'esbuild'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { newSecret } from '../../src/shared/secret.js'
import { testChromium } from '../chromium.js'
import { everyNth, isThorough } from '../thorough.js'
import { Project } from '../tools/project.js'
import { comityOf } from './offline-starter.js'
import { unpackInto } from './plain-app.js'

/** Bound for what takes some ten seconds on a quiet machine, ms. */
const busy = 300_000

const startLine = expect.stringContaining('Mailboxes are in')
const running = new Set<ChildProcess>()
let project: Project
let browser: Browser
let site: string

const editor = `
  import { join } from 'comity'
  import { ComityProvider } from 'comity/yjs'
  import { Doc } from 'yjs'

  const area = document.querySelector('textarea')
  const began = performance.now()
  const room = await join('minutes', JSON.parse(decodeURIComponent(location.hash.slice(1))))
  const provider = new ComityProvider(room, 'minutes', new Doc())
  const text = provider.doc.getText()
  text.observe(() => (area.value = text.toString()))
  area.onbeforeinput = (event) => {
    event.preventDefault()
    text.insert(text.length, event.data)
  }
  room.members.subscribe((members) => (area.dataset.members = members.length))
  provider.once('synced', () => {
    Object.assign(area.dataset, { synced: text.toString(), ms: Math.round(performance.now() - began) })
    area.disabled = false
  })`

/** Prints the length that the document has when it is synced, and then runs `work`. */
const script = (signaling: string, work = '') => `
  import { join } from 'comity/node'
  import { ComityProvider } from 'comity/yjs'
  import { Doc } from 'yjs'

  const room = await join('minutes', { signaling: ${JSON.stringify(signaling)}, create: true })
  const provider = new ComityProvider(room, 'minutes', new Doc())
  const text = provider.doc.getText()
  await new Promise((resolve) => provider.once('synced', resolve))
  console.log(text.length)
  ${work}
  provider.destroy()
  await room.leave()`

beforeAll(async () => {
  project = new Project()
  await unpackInto(project)
  const stdin = { contents: editor, resolveDir: project.folder }
  await build({ stdin, bundle: true, splitting: true, format: 'esm', outdir: join(project.folder, 'site') })
  project.write('site/index.html', '<textarea disabled></textarea><script type="module" src="stdin.js"></script>')
  site = await project.serve('site')
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
}, busy)

afterEach(() => Promise.all([...running].map((child) => stop(child, 'SIGKILL'))))

afterAll(async () => {
  await browser?.close()
  await project?.remove()
})

async function stop(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  child.kill(signal)
  if (running.has(child)) await once(child, 'close')
}

/** Resolves with the first line that the process prints. */
async function start(cwd: string, ...args: readonly string[]) {
  const child = spawn(process.execPath, args, { cwd, env: {}, stdio: ['pipe', 'pipe', 'pipe'] })
  running.add(child)
  child.on('close', () => running.delete(child))
  const errors: string[] = []
  child.stderr.on('data', (chunk) => errors.push(String(chunk)))
  const [line] = await Promise.race([once(child.stdout, 'data'), once(child, 'close').then(() => [errors.join('')])])
  return { child, errors, line: String(line).trim() }
}

function startKeeper(directory: string, { cwd = project.folder, port = '0', flags = [] as string[] } = {}) {
  const where = ['--host', '127.0.0.1', '--port', port, '--state', `${directory}.json`]
  return start(cwd, 'node_modules/comity/dist/command/bin.js', 'signal', ...where, '--keep', directory, ...flags)
}

it.each(everyNth(['open', 'private'], 2, 1))(
  'a new browser has the text that two others wrote before a restart of the server, in a room that is %s',
  async (kind) => {
    const secret = await newSecret('minutes')
    project.write('secrets', `${secret} minutes\n`)
    const flags = kind === 'private' ? ['--secrets', 'secrets'] : []
    const visit = async (signaling: string) => {
      const page = await (await browser.newContext()).newPage()
      await page.goto(`${site}#${encodeURIComponent(JSON.stringify({ signaling, ...(flags[0] && { secret }) }))}`)
      const area = page.locator('textarea:enabled')
      await area.waitFor({ timeout: 60_000 })
      return { page, area }
    }
    const today = await startKeeper(kind, { flags })
    const [ann, bob] = [await visit(today.line), await visit(today.line)]
    await ann.area.pressSequentially('Ann was here. ')
    await expect.poll(() => bob.area.inputValue(), { timeout: 60_000 }).toBe('Ann was here. ')
    await bob.area.pressSequentially('Bob too.')
    await expect.poll(() => ann.area.inputValue(), { timeout: 60_000 }).toBe('Ann was here. Bob too.')
    await ann.page.close({ runBeforeUnload: true })
    await expect.poll(() => bob.area.getAttribute('data-members'), { timeout: 60_000 }).toBe('2')
    await Promise.all([bob.page.waitForEvent('close'), bob.page.close({ runBeforeUnload: true })])
    await stop(today.child, 'SIGTERM')

    const tomorrow = await startKeeper(kind, { flags })
    const { area } = await visit(tomorrow.line)
    expect(await area.getAttribute('data-synced')).toBe('Ann was here. Bob too.')
    console.log(`${kind}: the newcomer had the text ${await area.getAttribute('data-ms')} ms after join`)
    expect(tomorrow.errors).toEqual([startLine])
  },
  busy,
)

it.runIf(isThorough)(
  'a script that inserts 5,000 letters and leaves has them stored',
  async () => {
    const { line: url } = await startKeeper('script')
    const insert = `for (let i = 0; i < 5_000; i++) text.insert(i, 'k')`
    expect(await project.node(script(url, insert))).toMatchObject({ status: 0, text: '0\n' })
    expect(await project.node(script(url))).toMatchObject({ status: 0, text: '5000\n' })
  },
  busy,
)

const kills = isThorough ? 10 : 2

it(
  `kill -9 of the keeper after a flush loses nothing, ${kills} times`,
  async () => {
    // The script outlives each keeper as a voter, and has a new Doc for each round.
    const rounds = (signaling: string) => `
      import { createInterface } from 'node:readline'
      import { join } from 'comity/node'
      import { ComityProvider } from 'comity/yjs'
      import { Doc } from 'yjs'

      const room = await join('minutes', { create: true, signaling: ${JSON.stringify(signaling)}, onWaiting() {} })
      console.log('joined')
      for await (const pid of createInterface(process.stdin)) {
        const provider = new ComityProvider(room, 'minutes', new Doc())
        await provider.flush()
        if (!provider.synced) await new Promise((resolve) => provider.once('synced', resolve))
        const text = provider.doc.getText()
        const found = text.length
        for (let i = 0; i < 101; i++) text.insert(0, 'k')
        text.delete(50, 1)
        const { keepers } = await provider.flush()
        process.kill(Number(pid), 'SIGKILL')
        provider.doc.destroy()
        console.log(found, keepers.length)
      }`
    const port = String(await freePort())
    let keeper = await startKeeper('killed', { port })
    const { child } = await start(project.folder, '--input-type=module', '--eval', rounds(keeper.line))
    for (let round = 0; round <= kills; round++) {
      const killed = once(keeper.child, 'close')
      child.stdin.write(`${keeper.child.pid}\n`)
      expect(String(await once(child.stdout, 'data'))).toBe(`${round * 100} 1\n`)
      await killed
      keeper = await startKeeper('killed', { port })
    }
  },
  busy + kills * 30_000,
)

it('a keeper without yjs does not start', async () => {
  const [yjs, aside] = [join(project.folder, 'node_modules/yjs'), join(project.folder, 'yjs')]
  renameSync(yjs, aside)
  onTestFinished(() => renameSync(aside, yjs))
  const args = ['signal', '--host', '127.0.0.1', '--port', '0', '--public', '--keep', 'rooms']
  const { status, text } = await project.try(comityOf(project), ...args)
  expect(status).toBe(1)
  expect(text).toContain('a keeper stores Yjs documents too: run `npm install yjs`')
})

it("a Doc of require('yjs') is refused with the remedy, which works", async () => {
  project.write(
    'required.cjs',
    `async function main() {
      const [{ join }, { ComityProvider }] = [await import('comity/node'), await import('comity/yjs')]
      const room = await join('alone', { create: true })
      try {
        new ComityProvider(room, 'notes', new (require('yjs').Doc)())
      } catch (error) {
        console.log(error.message)
      }
      await new ComityProvider(room, 'notes', new (await import('yjs')).Doc()).flush()
      await room.leave()
    }
    main()`,
  )
  const { status, stdout } = await project.try(process.execPath, 'required.cjs')
  expect([status, stdout]).toEqual([0, expect.stringContaining("use import, or await import('yjs')")])
})
