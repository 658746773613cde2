/** A page whose chunks `comity/vite` preloads, and what a browser of any engine does with them. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build, type Rolldown } from 'vite'
import { simplePeerInVite } from '../../scripts/simple-peer-bundle.js'
import { entryAliases } from '../../scripts/tree.js'
import { comityWorkerSource } from '../../scripts/worker-bundle.js'
import { comity } from '../../src/vite/index.js'

declare global {
  interface Window {
    /** Resolves to `joined`, or to the message of the error. */
    joinPreloaded(): Promise<string>
  }
}

interface OpenTab {
  evaluate<T>(run: () => T): Promise<Awaited<T>>
  close(): Promise<void>
}

const page = `<head><link rel="icon" href="data:,"></head><script type="module">
  import { join } from 'comity'
  // Debian's WebKit has no WebRTC, so join would refuse before it loads the network code. The page meets no peer.
  window.RTCPeerConnection ??= class {}
  const signaling = { subscribe() {}, publish() {} }
  const options = { signaling, secret: '000102030405060708090a0b0c0d0e0fa1facc81', until: 'local' }
  window.joinPreloaded = () => join('minutes', options).then(() => 'joined', ({ message }) => message)
  window.kit = {}
</script>`

const preloaded = /\/(start|network|signal-seal|worker-source)-[\w-]+\.js/

async function buildPage(): Promise<Rolldown.RolldownOutput['output']> {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'comity-preloaded-')))
  try {
    writeFileSync(join(root, 'index.html'), page)
    const { output } = (await build({
      root,
      configFile: false,
      worker: { format: 'es', plugins: () => [comityWorkerSource()] },
      logLevel: 'error',
      resolve: { alias: entryAliases },
      plugins: [comityWorkerSource(), simplePeerInVite, comity()],
      build: { write: false },
    })) as Rolldown.RolldownOutput
    return output
  } finally {
    rmSync(root, { recursive: true })
  }
}

/** Serves the files without a cache, so that each download is a request. Each call has a new origin. */
async function serve(files: Rolldown.RolldownOutput['output'], isRefused: (path: string) => boolean) {
  const asked: string[] = []
  const server = createServer(({ url = '/' }, response) => {
    asked.push(url)
    const file = files.find(({ fileName }) => url.startsWith(`/${fileName}`))
    response.setHeader('cache-control', 'no-store')
    if (!file || isRefused(url)) response.writeHead(503).end()
    else if (file.type === 'chunk') response.writeHead(200, { 'content-type': 'text/javascript' }).end(file.code)
    else response.writeHead(200, { 'content-type': 'text/html' }).end(file.source)
    server.emit('answered')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    asked,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/index.html`,
    async untilPreloaded(): Promise<void> {
      while (asked.filter((path) => preloaded.test(path)).length < 4) await once(server, 'answered')
    },
    close: () => server.close().closeAllConnections(),
  }
}

/**
 * The page has to ask for four chunks before it joins, and for no file twice. If those preloads fail, it has to join
 * without a reload once the server is back.
 */
export async function joinWithPreloads(open: (url: string) => Promise<OpenTab>): Promise<void> {
  const files = await buildPage()
  for (const fails of [false, true]) {
    let isDown = fails
    const server = await serve(files, (path) => isDown && preloaded.test(path))
    const tab = await open(server.url)
    const joinRoom = () => tab.evaluate(() => window.joinPreloaded())
    try {
      await server.untilPreloaded()
      if (fails) {
        assert.match(await joinRoom(), /could not be loaded/)
        isDown = false
        // This call may still get the failure of a request that the call before has left under way.
        if ((await joinRoom()) === 'joined') continue
      }
      assert.equal(await joinRoom(), 'joined')
      if (!fails) assert.deepEqual(server.asked, [...new Set(server.asked)])
    } finally {
      await tab.close()
      server.close()
    }
  }
}
