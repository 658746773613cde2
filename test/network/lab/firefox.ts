/** A Firefox in a home's namespace. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import process from 'node:process'
import { launch, type Page } from 'puppeteer-core'
import { findFirefox } from '../../../scripts/firefox.js'
import type { Namespace, Sandbox } from './sandbox.js'
import { origin } from './server.js'

/** Starts a Firefox with the lab's page. Throws if the machine has none. */
export async function openFirefox(sandbox: Sandbox, namespace: Namespace): Promise<Page> {
  const path = findFirefox()?.path
  if (!path) throw new Error('no Firefox on this machine: apt-get install firefox-esr, or set FIREFOX_PATH')
  const script = `#!/bin/sh\nexec ip netns exec ${namespace.name} "$FIREFOX_PATH" "$@"\n`
  const browser = await launch({
    browser: 'firefox',
    executablePath: sandbox.write(`${namespace.name}-firefox.sh`, script, 0o700),
    env: { ...process.env, TMPDIR: sandbox.folder, FIREFOX_PATH: path },
    userDataDir: `${sandbox.folder}/${namespace.name}-firefox`,
    debuggingPort: await forwardPort(namespace),
    acceptInsecureCerts: true,
    extraPrefsFirefox: { 'network.proxy.type': 0 },
    timeout: 0,
  })
  const page = await browser.newPage()
  await page.goto(`${origin}/lab/`, { timeout: 0 })
  return page
}

/** Firefox is driven through a port. Returns one of the machine's loopback that leads to the same port of the namespace. */
async function forwardPort(namespace: Namespace): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const program = `process.stdin.pipe(net.connect(${port}, '127.0.0.1')).pipe(process.stdout)`
  server.on('connection', (socket) => {
    const { stdin, stdout } = namespace.start([process.execPath, '-e', program], { stdio: ['pipe', 'pipe', 'inherit'] })
    if (stdin) stdout?.pipe(socket).pipe(stdin)
  })
  return port
}
