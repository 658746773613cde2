/** The manual's samples for a web server in front of a static app. Each is skipped unless its program is found. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { expect, it, onTestFinished } from 'vitest'
import { buildPackage } from '../scripts/built-library.js'
import { findNginx } from '../scripts/nginx.js'
import { freePort } from '../scripts/port.js'
import { root } from '../scripts/tree.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { expectRoutes, navigate } from './routes.js'
import { Project } from './tools/project.js'

const manual = readFileSync(join(root, 'docs/servers/signaling-server.md'), 'utf8')

/** `file` puts the sample into a whole configuration that listens only on loopback. */
const servers = [
  {
    program: 'caddy',
    path: 'caddy',
    language: 'caddyfile',
    args: () => ['run', '--adapter', 'caddyfile', '--config', 'settings'],
    file: (sample: string, port: number) =>
      `{\nadmin off\n}\n${sample.replace('app.example.org {', `http://127.0.0.1:${port} {\nbind 127.0.0.1`)}`,
  },
  {
    program: 'nginx',
    path: findNginx() ?? 'nginx',
    language: 'nginx',
    args: (folder: string) => ['-p', folder, '-c', 'settings', '-e', 'stderr'],
    file: (sample: string, port: number) => `daemon off; master_process off; pid pid; events {}
      http {
        access_log off;
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path temp;`).join(' ')}
        server { listen 127.0.0.1:${port}; ${sample} }
      }`,
  },
]

it.for(servers)("$program opens an app's routes, and passes signaling on", async (server, { skip }) => {
  if (spawnSync(server.path, ['-h']).error) skip(`${server.program} is not in PATH`)
  const host = new Project()
  onTestFinished(() => host.remove())
  const signaling = await createSignalingServer({ port: 0, host: '127.0.0.1', path: '/signal' })
  onTestFinished(() => signaling.close())
  for (const folder of ['app/assets', 'app/help']) mkdirSync(join(host.folder, folder), { recursive: true })
  host.write('app/index.html', '<script type="module" src="/assets/main.js"></script>')
  host.write('app/assets/main.js', 'start()')
  host.write('app/help/index.html', 'Help')
  const sample = (manual.split(`\`\`\`${server.language}\n`)[1]?.split('```')[0] ?? '')
    .replaceAll('127.0.0.1:4444', new URL(signaling.url).host)
    .replace('/var/www/app', join(host.folder, 'app'))
  const port = await freePort()
  host.write('settings', server.file(sample, port))
  const env = { ...process.env, XDG_CONFIG_HOME: host.folder, XDG_DATA_HOME: host.folder }
  const child = spawn(server.path, server.args(host.folder), { cwd: host.folder, env, stdio: 'ignore' })
  onTestFinished(async () => void (child.kill('SIGKILL') && (await once(child, 'exit'))))
  const origin = `http://127.0.0.1:${port}`
  await expect.poll(async () => (await fetch(`${origin}/healthz`)).status, { timeout: 30_000 }).toBe(404)

  await expectRoutes(origin)
  expect((await navigate(`${origin}/help/`)).body).toBe('Help')
  expect((await navigate(`${origin}/signal`)).status).toBe(426)
  await buildPackage()
  expect(await (await fetch(`${origin}/signal/comity.js`)).text()).toContain('openRoom')
})
