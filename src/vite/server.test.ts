import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, realpathSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import {
  createLogger,
  createServer,
  type InlineConfig,
  mergeConfig,
  normalizePath,
  preview,
  type ServerOptions,
  type ViteDevServer,
} from 'vite'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type ClientOptions, WebSocket } from 'ws'
import { resolveFlag } from '../../scripts/tree.js'
import { keptCertificate } from '../command/serve/certificate.js'
import { httpStorage } from '../mailbox/storage/http.js'
import { box, changePass, copyOf, newFolder, privateRoom, put, start } from '../signaling/mailbox/test-mailbox.js'
import { headLine, mailboxQuery } from '../signaling/mailbox-protocol.js'
import { goodbyeReason } from '../signaling/protocol.js'
import { accountAt } from '../signaling/server/test-logins.js'
import { RawClient } from '../signaling/test-kit.js'
import { type ComityPluginOptions, comity } from './index.js'

const copy = copyOf('minutes')
const loopback = { host: '127.0.0.1', port: 0 }

function configOf(root: string, more: InlineConfig): InlineConfig {
  const own: InlineConfig = { root, configFile: false, logLevel: 'silent', server: loopback, preview: loopback }
  return mergeConfig({ ...own, plugins: [comity()] }, more)
}

async function startDev(root: string, more: InlineConfig = {}): Promise<ViteDevServer> {
  const server = await createServer(configOf(root, more))
  onTestFinished(() => server.close())
  return server.listen()
}

const originOf = ({ resolvedUrls }: Pick<ViteDevServer, 'resolvedUrls'>): string =>
  new URL(resolvedUrls?.local[0] ?? '').origin
const socketOf = (origin: string, path = '/signal'): string => origin.replace('http', 'ws') + path
const mailboxOf = (origin: string) => httpStorage({ url: `${origin}/signal`, address: 'room' })

async function ping(origin: string): Promise<void> {
  const client = new RawClient(socketOf(origin))
  await client.opened
  await client.settle()
  await client.close()
}

it('dev and preview answer /signal at once, each with its own mailboxes, whatever the base is', async () => {
  const root = newFolder()
  const previewing = await preview(configOf(root, { base: '/app/' }))
  onTestFinished(() => previewing.close())
  const [dev, built] = [originOf(await startDev(root, { base: '/app/' })), originOf(previewing)]
  for (const origin of [dev, built]) await ping(origin)
  await put(mailboxOf(dev), copy)
  expect([await mailboxOf(dev).list(box), await mailboxOf(built).list(box)]).toEqual([[copy.id], []])
})

it.skipIf(process.platform === 'win32')(
  '[X15] Ctrl+C says goodbye to the pages, and still ends the process',
  async () => {
    const program = `
    const { createServer } = await import('vite')
    const { comity } = await import(${JSON.stringify(new URL('index.ts', import.meta.url).href)})
    const config = ${JSON.stringify({ root: newFolder(), configFile: false, logLevel: 'silent', server: loopback })}
    const server = await (await createServer({ ...config, plugins: [comity()] })).listen()
    console.log(server.resolvedUrls.local[0])`
    const child = spawn(process.execPath, [resolveFlag, '--input-type=module', '-e', program])
    onTestFinished(() => void child.kill('SIGKILL'))
    const [printed] = await once(child.stdout, 'data')
    const client = new RawClient(socketOf(new URL(String(printed)).origin))
    await client.opened
    await client.settle()
    child.kill('SIGINT')
    const [closed, [, signal]] = await Promise.all([client.closed, once(child, 'exit')])
    expect([closed, signal]).toEqual([{ code: 1001, reason: goodbyeReason }, 'SIGINT'])
  },
  60_000,
)

