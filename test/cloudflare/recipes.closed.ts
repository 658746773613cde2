/** The samples of docs/servers/cloudflare.md, each as a project in a folder of the app. */
import { spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { afterEach, describe, expect, it, onTestFinished } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { killGroup, npmCommand } from '../../scripts/processes.js'
import type { Room } from '../../src/index.js'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import { box, copyOf, put } from '../../src/signaling/mailbox/test-mailbox.js'
import { accountAt, ask, enterAs as enterWith } from '../../src/signaling/server/test-logins.js'
import { createToken } from '../../src/signaling/server/token.js'
import { Bench, enterMessage } from '../../src/signaling/test-kit.js'
import { enterAs } from '../package/bar.js'
import { expectRoutes } from '../routes.js'
import { isThorough } from '../thorough.js'
import { samplesOf } from '../tools/desk.js'
import { Project, plainEnvironment } from '../tools/project.js'
import { dryRun, inApp, succeed, withLocalStun } from './app.js'
import { startWorkerd } from './kit.js'
import { leave, People, sees, work } from './people.js'
import { storageAt } from './table.js'

declare const room: Room

const [, plainWorker = '', settings = '', joining = '', , workerAlone = '', guardedWorker = ''] =
  samplesOf('../servers/cloudflare.md')
const [people, bench] = [new People(), new Bench()]
afterEach(() => Promise.all([people.quit(), bench.dispose()]))

async function bundle(project: string, worker: string, config: string = settings): Promise<void> {
  mkdirSync(inApp(project, 'dist'), { recursive: true })
  writeFileSync(inApp(project, 'worker.js'), withLocalStun(worker))
  writeFileSync(inApp(project, 'wrangler.jsonc'), config)
  await succeed(project, inApp('node_modules/wrangler/bin/wrangler.js'), 'deploy', ...dryRun)
}

async function buildPage(project: string, server: string, outDir: string): Promise<void> {
  const script = `import { createSecret } from 'comity'
    location.hash ||= await createSecret('trip')
    const secret = location.hash.slice(1)
    ${joining.replace('/signal', server)}
    window.room = room
    document.body.append('Joined')`
  writeFileSync(inApp(project, 'index.html'), `<body><script type="module">${script}</script>`)
  await succeed(project, inApp('node_modules/vite/bin/vite.js'), 'build', '--outDir', outDir)
}

async function visitInTurns(url: string): Promise<void> {
  const ada = await people.open(url)
  await sees(ada, 'Joined')
  await ada.evaluate(() => room.store.set('day', 'Friday'))
  const invitation = ada.url()
  await leave(ada)
  const ben = await people.open(invitation)
  await sees(ben, 'Joined')
  expect(await ben.evaluate(() => room.store.get('day'))).toMatchObject({ value: 'Friday' })
}

/** Runs a server by npm in the app until the test ends. Resolves with its address once it answers. */
async function serve(args: readonly string[]): Promise<string> {
  const port = String(await freePort())
  const command = npmCommand([...args, '--port', port])
  const child = spawn(...command, {
    cwd: inApp(),
    env: plainEnvironment(),
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  onTestFinished(() => killGroup(child))
  const url = `http://127.0.0.1:${port}/`
  await expect.poll(async () => (await fetch(url)).ok, { timeout: 120_000, interval: 250 }).toBe(true)
  return url
}

it.runIf(isThorough)(
  "wrangler opens the app's routes, also offline, and lets browsers keep only the hashed files",
  async () => {
    const { origin } = new URL(await serve(['exec', '--no', '--', 'wrangler', 'dev', '--ip', '127.0.0.1']))
    const script = await expectRoutes(origin)
    expect(script.headers.get('cache-control')).toBe('public, max-age=31536000, immutable')
    for (const path of ['/', '/view'])
      expect(String((await fetch(origin + path)).headers.get('cache-control'))).not.toContain('immutable')
    await bench.entered(`${origin.replace('http', 'ws')}/signal`, 'trip', 'ada')

    const ada = await people.open(`${origin}/game/7`)
    await enterAs(ada, 'Ada')
    await ada.getByLabel('Note').fill('Ship it')
    await ada.waitForFunction(() => navigator.serviceWorker.controller && room.unsaved.current === 0)
    await ada.context().setOffline(true)
    await ada.goto(`${origin}/game/8`)
    await sees(ada, 'Ship it')
    await expect(ada.goto(`${origin}/signal`)).rejects.toThrow('ERR_INTERNET_DISCONNECTED')
  },
)

it("create writes the manual's settings with the folder's name, and keeps local secrets out of git", () => {
  const read = (file: string): string => readFileSync(inApp(file), 'utf8')
  const name = expect.stringMatching(/^our-app-[\da-f]{6}$/)
  expect(JSON.parse(read('wrangler.jsonc'))).toEqual({ ...JSON.parse(settings), name, main: 'worker.ts' })
  expect(read('.gitignore')).toContain('.dev.vars')
  expect(read('vite.config.ts')).toContain('{ printCommand: false, firstVisit:')
  expect(read('tsconfig.json')).toContain('worker.ts')
})

it('a token opens one room and its mailbox, and the operator deletes one mailbox', async () => {
  await bundle('guarded', `${guardedWorker}\nconst isOperator = ({ headers }) => headers.has('operator')`)
  const key = 'k'.repeat(32)
  const { url, origin } = await startWorkerd({ project: 'guarded', key })
  const tokenOf = (room: string): string => createToken({ key, room, ttl: 600_000 })
  const storageOf = (address: string, room = address) => httpStorage({ url, address, token: () => tokenOf(room) })
  await bench.entered(url, 'trip', 'ada', { token: tokenOf('trip') })
  const stranger = await bench.raw(url)
  stranger.send(enterMessage('trip', 'ben', { token: tokenOf('other') }))
  expect(await stranger.take('error')).toMatchObject({ code: 'unauthorized' })
  for (const storage of [storageAt(url, 'trip'), storageOf('trip', 'other')])
    await expect(storage.list(box)).rejects.toMatchObject({ reason: 'denied' })

  const copy = copyOf('one')
  for (const address of ['trip', 'other']) await put(storageOf(address), copy)
  expect((await fetch(`${origin}/mailbox?room=other`, { method: 'DELETE' })).status).toBe(403)
  await fetch(`${origin}/mailbox?room=trip`, { method: 'DELETE', headers: { operator: 'yes' } })
  expect(await storageOf('trip').list(box)).toEqual([])
  const byName = await fetch(`${origin}/mailbox?room=club`, { method: 'DELETE', headers: { operator: 'yes' } })
  expect(byName.status).toBe(500)
  expect(await storageOf('other').get(box, copy.id)).toEqual(copy.bytes)
})

it('[W10] with `identify` a cookie opens the rooms of its space, until `recheck` finds it ended', async () => {
  await bundle(
    'logins',
    `import { createServerObject, recheck, worker } from 'comity/cloudflare'
    const sessions = new Set(['ann', 'eve'])
    export const Comity = createServerObject({
      identify: ({ headers: { cookie } }) => sessions.has(cookie) && { user: cookie, name: cookie, space: cookie },
    })
    export default {
      async fetch(request, env) {
        if (request.method !== 'DELETE') return worker.fetch(request, env)
        sessions.delete('ann')
        await recheck(env, 'ann')
        return new Response()
      },
    }`,
  )
  const { url, origin } = await startWorkerd({ project: 'logins' })
  const ann = await accountAt(url, { cookie: 'ann' })
  const page = await enterWith(bench, url, { cookie: 'ann' }, ann)
  const list = (cookie: string) => ask(url, { cookie }, { type: 'list', room: ann.address, box, token: ann.stamp })
  expect([page.answer.type, (await list('ann')).ids, (await list('eve')).refused]).toEqual([
    'entered',
    [],
    'unauthorized',
  ])
  expect((await enterWith(bench, url, { cookie: 'eve' }, ann)).answer.type).toBe('removed')
  await fetch(`${origin}/session`, { method: 'DELETE' })
  await page.closed
  expect((await enterWith(bench, url, { cookie: 'ann' }, ann)).answer.type).toBe('removed')
})

describe.runIf(isThorough)('at length', () => {
  it('an existing app adds two files', async () => {
    await bundle('existing', plainWorker)
    await buildPage('existing', '/signal', 'dist')
    await visitInTurns((await startWorkerd({ project: 'existing' })).origin)
  })

  it('an app on a static host deploys the Worker alone', async () => {
    const host = new Project()
    onTestFinished(() => host.remove())
    const pages = await host.serve('.')
    await bundle('alone', workerAlone.replace('https://ada.github.io', pages), settings.replace(/.*"assets".*\n/, ''))
    await buildPage('alone', (await startWorkerd({ project: 'alone' })).url, host.folder)
    await visitInTurns(pages)
  })

  it.each([
    ['preview', '--ip'],
    ['dev', '--host'],
  ])('npm run %s serves the app, signaling and mailboxes', async (script, hostFlag) => {
    const url = await serve(['run', script, '--', hostFlag, '127.0.0.1'])
    const [ada, ben] = await people.meet(url)
    const invitation = ada.url()
    await work(ada, ben)
    for (const page of [ben, ada]) await leave(page)
    const cy = await people.open(invitation)
    await enterAs(cy, 'Cy')
    await sees(cy, 'Ship it')
  })
})
