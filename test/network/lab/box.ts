/** A box in a hall: `comity serve` of the installed package, with an example and the offline guide's service worker. */
import type { ChildProcess } from 'node:child_process'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { root } from '../../../scripts/tree.js'
import { build, pack } from '../../tools/pack.js'
import { ours, Project } from '../../tools/project.js'
import type { Namespace } from './sandbox.js'
import { serverAddress } from './server.js'
import { until } from './until.js'

/** Builds that folder of `examples/` as a user's app, below the lab's `folder`. */
export async function installExample(folder: string, example: string): Promise<Project> {
  const app = new Project(folder)
  await build()
  await app.install((await pack(folder)).tarball, 'send', 'qr', 'workbox-build@7')
  for (const part of [example, 'frame'])
    cpSync(join(root, 'examples', part), join(app.folder, part), { recursive: true })
  const register = "<script>navigator.serviceWorker.register('/service-worker.js')</script></head>"
  app.write(
    'index.html',
    app.read(`${example}/index.html`).replace('view.js', `/${example}/view.ts`).replace('</head>', register),
  )
  app.write('vite.config.js', `export default { define: { SIGNALING_URL: '"/signal"' } }`)
  await app.run(ours('vite'), 'build')
  const [, script] = /```js\n(.*?)```/s.exec(readFileSync(join(root, 'docs/reference/service-worker.md'), 'utf8')) ?? []
  if (!script) throw new Error('the offline guide has no script for the service worker')
  app.write('make-service-worker.mjs', script)
  await app.run(process.execPath, 'make-service-worker.mjs')
  return app
}

/**
 * Serves the app at the access point, with the address and the certificate of the lab's server. Resolves with the
 * function that cuts the box's power, after which no packet is answered.
 */
export async function bootBox(point: Namespace, folder: string, app: Project): Promise<() => void> {
  point.ip(`addr add ${serverAddress}/32 dev air`, 'route replace blackhole default')
  const flags = ['--port', '443', '--cert', join(folder, 'cert.pem'), '--key', join(folder, 'key.pem')]
  const box: ChildProcess = point.start([process.execPath, app.own('comity'), 'serve', 'dist', ...flags], {
    cwd: app.folder,
    env: { ...process.env, XDG_STATE_HOME: join(folder, 'box') },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  if (!(await until(() => point.run('ss', '-ltnp').includes(`pid=${box.pid},`), 60_000)))
    throw new Error('comity serve did not start')
  return () => {
    point.ip(`addr del ${serverAddress}/32 dev air`)
    box.kill('SIGKILL')
  }
}