it('with `identify`, dev and preview give an account only to their own pages', async () => {
  const plugin = comity({
    identify: ({ headers }) => headers['cookie'] === 'ann' && { user: 7, name: 'Ann', space: null },
  })
  const config = { ...configOf(newFolder(), {}), plugins: [plugin] }
  for (const server of [await (await createServer(config)).listen(), await preview(config)]) {
    onTestFinished(() => server.close())
    const origin = originOf(server)
    expect((await accountAt(socketOf(origin), { origin, cookie: 'ann' })).user).toBe('7')
    await expect(accountAt(socketOf(origin), { origin })).rejects.toThrow('no login')
    await expect(accountAt(socketOf(origin), { origin: 'http://localhost:1', cookie: 'ann' })).rejects.toThrow(
      'no pages',
    )
  }
})

it.each([
  [{}, 'fits'],
  [{ revocable: false }, 'unsupported'],
])('with the options %j, dev and preview answer a new pass with %s', async (options, state) => {
  const config = { ...configOf(newFolder(), {}), plugins: [comity(options)] }
  for (const server of [await (await createServer(config)).listen(), await preview(config)]) {
    onTestFinished(() => server.close())
    expect(await changePass(`${originOf(server)}/signal`, privateRoom('1'), '', 'a'.repeat(32))).toBe(state)
  }
})

it("leaves Vite's own socket alone", async () => {
  const socket = new WebSocket(socketOf(originOf(await startDev(newFolder())), '/'), 'vite-hmr')
  expect(JSON.parse(String(await once(socket, 'message').then(([data]) => data)))).toEqual({ type: 'connected' })
  socket.close()
})

it('has the copies of a starter of 0.13.0, also after a restart', async () => {
  const root = newFolder()
  const old = await start({ mailbox: { directory: join(root, '.mailbox/dev') } })
  await put(mailboxOf(old.url.replace('ws', 'http')), copy)
  await old.close()
  const server = await startDev(root)
  const client = new RawClient(socketOf(originOf(server)))
  await client.opened
  await server.restart()
  await client.closed
  await ping(originOf(server))
  expect(await mailboxOf(originOf(server)).get(box, copy.id)).toEqual(copy.bytes)
})

it('answers over https, where a mailbox request comes by HTTP/2', async () => {
  const root = newFolder()
  const https = await keptCertificate(join(root, 'own.pem'), [], expect.fail)
  const origin = originOf(await startDev(root, { server: { https } }))
  // With a certificate, Vite takes any name of a host.
  const page = { host: 'laptop.example', origin: 'https://laptop.example' }
  const socket = new WebSocket(socketOf(origin), {
    ca: https.cert,
    headers: page,
    servername: 'localhost',
  } as ClientOptions)
  await once(socket, 'open')
  socket.close()
  const session = connect(origin, { ca: https.cert })
  onTestFinished(() => session.destroy())
  const post = (body: string) =>
    text(
      session
        .request({
          ':method': 'POST',
          ':path': `/signal?${mailboxQuery}`,
          ':authority': page.host,
          origin: page.origin,
        })
        .end(body),
    )
  const head = { room: 'room', box, id: copy.id }
  await post(`${headLine({ ...head, type: 'put', bytes: copy.bytes.length, replaces: [] })}minutes`)
  expect(await post(headLine({ ...head, type: 'get' }))).toMatch(/\nminutes$/)
})

/** The statuses of a handshake and of a write into the mailbox, with these headers of a browser. */
async function statusesOf(origin: string, headers: Record<string, string>): Promise<unknown[]> {
  const socket = new WebSocket(socketOf(origin), { headers })
  const answers = [once(socket, 'upgrade'), once(socket, 'unexpected-response').then((all) => all.slice(1))]
  const [handshake] = (await Promise.race(answers)) as [IncomingMessage]
  socket.on('error', () => {}).terminate()
  const head = headLine({ room: 'room', box, id: copy.id, type: 'put', bytes: copy.bytes.length, replaces: [] })
  const sent = request(`${origin}/signal?${mailboxQuery}`, { method: 'POST', headers, agent: false })
  const [written] = (await once(sent.end(`${head}minutes`), 'response')) as [IncomingMessage]
  return [handshake.statusCode, written.resume().statusCode]
}

