import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, realpathSync, writeFileSync } from 'node:fs'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { createServer, type InlineConfig, mergeConfig, normalizePath, preview, type ViteDevServer } from 'vite'
import { expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { keptCertificate } from '../command/serve/certificate.js'
import { httpStorage } from '../mailbox/http.js'
import { box, copyOf, newFolder, put, start } from '../signaling/mailbox/test-mailbox.js'
import { headLine, mailboxQuery } from '../signaling/mailbox-protocol.js'
import { RawClient } from '../signaling/test-kit.js'
import { comity } from './index.js'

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
  const socket = new WebSocket(socketOf(origin), { ca: https.cert })
  await once(socket, 'open')
  socket.close()
  const session = connect(origin, { ca: https.cert })
  onTestFinished(() => session.destroy())
  const post = (body: string) =>
    text(session.request({ ':method': 'POST', ':path': `/signal?${mailboxQuery}` }).end(body))
  const head = { room: 'room', box, id: copy.id }
  await post(`${headLine({ ...head, type: 'put', bytes: copy.bytes.length, replaces: [] })}minutes`)
  expect(await post(headLine({ ...head, type: 'get' }))).toMatch(/\nminutes$/)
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
])('refuses the options %j', (options, message) => {
  expect(() => comity(options as never)).toThrow(TypeError)
  expect(() => comity(options as never)).toThrow(message)
})
