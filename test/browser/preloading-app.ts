/** A small app whose chunk Vite preloads, as it does with each chunk that imports another. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { build, normalizePath, type Rolldown } from 'vite'
import { root } from '../../scripts/tree.js'

declare global {
  interface Window {
    /** Resolves to the chunk's text, or to the message of the error. */
    loadChunk(): Promise<string>
  }
}

const modules: Readonly<Record<string, string>> = {
  // With a top-level `await`, the module that both import becomes a chunk of its own.
  main: `import { chunk } from ${JSON.stringify(normalizePath(join(root, 'src/bridge/chunk.ts')))}
    import { shared } from 'shared'
    const load = chunk('the chunk', 'text', () => import('lazy'))
    window.loadChunk = () => load().then(({ text }) => text, ({ message }) => message)
    window.kit = await shared`,
  lazy: `import { shared } from 'shared'
    export const text = shared.join()`,
  shared: `export const shared = ['loaded']`,
}

export interface PreloadingApp {
  readonly url: string
  /** While true, the server answers with 503. */
  isDown: boolean
  close(): void
}

/** Builds the app, and serves it on a free port of this machine. */
export async function servePreloadingApp(): Promise<PreloadingApp> {
  const { output } = (await build({
    configFile: false,
    logLevel: 'error',
    plugins: [{ name: 'app', resolveId: (id) => (id in modules ? id : null), load: (id) => modules[id] }],
    build: { write: false, rolldownOptions: { input: 'main' } },
  })) as Rolldown.RolldownOutput
  const page = `<link rel="icon" href="data:,"><script type="module" src="/${output[0].fileName}"></script>`
  const server = createServer(({ url = '/' }, response) => {
    const file = output.find(({ fileName }) => url.startsWith(`/${fileName}`))
    if (app.isDown) response.writeHead(503).end()
    else if (file?.type === 'chunk') response.writeHead(200, { 'content-type': 'text/javascript' }).end(file.code)
    else response.writeHead(200, { 'content-type': 'text/html' }).end(page)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const app: PreloadingApp = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    isDown: false,
    close: () => server.close().closeAllConnections(),
  }
  return app
}