describe("Vite's rules for hosts and origins", () => {
  const [letIn, refused] = [
    [101, 200],
    [403, 403],
  ]
  const other = { origin: 'https://other.example' }
  const pageAt = (host: string): Record<string, string> => ({ host, origin: `http://${host}` })

  it.each(['dev', 'preview'])('keep another site out of %s, and the terminal names the setting', async (kind) => {
    const [root, warnOnce] = [newFolder(), vi.fn()]
    const more = { customLogger: { ...createLogger('silent'), warnOnce } }
    const server = kind === 'dev' ? await startDev(root, more) : await preview(configOf(root, more))
    onTestFinished(() => server.close())
    const [origin, section] = [originOf(server), kind === 'dev' ? 'server' : 'preview']
    for (const [headers, words] of [
      [other, `"https://other.example" to ${section}.cors.origin`],
      [{ origin: 'null' }, `"null" to ${section}.cors.origin`],
      [pageAt('other.example:5173'), `"other.example" to ${section}.allowedHosts`],
      [{ host: 'localhost.example' }, `"localhost.example" to ${section}.allowedHosts`],
    ] as const) {
      expect(await statusesOf(origin, headers)).toEqual(refused)
      expect(warnOnce).toHaveBeenLastCalledWith(expect.stringContaining(words))
    }
    expect(await mailboxOf(origin).list(box)).toEqual([])
    for (const headers of [
      { origin },
      { origin: 'http://localhost:3000' },
      ...['192.0.2.7:5173', '[2001:db8::7]:5173', 'app.localhost'].map(pageAt),
      // A tunnel that replaces `Host`.
      { ...other, 'x-forwarded-host': 'other.example' },
    ])
      expect(await statusesOf(origin, headers), JSON.stringify(headers)).toEqual(letIn)
  })

  it.each<[ServerOptions, Record<string, string>, number[]]>([
    [{ allowedHosts: ['laptop.example'] }, pageAt('laptop.example:5173'), letIn],
    [{ allowedHosts: ['.laptop.example'] }, pageAt('a.laptop.example'), letIn],
    [{ allowedHosts: ['.laptop.example'] }, pageAt('mylaptop.example'), refused],
    [{ allowedHosts: true }, pageAt('laptop.example'), letIn],
    [{ allowedHosts: true }, other, refused],
    [{ cors: true }, other, letIn],
    [{ cors: true }, pageAt('laptop.example'), refused],
    [{ cors: false }, { origin: 'http://localhost:3000' }, refused],
    [{ cors: false }, pageAt('localhost:3000'), letIn],
    [{ cors: { origin: '*' } }, other, letIn],
    [{ cors: { origin: other.origin } }, other, letIn],
    [{ cors: { origin: 'https://third.example' } }, other, refused],
    [{ cors: { origin: ['https://third.example', /other\.example$/] } }, other, letIn],
    [{ cors: { origin: (origin, done) => void setImmediate(done, null as never, origin ?? false) } }, other, letIn],
    [{ cors: { origin: (_origin, done) => done(new Error('refused'), true) } }, other, refused],
  ])('follow %o for %j', async (server, headers, statuses) => {
    expect(await statusesOf(originOf(await startDev(newFolder(), { server })), headers)).toEqual(statuses)
  })
})

it.each(['/signal', '^/sig'])("leaves the path to the app's proxy %s", async (key) => {
  const root = newFolder()
  const own = await start({ mailbox: { directory: newFolder() } })
  const target = own.url.replace('ws', 'http')
  const origin = originOf(await startDev(root, { server: { proxy: { [key]: { target, ws: true } } } }))
  await ping(origin)
  await put(mailboxOf(origin), copy)
  expect(await mailboxOf(target).list(box)).toEqual([copy.id])
  expect(existsSync(join(root, '.mailbox'))).toBe(false)
})

it('answers beside a proxy for another path', async () => {
  const { url } = await start({})
  const root = newFolder()
  await put(mailboxOf(originOf(await startDev(root, { server: { proxy: { '/api': url } } }))), copy)
  expect(readdirSync(join(root, '.mailbox'))).toContain('dev')
})

it('writes nothing in middleware mode, and starts no watcher that the app has turned off', async () => {
  const root = newFolder()
  const server = await createServer({ ...configOf(root, {}), server: { middlewareMode: true, ws: false, watch: null } })
  onTestFinished(() => server.close())
  expect(server.config.server.watch).toBeNull()
  expect(existsSync(join(root, '.mailbox'))).toBe(false)
})

describe('in middleware mode', () => {
  async function warningsOf(more: InlineConfig, options: ComityPluginOptions = {}): Promise<string> {
    const warn = vi.fn()
    const own: InlineConfig = {
      ...{ root: newFolder(), configFile: false, plugins: [comity(options)] },
      customLogger: { ...createLogger('silent'), warn },
      server: { middlewareMode: true, ws: false, watch: null },
    }
    await (await createServer(mergeConfig(own, more))).close()
    return warn.mock.calls.join()
  }

  it('prints the command of a server, and its address for the page', async () => {
    expect(await warningsOf({})).toMatch(/npx --no comity signal .*--port 4444\b.*server: 'ws:\/\/127.0.0.1:4444'/s)
    expect(await warningsOf({}, { revocable: false })).toContain('--port 4444 --no-revocable\n')
    expect(await warningsOf({}, { printCommand: false })).toBe('')
  })

  it.each<[string, InlineConfig]>([
    ['Vitest', { plugins: [{ name: 'vitest' }] }],
    ["Astro's helper of a build", { logLevel: 'silent' }],
    ["Nuxt's second server", { build: { ssr: true } }],
    ['an app with a proxy for the path', { server: { proxy: { '/signal': 'http://127.0.0.1:1' } } }],
  ])('prints none in %s', async (_where, more) => {
    expect(await warningsOf(more)).toBe('')
  })
})

it('keeps its folder from browsers, the watcher and git', async () => {
  const root = realpathSync.native(newFolder())
  mkdirSync(join(root, '.mailbox'))
  mkdirSync(join(root, 'src'))
  for (const file of ['.mailbox/note.txt', 'src/note.txt', '.env']) writeFileSync(join(root, file), 'text')
  const server = await startDev(root)
  await put(mailboxOf(originOf(server)), copy)

  const statusOf = async (path: string) => (await fetch(originOf(server) + path)).status
  expect(await statusOf('/src/note.txt')).toBe(200)
  const whole = `/@fs/${normalizePath(root).replace(/^\//, '')}/.mailbox/note.txt`
  for (const path of ['/.mailbox/note.txt', '/%2Emailbox%2Fnote.txt', '/.mailbox/note.txt?import&raw', whole, '/.env'])
    expect(await statusOf(path), path).toBe(403)

  await vi.waitFor(() => expect(server.watcher.getWatched()[join(root, 'src')]).toEqual(['note.txt']), 60_000)
  expect(Object.keys(server.watcher.getWatched()).filter((folder) => folder.includes('.mailbox'))).toEqual([])

  const git = (...args: string[]): string => spawnSync('git', args, { cwd: root, encoding: 'utf8' }).stdout
  git('init')
  expect(git('ls-files', '--others', '--exclude-standard')).toContain('src/note.txt')
  expect(git('ls-files', '--others', '--exclude-standard')).not.toContain('.mailbox')
})

it.each([
  [null, 'expected an object of options, got null'],
  [{ path: '/meet' }, 'path: comity() has no such option'],
  [{ printCommand: 'no' }, 'printCommand: expected a boolean, got string'],
  [{ revocable: 1 }, 'revocable: expected a boolean, got number'],
])('refuses the options %j', (options, message) => {
  expect(() => comity(options as never)).toThrow(TypeError)
  expect(() => comity(options as never)).toThrow(message)
})
